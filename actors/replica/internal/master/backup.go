package master

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// backups pauses a master for backups.
//
// A backup is a consistent snapshot of all partitions. Its driver pauses the masters of all partitions at the
// same time.
//
// A paused master queues requests, and the results of turns; its tasks take no steps. It commits what it had
// computed, writes the rows and takes a view of the store. Until it is released, nothing changes in the group.
// Once every master has reported its pause, there is a moment at which all of them are paused, and the views
// together are the cluster at that moment: a send is in the outbox of one view, or its effect is in another
// view, or both. In the last case the receiver's session has the send's number, and ignores the repetition.
//
// A master reports the pause once a majority confirmed, after the view was taken, that it is the master. That
// is not enough: it may lose its mastership unnoticed, and its successor may serve while the last partitions
// still prepare. So the release asks a majority again. Only when every release succeeded are the views of one
// moment.
//
// Requests wait during a pause, so it ends by itself after Limits.HoldTicks. The release then fails with PauseEnded.
type backups struct {
	env    *shared.Env
	state  *apply.State
	log    Log
	mode   *shared.Mode
	ledger *ledger
	reads  *reads
	// handle takes a message that has waited for the end of a pause.
	handle func(message any)
	// pause is set exactly while shared.BlockPaused holds.
	pause *backupPause
}

// These are the problems of a Hold and a Release that a slave reports too.
const (
	NotMaster  = "this node is not its master"
	PauseEnded = "the pause ended early: the masters took too long to pause, or the master changed"
)

// backupPause is the state of a master that is paused for a backup.
type backupPause struct {
	id    string
	until uint64 // tick
	// holds are the partitions that are not released yet. The whole group pauses for them.
	holds []*hold
	// waiting are the messages that arrived during the pause, in order; requests counts the
	// requests among them.
	waiting  []any
	requests int
}

// hold is one partition's share of a pause.
type hold struct {
	pt    *apply.Partition
	reply func(*messages.HeldPartition, *rows.View)
	view  *rows.View
	// answered is set once reply was called.
	answered bool
}

// find returns the position of a partition among the holds of an attempt, or -1.
func (p *backupPause) find(id string, partition uint64) int {
	if p == nil || p.id != id {
		return -1
	}
	return slices.IndexFunc(p.holds, func(h *hold) bool { return h.pt.Number == partition })
}

// Hold starts a pause, or adds a partition to it, and calls reply once the partition is paused. If the master
// can't pause, Hold returns the reason and never calls reply. A positive most shortens the pause below
// Limits.HoldTicks.
func (m *Master) Hold(
	partition uint64, id string, most time.Duration, reply func(*messages.HeldPartition, *rows.View),
) (problem string) {
	bs := &m.backups
	pt := m.state.PartitionAt(partition)
	limits := &m.env.Cfg.Limits
	switch {
	case m.mode.Is(shared.BlockLoading) || pt == nil:
		return NotMaster
	case bs.pause != nil && (bs.pause.id != id || bs.pause.find(id, partition) >= 0):
		return fmt.Sprintf("it is already paused, for the attempt %s", bs.pause.id)
	case !m.mode.Allows(shared.ActivityBackup):
		return "its master cannot pause now"
	}
	ticks := uint64(limits.HoldTicks)
	if most > 0 {
		ticks = min(ticks, max(1, uint64(most/limits.Tick)))
	}
	if bs.pause == nil {
		bs.pause = &backupPause{id: id, until: m.env.Tick + ticks}
		m.mode.Set(shared.BlockPaused, true)
		m.pipeline.untilRelease = 0
	}
	bs.pause.holds = append(bs.pause.holds, &hold{pt: pt, reply: reply})
	m.env.At("replica.hold")
	m.env.Wake()
	return ""
}

// Release releases a partition, and calls reply once. The pause ends with its last partition.
func (m *Master) Release(partition uint64, id string, reply func(problem string)) {
	bs := &m.backups
	at := bs.pause.find(id, partition)
	switch {
	case at < 0:
		reply(PauseEnded)
	case !bs.pause.holds[at].answered:
		const early = "it was released before it was paused"
		bs.endPause(early)
		reply(early)
	default:
		bs.pause.holds = slices.Delete(bs.pause.holds, at, at+1)
		if len(bs.pause.holds) == 0 {
			bs.endPause("")
		}
		bs.confirm(reply)
	}
}

// Postpone queues a message that would change the group until the pause ends. It returns false if
// the message can be handled now.
func (m *Master) Postpone(message any) bool {
	p := m.backups.pause
	if p == nil || plantedBackupWithoutHold(m.env) {
		return false
	}
	switch v := message.(type) {
	case *call.Request:
		if q := v.Call.GetQuestion(); q != nil && q.GetOutcome() == nil {
			return false
		}
		if p.requests >= m.state.ForAll(m.env.Cfg.Limits.QueuedRequests) {
			number := m.env.PartitionOf(v)
			v.Answer(&messages.Reply{
				Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.QueueRetryMs, Partition: number, Term: m.ledger.term,
				Message: fmt.Sprintf("partition %d is paused for a backup and has too many pending requests (%d); retry later",
					number, p.requests),
			})
			return true
		}
		p.requests++
	case *turnRun:
	default:
		return false
	}
	p.waiting = append(p.waiting, message)
	return true
}

