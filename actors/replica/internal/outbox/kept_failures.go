package outbox

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// keptFailureTicks is how long a keptFailure waits for the repetition of its message. It outlasts a subscriber's backoff.
const keptFailureTicks = 200

// keptFailure lets operators see one piece of failing work, however often a topic takes its message back.
type keptFailure struct {
	record *failing.Record
	// message is the message's number, and until a tick.
	message, until uint64
}

// keepFailure moves the failures of a message that was taken back to Outbox.keptFailures.
func (a *Attempt) keepFailure() {
	o, s := a.outbox, a.send
	if s.failure == nil || a.reply.GetRejection().GetCode() != protocol.TakenBack {
		return
	}
	o.dropKeptFailure(s.pair())
	s.failure.Behind = func() []*failing.Record { return nil }
	o.keptFailures[s.pair()] = keptFailure{s.failure, protocol.ParseTopicHeader(a.correlationID).Number, o.env.Tick + keptFailureTicks}
	s.failure = nil
}

// resumeFailure gives those failures to the repetition of their message.
func (a *Attempt) resumeFailure() {
	o, s := a.outbox, a.send
	if !s.ofTopic() || s.failure != nil {
		return
	}
	if kept, found := o.keptFailures[s.pair()]; found && kept.message == protocol.ParseTopicHeader(a.correlationID).Number {
		delete(o.keptFailures, s.pair())
		o.setFailure(a.stream, s, kept.record)
	}
}

// expireKeptFailures unlists the messages that were not repeated, as after the erasure of their publisher.
func (o *Outbox) expireKeptFailures() {
	for p, kept := range o.keptFailures {
		if kept.until <= o.env.Tick {
			o.dropKeptFailure(p)
		}
	}
}

func (o *Outbox) dropKeptFailure(p pair) {
	o.failing.Forget(o.keptFailures[p].record) // its hold, if it has one, stays
	delete(o.keptFailures, p)
}
