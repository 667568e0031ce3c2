package node

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/bootstrap"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// clock is the node's time as of its newest tick. The root advances it, and its parts read it.
type clock struct {
	number uint64 // of the newest tick
	now    int64  // by Config.Steady
	// perSecond is the number of ticks in a second, at least 1.
	perSecond uint64
}

func newClock(interval time.Duration) *clock {
	return &clock{perSecond: max(1, uint64(time.Second/interval))}
}

// tick returns the newest tick as a message.
func (c *clock) tick() *call.Tick { return &call.Tick{Now: c.now, Number: c.number} }

// busyReportTicks is the interval between reports for two seconds after the table has changed,
// when the ring owner probably waits for a step of a move or split.
const busyReportTicks = 4

// idleAnnounceSeconds is how often an idle node repeats its masterships, which wakes the other
// nodes. The repetition only makes up for lost announcements: changes are announced at once.
const idleAnnounceSeconds = 10

// catchUp ends idle mode for messages that may need the next tick, so that no actor uses
// an old time.
func (r *root) catchUp(ctx actor.Context) {
	if !r.gateway.idle.Load() {
		return
	}
	switch ctx.Message().(type) {
	case *tick, *call.Tick, *messages.MasterAnnounce, *messages.NodeReport, *replicaReport, *replicasRequest, *tasksRequest:
		return // these are periodic
	}
	r.onTick(ctx)
	r.setIdle(false)
}

// onTick processes the elapsed ticks. Replicas and coordinators receive only the newest tick.
func (r *root) onTick(ctx actor.Context) {
	passed := r.gateway.ticks.Load()
	for r.clock.number < passed {
		r.shared.change(func() {
			r.clock.now = r.cfg.Steady()
			r.clock.number++
		})
		m := r.clock.tick()
		// The root supervises its children by ticks, too.
		ctx.Send(ctx.Self(), m)
		for _, name := range []string{bootstrap.Name, ringowner.Name} {
			if pid, ok := r.PID(name); ok {
				ctx.Send(pid, m)
			}
		}
		if r.clock.number == passed {
			r.announceCrashes(ctx, r.cfg.Crashes.Tick(), r.others)
			r.toReplicas(ctx, m)
			r.coordinators.tick(ctx.ActorSystem().Root, m)
			r.host.TickTasks()
		}
		r.updateRestarted(ctx)
		r.continueCheck(ctx)
		r.continueConflict()
		r.onSecond(ctx)
		if r.clock.number < r.busyUntil && r.clock.number%busyReportTicks == 1 && !r.checking() {
			r.startReport(ctx)
		}
		r.continueDrain()
		r.health.expire(uint64(r.cfg.RoundTrip(r.owner()) / r.cfg.TickInterval))
	}
	r.setIdle(r.isIdle())
}

func (r *root) setIdle(is bool) {
	r.host.Rest(is)
	r.gateway.setIdle(is)
}

// isIdle reports whether the node is idle: nothing on it waits for the next tick, and
// there was no call for a second.
func (r *root) isIdle() bool {
	if r.gateway.called.Swap(false) {
		r.calledAt = r.clock.number
	}
	return r.table != nil && r.clock.number-r.calledAt > r.clock.perSecond && !r.draining &&
		!r.ended && r.health.asked == 0 && !r.checking() && !r.local.changing() &&
		r.host.Resting()
}

func (r *root) onSecond(ctx actor.Context) {
	if r.clock.number%r.clock.perSecond != 0 || r.clusterID == "" {
		return
	}
	if !r.gateway.idle.Load() || r.clock.number < r.busyUntil || r.clock.number/r.clock.perSecond%idleAnnounceSeconds == 0 {
		r.repeatAnnouncements(ctx)
	}
	if !r.checking() {
		r.startReport(ctx)
	}
	if r.table == nil {
		r.askForTable(ctx)
	}
	r.announceChange(ctx)
	r.requestRemovalOfFailed()
	r.createMissingReplicas()
	r.questions.expire()
	r.saveRecords()
	r.continuePurges(ctx)
	r.deleteUnusedDamage()
}
