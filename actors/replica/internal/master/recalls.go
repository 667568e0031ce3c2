package master

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// A slow subscriber blocks the stream that carries its topic's messages. The topic's outbox then recalls these messages: it takes
// them back, so that the stream continues; see outbox/recalls.go. Later the topic sends the first message again, alone. That
// send is the message's repetition.
//
// If each recall discarded the running turn, a slow handler would never finish. So the handler keeps running:
//
//   - The recall returns the sends to the outbox. A turn in the running batch stays there, with a placeholder for its request.
//   - If the repetition arrives while the handler runs, it replaces the recalled turn, and gets the handler's result.
//   - If the handler returns first, its batch waits for the repetition.
//
// Any other result of a recalled turn is discarded. So the log only has sends that were taken back, and ordinary turns.

// repetitionTicks limits how long a returned batch waits for a repetition: two seconds.
const repetitionTicks = 40

// awaitsRepetition reports whether a turn was recalled, and a repetition can still take its result. That holds only for a message
// that its topic sent alone. The effects of several messages include their acknowledgment, which does not fit the repetition.
func (t *turn) awaitsRepetition() bool {
	if !t.recalled {
		return false
	}
	h := t.topicHeader()
	return h.Alone()
}

// recall returns a topic's sends to its outbox, if the send that the request gives up is queued or running at a busy actor.
func (rn *runner) recall(request *turn) {
	a := rn.active.pool.Get(request.actor())
	if a == nil || a.running == nil {
		return
	}
	ofTopic := func(t *turn) bool { return t.From() == request.From() && !t.recalled }
	isGivenUp := func(t *turn) bool { return ofTopic(t) && t.Delivery.GetSequence() == request.Delivery.GetSequence() }
	number := request.topicHeader().Number
	// If its repetitions always came too late, a message would never finish. A probe has no number, and is always interrupted.
	mayInterrupt := number == 0 || number != a.uninterruptibleMessage
	recallable := slices.ContainsFunc(a.queue, isGivenUp) || (mayInterrupt && slices.ContainsFunc(a.running.open(), isGivenUp))
	if !recallable {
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
	rn.returnSendsBehind(a, request)
}

// replacesRecalled reports whether a new turn repeats a recalled turn of the running batch. If so, it takes that turn's place.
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

// waitsForRepetition reports whether a returned batch must wait for the repetition of a recalled turn. If so, it starts the wait.
func (rn *runner) waitsForRepetition(run *turnRun) bool {
	i := slices.IndexFunc(run.open(), (*turn).awaitsRepetition)
	// A batch waits only once, and only for a turn that has a result to lose.
	if i < 0 || run.waitsUntil != 0 || !run.Turns[run.taken+i].Ran {
		return false
	}
	run.waitsUntil = rn.env.Tick + repetitionTicks
	return true
}

// checkWaitingBatch finishes a batch that waits for a repetition, once the repetition has arrived or is overdue.
func (rn *runner) checkWaitingBatch(run *turnRun) {
	if !rn.mode.Allows(shared.ActivityRecord) {
		return
	}
	// A repetition that has arrived has replaced its recalled turn.
	if i := slices.IndexFunc(run.open(), (*turn).awaitsRepetition); i >= 0 {
		if rn.env.Tick < run.waitsUntil {
			return
		}
		// The result is discarded, so the next run of this message must be allowed to finish.
		run.act.uninterruptibleMessage = run.open()[i].topicHeader().Number
	}
	run.Deliver()
}

// discardedReply ends a recalled turn. Only its trace shows the reply.
func discardedReply() *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_OVERLOADED, Message: "the topic has recalled the message"}
}
