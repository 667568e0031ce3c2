package replica

import (
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// blockedAfter is how long a master may refuse or delay all calls before it reports that.
	// Transfers, splits and the pauses of backups are shorter.
	blockedAfter = 3 * time.Second
	// overdueAfter is how long a due timer or a send may wait before it is reported.
	overdueAfter = 30 * time.Second
)

// obstacle is why the master does not serve calls at this moment; empty: it does.
func (m *master) obstacle() string {
	r := m.r
	switch {
	case m.mode.Is(mode.Isolated):
		return "its master does not reach a majority"
	case m.mode.Is(mode.Loading) || m.mode.Is(mode.Resetting):
		return "its master has not applied the log"
	case !m.mode.Allows(mode.StartWork):
		return "its master is paused for a transfer, a split or a backup"
	case len(m.inFlight) > 0 && r.env.Cfg.Steady()-m.inFlight[0].began > int64(time.Second):
		return "its master can't commit: a majority of its disks or links is slow"
	}
	return ""
}

// blocked is why the master has not served calls for a while; empty: it has.
func (m *master) blocked() string {
	switch {
	case m.mode.Is(mode.Restoring) || m.r.rows.WaitsForRestore() != "":
		return "a restore is not complete"
	case m.r.env.Cfg.Steady()-m.servedAt > int64(blockedAfter):
		return m.obstacle()
	}
	return ""
}

// backlog counts what needs an operator; nil if nothing does.
func (m *master) backlog() *messages.Backlog {
	limits := &m.r.env.Cfg.Limits
	b := &messages.Backlog{Newer: m.newer.report()}
	failing, overdue, stalled := map[string]bool{}, map[string]bool{}, map[string]bool{}
	counts := map[messages.WorkType]*uint64{
		messages.WorkType_WORK_TYPE_TIMER: &b.FailingTimers, messages.WorkType_WORK_TYPE_SEND: &b.FailingSends, messages.WorkType_WORK_TYPE_TASK: &b.FailingTasks,
	}
	for _, ofPartition := range m.failing.byID {
		for _, f := range ofPartition {
			if f.failures >= limits.SendFailures || f.work.GetNeedsProgram() {
				*counts[f.work.GetType()]++
				failing[f.work.GetKind()] = true
			}
		}
	}
	old := func(since uint64) bool { return time.Duration(m.r.env.Tick-since)*limits.Tick > overdueAfter }
	for _, d := range m.timers.due {
		if old(d.since) {
			b.OverdueTimers++
			overdue[d.id.Kind] = true
		}
	}
	for _, st := range m.outbox.streams {
		for _, s := range st.sends {
			if !old(s.queued) {
				break
			}
			if !s.delivered {
				b.StalledSends++
				stalled[s.send.GetKind()] = true
			}
		}
	}
	if len(failing)+len(overdue)+len(stalled)+len(b.GetNewer()) == 0 {
		return nil
	}
	b.FailingKinds, b.OverdueKinds, b.StalledKinds = slices.Sorted(maps.Keys(failing)), slices.Sorted(maps.Keys(overdue)), slices.Sorted(maps.Keys(stalled))
	return b
}
