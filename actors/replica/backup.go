package replica

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// A backup is a consistent snapshot of all partitions. Its driver pauses the masters of all
// partitions at the same time.
//
// A paused master queues requests, and the results of turns and tasks. It commits what it
// had computed, writes the rows and takes a view of the store. Until it is released,
// nothing changes in the partition. Once every master reported that, there is a moment at
// which all of them are paused, and the views together are the cluster at that moment: a
// send is in the outbox of one view, or its effect is in another, or both, and then the
// receiver's session has its number.
//
// A master reports the pause once a majority confirmed, after the view was taken, that it
// is the master. That is not enough: it may lose its mastership unnoticed, and its
// successor may serve while the last partitions still prepare. So the release asks a
// majority again. Only when every release succeeded are the views of one moment.
//
// Requests wait meanwhile, so a pause ends by itself after Limits.HoldTicks; its release
// then reports that.

// Hold asks a master to pause for a backup.
type Hold struct {
	// Partition is set by the node.
	Partition uint64
	// ID names the attempt.
	ID string
	// Most limits the pause besides Limits.HoldTicks; 0: only that does.
	Most time.Duration
	// Reply is called once, on the loop; the view is nil if the answer has a problem. The
	// receiver closes the view.
	Reply func(*messages.HeldPartition, *rows.View)
}

// Release ends a pause.
type Release struct {
	// Partition is set by the node.
	Partition uint64
	ID        string
	// Reply is called once, on the loop. Without a problem nothing changed in the
	// partition between the answer to Hold and this message.
	Reply func(*messages.HeldPartition)
}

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
	// answered: reply was called.
	answered bool
}

// find returns the position of a partition among the holds of an attempt; -1: it has none.
func (p *backupPause) find(id string, partition uint64) int {
	if p == nil || p.id != id {
		return -1
	}
	return slices.IndexFunc(p.holds, func(h *hold) bool { return h.pt.Number == partition })
}

// pauseForBackup starts a pause, or adds a partition to it.
func (r *Replica) pauseForBackup(h *Hold) {
	number := max(h.Partition, r.env.Group.First())
	m, pt := r.master, r.rows.PartitionAt(number)
	problem := ""
	switch {
	case m == nil || m.mode.Is(mode.Loading) || pt == nil:
		problem = "this node is not its master"
	case m.pause != nil && (m.pause.id != h.ID || m.pause.find(h.ID, number) >= 0):
		problem = fmt.Sprintf("it is already paused, for the attempt %s", m.pause.id)
	case !m.mode.Allows(mode.Backup):
		problem = "its master cannot pause now"
	}
	if problem != "" {
		h.Reply(&messages.HeldPartition{Partition: number, Term: r.env.Term, Problem: problem}, nil)
		return
	}
	ticks := uint64(r.env.Cfg.Limits.HoldTicks)
	if h.Most > 0 {
		ticks = min(ticks, max(1, uint64(h.Most/r.env.Cfg.Limits.Tick)))
	}
	if m.pause == nil {
		m.pause = &backupPause{id: h.ID, until: r.env.Tick + ticks}
		m.mode.Set(mode.Paused, true)
	}
	m.pause.holds = append(m.pause.holds, &hold{pt: pt, reply: h.Reply})
	r.env.At("replica.hold")
	r.env.Wake()
}

// postpone queues a message that would change the partition until the pause ends. False:
// the message can be handled now.
func (m *master) postpone(message any) bool {
	h := m.pause
	if h == nil || m.r.env.Planted("backup-without-hold") {
		return false
	}
	switch v := message.(type) {
	case *call.Request:
		if q := v.Call.GetQuestion(); q != nil && q.GetOutcome() == nil {
			return false
		}
		if h.requests >= m.r.rows.ForAll(m.r.env.Cfg.Limits.QueuedRequests) {
			v.Answer(&messages.Reply{
				Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 50, Partition: m.r.env.PartitionOf(v), Term: m.term,
				Message: fmt.Sprintf("partition %d is paused for a backup and has too many pending requests (%d); retry later", m.r.env.PartitionOf(v), h.requests),
			})
			return true
		}
		h.requests++
	case *turnRun, *taskEnded:
	default:
		return false
	}
	h.waiting = append(h.waiting, message)
	return true
}

