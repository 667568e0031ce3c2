package master

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// slowSubscriber is a master with one subscriber, whose batches return when the test says so. The test plays its topic.
type slowSubscriber struct {
	*rooms
	oneHeldJob
	relation, sequence uint64
}

// oneHeldJob implements turns.Workers. It keeps a job for the test to run.
type oneHeldJob struct{ job *turns.Job }

func newSlowSubscriber(t *testing.T) *slowSubscriber {
	s := &slowSubscriber{rooms: newRooms(t, shared.Limits{})}
	s.do("reader", "subscribe")
	s.do("ann", "publish first")
	s.relation = protocol.ParseTopicHeader(s.delivered[len(s.delivered)-1].GetCause().GetDelivery().GetCorrelationId()).Relation
	s.host.Turns.Workers = &s.oneHeldJob
	t.Cleanup(func() {
		for range s.while("the worker still has a job", func() bool { return s.job != nil }) {
			s.finish()
		}
		if s.ledger.pending != 0 {
			t.Errorf("%d requests are still pending", s.ledger.pending)
		}
	})
	return s
}

func (*oneHeldJob) Wants(bool) bool { return true }
func (*oneHeldJob) Backlog() int    { return 0 }

func (w *oneHeldJob) Start(j *turns.Job) bool {
	w.job = j
	return true
}

// finish lets the running batch return.
func (s *slowSubscriber) finish() {
	j := s.job
	s.job = nil
	j.Run()
	j.Done()
	s.passes()
}

// sentMessage is a send of a topic, with the reply to its first attempt.
type sentMessage struct {
	*pending
	call *messages.Call
}

func (s *slowSubscriber) message(number uint64, text string) sentMessage {
	return s.messageOf("news", protocol.TopicHeader{Number: number}, text)
}

func (s *slowSubscriber) messageOf(topic string, h protocol.TopicHeader, text string) sentMessage {
	s.sequence++
	h.Relation, h.Batch = s.relation, s.sequence
	c := &messages.Call{
		Kind: "room", Key: "reader", Method: "Do", Payload: encode(wrapperspb.String(text)),
		Request: &messages.RequestID{Client: rows.SendSession(9), Sequence: s.sequence, LowWater: 1},
		Cause: &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{
			Source: 9, Sequence: s.sequence, LowWater: 1, FromKind: protocol.TopicKind, FromKey: topic, CorrelationId: h.Encode(),
		}}},
	}
	return sentMessage{s.call(c), c}
}

func (s *slowSubscriber) tryRecall(m sentMessage) *pending {
	c := proto.CloneOf(m.call)
	c.GetCause().GetDelivery().GiveUp = "busy"
	return s.call(c)
}

func (s *slowSubscriber) takeBack(m sentMessage) {
	s.t.Helper()
	if got := s.tryRecall(m); got.GetRejection().GetCode() != protocol.TakenBack || m.GetCode() != messages.Code_CODE_TOO_EARLY {
		s.t.Fatalf("the recall got %v, and the attempt %v", got.Reply, m.Reply)
	}
}

func (s *slowSubscriber) wantHandled(m sentMessage, text string, runs int) {
	s.t.Helper()
	if m.GetCode() != messages.Code_CODE_OK || s.runs[text] != runs {
		s.t.Fatalf("%q got %v after %d runs, want success after %d", text, m.Reply, s.runs[text], runs)
	}
}

func TestRepetitionGetsTheTurnOfItsRecalledMessage(t *testing.T) {
	s := newSlowSubscriber(t)
	first := s.message(2, "slow")
	s.takeBack(first)
	s.takeBack(s.message(2, "slow"))
	s.do("reader", "a client's command")
	again := s.message(2, "slow")
	s.takeBack(first) // a late copy of the recall changes nothing
	s.finish()
	s.wantHandled(again, "slow", 1)
}

func TestFinishedTurnWaitsForTheRepetition(t *testing.T) {
	for _, ticks := range []int{0, repetitionTicks - 1} {
		s := newSlowSubscriber(t)
		s.takeBack(s.message(2, "slow"))
		s.finish()
		s.ticks(ticks)
		again := s.message(2, "slow")
		s.ticks(1)
		s.wantHandled(again, "slow", 1)
	}
}

func TestRepetitionWaitsWhileTheMasterRecordsNothing(t *testing.T) {
	s := newSlowSubscriber(t)
	s.takeBack(s.message(2, "slow"))
	s.finish()
	again := s.message(2, "slow")
	s.mode.Set(shared.BlockPaused, true)
	s.runner.checkSlowActors()
	s.mode.Set(shared.BlockPaused, false)
	s.passes()
	if again.Reply != nil {
		t.Fatalf("got %v", again.Reply)
	}
	s.ticks(1)
	s.wantHandled(again, "slow", 1)
}

func TestRecallsWasteOneRunOfAMessage(t *testing.T) {
	s := newSlowSubscriber(t)
	s.takeBack(s.message(2, "slow"))
	s.finish()
	s.ticks(repetitionTicks)

	s.do("reader", "a client's command")
	s.takeBack(s.message(2, "slow")) // it is only queued, so that wastes nothing
	s.finish()

	again := s.message(2, "slow")
	recall := s.tryRecall(again)
	s.finish()
	s.wantHandled(again, "slow", 2)
	s.wantHandled(sentMessage{pending: recall}, "slow", 2)
}

