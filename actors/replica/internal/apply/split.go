package apply

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Split is a split that is applied, but not in the store yet.
type Split struct {
	Index uint64
	// Starts are the first partitions of the new groups, in order.
	Starts []uint64
	// Members is the configuration at the entry. The caller of State.Add fills it in.
	Members *messages.AppliedRow
}

// NewGroup is a group that a split creates.
type NewGroup struct {
	ID      protocol.GroupID
	Applied *messages.AppliedRow
}

// noteSplit records the split in an entry and returns it. It returns nil if no partition moves.
func (s *State) noteSplit(e *Entry) *Split {
	if s.served == 1 || !rows.HasSplit(e.data) {
		return nil
	}
	starts := slices.DeleteFunc(slices.Clone(e.Effects().GetSplit()), func(p uint64) bool { return s.PartitionAt(p) == nil })
	if len(starts) == 0 {
		return nil
	}
	split := &Split{Index: e.Index, Starts: starts, Members: &messages.AppliedRow{}}
	s.splits = append(s.splits, split)
	return split
}

// KeepOnly stops serving all but the first partitions.
func (s *State) KeepOnly(count int) { s.served = count }

// Splitting reports whether a split is applied, but not written.
func (s *State) Splitting() bool { return len(s.splits) > 0 }

// AtSplit reports whether Build has advanced Base to the oldest split.
func (s *State) AtSplit() bool { return s.Splitting() && s.splits[0].Index == s.Base.GetIndex() }

// CopyMembers copies the configuration of an applied row.
func CopyMembers(to, from *messages.AppliedRow) {
	to.Voters = from.GetVoters()
	to.VotersOutgoing = from.GetVotersOutgoing()
	to.AutoLeave = from.GetAutoLeave()
	to.Learners = from.GetLearners()
	to.LearnersNext = from.GetLearnersNext()
	to.Peers = from.GetPeers()
	to.TableEpoch = from.GetTableEpoch()
}

// Divide removes the partitions that the oldest split moves from Base, which Build has just
// advanced to that split. It returns the new groups, the last one first.
func (s *State) Divide() (created []NewGroup) {
	split, whole := s.splits[0], s.Base
	s.splits = s.splits[1:]
	CopyMembers(whole, split.Members)
	whole.Splits = append(whole.Splits, &messages.LogSplit{
		Index: split.Index, Term: whole.GetTerm(), First: split.Starts[0], Last: s.partitions[len(s.partitions)-1].Number,
	})
	for _, start := range slices.Backward(split.Starts) {
		offset := s.env.Group.Offset(start)
		applied := s.partitions[offset].Standalone(whole)
		others := whole.GetOthers()
		applied.Others, whole.Others, s.partitions = others[offset:], others[:offset-1], s.partitions[:offset]
		created = append(created, NewGroup{protocol.GroupID(start), applied})
	}
	return created
}