func (m *Master) handlePostponed(message any) {
	switch v := message.(type) {
	case *call.Request:
		m.Request(v)
	case *turnRun:
		v.runner.finished(v)
	}
}

// AdvancePause takes the next step of a pause: commit everything computed, write the rows,
// take a view, ask a majority.
func (m *Master) AdvancePause() {
	if m.backups.pause == nil {
		return
	}
	// While turns are uncommitted, the wake-up after their commit continues the pause.
	if m.pipeline.empty() || plantedBackupWithoutHold(m.env) {
		m.backups.takeViews()
	}
}

// takeViews writes the rows, then takes a view for each partition that lacks one.
func (bs *backups) takeViews() {
	holds := bs.pause.holds
	if holds[len(holds)-1].view != nil {
		return
	}
	if bs.state.Base.GetIndex() != bs.state.Applied || bs.state.Writing() {
		bs.log.Flush()
		return // continued after the write, or at the next tick
	}
	for _, h := range holds {
		if h.view != nil {
			continue
		}
		h.view = bs.takeView(h.pt)
		if h.view == nil {
			return
		}
		bs.env.At("replica.holdView")
		bs.confirm(func(problem string) { bs.reportPause(h, problem) })
	}
}

// takeView takes a view of the rows; nil if the store does not have them yet.
func (bs *backups) takeView(pt *apply.Partition) *rows.View {
	snapshot := bs.env.Cfg.Store.Snapshot()
	applied, err := bs.state.AppliedIn(snapshot)
	current := err == nil && applied.GetIndex() == bs.state.Applied
	bs.plantedOutdatedView(err, &current)
	if !current {
		bs.env.CloseView(snapshot)
		return nil
	}
	view := rows.NewView(pt.Number, snapshot, pt.Standalone(applied), bs.env.Cfg.Limits.SnapshotChunkBytes)
	view.SetUnrepaired(unrepaired(bs.env, pt.Number))
	return view
}

// confirm asks a majority whether this replica is still the master. It calls the callback exactly once.
func (bs *backups) confirm(then func(problem string)) {
	if bs.plantedBackupUnconfirmed(then) {
		return
	}
	asked := false
	req := &call.Request{Call: &messages.Call{}, Done: func(*messages.Reply) {
		if !asked {
			asked = true
			then("its master changed")
		}
	}}
	bs.ledger.started(req)
	bs.reads.arriveQuestion(req, func() {
		bs.ledger.finished(req)
		if !asked {
			asked = true
			then("")
		}
	})
}

// Confirm asks a majority whether this replica is still the master, and calls then once. If it is, everything that
// was committed before the call is applied by then.
func (m *Master) Confirm(then func(confirmed bool)) {
	if !m.mode.Allows(shared.ActivityServe) {
		then(false)
		return
	}
	m.backups.confirm(func(problem string) { then(problem == "") })
}

// CommittedUntil limits a time to before the oldest uncommitted entry. A replay of the archive stops at the first segment that
// is complete for its time, so a later segment must not have an entry of that time.
func (m *Master) CommittedUntil(now int64) int64 {
	if inFlight := m.pipeline.inFlight; len(inFlight) > 0 {
		return min(now, inFlight[0].entry.GetTime()-1)
	}
	return now
}

// reportPause reports to the driver that the partition is paused.
func (bs *backups) reportPause(h *hold, problem string) {
	if h.answered {
		return
	}
	if problem != "" {
		bs.endPause(problem)
		return
	}
	h.answered = true
	h.reply(&messages.HeldPartition{
		Partition: h.pt.Number, Term: bs.ledger.term, Index: h.view.Index(), Time: bs.env.Cfg.Clock(),
	}, h.view)
}

// endPause resumes the master and handles the queued messages in order. problem is the
// reason if the pause was not reported yet.
func (bs *backups) endPause(problem string) {
	p := bs.pause
	if p == nil {
		return
	}
	bs.pause = nil
	bs.mode.Set(shared.BlockPaused, false)
	for _, h := range p.holds {
		if h.answered {
			continue
		}
		h.answered = true
		if h.view != nil {
			_ = h.view.Close() // a failing store is reported by itself
		}
		h.reply(&messages.HeldPartition{Partition: h.pt.Number, Term: bs.ledger.term, Problem: problem}, nil)
	}
	for _, message := range p.waiting {
		bs.handle(message)
	}
	bs.env.Wake()
}

// ticked ends a pause that takes too long.
func (bs *backups) ticked() {
	switch {
	case bs.pause == nil:
	case bs.env.Tick >= bs.pause.until:
		bs.endPause("it took too long to pause: a handler, the disk or the network is slow")
	default:
		bs.env.Wake()
	}
}

// drop ends the pause of a master whose speculation is dropped: the queued requests did not run.
func (bs *backups) drop() {
	if bs.pause == nil {
		return
	}
	waiting := bs.pause.waiting
	bs.pause.waiting = nil
	bs.endPause("its master changed")
	for _, message := range waiting {
		// The results of turns belong to the dropped speculation, and are ignored.
		if req, ok := message.(*call.Request); ok {
			bs.ledger.redirectUncounted(req)
		}
	}
}
