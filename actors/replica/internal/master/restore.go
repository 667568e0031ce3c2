package master

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// A backup is restored through the masters. Its rows are entries of the log like any effects, chunk by chunk:
// every replica gets them, a snapshot has them, and a new master continues where its predecessor stopped. The
// progress is in the applied row, and the driver asks for it.
//
// From the first chunk on the group serves no request; see shared.BlockRestoring. It serves again when every
// chunk is in the store's rows, and this node has a later ring table in which the restore has ended. The
// driver changes the table once every partition is complete. So no client sees a partly restored cluster,
// whichever node fails in between. Then the master loads pending work from the rows, as after any election.
//
// Two things in the rows refer to the old log and are adapted to the new log: the positions of events and the
// indexes of stored answers. Sessions, which expire by the log's clock, do not age between the backup and its
// restore.

// openIfRestored makes a restored group serve again.
func (m *Master) openIfRestored() {
	// A master that is loading or resetting will load by itself, and must not do that twice.
	if m.mode.Is(shared.BlockRestoring) && !m.mode.Is(shared.BlockLoading) &&
		m.mode.Allows(shared.ActivityLoad) && m.state.WaitsForRestore() == "" {
		m.load()
		m.env.Wake()
	}
}

// Restore takes the next chunk of a backup; without a step, it only reports the progress. It calls
// reply once: when the step is committed, or could not be.
func (m *Master) Restore(partition uint64, step *messages.RestoreStep, reply func(*messages.RestoreState)) {
	state := &messages.RestoreState{Partition: partition}
	pt := m.state.PartitionAt(partition)
	if pt == nil || !m.mode.Allows(shared.ActivityRestore) {
		state.Elsewhere = true
		reply(state)
		return
	}
	state.Progress = pt.Restore
	state.Shut = m.state.WaitsForRestore()
	p := pt.Restore
	if step == nil {
		var err error
		state.Senders, err = pt.Senders()
		if err == nil && p == nil {
			state.Holds, err = pt.DescribeContent()
		}
		if state.GetHolds() != "" && m.host.schedules.MayHaveRun() {
			state.Holds += " (to keep declared schedules from running before a restore, start the new nodes with --await-restore)"
		} else if state.GetHolds() != "" && m.host.programs.hasPresence() && !m.env.Cfg.AwaitRestore {
			state.Holds += " (to keep clients from joining before a restore, start the new nodes with --await-restore)"
		}
		if err != nil {
			state.Problem = err.Error()
		}
	}
	switch {
	case step.GetDiscard():
		m.discard(pt, step, reply, state)
		return
	case step == nil || (p.GetBackup() == step.GetBackup() && step.GetNumber() < p.GetNext()):
		reply(state) // already applied
		return
	case p != nil && p.GetBackup() != step.GetBackup():
		state.Refused = fmt.Sprintf("partition %d already has the backup %s, or a part of it; restore into a new cluster",
			pt.Number, p.GetBackup())
	case step.GetNumber() > p.GetNext():
		state.Problem = fmt.Sprintf("the next chunk is %d", p.GetNext())
	case m.log.NoSpace() != "":
		state.Problem = m.log.NoSpace()
	case m.pipeline.busyFor(pt):
		state.Problem = "its master is busy"
	default:
		state.Refused, state.Problem = m.checkStep(pt, step)
	}
	if state.GetRefused() != "" || state.GetProblem() != "" {
		reply(state)
		return
	}
	m.proposeStep(pt, step, reply)
}

// checkStep returns why a step is refused permanently, or for now.
func (m *Master) checkStep(pt *apply.Partition, s *messages.RestoreStep) (refused, problem string) {
	if _, _, err := apply.AdvanceRestore(pt.Restore, s, pt.Number, 0); err != nil {
		return fmt.Sprintf("partition %d: %v", pt.Number, err), ""
	}
	table := m.env.Table()
	switch {
	case table.GetRestoring() == 0 || table.GetRestoredBackup() != s.GetBackup() || table.GetEpoch() < s.GetEpoch():
		return "", "this node has not learned of the restore yet"
	case table.GetRestoreAborted():
		return "the restore was aborted", ""
	}
	switch {
	case s.GetNumber() > 0:
		return "", ""
	case m.state.Discarding():
		return "", "it is deleting another partial restore"
	}
	what, err := pt.DescribeContent()
	switch {
	case err != nil:
		return "", err.Error()
	case what != "":
		return fmt.Sprintf("partition %d is not empty: it has %s; restore into a new cluster", pt.Number, what), ""
	}
	return "", ""
}

// discard deletes the partial state of a restore that was aborted.
func (m *Master) discard(
	pt *apply.Partition, step *messages.RestoreStep, reply func(*messages.RestoreState), state *messages.RestoreState,
) {
	p := pt.Restore
	switch {
	case p == nil:
		reply(state) // nothing to delete
		return
	case !feature.AbortedRestores.InUse(m.env.Table()):
		state.Problem = "this node does not know yet whether every member supports the deletion"
	case !apply.Discards(p, step):
		state.Refused = fmt.Sprintf("partition %d has all of the backup %s and may have served clients since; it is kept",
			pt.Number, p.GetBackup())
	case m.pipeline.busyFor(pt):
		state.Problem = "its master is busy"
	default:
		m.proposeStep(pt, step, reply)
		return
	}
	reply(state)
}

// proposeStep appends a step to the log and answers when it is committed.
func (m *Master) proposeStep(pt *apply.Partition, step *messages.RestoreStep, reply func(*messages.RestoreState)) {
	if !m.mode.Is(shared.BlockRestoring) {
		m.reset() // actors in memory have the state from before the restore
		m.mode.Set(shared.BlockRestoring, true)
	}
	m.env.At("replica.restoreStep")
	b := &batch{entry: &messages.Entry{Term: m.ledger.term, Restore: step}, bytes: len(step.GetChunk())}
	req := &call.Request{Call: &messages.Call{}, Done: func(result *messages.Reply) {
		state := &messages.RestoreState{Partition: pt.Number, Progress: pt.Restore}
		if result.GetCode() != messages.Code_CODE_OK {
			state.Problem = "its master changed before the chunk was committed; retrying with the next one"
		}
		reply(state)
	}}
	m.ledger.started(req)
	b.replies = append(b.replies, heldReply{req, &messages.Reply{Code: messages.Code_CODE_OK}})
	m.pipeline.queue = append(m.pipeline.queue, b)
	m.env.Wake()
}
