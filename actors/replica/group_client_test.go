package replica

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// try sends a call to the master once; nil: no answer yet.
func (g *testGroup) try(c *messages.Call) (reply func() *messages.Reply) {
	var got *messages.Reply
	r := g.master()
	if r == nil {
		return func() *messages.Reply { return &messages.Reply{Code: messages.Code_CODE_NOT_MASTER} }
	}
	n := g.nodes[r.env.Cfg.NodeID]
	r.env.Cfg.System.Root.Send(r.env.PID, &call.Request{Call: c, Done: func(m *messages.Reply) {
		if n.up {
			got = m
		}
	}})
	return func() *messages.Reply { return got }
}

// do repeats a call until it took effect.
func (g *testGroup) do(c *messages.Call) *messages.Reply {
	g.t.Helper()
	for range 200 {
		reply := g.try(proto.CloneOf(c))
		for range 40 {
			for g.pass() {
			}
			if reply() != nil {
				break
			}
			g.ticks(1)
		}
		if m := reply(); m.GetCode() == messages.Code_CODE_OK {
			return m
		}
		g.ticks(2)
		g.check()
		g.reviveAll()
	}
	g.t.Fatalf("a call is not answered: %v; %s", c, g.describe())
	return nil
}

// add adds one to a counter, exactly once.
func (g *testGroup) add(key string) {
	g.t.Helper()
	g.sequence++
	payload, err := proto.Marshal(&counterpb.AddRequest{Delta: 1})
	if err != nil {
		g.t.Fatal(err)
	}
	g.do(&messages.Call{Kind: "counter", Key: key, Method: "Add", Payload: payload, Request: &messages.RequestID{
		Client: []byte("0123456789abcdef"), Sequence: g.sequence, LowWater: g.sequence,
	}})
	g.added[key]++
}

// verify reads every counter.
func (g *testGroup) verify() {
	g.t.Helper()
	for _, key := range slices.Sorted(maps.Keys(g.added)) {
		m := g.do(&messages.Call{Kind: "counter", Key: key, Method: "Get", Query: true})
		c := &counterpb.Count{}
		if err := proto.Unmarshal(m.GetPayload(), c); err != nil {
			g.t.Fatal(err)
		}
		if c.GetValue() != g.added[key] {
			g.t.Fatalf("%s is %d, and %d were acknowledged; %s", key, c.GetValue(), g.added[key], g.describe())
		}
	}
}

// countRows counts the rows between two keys.
func countRows(t rapid.TB, s rows.Store, from, to []byte) (n int) {
	t.Helper()
	if err := s.Scan(from, to, func([]byte, []byte) error { n++; return nil }); err != nil {
		t.Fatal(err)
	}
	return n
}

// serves reports whether a replica is a master that has loaded its pending work.
func serves(r *Replica) bool {
	if m := r.master(); m != nil {
		_, ready := m.Now()
		return ready
	}
	return false
}

// votersOf returns the voters in a replica's configuration, without outgoing ones.
func votersOf(r *Replica) []uint64 { return idsOf(r.member.RecoveryReport().GetVoters()) }

func isJoint(r *Replica) bool { return len(r.member.RecoveryReport().GetOutgoing()) > 0 }
