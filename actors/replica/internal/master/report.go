package master

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// blockedAfter is how long a master may refuse or delay all calls before it reports itself as blocked.
	// Transfers, splits and the pauses of backups are shorter.
	blockedAfter = 3 * time.Second
	// overdueAfter is how long a due timer or a send may wait before it is reported.
	overdueAfter = 30 * time.Second
	// slowCommit is the age from which an uncommitted entry counts as an obstacle. It is far more than
	// an fsync and a round trip take.
	slowCommit = time.Second
)

// obstacle returns why the master does not serve calls at this moment, or an empty string.
func (m *Master) obstacle() string {
	switch {
	case m.mode.Is(shared.BlockIsolated):
		return "its master does not reach a majority"
	case m.reloadAt != 0:
		return "its master waits for the repair of damaged rows"
	case m.mode.Is(shared.BlockLoading) || m.mode.Is(shared.BlockResetting):
		return "its master has not applied the log"
	case !m.mode.Allows(shared.ActivityBackground):
		return "its master is paused for a transfer, a split or a backup"
	case len(m.pipeline.inFlight) > 0 && m.env.Cfg.Steady()-m.pipeline.inFlight[0].began > int64(slowCommit):
		return "its master can't commit: a majority of its disks or links is slow"
	}
	return ""
}

// blocked returns why the master has not served calls for a while, or an empty string.
func (m *Master) blocked() string {
	switch {
	case m.mode.Is(shared.BlockRestoring) && m.state.Recovering():
		return "a recovery is not complete"
	case m.mode.Is(shared.BlockRestoring) || m.state.WaitsForRestore() != "":
		return "a restore is not complete"
	case m.env.Cfg.Steady()-m.servedAt > int64(blockedAfter):
		return m.obstacle()
	}
	return ""
}

// backlog counts what needs an operator; nil if nothing does.
func (m *Master) backlog() *messages.Backlog {
	b := &messages.Backlog{Newer: m.kinds.newer.report(), RefusedKinds: m.kinds.stillRefused()}
	if !m.mode.Is(shared.BlockLoading) {
		b.TimeAhead = m.clock.Ahead()
	}
	failed, overdue, stalled := map[string]bool{}, map[string]bool{}, map[string]bool{}
	counts := map[messages.WorkType]*uint64{
		messages.WorkType_WORK_TYPE_TIMER: &b.FailingTimers,
		messages.WorkType_WORK_TYPE_SEND:  &b.FailingSends,
		messages.WorkType_WORK_TYPE_TASK:  &b.FailingTasks,
	}
	for w := range m.failing.Reported {
		*counts[w.GetType()]++
		failed[w.GetKind()] = true
	}
	m.tasks.Unlisted(func(kind string, count int) { b.FailingTasks, failed[kind] = b.FailingTasks+uint64(count), true })
	old := m.env.Tick - min(m.env.Tick, uint64(overdueAfter/m.env.Cfg.Limits.Tick))
	if m.firing.pausedAt < old {
		for h := range m.firing.queue.DueBefore(old) {
			b.OverdueTimers++
			overdue[h.Actor.Kind] = true
		}
	}
	for kind, count := range m.outbox.QueuedBefore(old) {
		b.StalledSends += count
		stalled[kind] = true
	}
	m.transactions.report(b)
	m.topicLags.report(b)
	m.reconciler.report(b)
	if proto.Size(b) == 0 {
		return nil
	}
	b.FailingKinds = slices.Sorted(maps.Keys(failed))
	b.OverdueKinds = slices.Sorted(maps.Keys(overdue))
	b.StalledKinds = slices.Sorted(maps.Keys(stalled))
	return b
}

// Report adds what only the master knows to a replica's report, and to the figures in it.
func (m *Master) Report(rep *messages.ReplicaReport) {
	rep.Troubled = m.failures.Report(m.env.Tick, m.active.backoffOf)
	rep.Blocked = m.blocked()
	rep.Backlog = m.backlog()
	rep.Troubled = append(m.failing.Held(), rep.GetTroubled()...)
	rep.LiveActors = uint64(m.active.pool.Len())
	rep.SendsWaiting = uint64(m.outbox.Count())
	rep.WorksOpen = uint64(m.tasks.Len())
	for _, part := range m.ledger.parts[:m.state.Count()] {
		rep.Turns += part.turns
		rep.Reads += part.queries
	}
	if len(rep.GetFigures()) == 0 {
		return
	}
	for i, f := range rep.GetFigures() {
		f.LiveActors, f.Turns, f.Reads = m.active.counts[i], m.ledger.parts[i].turns, m.ledger.parts[i].queries
	}
	m.outbox.CountByPartition(rep.GetFigures())
	m.tasks.CountByPartition(rep.GetFigures())
}

// idleWindow is how far away the next timer must be for a master to be idle. An idle node gets its ticks late,
// by up to a third of this window.
const idleWindow = int64(time.Second)

// Idle reports whether the master has nothing to do soon.
func (m *Master) Idle() bool {
	switch p, rs := m.pipeline, &m.reads; {
	case m.kinds.newer.counting(), !m.failing.Idle(), !m.liveQueries.Idle(), len(m.runner.readLocked)+len(m.gates.all) > 0:
		return false
	case m.ledger.pending+len(m.active.pool.Running())+len(p.inFlight)+len(p.queue) > 0, !m.tasks.Idle():
		return false
	case len(rs.arrived)+len(rs.asked)+len(rs.confirmed)+len(m.eventReads.waiting)+len(m.early.queue) > 0:
		return false
	}
	return m.firing.queue.IdleFor(idleWindow, m.clock.Peek) && m.outbox.Idle()
}
