package master

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// An actor runs its turns one at a time, so a queue far below Limits.QueuedRequests can outlast its callers. The
// actor would then work only for callers that have given up. So the master refuses what can't end in time.
//
// An atomic send waits with locks, so its first attempt carries a limit too, which passes along the chain. The receiver logs the
// refusal as the send's answer, like a conflict. Nothing else times out: a send whose handler has run waits for its decision.
// A repeated attempt has no limit. 'ringmaster recover' may have lost the receiver's prepared turn although later actors have
// committed, and only another run learns their decision.

// meanTime is a moving average, with the mean deviation from it.
type meanTime struct {
	mean, deviation time.Duration
	samples         int
}

const (
	// meanSamples is about how many samples a meanTime follows.
	meanSamples = 32
	// lockTimeMax limits a sample of activation.lockTime, so that a failover does not make an actor look slow.
	lockTimeMax = 250 * time.Millisecond
	// reserveFactor multiplies the deviation of activation.lockTime. It is large, because a conflict repeats the whole transaction.
	reserveFactor = 32
	// shortQueue is the number of turns up to which a queue takes any command.
	shortQueue = 4
	// lateCode marks the ABORT_BUSY of an atomic send that has waited too long.
	lateCode = "late"
)

// add takes a sample. The mean starts with a sample of zero, because the first real one is often slow.
func (m *meanTime) add(d time.Duration) {
	m.samples = min(m.samples+1, meanSamples)
	m.deviation += ((d - m.mean).Abs() - m.deviation) / time.Duration(m.samples+1)
	m.mean += (d - m.mean) / time.Duration(m.samples+1)
}

// timeLeft returns how much longer the caller waits, if it has a deadline.
func (t *turn) timeLeft(env *shared.Env) time.Duration {
	return time.Duration(t.deadline - env.Cfg.Steady())
}

// waitLeft returns how much longer a request may wait, so that it still ends in time. It returns false without a deadline.
func (t *turn) waitLeft(env *shared.Env) (time.Duration, bool) {
	return t.timeLeft(env) / 4 * 3, t.deadline != 0
}

// refuseLate refuses a command that would reach its deadline behind the actor's transactions.
func (rn *runner) refuseLate(a *activation, t *turn) bool {
	if !a.likelyPrepares(t) || !t.subjectTo(guard.Deadline) {
		return false
	}
	left, limited := t.waitLeft(rn.env)
	left -= a.lockReserve(t)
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
		rn.refuseCall(t, t.ownBottleneck())
	}
	return left < 0
}

// lockReserve is how much longer than usual the transaction of a queued command may take. Under lasting overload, each command starts
// at its last moment. Without a reserve, every second one would lock its actor, and then have no time to wait for its receiver.
func (a *activation) lockReserve(t *turn) time.Duration {
	if t.Atomic != nil || t.began != 0 {
		return 0
	}
	return min(reserveFactor*a.lockTime.deviation, t.timeout()/4)
}

func (t *turn) timeout() time.Duration {
	return time.Duration(t.req.Call.GetTimeoutMs()) * time.Millisecond
}

// mayBeLate reports whether a deadline applies to a turn that has one.
func (t *turn) mayBeLate() bool {
	return t.subjectTo(guard.Deadline) && !actors.ReservedKind(t.req.Call.GetKind())
}

// limitWait sets the limit of a turn that joins the queue of its actor.
func (rn *runner) limitWait(t *turn) {
	if (t.deadline == 0 && t.Atomic == nil) || !t.mayBeLate() {
		return
	}
	now := rn.env.Cfg.Steady()
	tick := rn.env.Cfg.Limits.Tick
	t.Limit = turns.WaitLimitOf(now, t.deadline, tick)
	if t.deadline != 0 { // the commits take no less time for a call that has already waited for room
		t.Limit.EndBy = min(t.Limit.EndBy, t.deadline-int64(t.timeout()/4))
	}
	if t.Atomic != nil {
		t.queuedAt = now
	} else if t.req.Answered() { // its coordinator has given up
		t.Limit = turns.WaitLimit{Grace: now - 1}
	}
	if ms := t.Atomic.GetWaitMs(); ms > 0 {
		t.Limit = turns.WaitLimit{Grace: now + int64(tick), EndBy: now + int64(ms)*int64(time.Millisecond)}
	}
}

// nextWaitMs returns messages.AtomicSend.wait_ms for the next attempt of a turn's send.
func (ts *transactions) nextWaitMs(p *preparedTurn) uint32 {
	endBy, _ := p.sendsEndBy(ts.runner.crowds)
	if endBy == 0 || p.loaded || p.unsure {
		return 0
	}
	left := time.Duration(endBy - ts.env.Cfg.Steady())
	if p.turn.Atomic == nil && endBy == p.turn.Limit.EndBy {
		left -= ts.ledger.congestion.wayBack()
	}
	return uint32(max(left.Milliseconds(), 1))
}

// limitNow returns the limit that the master can enforce now. The refusal of an atomic send may need the log.
func (rn *runner) limitNow(t *turn) turns.WaitLimit {
	if t.Atomic != nil && !rn.mode.Allows(shared.ActivityRecord) {
		return turns.WaitLimit{}
	}
	return t.Limit
}

