package master

import (
	"math"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/cron"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// This file has the planted defects of the master: deliberate bugs that only a simulation can enable, to prove that its
// checks find them. cluster/sim/defects.go names the guarantee that each defect breaks.
//
// Readers of the other files may skip every call whose name starts with "planted". Unless its defect is enabled, such a
// call changes nothing, and returns false if it has a result. In a condition, the call stands alone or is the last term.

// These defects only change a condition of their caller.

func plantedAbortedStateKept(env *shared.Env) bool   { return env.Planted("aborted-state-kept") }
func plantedAskOvertaken(env *shared.Env) bool       { return env.Planted("ask-overtaken") }
func plantedBackupWithoutHold(env *shared.Env) bool  { return env.Planted("backup-without-hold") }
func plantedCompensationLost(env *shared.Env) bool   { return env.Planted("compensation-lost") }
func plantedDupUngated(env *shared.Env) bool         { return env.Planted("dup-ungated") }
func plantedIndexBuiltFromRows(env *shared.Env) bool { return env.Planted("index-built-from-rows") }
func plantedIndexEntryLeft(env *shared.Env) bool     { return env.Planted("index-entry-left") }
func plantedLiveInexactIndex(env *shared.Env) bool   { return env.Planted("live-inexact-index") }
func plantedLockForgotten(env *shared.Env) bool      { return env.Planted("lock-forgotten") }
func plantedLockQueueUnchecked(env *shared.Env) bool { return env.Planted("lock-queue-unchecked") }
func plantedPreparedNotRunning(env *shared.Env) bool { return env.Planted("prepared-not-running") }
func plantedPreparedRefused(env *shared.Env) bool    { return env.Planted("prepared-refused") }
func plantedReadLockUnchecked(env *shared.Env) bool  { return env.Planted("read-lock-unchecked") }
func plantedRejectedTimerKept(env *shared.Env) bool  { return env.Planted("rejected-timer-kept") }
func plantedRejectionLost(env *shared.Env) bool      { return env.Planted("rejection-lost") }
func plantedReplyLost(env *shared.Env) bool          { return env.Planted("reply-lost") }
func plantedScanOutlastsWrite(env *shared.Env) bool  { return env.Planted("scan-outlasts-write") }
func plantedSendUngated(env *shared.Env) bool        { return env.Planted("send-ungated") }
func plantedSendsOvertake(env *shared.Env) bool      { return env.Planted("sends-overtake") }
func plantedSplitUndrained(env *shared.Env) bool     { return env.Planted("split-undrained") }

func plantedTaskCanceledDelivered(env *shared.Env) bool {
	return env.Planted("task-canceled-delivered")
}

func plantedTransactionsAlwaysWait(env *shared.Env) bool {
	return env.Planted("transactions-always-wait")
}

// Defects of mastership and backups.

// plantedEarlyExec lets a new master serve before it has applied all committed entries.
func (m *Master) plantedEarlyExec() {
	if m.env.Planted("early-exec") {
		m.load()
	}
}

// plantedRollbackStopsGroup stops the load of a whole group because a newer program has written some of its kinds.
func (m *Master) plantedRollbackStopsGroup() bool {
	return len(m.kinds.newer.kinds) > 0 && m.env.Planted("rollback-stops-group")
}

// plantedKeepSpeculation brings back the unwritten rows that a reset drops. The reset defers the call.
func (m *Master) plantedKeepSpeculation(dropped unwrittenRows) {
	if m.env.Planted("keep-speculation") {
		m.active.unwritten = dropped
	}
}

// plantedOutdatedView accepts a view of the store that lacks applied entries.
func (bs *backups) plantedOutdatedView(err error, current *bool) {
	if err == nil && !*current && plantedBackupWithoutHold(bs.env) {
		*current = true
	}
}

// plantedBackupUnconfirmed confirms the master without asking a majority.
func (bs *backups) plantedBackupUnconfirmed(then func(problem string)) bool {
	if !bs.env.Planted("backup-unconfirmed") {
		return false
	}
	then("")
	return true
}

// Defects of sessions.

// plantedNoDedup runs a repeated request again, or only a repeated send.
func (d *dedup) plantedNoDedup(t *turn) bool {
	return d.env.Planted("no-dedup") || (t.Delivery != nil && d.env.Planted("outbox-replayed"))
}

// plantedFenceForgotten reports a fence without logging it.
func (d *dedup) plantedFenceForgotten(req *call.Request) bool {
	if !d.env.Planted("fence-forgotten") {
		return false
	}
	d.ledger.answer(req, query.Encode(&messages.OutcomeOf{State: messages.OutcomeState_OUTCOME_STATE_FENCED}, d.state.Applied))
	return true
}

// plantedSessionShared gives a client one session for all partitions of a group.
func (ss *sessions) plantedSessionShared(offset *uint32) {
	if ss.env.Planted("session-shared") {
		*offset = 0
	}
}

// plantedSoleAnswerOfMany overlooks the other answers of a session.
func (ss *sessions) plantedSoleAnswerOfMany(oneAnswer *bool) {
	if !*oneAnswer && ss.env.Planted("sole-answer-of-many") {
		*oneAnswer = true
	}
}

// Defects of running turns.

// plantedCallerOfBatch gives turn i the caller of the batch's first turn.
func (rn *runner) plantedCallerOfBatch(run *turnRun, i int) {
	if i > 0 && rn.env.Planted("caller-of-batch") {
		run.Turns[i].Caller, run.Turns[i].Claims = run.Turns[0].Caller, run.Turns[0].Claims
	}
}

// plantedTurnsReordered reverses the results of a batch.
func (rn *runner) plantedTurnsReordered(run *turnRun) {
	if rn.env.Planted("turns-reordered") {
		slices.Reverse(run.requests[run.taken:])
		slices.Reverse(run.Turns[run.taken:])
	}
}

// plantedTurnsRepeated records the effects of a command a second time.
func (rn *runner) plantedTurnsRepeated(run *turnRun, t *turn, done *turns.Turn) {
	if !t.Query() && done.Err == nil && rn.env.Planted("turns-repeated") {
		rn.recorder.record(run.act, t, &done.Effects, &messages.Reply{})
	}
}

// plantedQueueTimedAsOne applies the time limit of one turn to a whole batch, and lets the batch run on.
func (rn *runner) plantedQueueTimedAsOne(a *activation, ran *uint64) bool {
	if !rn.env.Planted("queue-timed-as-one") {
		return false
	}
	*ran = rn.env.Tick - a.Started
	return true
}

// Defects of reads.

// plantedEarlyRead answers a query before the commit of what it saw. A stale read also skips the majority's confirmation.
func (rs *reads) plantedEarlyRead(rd *read) {
	if rs.env.Planted("stale-read") {
		rd.confirmed, rd.saw = true, nil
	}
	if rs.env.Planted("dirty-read") {
		rd.saw = nil
	}
}

// plantedAskStale lets an ask read an old state.
func (w *askWait) plantedAskStale(c *messages.Call) {
	if w.asks.env.Planted("ask-stale") {
		c.MaxLagMs, c.Cause = 60_000, nil
	}
}

// plantedScanEndsEarly passes the defect to the buckets of a new activation, which have no Env.
func (as *activations) plantedScanEndsEarly(a *activation) {
	a.buckets.plantedEndsEarly = as.env.Planted("scan-ends-early")
}

// plantedScanEndsEarly takes the cached start of a range for the whole range.
func (b *cachedBuckets) plantedScanEndsEarly(s *cachedScan) {
	if b.plantedEndsEarly {
		s.whole = true
	}
}

// Defects of effects.

// plantedReplyBeforeCommit answers a command whose entry is still open.
func (rc *recorder) plantedReplyBeforeCommit(t *turn, reply *messages.Reply) bool {
	if !rc.env.Planted("ungated-reply") {
		return false
	}
	rc.ledger.answer(t.req, reply)
	return true
}

// plantedSendBeforeCommit starts the sends of a turn whose entry is still open.
func (rc *recorder) plantedSendBeforeCommit(e *messages.Turn) bool {
	if !plantedSendUngated(rc.env) {
		return false
	}
	rc.outbox.Committed(e, math.MaxUint64)
	return true
}

// plantedWrongTimers keeps a fired timer due, or renews its schedule for the wrong time. fired may be nil.
func (rc *recorder) plantedWrongTimers(fired *messages.Fired, e *messages.Turn) {
	if fired != nil && rc.env.Planted("timer-twice") {
		e.Timers = slices.DeleteFunc(slices.Clone(e.GetTimers()), func(c *messages.TimerChange) bool {
			return c.GetName() == fired.GetName()
		})
	}
	for _, c := range e.GetTimers() {
		timer := c.GetTimer()
		if timer.GetCron() == "" || c.GetName() != fired.GetName() {
			continue
		}
		if rc.env.Planted("schedule-zone-lost") {
			timer.Zone = "UTC"
		}
		if rc.env.Planted("missed-runs-dropped") {
			if schedule, err := cron.Parse(timer.GetCron(), timer.GetZone()); err == nil {
				timer.Due = schedule.Next(time.Unix(0, rc.clock.Now())).UnixNano()
			}
		}
	}
}

// plantedScheduleRestarted makes each new master start the declared schedules again.
func (ds *declarations) plantedScheduleRestarted(s *scheduledActor, stored, own []*messages.TimerChange, changes *[]*messages.TimerChange) {
	if s.planned != nil || !ds.env.Planted("declared-schedule-restarted") {
		return
	}
	for _, c := range own {
		for _, old := range stored {
			if old.GetName() == c.GetName() {
				c.WasDue = old.GetTimer().GetDue()
			}
		}
	}
	*changes = own
}

// plantedIndexUnmaintained ignores a stored index that this program does not declare.
func (ix *indexes) plantedIndexUnmaintained(x *liveIndex) bool {
	return x.unused && ix.env.Planted("index-unmaintained")
}

// Defects of transactions.

// plantedAtomicSendAlwaysWaits lets an atomic send wait for any lock, which can deadlock.
func (rn *runner) plantedAtomicSendAlwaysWaits(t *turn) bool {
	return t.Atomic != nil && plantedTransactionsAlwaysWait(rn.env)
}

// plantedAtomicSendUngated delivers an atomic send before its prepared turn is committed.
func (ts *transactions) plantedAtomicSendUngated(p *preparedTurn, b *batch) {
	if ts.env.Planted("atomic-send-ungated") {
		b.prepared = b.prepared[:len(b.prepared)-1]
		ts.deliver(p)
	}
}

// plantedAbortThoughSent forgets that an earlier attempt may have reached the next actor.
func (ts *transactions) plantedAbortThoughSent(neverSent *bool) {
	if ts.env.Planted("abort-though-sent") {
		*neverSent = true
	}
}

// plantedDecisionInPause records decisions during a backup's pause.
func (ts *transactions) plantedDecisionInPause(allowed *bool) {
	if ts.env.Planted("decision-in-pause") {
		*allowed = *allowed || ts.mode.Is(shared.BlockPaused)
	}
}

// plantedDecisionRefused claims that a transaction did not run, although the next master finishes it.
func (m *Master) plantedDecisionRefused(decides *bool) {
	if *decides && plantedPreparedRefused(m.env) {
		*decides = false
	}
}

// plantedLocalTurnsApart lets an entry end between the turns of a local transaction.
func (ts *transactions) plantedLocalTurnsApart() {
	if ts.env.Planted("local-turns-apart") {
		ts.pipeline.keepsOpen = false
	}
}

// plantedSegmentDecidedApart lets an entry end between the decisions of a segment, whose later turns store no answers.
func (ts *transactions) plantedSegmentDecidedApart() {
	if ts.env.Planted("segment-decided-apart") {
		ts.pipeline.keepsOpen = false
	}
}

// plantedForwardNotStored stores the answer to an atomic send without its forwarded reply.
func plantedForwardNotStored(env *shared.Env, t *turn) bool {
	return t.Atomic != nil && env.Planted("forward-not-stored")
}

// plantedOvertakingUnmarked lets a send reject ahead of earlier ones.
func plantedOvertakingUnmarked(env *shared.Env) bool { return env.Planted("overtaking-unmarked") }

// plantedLocalRejectionIgnored commits the earlier turns of a local transaction that its last actor has rejected.
func (ts *transactions) plantedLocalRejectionIgnored(d *decision) {
	if ts.env.Planted("local-rejection-ignored") {
		d.rejection = nil
	}
}
