package master

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// An actor runs its transactions one at a time, so a queue far below Limits.QueuedRequests can outlast its callers. The
// actor would then work only for callers that have given up. So the master refuses what can't end in time.

// meanTime is a moving average.
type meanTime struct {
	mean    time.Duration
	samples int
}

const (
	// meanSamples is about how many samples a meanTime follows.
	meanSamples = 32
	// lockTimeMax limits a sample of activation.lockTime, so that a failover does not make an actor look slow.
	lockTimeMax = 250 * time.Millisecond
	// shortQueue is the number of turns up to which a queue takes any command.
	shortQueue = 4
)

// add takes a sample. The mean starts with a sample of zero, because the first real one is often slow.
func (m *meanTime) add(d time.Duration) {
	m.samples = min(m.samples+1, meanSamples)
	m.mean += (d - m.mean) / time.Duration(m.samples+1)
}

// deadlineOf returns the deadline of a request that arrives now, in steady time. It returns 0 for a request without a
// deadline, and for work that the cluster would only repeat.
func deadlineOf(env *shared.Env, req *call.Request) int64 {
	timeout := time.Duration(req.Call.GetTimeoutMs()) * time.Millisecond
	switch {
	case req.Call.GetCause() != nil:
		return 0
	case req.Deadline == 0 && timeout > 0: // it has passed no coordinator of this node
		// Only its handler shows whether a call starts a transaction, and by then the time of its arrival is lost.
		return env.Cfg.Steady() + int64(timeout)
	}
	return req.Deadline
}

// waitLeft returns how much longer a request may wait, so that it still ends in time. It returns false without a deadline.
func (t *turn) waitLeft(env *shared.Env) (time.Duration, bool) {
	return time.Duration(t.deadline-env.Cfg.Steady()) / 4 * 3, t.deadline != 0
}

// refuseLate refuses a command that would reach its deadline behind the actor's transactions.
func (rn *runner) refuseLate(a *activation, t *turn) bool {
	if !a.likelyPrepares(t) || !t.subjectTo(guard.Deadline) {
		return false
	}
	left, limited := t.waitLeft(rn.env)
	// The product is an upper bound, which spares most calls the loop below.
	if !limited || len(a.queue) <= shortQueue || time.Duration(len(a.queue))*a.lockTime.mean <= left {
		return false
	}
	for _, ahead := range a.queue {
		if a.mayLock(ahead) {
			left -= a.lockTime.mean
		}
	}
	if left < 0 {
		rn.refuseCrowded(t)
	}
	return left < 0
}

// refuseOverdue refuses the queued transactions of a locked actor that have waited longer than refuseLate expected.
func (rn *runner) refuseOverdue(a *activation) {
	a.queue = slices.DeleteFunc(a.queue, func(t *turn) bool {
		if !a.likelyPrepares(t) || !t.subjectTo(guard.Deadline) {
			return false
		}
		left, limited := t.waitLeft(rn.env)
		overdue := limited && left < a.lockTime.mean
		if overdue {
			rn.refuseCrowded(t)
		}
		return overdue
	})
}

// refuseCrowded refuses a command whose transaction can't start in time.
func (rn *runner) refuseCrowded(t *turn) {
	rn.contention.endWait(t.actor(), t)
	rn.env.Transactions.Overloaded.Add(1)
	// The queue is as long as the caller's deadline. Quick retries would only take processor time from it.
	left, _ := t.waitLeft(rn.env)
	pause := min(max(left.Milliseconds()/2, shared.QueueRetryMs), 2*shared.SlowRetryMs)
	rn.ledger.abandon(t, &messages.Reply{
		Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: uint32(pause),
		Message: fmt.Sprintf("%s of %s did not run: more transactions wait for the same actors than can end before its deadline; "+
			"retry later, or see 'ringmaster status'", t.Name(), t.actor()),
	})
}