func TestOnlyTheSameMessageGetsARecalledTurn(t *testing.T) {
	for name, next := range map[string]func(*slowSubscriber) sentMessage{
		"another number":  func(s *slowSubscriber) sentMessage { return s.message(3, "slow") },
		"another request": func(s *slowSubscriber) sentMessage { return s.message(2, "other") },
		"another topic": func(s *slowSubscriber) sentMessage {
			return s.messageOf("sports", protocol.TopicHeader{Number: 2}, "slow")
		},
		"behind another send": func(s *slowSubscriber) sentMessage {
			s.message(3, "other")
			return s.message(2, "slow")
		},
		"behind the repetition": func(s *slowSubscriber) sentMessage {
			s.message(2, "slow")
			return s.message(2, "slow")
		},
	} {
		s := newSlowSubscriber(t)
		s.takeBack(s.message(2, "slow"))
		m := next(s)
		s.finish()
		s.ticks(repetitionTicks)
		if m.GetCode() == messages.Code_CODE_OK {
			t.Errorf("%s: got %v without a turn of its own", name, m.Reply)
		}
	}
}

func TestRecallReturnsAllSendsOfItsTopicOnly(t *testing.T) {
	s := newSlowSubscriber(t)
	handled := s.message(2, "handled")
	first := s.messageOf("news", protocol.TopicHeader{Number: 3, Left: 1}, "slow")
	other := s.messageOf("sports", protocol.TopicHeader{Number: 1}, "ignored")
	s.do("reader", "a client's command")
	s.finish()
	queued := s.messageOf("news", protocol.TopicHeader{Number: 4, Previous: 3}, "queued")
	s.wantHandled(sentMessage{pending: s.tryRecall(handled)}, "handled", 1)
	if first.Reply != nil {
		t.Fatalf("a late recall has returned another message: %v", first.Reply)
	}
	s.takeBack(first)
	s.finish() // no repetition can replace a part of a batch, so nothing waits for one
	s.finish()
	s.wantHandled(other, "a client's command", 1)
	if queued.GetCode() != messages.Code_CODE_TOO_EARLY {
		t.Errorf("the queued message got %v", queued.Reply)
	}
}

func TestRecalledTurnThatDidNotRunIsNotAwaited(t *testing.T) {
	s := newSlowSubscriber(t)
	s.do("reader", "a client's command")
	other := s.messageOf("sports", protocol.TopicHeader{Number: 1}, "ignored")
	m := s.message(2, "slow")
	s.finish()
	s.takeBack(m)
	s.finish()
	s.wantHandled(other, "slow", 0)
}

func TestSendWithoutAMessageCanBeRecalled(t *testing.T) {
	s := newSlowSubscriber(t)
	s.takeBack(s.message(0, "as a probe"))
}

func TestRecallNeedsNoActiveSubscriber(t *testing.T) {
	s := newSlowSubscriber(t)
	m := s.message(2, "slow")
	s.failOver()
	if got := s.tryRecall(m); got.GetRejection().GetCode() != protocol.TakenBack {
		t.Errorf("got %v", got.Reply)
	}
}

func TestOnlyTopicsTakeSendsBack(t *testing.T) {
	for _, tc := range []struct{ from, reason, code, prefix string }{
		{protocol.TopicKind, "broken", protocol.TakenBack, "the topic sends the message again, after: "},
		{protocol.TopicKind, protocol.TakenBackForPause, protocol.TakenBack, ""},
		{protocol.TopicKind, failing.Discarded, "failed", ""},
		{protocol.TopicKind, protocol.DiscardedWithLag, "failed", ""},
		{"room", protocol.TakenBackForPause, "failed", ""},
	} {
		got := rejectionOfGivenUp(&messages.Delivery{FromKind: tc.from, GiveUp: tc.reason})
		if got.GetCode() != tc.code || got.GetMessage() != tc.prefix+tc.reason {
			t.Errorf("%q of a %s ends as {%v}", tc.reason, tc.from, got)
		}
	}
}

func TestRepeatedRecallSparesLaterMessages(t *testing.T) {
	s := newSlowSubscriber(t)
	first := s.message(2, "slow")
	s.takeBack(first)
	later := s.message(3, "other")
	s.takeBack(first)
	wantStatuses(t, "waits", later.pending)
	s.finish()
	s.ticks(repetitionTicks)
	wantStatuses(t, "TOO_EARLY", first.pending)
}

func TestRepetitionKeepsTheAnswersOfItsRecalledTurn(t *testing.T) {
	s := newSlowSubscriber(t)
	first := s.message(2, "slow")
	run := s.active.pool.Running()[0].running
	answered := run.requests[0].req
	s.takeBack(first)
	wantExactly(t, "the turn keeps its answered request", run.requests[0].req == answered, false)
	earlier := &call.EarlierRuns{}
	run.requests[0].Earlier = earlier
	s.message(2, "slow")
	wantExactly(t, "recalled", run.requests[0].recalled, false)
	wantExactly(t, "earlier runs", run.requests[0].Earlier, earlier)
	s.End()
}

func TestRunningSendOfAnActorIsNotRecalled(t *testing.T) {
	p := newProbe(t)
	c := p.script("a").sentBy("ann", 1, 0)
	got, finish := p.occupy(c)
	c.GetCause().GetDelivery().GiveUp = "too late"
	got = append(got, p.run(c)...)
	finish()
	p.want("replies", got, "a a")
}
