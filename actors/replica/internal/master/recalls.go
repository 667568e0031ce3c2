package master

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// A topic's outbox recalls the messages of a slow subscriber, so that their stream continues; see outbox/recalls.go. The topic then
// sends the first one again, alone. If each recall discarded the running turn, a slow handler would never finish. So:
//
//  1. The recall returns the sends. A turn in the running batch stays there, without a request.
//  2. The repetition of its message takes its place, and gets its result.
//  3. If the handler returns first, the batch waits for that repetition.
//
// Any other result of a recalled turn is discarded. So the log only has sends that were taken back, and ordinary turns.

// repetitionTicks limits the wait of step 3: two seconds. No recall then interrupts the next run of that message.
const repetitionTicks = 40

// awaitsRepetition reports whether step 2 applies to a turn. The effects of a larger batch include its acknowledgment.
func (t *turn) awaitsRepetition() bool {
	if !t.recalled {
		return false
	}
	h := t.topicHeader()
	return h.Alone()
}

// recall takes step 1, if the send that a request gives up waits for a busy actor.
func (rn *runner) recall(recall *turn) {
	a := rn.active.pool.Get(recall.actor())
	if a == nil || a.running == nil {
		return
	}
	ofTopic := func(t *turn) bool { return t.From() == recall.From() && !t.recalled }
	isFirst := func(t *turn) bool { return ofTopic(t) && t.Delivery.GetSequence() == recall.Delivery.GetSequence() }
	number := recall.topicHeader().Number
	// A message whose repetitions always come too late would never finish. A probe has no number.
	mayInterrupt := number == 0 || number != a.wastedMessage
	if !slices.ContainsFunc(a.queue, isFirst) && !(mayInterrupt && slices.ContainsFunc(a.running.open(), isFirst)) {
		return
	}
	rn.env.Reached("a topic recalled a message")
	a.running.Yield()
	for _, t := range a.running.open() {
		if ofTopic(t) {
			rn.ledger.abandon(t, turns.TooEarly(t.Delivery.GetAfter()))
			t.recalled = true
			t.req = &call.Request{Partition: t.pt.Number, Call: t.req.Call, Done: func(*messages.Reply) {}}
			rn.ledger.started(t.req)
		}
	}
	rn.returnSendsBehind(a, recall)
}

// replacesRecalled takes step 2, and reports whether a new turn is such a repetition.
func (rn *runner) replacesRecalled(a *activation, t *turn) bool {
	if a.running == nil || !t.fromTopic() {
		return false
	}
	h := t.topicHeader()
	open := a.running.open()
	i := slices.IndexFunc(open, func(old *turn) bool {
		// The digest differs if the subscription has got another command.
		sameRequest := old.From() == t.From() && old.digest == t.digest
		return old.recalled && sameRequest && h.Repeats(old.topicHeader())
	})
	// The repetition must not overtake a queued send of its topic.
	if i < 0 || slices.ContainsFunc(a.queue, func(earlier *turn) bool { return earlier.From() == t.From() }) {
		return false
	}
	rn.env.Reached("a repeated message got the turn of its recalled one")
	t.Earlier = open[i].Earlier
	rn.ledger.abandon(open[i], discardedReply())
	open[i] = t
	return true
}

// waitsForRepetition starts step 3 for a batch that has returned, and reports whether that step applies.
func (rn *runner) waitsForRepetition(run *turnRun) bool {
	i := slices.IndexFunc(run.open(), (*turn).awaitsRepetition)
	// A batch waits only once, and only for a turn that has a result to lose.
	if i < 0 || run.waitsUntil != 0 || !run.Turns[run.taken+i].Ran {
		return false
	}
	run.waitsUntil = rn.env.Tick + repetitionTicks
	return true
}

// checkRepetition ends step 3 once the repetition has arrived, or is overdue.
func (rn *runner) checkRepetition(run *turnRun) {
	i := slices.IndexFunc(run.open(), (*turn).awaitsRepetition)
	if !rn.mode.Allows(shared.ActivityRecord) || (i >= 0 && rn.env.Tick < run.waitsUntil) {
		return
	}
	if i >= 0 {
		run.act.wastedMessage = run.open()[i].topicHeader().Number
	}
	run.Deliver()
}

// discardedReply ends a recalled turn. Only its trace shows the reply.
func discardedReply() *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_OVERLOADED, Message: "the topic has recalled the message"}
}
