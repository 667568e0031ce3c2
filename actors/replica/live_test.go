package replica

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// pollOf returns the next poll of the counter x.
func pollOf(at *protocol.LiveCursor, wait time.Duration) *messages.Call {
	c := &messages.Call{Kind: "counter", Key: "x", Method: "Get", Query: true}
	at.Prepare(c, wait)
	return c
}

// park reads the counter x, and leaves a poll that waits for its next value.
func (g *testGroup) park(wait time.Duration) (*protocol.LiveCursor, func() *messages.Reply) {
	g.t.Helper()
	at := &protocol.LiveCursor{}
	at.Advance(g.do(pollOf(at, 0)))
	reply := g.try(pollOf(at, wait))
	g.ticks(2)
	if reply() != nil {
		g.t.Fatalf("the poll did not wait: %v", reply())
	}
	return at, reply
}

func (g *testGroup) answerOf(reply func() *messages.Reply) *messages.Reply {
	g.t.Helper()
	g.until("the poll is answered", func() bool { return reply() != nil })
	return reply()
}

func TestPollIsAnsweredByACommit(t *testing.T) {
	g := newGroup(t, 3, 3, Limits{})
	g.add("x")
	at, reply := g.park(protocol.LiveWaitMax)
	g.add("y")
	if reply() != nil || g.master().master().Pending() > 0 {
		t.Fatalf("got %v and %d pending requests after a change of another actor", reply(), g.master().master().Pending())
	}
	g.add("x")
	count := &counterpb.Count{}
	if err := proto.Unmarshal(reply().GetPayload(), count); err != nil || count.GetValue() != 2 || !at.Advance(reply()) {
		t.Fatalf("got %v without a tick, want the value 2", reply())
	}
	if at.Index != g.master().state.Applied {
		t.Errorf("the value has the index %d, want %d", at.Index, g.master().state.Applied)
	}
}

// A caller that has the empty value needs no evaluation until the timers change, unless they have changed already.
func TestEmptyValueWaitsForTheTimers(t *testing.T) {
	g := newGroup(t, 1, 1, Limits{})
	add := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Add")
	get := actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("counter", "Get")
	evaluations := 0
	tens := actors.Define("counter",
		actors.On(add, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value += m.GetDelta()
			if tx.State.GetValue() >= 10 {
				add.Schedule(tx, m, actors.In(time.Hour), actors.Named("later"))
			}
			return nil, nil
		}),
		actors.Read(get, func(v actors.View[*counterpb.Counter], _ *counterpb.GetRequest) (*counterpb.Count, error) {
			evaluations++
			return &counterpb.Count{Value: v.State.GetValue() / 10}, nil
		}))
	tens.Hints().EmptyUntilTimers = "Get"
	g.nodes["A"].host.node.Cfg.Behaviors["counter"] = tens
	sequence := uint64(0)
	change := func(key string, delta int64) uint64 {
		sequence++
		return g.do(command(t, key, "Add", delta, sequence)).GetIndex()
	}
	poll := func(key string, index uint64) func() *messages.Reply {
		at := protocol.ResumeLive(protocol.LiveDigest(&messages.Reply{Code: messages.Code_CODE_OK}), index)
		c := pollOf(&at, protocol.LiveWaitMax)
		c.Key = key
		reply := g.try(c)
		g.ticks(2)
		return reply
	}
	one := []byte{1 << 3, 1}

	early := poll("x", change("x", 1))
	change("x", 1)
	if early() != nil || evaluations > 0 {
		t.Fatalf("got %v after %d evaluations, before a change of the timers", early(), evaluations)
	}
	change("x", 8)
	if !bytes.Equal(early().GetPayload(), one) || evaluations != 1 {
		t.Errorf("got %v after %d evaluations, want the new value after one", early(), evaluations)
	}

	before := change("y", 1)
	change("y", 9)
	if got := poll("y", before)(); !bytes.Equal(got.GetPayload(), one) {
		t.Errorf("a poll that arrives after the change got %v", got)
	}
	change("z", 1)
	if got := poll("z", change("z", 9))(); !bytes.Equal(got.GetPayload(), one) {
		t.Errorf("a poll from the entry with the change got %v", got)
	}
}

// Neither a parked poll nor the end of its wait activates the actor, and the master forgets the query.
func TestPollsLetTheirActorLeaveMemory(t *testing.T) {
	g := newGroup(t, 3, 3, Limits{IdleAfter: time.Second})
	g.add("x")
	at, reply := g.park(4 * time.Second)
	active := func() uint64 { return g.master().report(false).GetLiveActors() }
	g.until("the actor is passivated", func() bool { return active() == 0 })
	if reply() != nil {
		t.Fatalf("the poll ended early: %v", reply())
	}
	for range 2 {
		if got := g.answerOf(reply); !got.GetUnchanged() || at.Advance(got) || active() > 0 {
			t.Fatalf("got %v with %d active actors, want unchanged and none", got, active())
		}
		reply = g.try(pollOf(at, time.Second))
	}
	g.add("x")
	if got := g.answerOf(reply); !at.Advance(got) {
		t.Errorf("got %v, want the new value", got)
	}
	g.until("the master is idle", g.master().master().Idle)
}

