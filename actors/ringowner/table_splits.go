package ringowner

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// Split starts new groups within existing groups, or records that splits are complete. A split cannot be
// canceled: the masters follow the table at once.
var Split = actors.NewCommand[*messages.SplitRequest, *messages.RingChange](ring.SystemKind, "Split")

// GroupsSplit is the kind of the messages.RingEvent for a split.
const GroupsSplit = "groups-split"

func split(tx *actors.Tx[*messages.Table], m *messages.SplitRequest) (*messages.RingChange, error) {
	table := tx.State
	if err := checkEpoch(table, m.GetEpoch()); err != nil {
		return nil, err
	}
	for _, p := range m.GetStarts() {
		if a := ring.AssignmentOf(table, p); !a.GetShared() || a.GetSplitting() || len(a.GetTarget()) > 0 {
			return nil, actors.Reject(RejectInvalid,
				"partition %d cannot start a group: it already does, or its group is moving or splitting", p)
		}
	}
	mark := func(partition uint64, splitting bool) {
		for _, a := range ring.Group(table, ring.GroupOf(table, partition)) {
			a.Splitting = splitting
		}
	}
	for _, first := range m.GetComplete() {
		mark(first, false)
	}
	before := len(ring.Groups(table)) - 1
	for _, p := range m.GetStarts() {
		mark(p, true)
		table.Assignments[p].Shared = false
	}
	if len(m.GetStarts()) > 0 {
		emit(tx, GroupsSplit, "", nil, "the partitions split into %d groups, from %d: %s", len(ring.Groups(table))-1, before, m.GetReason())
	}
	return advance(table), nil
}

// assign stores the assignment of a group.
func assign(table *messages.Table, a *messages.Assignment) {
	copy(table.GetAssignments()[a.GetPartition():], ring.Spread(table, a))
}
