package replica

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// A command and a query that an actor sent with ReplyTo each send one reply back, however
// often they are delivered. A rejection sends none.
func TestReceiverSendsItsReply(t *testing.T) {
	g := newGroup(t, 3, 3, Limits{})
	g.until("a master", func() bool { return g.master() != nil })
	for i, method := range []string{"Add", "Get"} {
		call := command(t, "x", method, 5, 1)
		call.Request = &messages.RequestID{Client: rows.SendSession(2), Sequence: uint64(i + 1), LowWater: 1}
		call.Cause = &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{
			Source: 2, Sequence: uint64(i + 1), LowWater: 1, FromKind: "counter", FromKey: "y", ReplyTo: "Known", CorrelationId: method,
		}}}
		for range 2 {
			if got := askMaster(g, proto.CloneOf(call)); got.GetCode() != actors.CodeOK {
				t.Fatalf("%s: got %v", method, got)
			}
		}
	}
	sends := g.master().master.outbox.streams[streamID{to: groupPartition}].sends
	if len(sends) != 2 {
		t.Fatalf("the receiver sent %d replies, want 2", len(sends))
	}
	for i, want := range []string{"Add", "Get"} {
		s, count := sends[i].send, &counterpb.Count{}
		if err := proto.Unmarshal(s.GetPayload(), count); err != nil || count.GetValue() != 5 {
			t.Errorf("reply to %s: %v, %v; want 5", want, count, err)
		}
		if s.GetKey() != "y" || s.GetMethod() != "Known" || s.GetFromKey() != "x" || s.GetCorrelationId() != want {
			t.Errorf("reply to %s: %v", want, s)
		}
	}
	g.ticks(5)
	ask := &messages.Question{Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: "counter", Key: "x"}}}
	state := &messages.ActorState{}
	if got := askMaster(g, &messages.Call{Question: ask}); proto.Unmarshal(got.GetPayload(), state) != nil || got.GetCode() != actors.CodeOK {
		t.Fatalf("read x: %v", got)
	}
	pending, now := state.GetSends(), g.master().host.node.Cfg.Clock()
	if pending.GetTotal() != 2 || len(pending.GetSends()) != 2 {
		t.Fatalf("pending sends: %v, want 2", pending)
	}
	for _, s := range pending.GetSends() {
		if s.GetKey() != "y" || s.GetMethod() != "Known" || s.GetSince() <= 0 || s.GetSince() >= now {
			t.Errorf("pending send: %v; the time is %d", s, now)
		}
	}
}

// Until the upgrade is finalized, a turn that asks for a reply fails. Older programs would lose it.
func TestReplyBeforeUpgradeIsFinalized(t *testing.T) {
	ask := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("asker", "Ask")
	told := actors.NewCommand[*counterpb.Count, *counterpb.Count]("asker", "Told")
	add := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Add")
	asker := actors.Define("asker",
		actors.On(ask, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value++
			add.Send(tx, "x", m, actors.ReplyTo(told))
			return &counterpb.Count{Value: tx.State.GetValue()}, nil
		}),
		actors.On(told, func(*actors.Tx[*counterpb.Counter], *counterpb.Count) (*counterpb.Count, error) { return nil, nil }),
	)
	g := newGroup(t, 3, 3, Limits{})
	g.until("a master", func() bool { return g.master() != nil })
	for _, id := range g.order {
		g.nodes[id].host.node.Cfg.Behaviors["asker"] = asker
	}
	call := command(t, "a", "Ask", 1, 1)
	call.Kind = "asker"
	if got := askMaster(g, call); got.GetCode() != actors.CodeFailed || !strings.Contains(got.GetMessage(), "ringmaster upgrade finalize") {
		t.Errorf("before: got %v", got)
	}
	g.table.Level = ring.Level2
	g.change(func(*messages.Assignment) {})
	got, count := askMaster(g, call), &counterpb.Count{}
	if err := proto.Unmarshal(got.GetPayload(), count); err != nil || got.GetCode() != actors.CodeOK || count.GetValue() != 1 {
		t.Errorf("after: got %v, %v", got, err)
	}
}

func TestRepliesNeedTheLevel(t *testing.T) {
	for _, test := range []struct {
		name  string
		table *messages.Table
		code  actors.Code
		text  string
	}{
		{"no table", nil, actors.CodeFailed, "ringmaster upgrade finalize"},
		{"not finalized", &messages.Table{Level: ring.FirstLevel}, actors.CodeFailed, "ringmaster upgrade finalize"},
		{"finalized, stores not prepared", &messages.Table{Level: ring.FirstLevel, Upgrade: &messages.Upgrade{Finalized: ring.Level2}}, actors.CodeOverloaded, "retry"},
		{"in use", &messages.Table{Level: ring.Level2}, actors.CodeOK, ""},
	} {
		h := NewHost(Config{Table: func() *messages.Table { return test.table }})
		err := h.replies()
		if test.code == actors.CodeOK && err == nil {
			continue
		}
		if err == nil || err.Code != test.code || !strings.Contains(err.Message, test.text) {
			t.Errorf("%s: got %v, want %v with %q", test.name, err, test.code, test.text)
		}
	}
}
