package master

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// class returns the turn's class in the table of package guard.
func (t *turn) class() guard.Class {
	switch c := t.req.Call; {
	case t.req.Evaluation:
		return guard.LiveQuery
	case c.GetQuestion() != nil:
		return guard.Question
	case c.GetCause().GetAsked():
		return guard.Ask
	case t.Query():
		return guard.Query
	case c.GetCause() == nil:
		return guard.OfCall(c)
	case t.Atomic != nil:
		return guard.AtomicSend
	case t.Delivery != nil:
		return guard.OfSend(c.GetKind(), c.GetMethod(), t.Delivery.GetCorrelationId())
	case t.Fired.GetGiveUp():
		return guard.Discard
	case t.Fired != nil:
		return guard.OfTimer(c.GetKind(), t.Fired.GetName())
	}
	return guard.TaskStep
}

func (t *turn) subjectTo(g guard.Guard) bool { return g.AppliesTo(t.class()) }

// limitedBy is subjectTo for the guards that slow clients down, which follow a client's command along its transaction. A refusal
// there ends the whole transaction without effects. A topic takes subscribers however many sends it has.
func (t *turn) limitedBy(g guard.Guard) bool {
	return t.subjectTo(g) || (t.Atomic.GetForClient() && !protocol.IsHiddenKind(t.req.Call.GetKind()))
}

func (t *turn) mayOvertake(g guard.Guard) bool { return g.OvertakenBy(t.class()) }

// turnLane identifies the turns of an actor that a guard keeps in order.
type turnLane struct {
	from      actors.ActorID
	overtakes bool
}

func (t *turn) lane(g guard.Guard) turnLane { return turnLane{t.From(), t.mayOvertake(g)} }

// queueSubjectTo reports whether a guard applies to any of an actor's queued turns.
func (a *activation) queueSubjectTo(g guard.Guard) bool {
	return slices.ContainsFunc(a.queue, func(t *turn) bool { return t.subjectTo(g) })
}

// needsReadableState is false for a repair too if that arrives as a query or an atomic send.
func (t *turn) needsReadableState() bool { return t.subjectTo(guard.Unreadable) && t.NeedsState() }

// overLimit returns the reply that refuses a request over a limit, or nil.
func (m *Master) overLimit(id actors.ActorID, t *turn) *messages.Reply {
	if problem := m.runner.refuseForSpace(id, t); problem != nil {
		return problem
	}
	if problem := m.refuseForMemory(t); problem != nil {
		return problem
	}
	if problem := m.refuseForQueue(id, t); problem != nil {
		return problem
	}
	if problem := m.refuseForPace(id, t); problem != nil {
		return problem
	}
	return m.refuseForSends(id, t)
}

// refuseForSpace refuses a turn that may add data to a full disk.
func (rn *runner) refuseForSpace(id actors.ActorID, t *turn) *messages.Reply {
	if !t.subjectTo(guard.FullDisk) || protocol.PropertiesOf(id.Kind).WritesToFullDisk {
		return nil
	}
	why := rn.log.NoSpace()
	if why == "" {
		return nil
	}
	rn.env.Reached("a write was refused for a full disk")
	return &messages.Reply{
		Code: messages.Code_CODE_OVERLOADED, DiskFull: true, RetryAfterMs: shared.SlowRetryMs,
		Message: "the command did not run: " + why + "; free space there or delete actors, then retry",
	}
}

// refuseForQueue refuses a request to a partition that has too many.
func (m *Master) refuseForQueue(id actors.ActorID, t *turn) *messages.Reply {
	if !t.subjectTo(guard.QueuedRequests) {
		return nil
	}
	pending := *m.ledger.counterOf(t.req)
	limit := protocol.PendingLimit(t.req.Call, m.env.Cfg.Limits.QueuedRequests)
	// The queues of other busy actors may double the limit, so that one slow actor does not close its partition.
	full := pending > limit && pending > limit+min(limit, m.runner.queuedAtOthers(t.pt, id))
	if !full && !m.env.Fails("replica.refuseRequest") {
		return nil
	}
	m.env.Reached("a partition had too many requests")
	reply := &messages.Reply{
		Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.QueueRetryMs,
		Message: fmt.Sprintf("partition %d has too many pending requests (%d, --queued-requests-max); retry later", t.pt.Number, pending-1),
	}
	if 2*len(m.ledger.congestion.waiting) > pending { // otherwise they wait for a few slow actors
		m.runner.nameBottleneck(reply, messages.Bottleneck_BOTTLENECK_MASTER)
	}
	return reply
}

// sendsRetryMs is the pause that a client is asked for while its actor has too many undelivered sends.
// They wait for other partitions, so it is longer than shared.QueueRetryMs.
const sendsRetryMs = 200

// refuseForSends refuses a request to an actor that has too many undelivered sends.
func (m *Master) refuseForSends(id actors.ActorID, t *turn) *messages.Reply {
	waiting := m.outbox.Waiting(id)
	if waiting < m.env.Cfg.Limits.SendsWaiting || !t.limitedBy(guard.UndeliveredSends) {
		return nil
	}
	m.env.Reached("an actor had too many pending sends")
	return &messages.Reply{
		Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: sendsRetryMs,
		Message: fmt.Sprintf("%s has too many undelivered sends (%d); receivers are slow or unreachable, retry later", id, waiting),
	}
}
