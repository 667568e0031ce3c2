package apply

import (
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// WaitsForRestore returns why a restore or a recovery keeps the group from serving, or an empty string.
func (s *State) WaitsForRestore() string {
	if s.env.Group == 0 || s.env.Cfg.Table == nil {
		return ""
	}
	table := s.env.Table()
	switch {
	case s.env.Planted("restore-open"):
		return ""
	case s.Discarding():
		return fmt.Sprintf("group %d is deleting a partial restore; retry later", s.env.Group)
	case table.GetRestoring() != 0:
		return WhileRestoring(table)
	case s.Recovering():
		return fmt.Sprintf("the recovery of group %d is not complete; if it was interrupted, continue with 'ringmaster recover plan'",
			s.env.Group)
	case s.restored:
		return ""
	}
	for _, pt := range s.Partitions() {
		switch p := pt.Restore; {
		case p == nil:
		case !p.GetComplete():
			return fmt.Sprintf("partition %d has only a part of the backup %s; "+
				"repeat 'ringmaster restore' with that backup, or delete the part with 'ringmaster restore --abort'",
				pt.Number, p.GetBackup())
		case s.Stored < p.GetIndex() || table.GetEpoch() <= p.GetEpoch():
			// A new master loads from the rows, and an abort can still discard them until the table has a later epoch.
			return fmt.Sprintf("partition %d has just been restored; retry later", pt.Number)
		}
	}
	s.restored = true
	return ""
}

// Recovering reports whether a recovery has made this replica the only voter, but has not removed the lost nodes from the
// table yet. If those returned, they would form a majority again, and replace whatever this replica had acknowledged.
func (s *State) Recovering() bool {
	return s.Base.GetRecoveredIndex() > 0 && len(s.Base.GetVoters()) == 1 && s.Base.GetTableEpoch() > s.env.Table().GetEpoch()
}

// WhileRestoring returns why a cluster with this table serves no clients now, or an empty string if
// it does.
func WhileRestoring(table *messages.Table) string {
	if table.GetRestoring() == 0 {
		return ""
	}
	return fmt.Sprintf("the backup %s is being restored; the cluster serves requests afterwards. "+
		"If the restore was interrupted, repeat it, or end it with 'ringmaster restore --abort'",
		table.GetRestoredBackup())
}

// Discards reports whether a step deletes a partition's restored state. The result is the same on every
// replica. An incomplete partition has served no client. A complete partition serves clients once the ring's
// table allows it, which cannot happen after the epoch in which the restore was aborted.
func Discards(p *messages.RestoreProgress, s *messages.RestoreStep) bool {
	return s.GetDiscard() && p != nil && p.GetBackup() == s.GetBackup() && (!p.GetComplete() || p.GetEpoch() < s.GetEpoch())
}

// CheckedChunk is a valid chunk of a backup. parsed has one element for each row.
type CheckedChunk struct {
	*messages.BackupChunk
	parsed []*rows.Parsed
}

// AdvanceRestore returns the progress after a step, and its chunk. The result is the same on every
// replica.
func AdvanceRestore(
	p *messages.RestoreProgress, s *messages.RestoreStep, partition, index uint64,
) (*messages.RestoreProgress, *CheckedChunk, error) {
	// A repeated or foreign chunk would corrupt the rows and the running checksum. Before the first chunk, any backup may start.
	if s.GetNumber() != p.GetNext() || p.GetComplete() || (p != nil && p.GetBackup() != s.GetBackup()) {
		return nil, nil, fmt.Errorf("chunk %d of the backup %s is out of order", s.GetNumber(), s.GetBackup())
	}
	c, err := rows.DecodeChunk(s.GetChunk())
	if err != nil {
		return nil, nil, err
	}
	// The step only says what its sender meant to send. The chunk's own header reveals a file that was mixed up, or a failed backup.
	if c.GetPartition() != partition || s.GetPartition() != partition || c.GetNumber() != s.GetNumber() ||
		c.GetLast() != s.GetLast() || c.GetFailure() != "" {
		return nil, nil, fmt.Errorf("found chunk %d of partition %d instead of chunk %d of partition %d",
			c.GetNumber(), c.GetPartition(), s.GetNumber(), partition)
	}
	if got := rows.Checksum(c.GetRows()); got != c.GetChecksum() {
		return nil, nil, fmt.Errorf("chunk %d has checksum %x, but its rows have %x", c.GetNumber(), c.GetChecksum(), got)
	}
	next := &messages.RestoreProgress{
		Backup: s.GetBackup(), Epoch: s.GetEpoch(), Next: s.GetNumber() + 1, Complete: s.GetLast(), Index: index,
		Rows: p.GetRows() + uint64(len(c.GetRows())), Checksum: rows.RunningChecksum(p.GetChecksum(), c.GetChecksum()),
		Events: p.GetEvents(),
	}
	if p != nil {
		next.Epoch = p.GetEpoch()
		next.EventEntries = slices.Clone(p.GetEventEntries())
	}
	checked := &CheckedChunk{c, make([]*rows.Parsed, len(c.GetRows()))}
	for i, row := range c.GetRows() {
		parsed, err := rows.Parse(row)
		if err != nil {
			return nil, nil, fmt.Errorf("chunk %d: %w", c.GetNumber(), err)
		}
		checked.parsed[i] = parsed
		if parsed.Sort == "event" {
			next.Events++
			rows.NoteRestoredEvent(next, parsed)
		}
	}
	// Each chunk was valid alone. Only the totals show that together they are the whole partition.
	if s.GetLast() && (next.GetRows() != c.GetTotalRows() || next.GetChecksum() != c.GetTotalChecksum() || c.GetApplied() == nil) {
		return nil, nil, fmt.Errorf("got %d rows with checksum %x, want %d with %x",
			next.GetRows(), next.GetChecksum(), c.GetTotalRows(), c.GetTotalChecksum())
	}
	return next, checked, nil
}

// noteRestore tracks the progress of a restore. It reports whether an entry is a step of one.
func (s *State) noteRestore(e *Entry) bool {
	if !rows.HasRestore(e.data) {
		return false
	}
	step := e.Effects().GetRestore()
	offset := rows.RestoreOffset(step, s.env.Group.First())
	if step == nil || !s.Serves(offset) {
		return false
	}
	pt := s.partitions[offset]
	s.restored = false
	if step.GetDiscard() {
		if Discards(pt.Restore, step) {
			pt.Restore, s.discarded = nil, e.Index
			s.WriteSoon()
		}
		return true
	}
	// A step out of order is void, on every replica.
	if p, _, err := AdvanceRestore(pt.Restore, step, pt.Number, e.Index); err == nil {
		pt.Restore = p
	}
	return true
}

// Discarding reports whether the store still has the rows of a partial restore that was deleted.
func (s *State) Discarding() bool { return s.Stored < s.discarded }

// restore writes the rows of a step.
func (c *changes) restore(s *messages.RestoreStep, index uint64) {
	if s.GetDiscard() {
		c.discard(s)
		return
	}
	p, chunk, err := AdvanceRestore(c.next.GetRestore(), s, c.pt.Number, index)
	if err != nil {
		return // void
	}
	if s.GetNumber() == 0 {
		// The partition is empty but for declared schedules. The backup's timers replace them.
		c.ops.removeRange(rows.TimerSpan(c.space))
		c.ops.removeRange(rows.DueSpan(c.space))
	}
	events := c.next.GetRestore().GetEvents()
	c.next.Restore = p
	c.next.Events += p.GetEvents() - events
	number := uint32(0)
	for i, row := range chunk.GetRows() {
		parsed := chunk.parsed[i]
		lostByDefect := (parsed.Sort == "send" && c.env.Planted("restore-without-outbox")) ||
			(parsed.Sort == "prepared" && c.env.Planted("restore-without-prepared")) ||
			(parsed.Sort == "session" && c.env.Planted("restore-without-sessions"))
		if lostByDefect {
			continue
		}
		switch v := parsed.Value.(type) {
		case *messages.ActorRow:
			c.states[actors.ActorID{Kind: parsed.Kind, Key: parsed.Key}] = stateRow{
				state: v.GetState(), behaviorVersion: v.GetBehaviorVersion(), version: v.GetVersion(),
			}
		case *messages.SessionRow:
			c.lastSession = nil
			c.sessions[parsed.Client] = c.mergeSession(restoredSession(parsed.Client,
				v, max(s.GetLater(), 0)-c.group.next.GetLeaps(), index))
		case *messages.Work:
			c.tasks[v.GetId()] = taskRow{row: v}
		case *messages.Change: // a restored feed starts with a new copy
		case *messages.EventRow:
			v.Measured = 0 // measured in another log
			c.ops.add(rows.PutMessage(rows.EventKey(c.space, index, number), v))
			number++
		default:
			c.ops.add(rows.Op{Kind: rows.Put, Key: rows.Key(c.space, row.GetKey()), Value: row.GetValue()})
		}
	}
	if s.GetLast() {
		c.restoreApplied(chunk.GetApplied())
	}
}

// discard deletes every row of a partition: before the backup it had none. The counters of
// the applied row stay, because the numbers of sends and tasks are used once.
func (c *changes) discard(s *messages.RestoreStep) {
	if !Discards(c.next.GetRestore(), s) {
		return // void
	}
	clear(c.states)
	clear(c.sessions)
	clear(c.soleAnswers)
	clear(c.replies)
	clear(c.tasks)
	clear(c.prepared)
	maps.DeleteFunc(c.group.newSends, func(id sendID, _ newSend) bool { return id.space == c.space })
	c.arrivals = nil
	c.ops.removeRange(rows.SpaceSpan(c.space))
	c.discarded = true
	c.lastSession, c.emitted = nil, nil
	c.next.Events = 0
	c.next.Restore = nil
}

// restoredSession adapts a session of a backup: it did not age since, and its answers name
// entries of another log.
func restoredSession(client string, row *messages.SessionRow, later int64, index uint64) *Session {
	s := sessionOf(client, row)
	s.Touched += later
	for _, a := range s.Answers.All {
		a.Index = index
	}
	return s
}

// mergeSession returns the session to store. If a restore merges partitions, an earlier chunk may have brought
// a session of the same client.
//
// An idempotency key belongs to one actor, so its newest use counts. Numbered requests of two partitions can't
// be told apart: all their numbers count as confirmed, so that no retry runs.
func (c *changes) mergeSession(s *Session) *Session {
	c.noteReplies(s)
	c.settleArrivals()
	c.decodeSession(s.Client)
	other := c.sessions[s.Client]
	if other == nil {
		var err error
		other, err = c.pt.StoredSession(s.Client)
		if err != nil {
			c.loseSession(s.Client)
		} else if other != nil {
			c.noteReplies(other)
		}
	}
	switch {
	case other == nil:
		return s
	case s.Answers.Get(0) != nil || other.Answers.Get(0) != nil:
		if other.Touched > s.Touched {
			return other
		}
		return s
	}
	closed := &Session{Client: s.Client, Touched: max(s.Touched, other.Touched), LowWater: max(s.LowWater, other.LowWater)}
	for _, part := range []*Session{s, other} {
		for number := range part.Answers.All {
			closed.LowWater = max(closed.LowWater, number+1)
		}
	}
	return closed
}

// restoreApplied copies the applied row of the backup, except the log's own numbers.
func (c *changes) restoreApplied(a *messages.AppliedRow) {
	// Restored timers and events must not lie in the future of the log. As a leap, the jump ages no session.
	if leap := a.GetTime() - c.group.next.GetTime(); leap > 0 {
		c.group.next.Time += leap
		c.group.next.Leaps += leap
	}
	c.next.Turns += a.GetTurns()
	c.next.LastWork = max(c.next.GetLastWork(), a.GetLastWork())
	c.group.next.LastAtomic = max(c.group.next.GetLastAtomic(), a.GetLastAtomic())
	if a.GetRecoveredIndex() > 0 { // later backups still lack the sends that the recovery lost
		c.group.next.RecoveredIndex = max(c.group.next.GetRecoveredIndex(), 1)
	}
	for _, d := range a.GetLastSends() {
		c.sent = append(c.sent, sendNumber{d.GetPartition(), d.GetSequence()})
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
