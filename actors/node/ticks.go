package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/bootstrap"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// ticking is the node's time.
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

const busyReportTicks = 4

// idleAnnounceSeconds is how often an idle node repeats its masterships.
const idleAnnounceSeconds = 10

// catchUp ends idle mode for messages that may need the next tick, so that no actor uses
// an old time.
func (t *root) catchUp(ctx actor.Context) {
	if !t.n.idle.Load() {
		return
	}
	switch ctx.Message().(type) {
	case *tick, *call.Tick, *messages.MasterAnnounce, *messages.NodeReport, *replicasRequest:
		return // these are periodic
	}
	t.onTick(ctx)
	t.setIdle(false)
}

// onTick processes the elapsed ticks. Replicas and coordinators receive only the newest
// one.
func (t *root) onTick(ctx actor.Context) {
	passed := t.n.ticks.Load()
	for t.number < passed {
		t.number++
		t.now = t.cfg.Steady()
		m := &call.Tick{Now: t.now, Number: t.number}
		// The root supervises its children by ticks, too.
		ctx.Send(ctx.Self(), m)
		for _, name := range []string{bootstrap.Name, ringowner.Name} {
			if pid, ok := t.PID(name); ok {
				ctx.Send(pid, m)
			}
		}
		if t.number == passed {
			t.toReplicas(ctx, m)
			t.tickCoordinators(ctx, m)
		}
		t.updateRestarted(ctx)
		t.continueCheck(ctx)
		t.onSecond(ctx)
		if t.number < t.busyUntil && t.number%busyReportTicks == 1 && !t.checking() {
			t.startReport(ctx)
		}
		t.continueDrain()
		t.expireHealth()
	}
	t.setIdle(t.isIdle())
}

func (t *root) setIdle(is bool) {
	t.host.Rest(is)
	t.n.setIdle(is)
}

// isIdle reports whether the node is idle: nothing on it waits for the next tick, and
// there was no call for a second.
func (t *root) isIdle() bool {
	if t.n.called.Swap(false) {
		t.calledAt = t.number
	}
	return t.table != nil && t.number-t.calledAt > t.ticksPerSecond() && !t.draining && !t.ended && t.verdicts.asked == 0 && !t.checking() && len(t.making)+len(t.leaving)+len(t.recoveries) == 0 &&
		t.host.Resting()
}

// ticksPerSecond is the number of ticks between two rounds of reports.
func (t *root) ticksPerSecond() uint64 {
	return max(1, uint64(1e9/int64(t.cfg.TickInterval)))
}

func (t *root) onSecond(ctx actor.Context) {
	if t.number%t.ticksPerSecond() != 0 || t.clusterID == "" {
		return
	}
	if !t.n.idle.Load() || t.number < t.busyUntil || t.number/t.ticksPerSecond()%idleAnnounceSeconds == 0 {
		t.announceAll(ctx)
	}
	if !t.checking() {
		t.startReport(ctx)
	}
	if t.table == nil {
		t.askForTable(ctx)
	}
	t.requestRemovalOfFailed()
	t.createMissingReplicas()
	t.expireOwnerAsks()
	t.savePeerRecords()
}
