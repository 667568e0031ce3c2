package rows

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// GroupSpan returns the bounds of one generation of the rows of consecutive partitions.
func GroupSpan(generation uint32, first uint64, count int) (from, to []byte) {
	space := Space(generation, first)
	return numbered(prefixRows, space), numbered(prefixRows, space+uint64(count))
}

// Count returns the number of partitions in a group's applied row.
func Count(group *messages.AppliedRow) int { return 1 + len(group.GetOthers()) }

// PartOf returns one partition's part of a group's applied row. For the first partition,
// that is the row itself.
func PartOf(group *messages.AppliedRow, offset int) (*messages.AppliedRow, error) {
	if offset == 0 {
		return group, nil
	}
	part := &messages.AppliedRow{}
	if err := proto.Unmarshal(group.GetOthers()[offset-1], part); err != nil {
		return nil, fmt.Errorf("part %d of the applied row cannot be read: %w; the store is damaged", offset, err)
	}
	return part, nil
}

// Standalone returns the applied row that a partition would have in a group of its own.
func Standalone(group, part *messages.AppliedRow) *messages.AppliedRow {
	return proto.CloneOf(&messages.AppliedRow{
		Index: group.GetIndex(), Term: group.GetTerm(), Generation: group.GetGeneration(), Kinds: group.GetKinds(),
		Time: group.GetTime(), Leaps: group.GetLeaps(), Measured: group.GetMeasured(), RecoveredIndex: group.GetRecoveredIndex(),
		Voters: group.GetVoters(), VotersOutgoing: group.GetVotersOutgoing(), AutoLeave: group.GetAutoLeave(),
		Learners: group.GetLearners(), LearnersNext: group.GetLearnersNext(), Peers: group.GetPeers(), TableEpoch: group.GetTableEpoch(),
		LastAtomic: group.GetLastAtomic(), Eras: erasUpTo(group.GetEras(), group.GetIndex()), Reconciled: group.GetReconciled(),

		Turns: part.GetTurns(), LastWork: part.GetLastWork(), LastSends: part.GetLastSends(), Restore: part.GetRestore(),
		Events: part.GetEvents(), EventsCutIndex: part.GetEventsCutIndex(), EventsCutNumber: part.GetEventsCutNumber(),
		Erasures: part.GetErasures(), Feeds: part.GetFeeds(),
	})
}

// erasUpTo leaves out the eras that begin after an entry. A log that is split off there does not have them.
func erasUpTo(eras []*messages.LogMark, index uint64) []*messages.LogMark {
	for len(eras) > 0 && eras[len(eras)-1].GetIndex() > index {
		eras = eras[:len(eras)-1]
	}
	return eras
}

// SplitOf returns the entry at which a partition left a group; nil if it did not.
func SplitOf(group *messages.AppliedRow, partition uint64) *messages.LogSplit {
	for _, s := range group.GetSplits() {
		if s.GetFirst() <= partition && partition <= s.GetLast() {
			return s
		}
	}
	return nil
}

// HasSplit reports whether an encoded entry splits its log.
func HasSplit(data []byte) (has bool) {
	_ = eachField(data, func(tag, _ uint64, _ []byte) error { // decoding reports errors
		has = tag>>3 == 7
		if has || tag == 3<<3|length {
			return ErrStop
		}
		return nil
	})
	return has
}

// SeparateEffects returns the entries that the partitions of a group would have in logs of their
// own. It modifies e and reuses its parts.
func SeparateEffects(e *messages.Entry, group uint64, count int) []*messages.Entry {
	all := make([]*messages.Entry, count+1) // the last one collects what is out of range
	for i := range all {
		all[i] = &messages.Entry{
			Term: e.GetTerm(), Time: e.GetTime(), Leap: e.GetLeap(), TagsAnswers: e.GetTagsAnswers(), Release: e.GetRelease(),
			Reconciled: e.GetReconciled(),
		}
	}
	at := func(offset uint32) *messages.Entry { return all[min(int(offset), count)] }
	for _, t := range e.GetTurns() {
		own := at(t.GetOffset())
		own.Turns = append(own.Turns, t)
		t.Offset = 0
	}
	for _, d := range e.GetDelivered() {
		own := at(d.GetOffset())
		own.Delivered = append(own.Delivered, d)
		d.Offset = 0
	}
	for _, c := range e.GetIndexes() {
		own := at(c.GetOffset())
		own.Indexes = append(own.Indexes, c)
		c.Offset = 0
	}
	if s := e.GetRestore(); s != nil {
		at(RestoreOffset(s, group)).Restore = s
	}
	return all[:count]
}

// RestoreOffset returns the offset of a step's partition in its group.
func RestoreOffset(s *messages.RestoreStep, group uint64) uint32 {
	return uint32(max(s.GetPartition(), group) - group)
}
