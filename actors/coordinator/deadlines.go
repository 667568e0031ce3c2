package coordinator

import (
	"math"
	"time"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// onTick advances the time: it expires deadlines and ends back-offs.
func (c *coordinator) onTick(m *call.Tick) {
	if m.Number < c.tick {
		return // it was on its way from another loop when the coordinator started
	}
	first := c.now == 0
	c.now, c.tick = m.Now, m.Number
	if first {
		c.setTimes()
	}
	if c.now >= c.inFlight.due {
		c.expireInFlight()
		c.resendOverdue()
	}
	c.inFlight.sweepLocal(func(*call.Request) bool { return false })
	if c.probe != 0 {
		c.checkProbe()
	}
	if c.backlog.len() > 0 {
		c.backlog.expire(c.expireQueued)
		c.sendQueued()
		c.followProbe()
	}
	if c.waitsAt != "" {
		c.offerRoom(c.waitsAt) // a coordinator that has stopped passes no room on
	}
	if c.cfg.Idle != nil {
		*c.cfg.Idle = c.backlog.len()+len(c.inFlight.local)+len(c.inFlight.remote) == 0 && c.probe == 0
	}
}

// checkProbe ends a probe that is needless or overdue.
func (c *coordinator) checkProbe() {
	probe := c.inFlight.remote[c.probe]
	switch {
	case c.route.open():
		c.probe = 0 // the master is known: the probe becomes an ordinary request
	case c.tick < c.probeEnd:
	case probe.Call.GetCause().GetAtomic() != nil && !probe.Trail.Unsure:
		// It waits as an ordinary request. Without the answer, its actor would stay locked until the partition has a master.
		c.probe = 0
	default:
		c.overdueProbe = c.probe
		c.requeue(func(r *call.Request) bool { return r == probe })
	}
}

// followProbe sends the requests that unlock actors after a probe to the believed master. A master refuses requests during a
// split or a long load, and the probe may then wait there for a locked actor.
func (c *coordinator) followProbe() {
	node := c.route.believed
	if c.probe == 0 || c.inFlight.remote[c.probe].Trail.Node != node {
		return
	}
	c.backlog.expire(func(r *call.Request) bool {
		follows := skipsQueue(r)
		if follows {
			c.send(r, node)
		}
		return follows
	})
}

// setTimes sets the times of requests that arrived before the first tick.
func (c *coordinator) setTimes() {
	c.backlog.expire(func(r *call.Request) bool {
		r.Trail.QueuedAt = c.now
		c.setDeadline(r)
		return false
	})
}

// expireQueued answers a queued request that waited too long. A request that may have run stays until its
// deadline, because only another attempt can find out. If the caller can make that attempt at another node,
// the caller gets its answer early.
func (c *coordinator) expireQueued(r *call.Request) bool {
	hold := c.cfg.Limits.HoldFor
	if r.Call.GetElsewhere() {
		hold = c.cfg.Limits.HoldBriefly
	}
	long := c.now-r.Trail.QueuedAt >= int64(hold+electionTrips*c.farthest()) && !c.waitsForRoom()
	switch {
	case r.Answered():
	case r.Trail.Unsure && (c.now >= r.Deadline || (long && r.Call.GetElsewhere())):
		c.fail(r, c.outcomeUnknownReply(r))
	case c.now >= r.Deadline && c.waitsForRoom():
		c.fail(r, c.overloadedReply("too many large requests are in flight"))
	case !r.Trail.Unsure && (c.now >= r.Deadline || long):
		c.fail(r, c.unavailableReply())
	default:
		return false
	}
	return true
}

// expireInFlight answers requests in flight that are past their deadline.
func (c *coordinator) expireInFlight() {
	c.inFlight.due = math.MaxInt64
	over := func(r *call.Request) bool {
		if c.now < r.Deadline {
			c.inFlight.due = min(c.inFlight.due, r.Deadline)
			return false
		}
		return true
	}
	for _, r := range c.inFlight.byNumber(over) {
		c.untrack(r)
		c.fail(r, c.timeoutReply(r))
	}
	c.inFlight.sweepLocal(func(r *call.Request) bool {
		if !over(r) {
			return false
		}
		c.fail(r, c.timeoutReply(r))
		return true
	})
}

// replyTimeout is how long an attempt at another node may go unanswered before the request is
// sent again. A link that breaks and reconnects immediately reports nothing, but loses the calls
// and replies it carried. The time doubles with each unanswered attempt, up to eight times, since
// more requests do not help an overloaded node.
func replyTimeout(r *call.Request) int64 {
	return int64(waitOf(r)) + backoff.Delay(replyTimeoutMin, replyTimeoutMin<<8, r.Trail.Unanswered)
}

// waitOf is how long a watch, a change feed or the long poll of a live query may wait for a change.
func waitOf(r *call.Request) time.Duration {
	return protocol.QuestionWait(r.Call.GetQuestion()) + protocol.LiveWait(r.Call)
}

// resendOverdue sends overdue requests again. They keep their numbers, so a duplicate has no
// effect.
func (c *coordinator) resendOverdue() {
	lost := c.inFlight.byNumber(func(r *call.Request) bool {
		if c.now < r.Trail.ResendAt {
			c.inFlight.due = min(c.inFlight.due, r.Trail.ResendAt)
			return false
		}
		return true
	})
	for _, r := range lost {
		fault.Reached(c.cfg.Faults, "a coordinator resent a request whose answer was overdue")
		r.Trail.Unanswered++
		overdue, attempt := r.Trail.Overdue, uint16(1)<<r.Trail.Attempt
		onlyOverdue := (overdue != 0 || !r.Trail.Unsure) && attempt != 0
		c.endAttempt(r, func(r *call.Request) {
			if onlyOverdue {
				r.Trail.Overdue = overdue | attempt
			}
			c.sendToMaster(r)
		})
	}
}

// overdueRefused notes that an earlier attempt did not run. A request may wait in an actor's queue for longer than replyTimeout,
// and its refusal would otherwise end as an unknown outcome.
func (c *coordinator) overdueRefused(r *call.Request, attempt uint16) {
	if r.Trail.Overdue == 0 {
		return
	}
	r.Trail.Overdue &^= 1 << attempt
	if r.Trail.Overdue == 0 {
		fault.Reached(c.cfg.Faults, "all overdue attempts of a request were refused")
		r.Trail.Unsure = false
	}
}

func (c *coordinator) setDeadline(r *call.Request) {
	if r.Deadline == 0 {
		r.Deadline = c.now + int64(c.timeout(r))
	}
	r.Deadline = min(r.Deadline, c.now+int64(c.cfg.Limits.TimeoutMax))
}

// timeout is how long the caller waits. Without a timeout, the wait of a watch or a long poll is added to
// the default.
func (c *coordinator) timeout(r *call.Request) time.Duration {
	if ms := r.Call.GetTimeoutMs(); ms != 0 {
		return time.Duration(ms) * time.Millisecond
	}
	return c.cfg.Limits.Timeout + waitOf(r)
}

// electionTrips is how many round trips a failover takes at most: four in a longer election timeout, then the pre-vote, the vote,
// the first entry, and the announcement.
const electionTrips = 8

// farthest returns the round trip to the partition's most distant replica.
func (c *coordinator) farthest() (most time.Duration) {
	if c.cfg.RoundTrip != nil {
		for _, node := range c.route.replicas {
			most = max(most, c.cfg.RoundTrip(node))
		}
	}
	return most
}
