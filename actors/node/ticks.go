package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/bootstrap"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// ticking is the node's progress through its ticks.
type ticking struct {
	number   uint64 // of the newest tick
	calledAt uint64 // number of the tick after the newest call
	// busyUntil is the tick until which the node reports more often, because the table has
	// changed. Reports of a few groups are cheap.
	busyUntil uint64
	// idleCoordinators are those that need no ticks, by partition.
	idleCoordinators []bool
	now              int64 // by Config.Steady
}

// busyReportTicks is the interval between reports for two seconds after the table has changed,
// when the ring owner probably waits for a step of a move or split.
const busyReportTicks = 4

// idleAnnounceSeconds is how often an idle node repeats its masterships, which wakes the other
// nodes. The repetition only makes up for lost announcements: changes are announced at once.
const idleAnnounceSeconds = 10

// catchUp ends idle mode for messages that may need the next tick, so that no actor uses
// an old time.
func (r *root) catchUp(ctx actor.Context) {
	if !r.n.idle.Load() {
		return
	}
	switch ctx.Message().(type) {
	case *tick, *call.Tick, *messages.MasterAnnounce, *messages.NodeReport, *replicasRequest:
		return // these are periodic
	}
	r.onTick(ctx)
	r.setIdle(false)
}

// onTick processes the elapsed ticks. Replicas and coordinators receive only the newest
// one.
func (r *root) onTick(ctx actor.Context) {
	passed := r.n.ticks.Load()
	for r.number < passed {
		r.number++
		r.now = r.cfg.Steady()
		m := &call.Tick{Now: r.now, Number: r.number}
		// The root supervises its children by ticks, too.
		ctx.Send(ctx.Self(), m)
		for _, name := range []string{bootstrap.Name, ringowner.Name} {
			if pid, ok := r.PID(name); ok {
				ctx.Send(pid, m)
			}
		}
		if r.number == passed {
			r.toReplicas(ctx, m)
			r.tickCoordinators(ctx, m)
		}
		r.updateRestarted(ctx)
		r.continueCheck(ctx)
		r.onSecond(ctx)
		if r.number < r.busyUntil && r.number%busyReportTicks == 1 && !r.checking() {
			r.startReport(ctx)
		}
		r.continueDrain()
		r.expireHealth()
	}
	r.setIdle(r.isIdle())
}

func (r *root) setIdle(is bool) {
	r.host.Rest(is)
	r.n.setIdle(is)
}

// isIdle reports whether the node is idle: nothing on it waits for the next tick, and
// there was no call for a second.
func (r *root) isIdle() bool {
	if r.n.called.Swap(false) {
		r.calledAt = r.number
	}
	return r.table != nil && r.number-r.calledAt > r.ticksPerSecond() && !r.draining && !r.ended && r.health.asked == 0 && !r.checking() && len(r.creating)+len(r.removing)+len(r.recoveries) == 0 &&
		r.host.Resting()
}

// ticksPerSecond is the number of ticks between two rounds of reports.
func (r *root) ticksPerSecond() uint64 {
	return max(1, uint64(1e9/int64(r.cfg.TickInterval)))
}

func (r *root) onSecond(ctx actor.Context) {
	if r.number%r.ticksPerSecond() != 0 || r.clusterID == "" {
		return
	}
	if !r.n.idle.Load() || r.number < r.busyUntil || r.number/r.ticksPerSecond()%idleAnnounceSeconds == 0 {
		r.announceAll(ctx)
	}
	if !r.checking() {
		r.startReport(ctx)
	}
	if r.table == nil {
		r.askForTable(ctx)
	}
	r.requestRemovalOfFailed()
	r.createMissingReplicas()
	r.expireOwnerAsks()
	r.savePeerRecords()
}