// advancePause takes the next step of a pause: commit everything computed, write the rows,
// take a view, ask a majority.
func (r *Replica) advancePause() {
	m := r.master
	if m == nil || m.pause == nil || m.pause.holds[len(m.pause.holds)-1].view != nil {
		return
	}
	still := len(m.open.entry.GetTurns()) == 0 && len(m.queue) == 0 && len(m.inFlight) == 0
	if !still && !r.env.Planted("backup-without-hold") {
		return // continued after the next commit
	}
	if r.rows.Base.GetIndex() != r.rows.Applied || r.rows.Writing() {
		r.flush()
		return // continued after the write, or at the next tick
	}
	for _, h := range m.pause.holds {
		if h.view != nil {
			continue
		}
		if h.view = r.takeView(h.pt); h.view == nil {
			return
		}
		r.env.At("replica.holdView")
		m.confirm(func(problem string) { m.paused(h, problem) })
	}
}

// takeView takes a view of the rows; nil if the store does not have them yet.
func (r *Replica) takeView(pt *apply.Partition) *rows.View {
	snapshot := r.env.Cfg.Store.Snapshot()
	applied, err := r.rows.AppliedIn(snapshot)
	if err != nil || applied.GetIndex() != r.rows.Applied && !r.env.Planted("backup-without-hold") {
		r.env.CloseView(snapshot)
		return nil
	}
	return rows.NewView(pt.Number, snapshot, rows.Standalone(applied, pt.Base), r.env.Cfg.Limits.SnapshotChunkBytes)
}

// confirm asks a majority whether this is the master, and calls then once.
func (m *master) confirm(then func(problem string)) {
	if m.r.env.Planted("backup-unconfirmed") {
		then("")
		return
	}
	asked := false
	req := &call.Request{Call: &messages.Call{}, Done: func(*messages.Reply) {
		if !asked {
			asked = true
			then("its master changed")
		}
	}}
	m.started(req)
	m.reads.arriveQuestion(req, func() {
		m.finished(req)
		if !asked {
			asked = true
			then("")
		}
	})
}

// paused reports to the driver that the partition is paused.
func (m *master) paused(h *hold, problem string) {
	if h.answered {
		return
	}
	if problem != "" {
		m.endPause(problem)
		return
	}
	h.answered = true
	h.reply(&messages.HeldPartition{Partition: h.pt.Number, Term: m.term, Index: h.view.Index(), Time: m.r.env.Cfg.Clock()}, h.view)
}

// endPause resumes the master and handles the queued messages in order. problem is the
// reason if the pause was not reported yet.
func (m *master) endPause(problem string) {
	h := m.pause
	if h == nil {
		return
	}
	m.pause = nil
	m.mode.Set(mode.Paused, false)
	for _, open := range h.holds {
		if open.answered {
			continue
		}
		open.answered = true
		if open.view != nil {
			_ = open.view.Close() // a failing store is reported by itself
		}
		open.reply(&messages.HeldPartition{Partition: open.pt.Number, Term: m.term, Problem: problem}, nil)
	}
	for _, message := range h.waiting {
		switch v := message.(type) {
		case *call.Request:
			m.r.request(v)
		case *turnRun:
			m.r.turnsDone(v)
		case *taskEnded:
			m.r.taskEnded(v)
		}
	}
	m.r.env.Wake()
}

// resumeFromBackup releases a partition for its driver. The pause ends with the last one.
func (r *Replica) resumeFromBackup(u *Release) {
	m, number, term := r.master, max(u.Partition, r.env.Group.First()), r.env.Term
	reply := func(problem string) {
		u.Reply(&messages.HeldPartition{Partition: number, Term: term, Problem: problem})
	}
	if m == nil || m.pause.find(u.ID, number) < 0 {
		reply("the pause ended early: the masters took too long to pause, or the master changed")
		return
	}
	at := m.pause.find(u.ID, number)
	if !m.pause.holds[at].answered {
		const early = "it was released before it was paused"
		m.endPause(early)
		reply(early)
		return
	}
	if m.pause.holds = slices.Delete(m.pause.holds, at, at+1); len(m.pause.holds) == 0 {
		m.endPause("")
	}
	m.confirm(reply)
}

// pauseTicked ends a pause that takes too long.
func (m *master) pauseTicked() {
	h := m.pause
	if h == nil {
		return
	}
	if m.r.env.Tick >= h.until {
		m.endPause("it took too long to pause: a handler, the disk or the network is slow")
		return
	}
	m.r.env.Wake()
}

// dropPause ends the pause of a master whose speculation is dropped: the queued requests
// did not run.
func (m *master) dropPause(code messages.Code) {
	h := m.pause
	if h == nil {
		return
	}
	waiting := h.waiting
	h.waiting = nil
	m.endPause("its master changed")
	for _, message := range waiting {
		// Turns and tasks among them belong to the dropped speculation.
		if req, ok := message.(*call.Request); ok {
			req.Answer(&messages.Reply{Code: code, Partition: m.r.env.PartitionOf(req), Term: m.term, MasterNode: m.hint()})
		}
	}
}
