package subscription

import (
	"log/slog"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// manualNode is an Environment whose calls the test answers.
type manualNode struct {
	call  *messages.Call
	done  func(*messages.Reply)
	timer func()
	posts int
}

func (*manualNode) Route() *messages.Route            { return &messages.Route{} }
func (*manualNode) Steady() time.Duration             { return 0 }
func (n *manualNode) After(_ time.Duration, f func()) { n.timer = f }

func (n *manualNode) Submit(c *messages.Call, done func(*messages.Reply)) { n.call, n.done = c, done }

func (n *manualNode) Post(*messages.Subscription, *messages.OutboundEvent, func(error)) { n.posts++ }

func (n *manualNode) answer(t *testing.T, m proto.Message) {
	t.Helper()
	payload, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	n.done(&messages.Reply{Code: messages.Code_CODE_OK, Payload: payload})
}

func nothingDue() *messages.DueEvents {
	return &messages.DueEvents{Cursor: &messages.SubscriptionCursor{}, Wait: int64(idleWait)}
}

// watching returns a node whose deliverer waits for events.
func watching(t *testing.T) *manualNode {
	n := &manualNode{}
	NewDeliverer(n, slog.New(slog.DiscardHandler), nil).Wake(cursorKey)
	n.answer(t, nothingDue())
	return n
}

func TestGapIsCommittedBeforeLaterEvents(t *testing.T) {
	n := watching(t)
	result := &messages.DeliveryRound{}
	n.answer(t, &messages.EventList{Gap: true, Events: []*messages.Event{{Event: &messages.EventRow{Key: "a"}}}})
	if err := proto.Unmarshal(n.call.GetPayload(), result); err != nil || n.posts > 0 || !result.GetGap() || len(result.GetChanges()) != 1 {
		t.Errorf("%d posts, committed %v, %v; want the gap and a queued event", n.posts, result, err)
	}
}

func TestPollsWithoutFreeWatch(t *testing.T) {
	n := watching(t)
	n.done(&messages.Reply{Code: messages.Code_CODE_OVERLOADED})
	n.timer()
	n.answer(t, nothingDue())
	if watch := n.call.GetQuestion().GetWatch(); watch == nil || watch.GetWaitMs() != 0 {
		t.Errorf("the next call is %v, want a read without waiting", n.call)
	}
}
