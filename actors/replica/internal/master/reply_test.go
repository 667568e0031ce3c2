package master

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// A command and a query that an actor sent with ReplyTo each send one reply back, however
// often they are delivered.
func TestReceiverSendsItsReply(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	methods := []string{"Add", "Get"}
	for i, method := range methods {
		c := command("x", method, 5, 0)
		c.Request = &messages.RequestID{Client: rows.SendSession(2), Sequence: uint64(i + 1), LowWater: 1}
		c.Cause = &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{
			Source: 2, Sequence: uint64(i + 1), LowWater: 1, FromKind: "counter", FromKey: "y", ReplyTo: "Known",
			CorrelationId: method,
		}}}
		for range 2 {
			if got := f.call(c); got.GetCode() != actors.CodeOK {
				t.Fatalf("%s: got %v", method, got)
			}
		}
	}
	if len(f.delivered) != 2 {
		t.Fatalf("the receiver sent %d replies, want 2", len(f.delivered))
	}
	for i, c := range f.delivered {
		count := &counterpb.Count{}
		d := c.GetCause().GetDelivery()
		if err := proto.Unmarshal(c.GetPayload(), count); err != nil || count.GetValue() != 5 {
			t.Errorf("reply to %s: %v, %v; want 5", methods[i], count, err)
		}
		if c.GetKey() != "y" || c.GetMethod() != "Known" || d.GetFromKey() != "x" || d.GetCorrelationId() != methods[i] {
			t.Errorf("reply to %s: %v", methods[i], c)
		}
	}

	f.ticks(5)
	ask := &messages.Question{Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: "counter", Key: "x"}}}
	state := &messages.ActorState{}
	if got := f.call(&messages.Call{Question: ask}); proto.Unmarshal(got.GetPayload(), state) != nil ||
		got.GetCode() != actors.CodeOK {
		t.Fatalf("read x: %v", got)
	}
	sends := state.GetSends()
	if sends.GetTotal() != 2 || len(sends.GetSends()) != 2 {
		t.Fatalf("pending sends: %v, want 2", sends)
	}
	for _, s := range sends.GetSends() {
		if s.GetKey() != "y" || s.GetMethod() != "Known" || s.GetSince() <= 0 || s.GetSince() >= f.now {
			t.Errorf("pending send: %v; the time is %d", s, f.now)
		}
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
		{"finalized, stores not prepared", &messages.Table{
			Level: ring.FirstLevel, Upgrade: &messages.Upgrade{Finalized: ring.Level2},
		}, actors.CodeOverloaded, "retry"},
		{"in use", &messages.Table{Level: ring.Level2}, actors.CodeOK, ""},
	} {
		p := programs{shared.NewNode(shared.Config{Table: func() *messages.Table { return test.table }})}
		err := p.replies()
		if test.code == actors.CodeOK && err == nil {
			continue
		}
		if err == nil || err.Code != test.code || !strings.Contains(err.Message, test.text) {
			t.Errorf("%s: got %v, want %v with %q", test.name, err, test.code, test.text)
		}
	}
}
