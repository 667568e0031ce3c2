package master

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// congestion limits the clients' calls in progress, for when the processor, the disk or the network is the bottleneck. No actor has
// a queue then. Calls would wait for the loop and for their commits instead, where nothing can refuse them, and all would end too
// late. So the excess waits in one queue, before it has cost anything, and is refused there.
//
// The limit adapts like TCP's window. It grows with each call that was quick for its timeout, and shrinks after a slow one. A
// limit that began only with the first slow call would come too late for a burst.
//
// A call is in progress from when its actor takes it until its answer. It stops counting if it waits long for a particular actor,
// so that a slow actor or a stalled partition limits no others. Each of those calls has run a handler, so the moment for which
// they do count keeps a flood of them from taking the whole loop. saturation.go has a second limit, which counts them longer.
type congestion struct {
	env        *shared.Env
	inProgress int
	window     float64
	// shrunkAt is the steady time at which the window last shrank. Only later calls show whether that was enough.
	shrunkAt int64
	// admitted counts the waiting calls that got room in the loop's pass with the number pass.
	admitted int
	pass     uint64
	// prepared is the mean time until the first commit of a transaction.
	prepared meanTime
	// unloaded is about the time in progress that no smaller window would shorten, as with distant replicas.
	unloaded meanTime
	// waiting is in the order of arrival. It has not been empty since the steady time waitingSince. excess is set if it has refused a
	// call since then, or within excessKept before. refusedAt is the time of that refusal.
	waiting                 []waitingCall
	waitingSince, refusedAt int64
	excess                  bool
	saturation              saturation
}

// waitingCall is a call that has passed all checks, and has not reached its actor.
type waitingCall struct {
	turn     *turn
	behavior *actors.Behavior
	since    int64
}

const (
	// The window starts at windowStart, and returns there while it is not used.
	windowMin, windowStart = 8, 64
	// A call is quick if it takes 1/quickShare of its timeout, or briefTime, so that an impatient caller does not slow all others.
	quickShare, briefTime = 4, 100 * time.Millisecond
	// A call counts for briefTime while it waits for an actor. A transaction counts for as long as commitsCounted commits take.
	commitsCounted = 8
	// passesPerWindow spreads the lower limit over several passes. In one, the loop would be idle while all calls wait for their commit.
	passesPerWindow = 4
	// A burst may wait for 1/burstShare of a call's timeout, and a queue that lasts longer for 1/standingShare. A queue that exceeds
	// that too will not drain, and each call that passes it would have little time left. So calls then wait for 1/excessShare.
	burstShare, standingShare, excessShare = 2, 3, 5
	// excessKept bridges the moments in which the queue is empty only because clients hold calls back.
	excessKept = 5 * time.Second
	// slowHandler is the mean duration from which the calls of a method don't count. They wait for workers, not for the loop.
	slowHandler = 5 * time.Millisecond
)

// passesWindow reports whether the window applies to a turn.
func (t *turn) passesWindow() bool {
	return t.req.Call.GetCause() == nil && t.subjectTo(guard.Congestion) && !actors.ReservedKind(t.req.Call.GetKind())
}

func (c *congestion) hasRoom() bool { return c.inProgress < int(c.window) && !c.saturation.full(c.env) }

// holds reports whether a new call now waits for room.
func (c *congestion) holds(t *turn, b *actors.Behavior) bool {
	if !t.passesWindow() {
		// Other groups have locked actors for such a send. It never waits for room, but leaves less to this master's own calls.
		if t.Atomic != nil && t.sender == nil {
			c.saturation.admit(c.env, t.req)
		}
		return false
	}
	if len(c.waiting) == 0 && c.hasRoom() {
		c.saturation.admit(c.env, t.req)
		return false
	}
	now := c.env.Cfg.Steady()
	if len(c.waiting) == 0 {
		c.waitingSince = now
		c.excess = c.excess && now-c.refusedAt < int64(excessKept)
	}
	c.waiting = append(c.waiting, waitingCall{t, b, now})
	return true
}

// admitWaiting passes the calls that have room to their actors. They wait during a backup's pause, a transfer and a split.
func (m *Master) admitWaiting() {
	c := &m.ledger.congestion
	for len(c.waiting) > 0 && c.hasRoom() && m.mode.Allows(shared.ActivityBackground) {
		if pass := m.env.Throttle.Pass(); pass != c.pass {
			c.pass, c.admitted = pass, 0
		}
		if c.admitted >= int(min(c.window, c.saturation.limit(m.env)))/passesPerWindow {
			m.env.WakeInNextPass()
			return
		}
		c.admitted++
		w := c.waiting[0]
		c.waiting[0], c.waiting = waitingCall{}, c.waiting[1:]
		c.saturation.admit(m.env, w.turn.req)
		m.queueTurn(w.turn, w.behavior)
	}
}

// countInProgress counts a call that its actor takes.
func (rn *runner) countInProgress(t *turn) {
	if t.req.InProgress.Since != 0 || t.deadline == 0 || !t.passesWindow() {
		return
	}
	// After a gate or an ask, the call would count as quick, and widen the window for those that are still to wait there.
	if t.visit != nil || t.Earlier != nil || rn.host.Turns.Costs.Mean(t.Method) >= slowHandler {
		return
	}
	now := rn.env.Cfg.Steady()
	timeout := max(t.timeout(), time.Duration(t.deadline-now)) // the call may set none
	t.req.InProgress = call.InProgress{Since: now, Quick: max(timeout/quickShare, briefTime)}
	rn.ledger.congestion.inProgress++
}

