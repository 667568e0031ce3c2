package master

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// fromTopic reports whether a turn handles a send of a topic.
func (t *turn) fromTopic() bool { return t.From().Kind == protocol.TopicKind }

func (t *turn) topicHeader() protocol.TopicHeader {
	return protocol.ParseTopicHeader(t.Delivery.GetCorrelationId())
}

// discardsIfFailing reports whether a turn handles a message that an operator has discarded, unless it now succeeds.
func (t *turn) discardsIfFailing() bool {
	h := t.topicHeader()
	return t.fromTopic() && h.DiscardsIfFailing()
}

func ofTopic(t *messages.Turn) bool { return t.GetKind() == protocol.TopicKind }

// isTopicTurn reports whether a topic has run one of its methods in a turn.
func isTopicTurn(t *messages.Turn, method string) bool {
	return t.GetKind() == protocol.TopicKind && t.GetMethod() == method
}

// refuseForPace keeps a topic from making sends faster than the outbox delivers them.
func (m *Master) refuseForPace(id actors.ActorID, t *turn) *messages.Reply {
	continues := id.Kind == protocol.TopicKind && t.req.Call.GetMethod() == protocol.TopicContinue
	if !continues || !t.subjectTo(guard.TopicPace) || !m.outbox.CongestedBy(id) {
		return nil
	}
	return &messages.Reply{Code: messages.Code_CODE_OVERLOADED, Message: "the topic's earlier sends go first"}
}

// An atomic send that publishes for a client asks for room while the earlier actors are locked. So it waits for at most
// roomTimeMax, which also breaks a cycle through a locked topic, and then goes on. An answer serves until the next tick, or a
// busy first actor could run only one transaction per round trip.
const roomTimeMax = patienceMax

// recentRoom stands for such an answer.
var recentRoom = &messages.Reply{Code: messages.Code_CODE_OK}

// resumeAtomic takes an atomic send that has asked for room, and is back in its queue.
func (as *asks) resumeAtomic(a *activation, t *turn) {
	for _, q := range t.Earlier.Answers.Asks {
		if q.Reply != recentRoom && q.Reply.GetCode() != messages.Code_CODE_REJECTED {
			as.withRoom[q.Key] = true
		}
	}
	if a.locked() { // by another transaction, so the wait may be a deadlock
		as.runner.checkQueue(a)
	}
}

// callOfTopic returns a command about the reservation that an ask names.
func callOfTopic(q *protocol.Ask, method string, timeoutMs uint32) *messages.Call {
	return &messages.Call{Kind: q.Kind, Key: q.Key, Method: method, Payload: q.Payload, TimeoutMs: timeoutMs}
}

// releaseReservations tells the topics that a subscribing turn has had no effect. If that fails, their probes find out.
func (ts *transactions) releaseReservations(t *turn) {
	if t.Earlier == nil {
		return
	}
	for _, q := range t.Earlier.Answers.Asks {
		if q.Reserves() {
			c := callOfTopic(q, protocol.TopicRelease, uint32(askTimeMax.Milliseconds()))
			ts.pipeline.afterCommit(func() { ts.env.Cfg.Submit(c, func(*messages.Reply) {}) })
		}
	}
}

// passReceipts starts the turns in which topics learn of their delivered messages.
func (m *Master) passReceipts() {
	if !m.mode.Allows(shared.ActivityBackground) {
		return
	}
	m.outbox.Topics().PassReceipts(func(topic string, request *messages.TopicReceipts, done func(*messages.Reply)) {
		m.runner.enqueueOwn(actors.ActorID{Kind: protocol.TopicKind, Key: topic}, protocol.TopicReceipts, request, done)
	})
}

func rejectionOfGivenUp(d *messages.Delivery) *messages.Rejection {
	if d.GetFromKind() == protocol.TopicKind && d.GetGiveUp() == protocol.TakenBackForPause {
		return &messages.Rejection{Code: protocol.TakenBack, Message: d.GetGiveUp()}
	}
	discarded := d.GetGiveUp() == failing.Discarded || d.GetGiveUp() == protocol.DiscardedWithLag
	if d.GetFromKind() == protocol.TopicKind && !discarded {
		return &messages.Rejection{Code: protocol.TakenBack, Message: "the topic sends the message again, after: " + d.GetGiveUp()}
	}
	return &messages.Rejection{Code: "failed", Message: d.GetGiveUp()}
}
