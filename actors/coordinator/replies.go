package coordinator

import (
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// deadlineSlack is how much earlier a deadline may end at another node, in
	// nanoseconds: two ticks.
	deadlineSlack = int64(100e6)
	// replyTimeoutMin is how long a node may take to answer before the request is sent again, in
	// nanoseconds. It is long enough for a loaded master, and a lost reply still costs less than
	// 2 s.
	replyTimeoutMin = int64(1500e6)
	// renumberMax bounds the attempts of a request whose sessions keep expiring. One renumbering
	// normally suffices; the limit only ends a loop.
	renumberMax = 16
)

// onReply handles the reply to a forwarded call.
func (c *coordinator) onReply(reply *messages.Reply) {
	number, attempt := splitForwardID(reply.GetId())
	r := c.inFlight.remote[number]
	if r == nil {
		return // answered or queued again already
	}
	current := attempt == r.Trail.Attempt
	if !current && onlyForAttempt(reply.GetCode()) {
		fault.Reached(c.cfg.Faults, "an earlier attempt failed after a later one was sent")
		return // the later attempt may take effect at another master, which knows more
	}
	if !call.Rerouted(reply.GetCode()) {
		// A final answer, to this attempt or to an earlier attempt.
		if current {
			c.confirmMaster(r, reply)
		} else {
			fault.Reached(c.cfg.Faults, "an earlier attempt was answered after a later one was sent")
		}
		c.untrack(r)
		endSpan(r, reply)
		r.Finish(reply)
		c.sendQueued()
		return
	}
	if !current {
		fault.Reached(c.cfg.Faults, "an earlier attempt was refused after a later one was sent")
		if reply.GetCode() == messages.Code_CODE_OVERLOADED {
			c.overdueRefused(r, attempt)
		}
		return // another attempt is in flight
	}
	c.untrack(r)
	endSpan(r, reply)
	c.current = r
	c.retryOrFail(r, reply)
	c.current = nil
	c.sendQueued()
}

// onlyForAttempt reports whether a reply claims that a request changed nothing. Such a reply
// is final only for the attempt in flight. A committed result and CODE_FENCED hold for
// all attempts.
func onlyForAttempt(code messages.Code) bool {
	switch code {
	case messages.Code_CODE_FAILED, messages.Code_CODE_INVALID, messages.Code_CODE_NOT_FOUND, messages.Code_CODE_CONFLICT:
		return true
	}
	return false
}

// onRedirected handles a reply of this node's replica.
func (c *coordinator) onRedirected(r *call.Request, reply *messages.Reply) {
	if r.Answered() || r.Trail.Node != c.cfg.Self {
		return // answered or queued again already
	}
	c.current = r
	c.retryOrFail(r, reply)
	c.current = nil
	c.sendQueued()
}

// confirmMaster learns from an answer which node is the master.
func (c *coordinator) confirmMaster(r *call.Request, reply *messages.Reply) {
	if r.Trail.AtReplica {
		return // any replica may answer a stale read
	}
	switch reply.GetCode() {
	case messages.Code_CODE_OK, messages.Code_CODE_REJECTED, messages.Code_CODE_SESSION_EXPIRED:
	default:
		if reply.GetMasterNode() == "" {
			return // a master names itself in its errors; this one may come from a node that only relays
		}
	}
	if c.route.confirmMaster(r.Trail.Node, reply.GetMasterNode(), reply.GetTerm()) {
		c.reportTarget()
	}
}

// untrack removes a request from the requests in flight at other nodes.
func (c *coordinator) untrack(r *call.Request) {
	if n := largeBytes(r); n > 0 && c.inFlight.remote[r.Trail.Number] == r {
		c.cfg.Windows.add(r.Trail.Node, -n)
		c.offerRoom(r.Trail.Node)
	}
	c.inFlight.removeRemote(r)
	if c.probe == r.Trail.Number {
		c.probe = 0
	}
}

// retryOrFail handles a reply that may not be final, with another attempt or an answer.
func (c *coordinator) retryOrFail(r *call.Request, reply *messages.Reply) {
	if r.Trail.AtReplica && reply.GetCode() != messages.Code_CODE_OVERLOADED {
		// A replica could not answer; this says nothing about the master.
		c.tryNextReplica(r)
		return
	}
	switch reply.GetCode() {
	case messages.Code_CODE_SESSION_EXPIRED:
		c.confirmMaster(r, reply)
		c.renumber(r, reply)
		return
	case messages.Code_CODE_OVERLOADED:
		c.confirmMaster(r, reply)
		if !r.Trail.Unsure {
			r.Finish(reply)
			return
		}
		// This attempt did not run, but an earlier attempt may have, so the refusal is not final.
		fault.Reached(c.cfg.Faults, "an overloaded master refused a request that may have run")
		c.pausedUntil = c.tick + backoffTicksMax
		c.enqueue(r)
		return
	case messages.Code_CODE_OUTCOME_UNKNOWN:
		c.markUncertain(r)
		if c.now >= r.Deadline-deadlineSlack {
			// The deadline ends here too, in a moment.
			r.Finish(reply)
			return
		}
	}
	c.refused(r.Trail.Node, reply)
	c.enqueue(r)
}

// refused handles a node that is not, or no longer, the master.
func (c *coordinator) refused(node string, reply *messages.Reply) {
	before := c.route.target
	c.route.refuse(node, reply.GetMasterNode(), reply.GetTerm(), c.tick)
	if before == node {
		c.observe(Event{Kind: Refused, Node: node, Term: reply.GetTerm()})
	}
	if c.route.target != before {
		c.reportTarget()
	}
}

// markUncertain records that an attempt may have run. For queries and questions this does not
// matter.
func (c *coordinator) markUncertain(r *call.Request) {
	if readOnly(r.Call) {
		return
	}
	r.Trail.Unsure = !fault.Planted(c.cfg.Faults, "refused-though-sent")
	r.Trail.Overdue = 0
	if r.Trail.Own && fault.Planted(c.cfg.Faults, "retry-renumbered") {
		c.session.number(r)
	}
}

// renumber gives a request a new number in a new session, after the partition forgot the
// session in which the coordinator had numbered it.
func (c *coordinator) renumber(r *call.Request, reply *messages.Reply) {
	if !r.Trail.Own || r.Trail.Attempt > renumberMax {
		r.Finish(reply)
		return
	}
	if r.Trail.Unsure {
		c.fail(r, c.outcomeUnknownReply(r))
		return
	}
	fault.Here(c.cfg.Faults, "coordinator.renumber")
	if r.Trail.Generation == c.session.generation {
		c.newSession()
	}
	if c.session.window.Span() >= c.cfg.Limits.MaxNumbered {
		c.fail(r, c.overloadedReply("too many pending requests without an idempotency key"))
		return
	}
	c.session.number(r)
	c.enqueue(r)
}

// fail answers a request with an error of the coordinator's own.
func (c *coordinator) fail(r *call.Request, reply *messages.Reply) {
	reply.Partition = c.cfg.Partition
	endSpan(r, reply)
	if r.Finish(reply) {
		c.observe(Event{Kind: GaveUp, Request: r.Call.GetId(), Code: reply.GetCode()})
	}
}