// end stops counting a call that leaves the master.
func (c *congestion) end(req *call.Request) {
	c.exclude(req)
	if c.saturation.end(req) && len(c.waiting) > 0 {
		c.env.Wake()
	}
}

// exclude stops counting a call, without measuring it.
func (c *congestion) exclude(req *call.Request) {
	if req.InProgress.Since == 0 {
		return
	}
	req.InProgress.Since = 0
	c.inProgress--
	if len(c.waiting) > 0 {
		c.env.Wake()
	}
}

// excludeAfter is exclude for a call that waits for a particular actor, once it has counted for a time.
func (c *congestion) excludeAfter(d time.Duration, req *call.Request) {
	if req.InProgress.Since != 0 && c.age(req) > d {
		c.exclude(req)
	}
}

func (c *congestion) age(req *call.Request) time.Duration {
	return time.Duration(c.env.Cfg.Steady() - req.InProgress.Since)
}

// inUse reports whether the window is about to limit calls. Otherwise it would grow without bound.
func (c *congestion) inUse() bool {
	return 2*c.inProgress > int(c.window) || (len(c.waiting) > 0 && !c.saturation.full(c.env))
}

// measure adapts the window to a call that has its result.
func (c *congestion) measure(req *call.Request) {
	if req.Admitted {
		c.saturation.answered++
	}
	if req.InProgress.Since == 0 {
		return
	}
	took := c.age(req)
	if !req.Call.GetQuery() {
		c.saturation.noteCommand(took)
	}
	current := req.InProgress.Since >= c.shrunkAt
	if (current && c.window == windowMin) || took < c.unloaded.mean {
		c.unloaded.add(took)
	}
	quick := req.InProgress.Quick
	quick = max(quick, min(2*c.unloaded.mean, 2*quick))
	switch {
	case took > quick && current && c.window > windowMin:
		c.window = max(c.window*min(max(float64(quick)/float64(took), 0.5), 0.9), windowMin)
		c.shrunkAt = c.env.Cfg.Steady()
	case took > quick || !c.inUse():
	case took < quick/2:
		c.window++ // which doubles it while these calls are in progress
	default:
		c.window += 0.125
	}
}

// notePrepared is called when a segment is committed as prepared.
func (c *congestion) notePrepared(last *preparedTurn) {
	if t := last.firstOfSegment().turn; t.req.InProgress.Since != 0 && t.visit == nil && t.conflicts == 0 {
		c.prepared.add(c.age(t.req))
	}
}

// wayBack is about how much longer than a plain command a transaction takes after its last handler, or after a refusal.
func (c *congestion) wayBack() time.Duration { return 2 * c.prepared.mean }

// refuseWaiting refuses the calls that have waited too long for room. It is called at ticks.
func (rn *runner) refuseWaiting() {
	c := &rn.ledger.congestion
	now := rn.env.Cfg.Steady()
	c.saturation.ticked(now)
	if len(c.waiting) == 0 {
		if !c.inUse() { // the next burst may cost more than the last one, or less
			c.window += (windowStart - c.window) / 16
		}
		return
	}
	c.waiting = slices.DeleteFunc(c.waiting, func(w waitingCall) bool {
		t := w.turn
		timeout := t.deadline - w.since
		limit := timeout / standingShare
		if c.excess {
			limit = timeout / excessShare
		}
		overdue := now-c.waitingSince >= timeout/burstShare && now-w.since >= limit
		if t.deadline == 0 || !overdue || !t.mayBeLate() {
			return false
		}
		c.excess, c.refusedAt = true, now
		rn.refuseCall(t, messages.Bottleneck_BOTTLENECK_MASTER)
		return true
	})
}

// waitingRequests counts the requests that wait for room.
func (c *congestion) waitingRequests() (n int) {
	for _, w := range c.waiting {
		n += 1 + len(w.turn.again)
	}
	return n
}

// redirectWaiting sends them to the next master.
func (l *ledger) redirectWaiting() {
	waiting := l.congestion.waiting
	l.congestion.waiting = nil
	for _, w := range waiting {
		l.abandon(w.turn, l.notMaster())
	}
}

// excludeWaiting stops counting a transaction that waits for more than loops and commits, and the calls behind it.
func (ts *transactions) excludeWaiting(p *preparedTurn) {
	c := &ts.ledger.congestion
	for _, t := range p.act.queue {
		c.excludeAfter(briefTime, t.req)
	}
	if next := p.lastOfSegment().next; !p.held || next == nil {
		c.excludeAfter(min(max(commitsCounted*c.prepared.mean, briefTime), stalledAfter), p.turn.req)
	} else if a := ts.active.pool.Get(next.actor()); a != nil && a.delaysSends() {
		c.excludeAfter(briefTime, p.turn.req)
	}
}

// delaysSends reports whether a send waits for the actor itself.
func (a *activation) delaysSends() bool { return a.locked() || len(a.queue) > 0 || a.waitsForWorker() }

// waitsForWorker reports whether an actor's batch has left the loop.
func (a *activation) waitsForWorker() bool { return a.running != nil && a.running.OnWorker }