// isLate reports whether a queued turn can no longer end in time.
func (rn *runner) isLate(a *activation, t *turn, now int64) bool {
	var locked time.Duration
	if a.likelyPrepares(t) {
		locked = a.lockTime.mean + a.lockReserve(t)
	}
	if rest := t.Atomic.GetRest(); len(rest) > 0 && now > t.Limit.Grace { // lockTime learns slowly, and only up to lockTimeMax
		locked = max(locked, rn.handlersTime(rest))
	}
	if t.began != 0 && t.Atomic == nil { // it returns from a gate or a conflict, and may be its actor's first transaction
		locked = max(locked, rn.ledger.congestion.wayBack())
	}
	return rn.host.Turns.Costs.Late(rn.limitNow(t), t.Method, now, locked)
}

// handlersTime returns how long the handlers of some sends take together, as far as this node has run their methods.
func (rn *runner) handlersTime(sends []*messages.Send) (sum time.Duration) {
	for _, s := range sends {
		if b := rn.env.Cfg.Behaviors[s.GetKind()]; b != nil {
			m, _ := b.Method(s.GetMethod())
			sum += rn.host.Turns.Costs.Mean(m)
		}
	}
	return sum
}

// dropLate is refuseOverdue before a batch. It spares a long queue the full search.
func (rn *runner) dropLate(a *activation) {
	now := rn.env.Cfg.Steady()
	if slices.ContainsFunc(a.queue[:min(len(a.queue), batchTurnsMax)], func(t *turn) bool { return rn.isLate(a, t, now) }) {
		rn.refuseOverdue(a)
	}
}

// refuseOverdue refuses the queued turns that are late. Each tick does that for the busy and locked actors, so that the
// callers get the refusal before their deadlines.
func (rn *runner) refuseOverdue(a *activation) {
	if len(a.queue) == 0 {
		return
	}
	now := rn.env.Cfg.Steady()
	a.queue = slices.DeleteFunc(a.queue, func(t *turn) bool {
		if !rn.isLate(a, t, now) {
			return false
		}
		if t.Atomic == nil {
			rn.env.Reached("a late call was refused")
			rn.refuseCall(t, t.ownBottleneck())
			return true
		}
		rn.env.Reached("a late atomic send was refused")
		rn.crowds.endWait(a, t, true)
		rn.contention.endWait(a.ID, t)
		// The caller may not be allowed to know the actor's key.
		why := abortOf(messages.Abort_ABORT_BUSY, "an actor of the kind "+a.ID.Kind+" has more work than can end in time; retry later")
		why.Code = lateCode
		rn.refuseSend(a, t, why)
		return true
	})
}

// withdrawsLate takes a batch back from the queue for workers if one of its turns is late, and reports that.
func (rn *runner) withdrawsLate(run *turnRun) bool {
	a := run.act
	now := rn.env.Cfg.Steady()
	if run.Begun() || !slices.ContainsFunc(run.open(), func(t *turn) bool { return rn.isLate(a, t, now) }) || !run.Withdraw() {
		return false
	}
	rn.env.Reached("a late turn left the queue for workers")
	a.slow = true // the next batch has one turn, so that a patient one loses its place only once
	run.CacheBytes = a.cacheBytes
	run.Deliver()
	return true
}

// ownBottleneck is the cause of a refusal in an actor's queue. A turn that has run before may have lost its time at other actors.
func (t *turn) ownBottleneck() messages.Bottleneck {
	if t.began != 0 || t.Earlier != nil {
		return messages.Bottleneck_BOTTLENECK_UNSPECIFIED
	}
	return messages.Bottleneck_BOTTLENECK_ACTOR
}

// nameBottleneck tells the client where to send fewer calls. It does not know which partitions share a master.
func (rn *runner) nameBottleneck(reply *messages.Reply, cause messages.Bottleneck) {
	reply.Bottleneck = cause
	if cause == messages.Bottleneck_BOTTLENECK_MASTER {
		reply.FirstPartition = rn.env.Group.First()
		reply.LastPartition = rn.env.Group.Partition(uint32(rn.reads.state.Count() - 1))
	}
}

// refuseCall refuses a call that can't end in time.
func (rn *runner) refuseCall(t *turn, cause messages.Bottleneck) {
	id := t.actor()
	rn.contention.endWait(id, t)
	if a := rn.active.pool.Get(id); t.began != 0 || (a != nil && a.likelyPrepares(t)) {
		rn.env.Transactions.Overloaded.Add(1)
	}
	takes := max(rn.host.Turns.Costs.Mean(t.Method), rn.crowds.receivers[t.receiver].took)
	reply := turns.LateReply(t.Name(), id, t.timeLeft(rn.env), takes)
	if t.receiver != 0 { // the caller may not be allowed to know that actor's key
		reply.Message = fmt.Sprintf("%s of %s did not run: a receiver of its transaction has more work than can end before its deadline; "+
			"retry later, or see 'ringmaster status'", t.Name(), id)
	}
	// Whatever the call has waited for, a saturated master can't afford the refusals.
	if cause == messages.Bottleneck_BOTTLENECK_UNSPECIFIED && rn.ledger.congestion.saturation.full(rn.env) {
		cause = messages.Bottleneck_BOTTLENECK_MASTER
	}
	rn.nameBottleneck(reply, cause)
	rn.ledger.abandon(t, reply)
}
