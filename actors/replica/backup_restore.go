package replica

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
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

// waitsForRestore returns why the group serves no requests now; empty: it does.
func (r *Replica) waitsForRestore() string {
	if r.env.Group.First() == 0 || r.env.Cfg.Table == nil {
		return ""
	}
	table := r.env.Cfg.Table()
	switch {
	case r.env.Planted("restore-open"):
		return ""
	case r.log.meta.GetIndex() < r.rows.discarded:
		return fmt.Sprintf("group %d is deleting a partial restore; retry later", r.env.Group)
	case table.GetRestoring() != 0:
		return WhileRestoring(table)
	case r.rows.restored:
		return ""
	}
	for _, pt := range r.partitions() {
		switch p := pt.restore; {
		case p == nil:
		case !p.GetComplete():
			return fmt.Sprintf("partition %d has only a part of the backup %s; repeat 'ringmaster restore' with that backup, or delete the part with 'ringmaster restore --abort'", pt.number, p.GetBackup())
		case r.log.meta.GetIndex() < p.GetIndex() || table.GetEpoch() <= p.GetEpoch():
			return fmt.Sprintf("partition %d has just been restored; retry later", pt.number)
		}
	}
	r.rows.restored = true
	return ""
}

// WhileRestoring returns why a cluster with this table serves no client now; empty: it
// does.
func WhileRestoring(table *messages.Table) string {
	if table.GetRestoring() == 0 {
		return ""
	}
	return fmt.Sprintf("the backup %s is being restored; the cluster serves requests afterwards. If the restore was interrupted, repeat it, or end it with 'ringmaster restore --abort'", table.GetRestoredBackup())
}

// refuseRestoring rejects a request to a partition that is shut.
func (r *Replica) refuseRestoring(req *call.Request, why string) {
	req.Answer(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: why, RetryAfterMs: 1000, Partition: r.env.PartitionOf(req), Term: r.env.Term})
}

// shutTicked opens a restored partition.
func (m *master) shutTicked() {
	if m.mode.Is(mode.Restoring) && !m.mode.Is(mode.Loading) && m.r.waitsForRestore() == "" {
		m.becomeReady()
		m.r.env.Wake()
	}
}

