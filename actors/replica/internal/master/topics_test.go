package master

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestFailingSubscribersBackOff(t *testing.T) {
	const count = 30
	retry := &messages.AskFailing{Action: messages.FailingAction_FAILING_ACTION_RETRY}
	for name, tc := range map[string]struct {
		limits shared.Limits
		resume func(*rooms)
	}{
		"a full window, then time": {shared.Limits{SendWindow: 1}, func(r *rooms) { r.advance(2 * time.Minute) }},
		"full memory, then a failover": {shared.Limits{SendBytes: 8 << 10}, func(r *rooms) {
			r.failOver()
			r.advance(protocol.ProbeInterval)
		}},
		"an operator's retry": {shared.Limits{SendWindow: 4}, func(r *rooms) {
			r.call(&messages.Call{Question: &messages.Question{Question: &messages.Question_Failing{Failing: retry}}})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRooms(t, tc.limits)
			for i := range count {
				r.do(strconv.Itoa(i), "subscribe")
			}
			r.do("healthy", "subscribe")
			r.do("ann", "publish fail")
			r.advance(90 * time.Second)
			before := r.runs["fail"]
			for i := range 20 {
				r.do("ann", "publish next")
				r.advance(time.Second)
				if r.done["next"] != i+1 {
					t.Fatalf("the healthy subscriber has %d of %d messages", r.done["next"], i+1)
				}
			}
			listed := len(slices.Collect(r.failing.Reported))
			if again := r.runs["fail"] - before; again > count || listed != count {
				t.Errorf("%d failing subscribers ran %d times in 20 s, and %d are listed", count, again, listed)
			}
			r.cured = true
			tc.resume(r)
			r.advance(2 * time.Second)
			if r.done["fail"] != count+1 || r.done["next"] != 20*(count+1) || r.env.Redeliveries.Load() != 0 {
				t.Errorf("after the cure, these ran: %v; failures take %d bytes", r.done, r.env.Redeliveries.Load())
			}
		})
	}
}

func TestOperatorDiscardsTheLagOfSubscribersThatBackOff(t *testing.T) {
	const count = 30
	r := newRooms(t, shared.Limits{SendWindow: 1})
	for i := range count {
		r.do(strconv.Itoa(i), "subscribe")
	}
	for _, text := range []string{"fail", "fail again", "next"} {
		r.do("ann", "publish "+text)
	}
	r.advance(25 * time.Second)
	if got := r.backlog().GetFailingSends(); got != count {
		t.Errorf("%d failing sends are reported, want %d", got, count)
	}
	discard := &messages.AskFailing{Action: messages.FailingAction_FAILING_ACTION_DISCARD}
	r.call(&messages.Call{Question: &messages.Question{Question: &messages.Question_Failing{Failing: discard}}})
	r.advance(3 * time.Second)
	if r.done["next"] != count || r.backlog() != nil {
		t.Errorf("these ran: %v; the backlog is %v", r.done, r.backlog())
	}
}

func TestErasureTakesBackAFailingMessageBehindAFailingSend(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	r.do("other", "send archive fail")
	r.do("reader", "subscribe")
	r.do("ann", "publish fail secret")
	r.erase("ann")
	if !r.erasuresEnd() {
		t.Errorf("the erasure is pending; %v have stored sends", r.storedSenders())
	}
	r.cured = true
	r.advance(30 * time.Second)
	if r.done["fail secret"] > 0 {
		t.Error("the erased message was delivered")
	}
}

func TestOnlyATopicsContinuationWaitsForItsSends(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	sends := make([]*messages.Send, 5000)
	for i := range sends {
		sends[i] = &messages.Send{Partition: 1, Sequence: uint64(i + 1), Key: strconv.Itoa(i)}
	}
	f.outbox.Committed(&messages.Turn{Kind: protocol.TopicKind, Key: "busy", Sends: sends, Cause: &messages.Cause{}}, 1)
	f.outbox.Pump()
	for _, tc := range []struct {
		topic, method string
		refused       bool
	}{{"busy", protocol.TopicContinue, true}, {"busy", protocol.TopicAcknowledge, false}, {"idle", protocol.TopicContinue, false}} {
		turn := f.turnOf(guard.HiddenSend)
		turn.req.Call.Method = tc.method
		got := f.refuseForPace(actors.ActorID{Kind: protocol.TopicKind, Key: tc.topic}, turn)
		explained := got.GetCode() == messages.Code_CODE_OVERLOADED && got.GetMessage() != ""
		if (got != nil) != tc.refused || explained != tc.refused {
			t.Errorf("%s of %s got %v", tc.method, tc.topic, got)
		}
	}
}

func TestTopicGetsNoReceiptsWhileBackgroundWorkIsBlocked(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	r.outbox.TopicCommitted(&messages.Turn{Kind: protocol.TopicKind, Key: "news", Cause: r.turnOf(guard.Timer).req.Call.GetCause()})
	before := r.ledger.pending
	for turns, blocked := range []bool{true, false} {
		r.mode.Set(shared.BlockPaused, blocked)
		r.passReceipts()
		if got := r.ledger.pending - before; got != turns {
			t.Errorf("blocked: %t; %d turns have started", blocked, got)
		}
	}
}

func TestOnlyATopicCanMarkAMessageAsDiscarded(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	for _, tc := range []struct {
		from   string
		number uint64
		want   bool
	}{{protocol.TopicKind, 5, true}, {protocol.TopicKind, 6, false}, {"room", 5, false}} {
		turn := r.turnOf(guard.Send)
		h := protocol.TopicHeader{Number: tc.number, DiscardUntil: 5}
		turn.Delivery.FromKind = tc.from
		turn.Delivery.CorrelationId = h.Encode()
		if got := turn.discardsIfFailing(); got != tc.want {
			t.Errorf("message %d of a %s: got %t", tc.number, tc.from, got)
		}
	}
}

func TestUsersTurnsAreNotMistakenForThoseOfTopics(t *testing.T) {
	users := &messages.Turn{Kind: "room", Method: protocol.TopicErase}
	topics := &messages.Turn{Kind: protocol.TopicKind, Method: protocol.TopicErase}
	got := []bool{ofTopic(users), isTopicTurn(users, protocol.TopicErase), isTopicTurn(topics, protocol.TopicPublish)}
	if slices.Contains(got, true) || !isTopicTurn(topics, protocol.TopicErase) {
		t.Errorf("got %v, want that only the topic's erasure matches", got)
	}
}
