package replica

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// A backup is restored through the masters. Its rows are entries of the log like any
// effects, chunk by chunk: every replica gets them, a snapshot has them, and a new master
// continues where the last one stopped. The progress is in the applied row, and the driver
// asks for it.
//
// From the first chunk on the partition is shut: it serves no request. It opens when every
// chunk is in the rows of the store, and this node has a newer table than the one that
// started the restore, which reports that it ended. The driver changes the table once every
// partition is complete. So no client sees a partly restored cluster, whichever node fails
// in between. Then the master loads pending work from the rows, as after any election.
//
// Two things in the rows refer to the old log and are adapted to the new one: the positions
// of events and the indexes of stored answers. Sessions, which expire by the log's clock,
// do not age between the backup and its restore.

// Restore gives a master the next chunk of a backup, or asks for its progress.
type Restore struct {
	// Partition is set by the node.
	Partition uint64
	// Step is nil if only the progress is requested.
	Step *messages.RestoreStep
	// Reply is called once, on the loop: when the step is committed, or could not be.
	Reply func(*messages.RestoreState)
}

// shutTicked opens a restored partition.
func (m *master) shutTicked() {
	if m.mode.Is(mode.Restoring) && !m.mode.Is(mode.Loading) && m.r.rows.WaitsForRestore() == "" {
		m.becomeReady()
		m.r.env.Wake()
	}
}

// restore handles a Restore.
func (r *Replica) restore(a *Restore) {
	state := &messages.RestoreState{Partition: max(a.Partition, r.env.Group.First())}
	m, pt := r.master, r.rows.PartitionAt(state.GetPartition())
	if pt == nil || m == nil || !m.mode.Allows(mode.Restore) {
		state.Elsewhere = true
		a.Reply(state)
		return
	}
	state.Progress, state.Shut = pt.Restore, r.rows.WaitsForRestore()
	p := pt.Restore
	if a.Step == nil {
		var err error
		if state.Senders, err = pt.Senders(); err == nil && p == nil {
			state.Holds, err = pt.Anything()
		}
		if err != nil {
			state.Problem = err.Error()
		}
	}
	switch {
	case a.Step.GetDiscard():
		r.discard(pt, a, state)
		return
	case a.Step == nil || p.GetBackup() == a.Step.GetBackup() && a.Step.GetNumber() < p.GetNext():
		a.Reply(state) // already applied
		return
	case p != nil && p.GetBackup() != a.Step.GetBackup():
		state.Refused = fmt.Sprintf("partition %d already has the backup %s, or a part of it; restore into a new cluster", pt.Number, p.GetBackup())
	case a.Step.GetNumber() > p.GetNext():
		state.Problem = fmt.Sprintf("the next chunk is %d", p.GetNext())
	case r.noSpace() != "":
		state.Problem = r.noSpace()
	case m.busyFor(pt):
		state.Problem = "its master is busy"
	default:
		state.Refused, state.Problem = m.checkStep(pt, a.Step)
	}
	if state.GetRefused() != "" || state.GetProblem() != "" {
		a.Reply(state)
		return
	}
	m.proposeStep(pt, a)
}

// busyFor reports whether uncommitted entries may change a partition.
func (m *master) busyFor(pt *apply.Partition) bool {
	return len(m.open.entry.GetTurns()) > 0 || slices.ContainsFunc(slices.Concat(m.queue, m.inFlight), func(b *batch) bool {
		s := b.entry.GetRestore()
		return s == nil || rows.RestoreOffset(s, m.r.env.Group.First()) == pt.Offset
	})
}

// checkStep returns why a step is refused permanently, or for now.
func (m *master) checkStep(pt *apply.Partition, s *messages.RestoreStep) (refused, problem string) {
	r := m.r
	if _, _, err := apply.AdvanceRestore(pt.Restore, s, pt.Number, 0); err != nil {
		return fmt.Sprintf("partition %d: %v", pt.Number, err), ""
	}
	table := r.env.Cfg.Table()
	switch {
	case table.GetRestoring() == 0 || table.GetRestoredBackup() != s.GetBackup() || table.GetEpoch() < s.GetEpoch():
		return "", "this node has not learned of the restore yet"
	case table.GetRestoreAborted():
		return "the restore was aborted", ""
	}
	switch {
	case s.GetNumber() > 0:
		return "", ""
	case r.rows.Discarding():
		return "", "it is deleting another partial restore"
	}
	what, err := pt.Anything()
	switch {
	case err != nil:
		return "", err.Error()
	case what != "":
		return fmt.Sprintf("partition %d is not empty: it has %s; restore into a new cluster", pt.Number, what), ""
	}
	return "", ""
}

// discard deletes the partial state of a restore that was aborted.
func (r *Replica) discard(pt *apply.Partition, a *Restore, state *messages.RestoreState) {
	m, p := r.master, pt.Restore
	switch {
	case p == nil:
		a.Reply(state) // nothing to delete
		return
	case !ring.Allows(r.env.Cfg.Table(), ring.Level2):
		state.Problem = "this node does not know yet whether every member supports the deletion"
	case !apply.Discards(p, a.Step):
		state.Refused = fmt.Sprintf("partition %d has all of the backup %s and may have served clients since; it is kept", pt.Number, p.GetBackup())
	case m.busyFor(pt):
		state.Problem = "its master is busy"
	default:
		m.proposeStep(pt, a)
		return
	}
	a.Reply(state)
}

// proposeStep appends a step to the log and answers when it is committed.
func (m *master) proposeStep(pt *apply.Partition, a *Restore) {
	r := m.r
	if !m.mode.Is(mode.Restoring) {
		m.reset() // actors in memory have the state from before the restore
		m.mode.Set(mode.Restoring, true)
	}
	r.env.At("replica.restoreStep")
	b := &batch{entry: &messages.Entry{Term: m.term, Restore: a.Step}, bytes: len(a.Step.GetChunk())}
	req := &call.Request{Call: &messages.Call{}, Done: func(reply *messages.Reply) {
		state := &messages.RestoreState{Partition: pt.Number, Progress: pt.Restore}
		if reply.GetCode() != messages.Code_CODE_OK {
			state.Problem = "its master changed before the chunk was committed; retrying with the next one"
		}
		a.Reply(state)
	}}
	m.started(req)
	b.replies = append(b.replies, gated{req, &messages.Reply{Code: messages.Code_CODE_OK}})
	m.queue = append(m.queue, b)
	r.env.Wake()
}

// shutTime sets the time of the newest entry, for a master that has not loaded pending work
// yet.
func (m *master) shutTime() {
	m.clock.load()
	m.r.rows.EachWaiting(func(e *messages.Entry, _ uint64) { m.clock.pass(e) })
	m.clock.start()
}

// WhileRestoring returns why a cluster with this table serves no client now; empty: it does.
func WhileRestoring(table *messages.Table) string { return apply.WhileRestoring(table) }