// restore handles a Restore.
func (r *Replica) restore(a *Restore) {
	state := &messages.RestoreState{Partition: max(a.Partition, r.env.Group.First())}
	m, pt := r.master, r.partitionAt(state.GetPartition())
	if pt == nil || m == nil || !m.mode.Allows(mode.Restore) {
		state.Elsewhere = true
		a.Reply(state)
		return
	}
	state.Progress, state.Shut = pt.restore, r.waitsForRestore()
	p := pt.restore
	if a.Step == nil {
		var err error
		if state.Senders, err = pt.senders(); err == nil && p == nil {
			state.Holds, err = pt.anything()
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
		state.Refused = fmt.Sprintf("partition %d already has the backup %s, or a part of it; restore into a new cluster", pt.number, p.GetBackup())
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
func (m *master) busyFor(pt *partition) bool {
	return len(m.open.entry.GetTurns()) > 0 || slices.ContainsFunc(slices.Concat(m.queue, m.inFlight), func(b *batch) bool {
		s := b.entry.GetRestore()
		return s == nil || rows.RestoreOffset(s, m.r.env.Group.First()) == pt.offset
	})
}

// checkStep returns why a step is refused permanently, or for now.
func (m *master) checkStep(pt *partition, s *messages.RestoreStep) (refused, problem string) {
	r := m.r
	if _, _, err := advanceRestore(pt.restore, s, pt.number, 0); err != nil {
		return fmt.Sprintf("partition %d: %v", pt.number, err), ""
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
	case r.log.meta.GetIndex() < r.rows.discarded:
		return "", "it is deleting another partial restore"
	}
	what, err := pt.anything()
	switch {
	case err != nil:
		return "", err.Error()
	case what != "":
		return fmt.Sprintf("partition %d is not empty: it has %s; restore into a new cluster", pt.number, what), ""
	}
	return "", ""
}

// anything names something in the partition; empty: there is nothing.
func (pt *partition) anything() (what string, err error) {
	r := pt.r
	from, to := rows.SpaceSpan(pt.space())
	err = r.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		p, err := rows.Parse(&messages.Row{Key: rows.RelativeKey(key), Value: value})
		if err != nil {
			return err
		}
		switch {
		case p.Sort == "session":
			what = "answers to earlier requests"
		case p.Key == "":
			what = "a row of type " + p.Sort
		default:
			what = fmt.Sprintf("the %s %s/%s", p.Sort, p.Kind, p.Key)
		}
		return rows.ErrStop
	})
	if err != nil && !errors.Is(err, rows.ErrStop) {
		return "", fmt.Errorf("partition %d: check that it is empty: %w", pt.number, err)
	}
	r.rows.eachWaiting(func(e *messages.Entry, _ uint64) {
		for _, t := range e.GetTurns() {
			if t.GetOffset() == pt.offset {
				what = fmt.Sprintf("the actor %s/%s", t.GetKind(), t.GetKey())
			}
		}
	})
	return what, nil
}

// discard deletes the partial state of a restore that was aborted.
func (r *Replica) discard(pt *partition, a *Restore, state *messages.RestoreState) {
	m, p := r.master, pt.restore
	switch {
	case p == nil:
		a.Reply(state) // nothing to delete
		return
	case !ring.Allows(r.env.Cfg.Table(), ring.Level2):
		state.Problem = "this node does not know yet whether every member supports the deletion"
	case !discards(p, a.Step):
		state.Refused = fmt.Sprintf("partition %d has all of the backup %s and may have served clients since; it is kept", pt.number, p.GetBackup())
	case m.busyFor(pt):
		state.Problem = "its master is busy"
	default:
		m.proposeStep(pt, a)
		return
	}
	a.Reply(state)
}

// discards reports whether a step deletes a partition's restored state. It is the same on
// every replica. An incomplete partition has served no client. A complete one serves
// clients once the ring's table allows it, which cannot happen after the epoch in which the
// restore was aborted.
func discards(p *messages.RestoreProgress, s *messages.RestoreStep) bool {
	return s.GetDiscard() && p != nil && p.GetBackup() == s.GetBackup() && (!p.GetComplete() || p.GetEpoch() < s.GetEpoch())
}

// proposeStep appends a step to the log and answers when it is committed.
func (m *master) proposeStep(pt *partition, a *Restore) {
	r := m.r
	if !m.mode.Is(mode.Restoring) {
		m.reset() // actors in memory have the state from before the restore
		m.mode.Set(mode.Restoring, true)
	}
	r.env.At("replica.restoreStep")
	b := &batch{entry: &messages.Entry{Term: m.term, Restore: a.Step}, bytes: len(a.Step.GetChunk())}
	req := &call.Request{Call: &messages.Call{}, Done: func(reply *messages.Reply) {
		state := &messages.RestoreState{Partition: pt.number, Progress: pt.restore}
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

// advanceRestore returns the progress after a step, and its chunk. It is the same on every
// replica.
func advanceRestore(p *messages.RestoreProgress, s *messages.RestoreStep, partition, index uint64) (*messages.RestoreProgress, *messages.BackupChunk, error) {
	if s.GetNumber() != p.GetNext() || p.GetComplete() || p != nil && p.GetBackup() != s.GetBackup() {
		return nil, nil, fmt.Errorf("chunk %d of the backup %s is out of order", s.GetNumber(), s.GetBackup())
	}
	c, err := rows.DecodeChunk(s.GetChunk())
	if err != nil {
		return nil, nil, err
	}
	if c.GetPartition() != partition || s.GetPartition() != partition || c.GetNumber() != s.GetNumber() || c.GetLast() != s.GetLast() || c.GetFailure() != "" {
		return nil, nil, fmt.Errorf("found chunk %d of partition %d instead of chunk %d of partition %d", c.GetNumber(), c.GetPartition(), s.GetNumber(), partition)
	}
	if got := rows.Checksum(c.GetRows()); got != c.GetChecksum() {
		return nil, nil, fmt.Errorf("chunk %d has checksum %x, but its rows have %x", c.GetNumber(), c.GetChecksum(), got)
	}
	next := &messages.RestoreProgress{
		Backup: s.GetBackup(), Epoch: s.GetEpoch(), Next: s.GetNumber() + 1, Complete: s.GetLast(), Index: index,
		Rows: p.GetRows() + uint64(len(c.GetRows())), Checksum: rows.RunningChecksum(p.GetChecksum(), c.GetChecksum()), Events: p.GetEvents(),
	}
	if p != nil {
		next.Epoch = p.GetEpoch()
		next.EventEntries = slices.Clone(p.GetEventEntries())
	}
	for _, row := range c.GetRows() {
		parsed, err := rows.Parse(row)
		if err != nil {
			return nil, nil, fmt.Errorf("chunk %d: %w", c.GetNumber(), err)
		}
		if parsed.Sort == "event" {
			next.Events++
			rows.NoteRestoredEvent(next, parsed)
		}
	}
	if s.GetLast() && (next.GetRows() != c.GetTotalRows() || next.GetChecksum() != c.GetTotalChecksum() || c.GetApplied() == nil) {
		return nil, nil, fmt.Errorf("got %d rows with checksum %x, want %d with %x", next.GetRows(), next.GetChecksum(), c.GetTotalRows(), c.GetTotalChecksum())
	}
	return next, c, nil
}

// noteRestore tracks the restore when an entry is applied.
func (w *rowWriter) noteRestore(c *committed) {
	if !rows.HasRestore(c.entry.GetData()) {
		return
	}
	e := c.effects()
	offset := rows.RestoreOffset(e.GetRestore(), w.r.env.Group.First())
	if e.GetRestore() == nil || !w.r.serves(offset) {
		return
	}
	pt := w.partitions[offset]
	w.restored = false
	w.r.stale.readers.dropAll()
	if e.GetRestore().GetDiscard() {
		if discards(pt.restore, e.GetRestore()) {
			pt.restore, w.discarded, w.urgent = nil, c.entry.GetIndex(), c.entry.GetIndex()
		}
		return
	}
	// A step out of order is void, on every replica.
	if p, _, err := advanceRestore(pt.restore, e.GetRestore(), pt.number, c.entry.GetIndex()); err == nil {
		pt.restore = p
	}
}

// restore writes the rows of a step.
func (c *changes) restore(s *messages.RestoreStep, index uint64) {
	if s.GetDiscard() {
		c.discard(s)
		return
	}
	p, chunk, err := advanceRestore(c.next.GetRestore(), s, c.pt.number, index)
	if err != nil {
		return // void
	}
	events := c.next.GetRestore().GetEvents()
	c.next.Restore = p
	c.next.Events += p.GetEvents() - events
	number := uint32(0)
	for _, row := range chunk.GetRows() {
		parsed, err := rows.Parse(row)
		shared.Invariant(err == nil, "parse a verified row: %v", err)
		if parsed.Sort == "send" && c.r.env.Planted("restore-without-outbox") ||
			parsed.Sort == "session" && c.r.env.Planted("restore-without-sessions") {
			continue
		}
		switch v := parsed.Value.(type) {
		case *messages.ActorRow:
			c.states[actors.ActorID{Kind: parsed.Kind, Key: parsed.Key}] = stateRow{state: v.GetState(), behaviorVersion: v.GetBehaviorVersion(), version: v.GetVersion()}
		case *messages.SessionRow:
			c.of = nil
			c.sessions[parsed.Client] = restoredSession(parsed.Client, v, max(s.GetLater(), 0)-c.group.next.GetLeaps(), index)
		case *messages.EventRow:
			v.Measured = 0 // measured in another log
			c.op(rows.PutMessage(rows.EventKey(c.space, index, number), v))
			number++
		default:
			c.op(rows.Op{Kind: rows.Put, Key: rows.Key(c.space, row.GetKey()), Value: row.GetValue()})
		}
	}
	if s.GetLast() {
		c.restoreApplied(chunk.GetApplied())
	}
}

// discard deletes every row of a partition: before the backup it had none. The counters of
// the applied row stay, because the numbers of sends and tasks are used once.
func (c *changes) discard(s *messages.RestoreStep) {
	if !discards(c.next.GetRestore(), s) {
		return // void
	}
	clear(c.states)
	clear(c.sessions)
	c.forget(rows.SpaceSpan(c.space))
	c.of, c.emitted, c.next.Events, c.next.Restore = nil, nil, 0, nil
}

// restoredSession adapts a session of a backup: it did not age since, and its answers name
// entries of another log.
func restoredSession(client string, row *messages.SessionRow, later int64, index uint64) *session {
	s := sessionOf(client, row)
	s.touched += later
	for _, a := range s.answers.all {
		a.index = index
	}
	return s
}

// restoreApplied copies the applied row of the backup, except the log's own numbers.
func (c *changes) restoreApplied(a *messages.AppliedRow) {
	if leap := a.GetTime() - c.group.next.GetTime(); leap > 0 {
		c.group.next.Time += leap
		c.group.next.Leaps += leap
	}
	c.next.Turns += a.GetTurns()
	c.next.LastWork = max(c.next.GetLastWork(), a.GetLastWork())
	for _, d := range a.GetLastSends() {
		c.sends[d.GetPartition()] = max(c.sends[d.GetPartition()], d.GetSequence())
	}
	for _, k := range a.GetKinds() {
		c.group.kinds[k.GetKind()] = max(c.group.kinds[k.GetKind()], k.GetVersion())
	}
	// Subscriptions must learn of events that expired during the restore.
	expired := c.next.GetEventsCutIndex() > 0 && len(c.next.GetRestore().GetEventEntries()) > 0
	if a.GetEventsCutIndex() > 0 && !expired {
		// A watch from the beginning gets a gap event.
		c.next.EventsCutIndex, c.next.EventsCutNumber = 1, 0
	}
}

// shutTime sets the time of the newest entry, for a master that has not loaded pending work
// yet.
func (m *master) shutTime() {
	m.clock.load()
	m.r.rows.eachWaiting(func(e *messages.Entry, _ uint64) { m.clock.pass(e) })
	m.clock.start()
}

// restoreOf is a copy of the progress in an applied row.
func restoreOf(a *messages.AppliedRow) *messages.RestoreProgress {
	if a.GetRestore() == nil {
		return nil
	}
	return proto.CloneOf(a.GetRestore())
}
