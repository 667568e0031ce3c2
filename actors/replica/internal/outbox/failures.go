package outbox

import (
	"math/bits"

	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// sendPauseMax limits the pause of a send that ends by itself or waits for another program, in
// ticks: about 25 s.
const sendPauseMax = 512

// attemptFailed handles an attempt that failed. Of the sends between two actors, only the oldest send counts
// as failing; the later sends wait behind it.
func (o *Outbox) attemptFailed(st *stream, s *outgoingSend, reply *messages.Reply) {
	o.env.Wake()
	if s.hasPredecessor() {
		s.refusedAt = o.attempts
		return
	}
	s.unknown = reply.GetCode() == messages.Code_CODE_NOT_FOUND
	if s.unknown {
		o.logUnknown(s, reply)
	}
	f := o.failureOf(st, s)
	if s.send.GetSequence() <= st.discards[s.pair()] && s.runsBehindFailure() {
		f.Discard()
	}
	if s.followsBackoff {
		// Its longer pauses must not delay the report to operators, so count the attempts that doubling pauses would have had.
		usual := bits.Len64(f.Lasted() / 2)
		f.Failures = max(f.Failures, min(usual, o.env.Cfg.Limits.SendFailures-1))
	}
	pause := o.failing.Failed(f, reply)
	endsByItself := s.compensated && !s.ofTopic()
	awaitsProgram := s.unknown || reply.GetNeedsProgram()
	if endsByItself || awaitsProgram { // no operator will end this pause
		pause = min(pause, sendPauseMax)
	}
	if s.followsBackoff && !f.Discarding() {
		pause = max(pause, s.shortestBackoff())
	}
	// This was the extra attempt of retryBlocker, and others still wait.
	if s.blocks && !s.takenBack {
		o.env.Reached("a topic took back a failing message")
		s.takenBack, pause = true, 0
	}
	if f.Discarding() && !s.discard { // a whole backlog may be discarded, one send after the other
		pause = 0
	}
	s.retryAt = o.env.Tick + pause
	s.pausedUntil = s.retryAt
	if s.ofTopic() {
		o.makeWay(st, s, o.erasedUpTo(st))
	}
}

// failureOf returns the record of a send's failures, which it creates if necessary.
func (o *Outbox) failureOf(st *stream, s *outgoingSend) *failing.Record {
	if s.failure != nil {
		return s.failure
	}
	listed := s.send
	if s.bytes <= 2*failing.ListedPayloadMax {
		listed, _ = o.whole(st, s) // the attempt reports an error
	}
	f := failing.NewRecord(o.env.Group.Partition(st.id.from), st.id.from, &messages.FailingWork{
		Type: messages.WorkType_WORK_TYPE_SEND, Kind: s.send.GetKind(), Key: s.send.GetKey(),
		Name: s.pair().from.String(), Method: s.send.GetMethod(), Payload: listed.GetPayload(),
	}, s.send.GetSequence())
	f.Failures = s.earlierFailures
	o.setFailure(st, s, f)
	return f
}

// setFailure gives a send the record of its failures.
func (o *Outbox) setFailure(st *stream, s *outgoingSend, f *failing.Record) {
	s.weight += failureBytes
	o.charge(st, failureBytes)
	s.failure = f
	s.failure.RetryNow = func() {
		s.retryAt, s.pausedUntil = 0, 0
		o.wakeSoon(st)
	}
	s.failure.Behind = sendsBehind{o, st, s}
}

// sendsBehind are the sends that wait for a failing one, and have a handler to run.
type sendsBehind struct {
	outbox *Outbox
	stream *stream
	send   *outgoingSend
}

func (b sendsBehind) newestFirst(yield func(*outgoingSend) bool) {
	for next := b.outbox.last[b.send.pair()]; next != nil && next != b.send; next = next.after {
		if next.runsBehindFailure() && !yield(next) {
			return
		}
	}
}

// Count implements failing.Queue.
func (b sendsBehind) Count() (count int) {
	for range b.newestFirst {
		count++
	}
	// A tail does not know its receivers. But it waits for the stream's first send, whoever they are.
	if st := b.stream; st.tail != nil && st.sends[0] == b.send && !b.send.ofTopic() {
		count += st.tail.count
	}
	return count
}

// Discard implements failing.Queue.
func (b sendsBehind) Discard() (records []*failing.Record) {
	if st := b.stream; st.tail != nil {
		if st.discards == nil {
			st.discards = map[pair]uint64{}
		}
		st.discards[b.send.pair()] = st.tail.newest
	}
	for s := range b.newestFirst {
		records = append(records, b.outbox.failureOf(b.stream, s))
	}
	return records
}

// givesUp reports whether a send has failed so often that it ends as rejected. Only a send with IfRejected
// gives up, because its sender handles the rejection. Any other send would be lost.
func (s *outgoingSend) givesUp(l *shared.Limits) bool {
	switch {
	case s.failure == nil || !s.compensated:
		return false
	case s.ofTopic():
		return s.takenBack // its IfRejected only informs the topic, and the subscriber must not miss it
	case s.unknown:
		return s.failure.Failures >= l.SendUnknown // a rolling upgrade may yet bring the command
	}
	return s.failure.Failures >= l.SendFailures && !s.failure.Work.GetNeedsProgram()
}

// unknownMax limits the commands that logUnknown remembers and logs. Senders can make up any names.
const unknownMax = 256

// logUnknown logs once per command that its sends wait for an upgrade.
func (o *Outbox) logUnknown(s *outgoingSend, reply *messages.Reply) {
	command := s.send.GetKind() + "." + s.send.GetMethod()
	if o.unknown[command] || len(o.unknown) >= unknownMax {
		return
	}
	if o.unknown == nil {
		o.unknown = map[string]bool{}
	}
	o.unknown[command] = true
	o.env.Logger.Warn("sends blocked: the receiver's master does not support the command; upgrade it",
		"command", command, "from", s.pair().from.String(), "to", s.pair().to.String(),
		"master", reply.GetMasterNode(), "reason", reply.GetMessage())
}
