package replica

import (
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// define gives all nodes of a group another counter: Add, and Take, which fails while
// there is nothing to take: with an error, or a panic above 100.
func (g *testGroup) define(options ...actors.Option) {
	add := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Add")
	take := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Take")
	get := actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("counter", "Get")
	b := actors.Define("counter", append(options,
		actors.On(add, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value += m.GetDelta()
			return &counterpb.Count{Value: tx.State.GetValue()}, nil
		}),
		actors.On(take, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			switch {
			case tx.State.GetValue() >= m.GetDelta():
			case m.GetDelta() > 100:
				panic("far too little")
			default:
				return nil, errors.New("nothing left")
			}
			tx.State.Value -= m.GetDelta()
			return &counterpb.Count{Value: tx.State.GetValue()}, nil
		}),
		actors.Read(get, func(v actors.View[*counterpb.Counter], _ *counterpb.GetRequest) (*counterpb.Count, error) {
			return &counterpb.Count{Value: v.State.GetValue()}, nil
		}))...)
	for _, n := range g.nodes {
		n.host.node.Cfg.Behaviors["counter"] = b
	}
}

// command is a numbered call with a delta.
func command(t *testing.T, key, method string, delta int64, sequence uint64) *messages.Call {
	t.Helper()
	payload, err := proto.Marshal(&counterpb.AddRequest{Delta: delta})
	if err != nil {
		t.Fatal(err)
	}
	return &messages.Call{Kind: "counter", Key: key, Method: method, Payload: payload, Request: &messages.RequestID{
		Client: []byte("0123456789abcdef"), Sequence: sequence, LowWater: 1,
	}}
}

// request gives a call to a replica.
func request(r *Replica, c *messages.Call) (reply func() *messages.Reply) {
	var got *messages.Reply
	r.env.Cfg.System.Root.Send(r.env.PID, &call.Request{Call: proto.CloneOf(c), Done: func(m *messages.Reply) { got = m }})
	return func() *messages.Reply { return got }
}

// passes delivers all pending messages, without a tick.
func (g *testGroup) passes() {
	for g.pass() {
	}
	g.pass()
}

// A master that was cut off does not know yet that it has a successor, at which the same
// request may have taken effect. It must not say that nothing was changed.
func TestErrorsOfAMasterThatWasCutOff(t *testing.T) {
	for _, test := range []struct {
		name, method string
		delta        int64
		want         messages.Code
	}{
		{"error", "Take", 1, messages.Code_CODE_FAILED},
		{"panic", "Take", 101, messages.Code_CODE_FAILED},
		{"unknown method", "Steal", 1, messages.Code_CODE_NOT_FOUND},
	} {
		t.Run(test.name, func(t *testing.T) {
			g := newGroup(t, 3, 3, Limits{})
			g.define()
			g.until("a master", func() bool { return g.master() != nil })
			c := command(t, "x", test.method, test.delta, 1)
			healthy := request(g.master(), c)
			g.passes()
			if got := healthy().GetCode(); got != test.want {
				t.Fatalf("a master with its majority says %v, want %v", got, test.want)
			}

			old := g.master()
			name := old.host.node.Cfg.NodeID
			for _, other := range g.order {
				g.cut(name, other, false)
				g.cut(other, name, false)
			}
			g.nodes[name].up = false // it stands still while the others elect another one
			next := func() *Replica {
				if r := g.master(); r != old {
					return r
				}
				return nil
			}
			g.until("another master", func() bool { return next() != nil })
			c = command(t, "y", test.method, test.delta, 2)
			add := request(next(), command(t, "y", "Add", 1000, 3))
			g.passes()
			if got := add().GetCode(); got != messages.Code_CODE_OK {
				t.Fatalf("Add at the new master: %v", got)
			}
			g.nodes[name].up = true
			first := request(old, c)
			repeated := request(old, c)
			g.passes()
			if first() != nil || repeated() != nil {
				t.Fatalf("the old master answers %v and %v without a majority", first(), repeated())
			}
			g.heal()
			g.until("an answer of the old master", func() bool { return first() != nil && repeated() != nil })
			a := first().GetCode()
			if b := repeated().GetCode(); a != messages.Code_CODE_NOT_MASTER || b != a {
				t.Errorf("the old master says %v and %v, want NOT_MASTER", a, b)
			}
		})
	}
}

// A request that was done is answered as it was then, also by a node whose program does
// not know the method.
func TestRepeatedRequestAtAnOlderProgram(t *testing.T) {
	g := newGroup(t, 1, 1, Limits{})
	g.define()
	g.until("a master", func() bool { return g.master() != nil })
	add := command(t, "x", "Add", 5, 1)
	take := command(t, "x", "Take", 2, 2)
	for _, c := range []*messages.Call{add, take} {
		if got := askMaster(g, c); got.GetCode() != messages.Code_CODE_OK {
			t.Fatalf("%s: %v", c.GetMethod(), got)
		}
	}
	plain := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Add")
	g.nodes["A"].host.node.Cfg.Behaviors["counter"] = actors.Define("counter",
		actors.On(plain, func(*actors.Tx[*counterpb.Counter], *counterpb.AddRequest) (*counterpb.Count, error) { return nil, nil }))
	if got := askMaster(g, take); got.GetCode() != messages.Code_CODE_OK || !got.GetReplayed() {
		t.Errorf("the repeated request: %v, want its first answer", got)
	}
}

// askMaster gives a call to the master and waits for the answer.
func askMaster(g *testGroup, c *messages.Call) *messages.Reply {
	g.t.Helper()
	reply := request(g.master(), c)
	g.until("an answer to "+c.GetMethod(), func() bool { return reply() != nil })
	return reply()
}

// A partition with one copy restarts. Raft makes it leader, and answers what is committed,
// before the first entry of the term is committed.
func TestReadAfterRestartOfASingleCopy(t *testing.T) {
	g := newGroup(t, 1, 1, Limits{})
	g.until("a master", func() bool { return g.master() != nil })
	for range 10 {
		g.add("x")
	}
	g.kill("A")
	g.start("A")
	n := g.nodes["A"]
	leads := func() *Replica {
		r := n.host.replicas[groupPartition]
		if r != nil && r.master() != nil && !serves(r) {
			return r
		}
		return nil
	}
	for range 400 {
		g.now += 50e6
		g.tick++
		n.system.Root.Send(n.pid, &call.Tick{Now: g.now, Number: g.tick})
		for n.loop.Drain(nil); leads() == nil && n.disk.Sync(); n.loop.Drain(nil) {
		}
		if leads() != nil {
			break
		}
	}
	r := leads()
	if r == nil {
		t.Fatal("no moment at which the replica leads and its first entry is not on disk")
	}
	reply := request(r, &messages.Call{Kind: "counter", Key: "x", Method: "Get", Query: true, MaxLagMs: 1, TimeoutMs: 5000})
	for range 5 {
		n.loop.Drain(nil) // the disk does nothing in this pass
	}
	if reply() != nil {
		t.Errorf("answered %v before the first entry of the term is on disk", reply())
	}
	g.passes()
	g.until("an answer", func() bool { return reply() != nil })
	count := &counterpb.Count{}
	if err := proto.Unmarshal(reply().GetPayload(), count); err != nil || count.GetValue() != 10 {
		t.Errorf("the counter is %d (%v), and 10 were acknowledged", count.GetValue(), err)
	}
}