func TestPollsLeaveAFormerMaster(t *testing.T) {
	isolate := func(g *testGroup, told bool) {
		master := g.masterNode()
		for _, other := range g.order {
			g.cut(master, other, told)
			g.cut(other, master, told)
		}
	}
	for name, depose := range map[string]func(*testGroup){
		"broken links": func(g *testGroup) { isolate(g, true) },
		"silent links": func(g *testGroup) { isolate(g, false) },
		"transfer": func(g *testGroup) {
			g.master().env.Post(&messages.TransferMastership{})
		},
		"split": func(g *testGroup) {
			g.change(func(*messages.Assignment) { g.table.Assignments[2].Shared = false })
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroupOf(t, 2, 3, 3, Limits{})
			g.add("x")
			_, reply := g.park(protocol.LiveWaitMax)
			depose(g)
			g.ticks(60)
			if reply().GetCode() != messages.Code_CODE_NOT_MASTER {
				t.Errorf("got %v, want a redirect", reply())
			}
		})
	}
	// Until it notices, it neither confirms its value nor hands it to a caller that is ahead.
	g := newGroup(t, 3, 3, Limits{})
	g.add("x")
	at, _ := g.park(protocol.LiveWaitMax)
	isolate(g, false)
	ahead := &protocol.LiveCursor{Digest: []byte("newer"), Index: at.Index + 5}
	for _, reply := range []func() *messages.Reply{g.try(pollOf(at, time.Millisecond)), g.try(pollOf(ahead, protocol.LiveWaitMax))} {
		if got := g.answerOf(reply); got.GetCode() != messages.Code_CODE_NOT_MASTER {
			t.Errorf("got %v, want a redirect", got)
		}
	}
}

// Each followed actor gets a turn before and after an evaluation, so each needs an entry of its own.
// These entries must not wait for each other's commits.
func TestFollowedActorsShareARound(t *testing.T) {
	const followed = 20
	g := newGroup(t, 3, 3, Limits{RoundsInFlight: 1})
	g.add("x")
	g.ticks(2)
	master := g.master()
	node := g.nodes[g.masterNode()]
	before := master.member.LastIndex()
	send := func(key string, c *messages.Call) func() *messages.Reply {
		c.Kind, c.Key = "counter", key
		return g.try(c)
	}
	add := func(key string) { send(key, &messages.Call{Method: "Add", Payload: []byte{1 << 3, 1}}) }
	add("x") // its entry fills the only round until the disks run
	node.loop.Drain(nil)
	var replies []func() *messages.Reply
	for i := range followed {
		key := fmt.Sprint(i)
		add(key)
		replies = append(replies, send(key, pollOf(&protocol.LiveCursor{}, 0)))
		node.loop.Drain(nil)
		add(key)
		node.loop.Drain(nil)
	}
	for master.state.Applied == before {
		g.pass()
	}
	node.loop.Drain(nil)
	if master.member.LastIndex() < before+followed {
		t.Errorf("%d entries are proposed after the first commit, want one for each of %d actors",
			master.member.LastIndex()-before, followed)
	}
	for i, reply := range replies {
		if got := g.answerOf(reply); got.GetIndex() != before+2+uint64(i) || !bytes.Equal(got.GetPayload(), []byte{1 << 3, 1}) {
			t.Errorf("actor %d: got %v, want the value 1 at entry %d", i, got, before+2+uint64(i))
		}
	}
}

// A partition that refuses clients still evaluates its live queries.
func TestPollsPassAFullPartition(t *testing.T) {
	g := newGroup(t, 3, 3, Limits{QueuedRequests: 1})
	g.add("x")
	get := func() *messages.Call { return &messages.Call{Kind: "counter", Key: "x", Method: "Get", Query: true} }
	g.try(get())
	refused := g.try(get())
	poll := g.try(pollOf(&protocol.LiveCursor{}, 0))
	if g.answerOf(refused).GetCode() != messages.Code_CODE_OVERLOADED || g.answerOf(poll).GetCode() != messages.Code_CODE_OK {
		t.Errorf("the query got %v, the poll %v; want a refusal and a value", refused(), poll())
	}
}

func TestPollsOverTheLimitAreRefused(t *testing.T) {
	for _, limits := range []Limits{{LivePolls: 1}, {LiveBytes: 1000}} {
		g := newGroup(t, 3, 3, limits)
		g.add("x")
		at, first := g.park(protocol.LiveWaitMax)
		if got := g.answerOf(g.try(pollOf(at, protocol.LiveWaitMax))); got.GetCode() != messages.Code_CODE_OVERLOADED {
			t.Errorf("got %v, want a refusal", got)
		}
		g.add("x")
		at.Advance(g.answerOf(first))
		if got := g.answerOf(g.try(pollOf(at, 0))); !got.GetUnchanged() {
			t.Errorf("got %v after the first poll has left, want unchanged", got)
		}
	}
}
