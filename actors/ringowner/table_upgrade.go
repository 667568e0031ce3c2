package ringowner

import (
	"cmp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// An upgrade to a new feature level has three steps. Before the first step, every node can return to the older
// program.
//
//  1. Finalize: an operator decides it, or the owner after every member has run a newer program for
//     Limits.FinalizeAfter.
//  2. Each node marks its store, so that older programs refuse to open it, and reports the new level.
//  3. RaiseLevel: all members have reported it, and the cluster uses the level.
var (
	// Finalize ends the time in which members can return to an older program.
	Finalize = actors.NewCommand[*messages.FinalizeUpgradeRequest, *messages.RingChange](ring.SystemKind, "FinalizeUpgrade")
	// AwaitUpgrade records how long every member has run a newer program.
	AwaitUpgrade = actors.NewCommand[*messages.AwaitUpgradeRequest, *messages.RingChange](ring.SystemKind, "AwaitUpgrade")
)

// RejectOldProgram means that a member's program does not support the level.
const RejectOldProgram = "old_program"

func finalize(tx *actors.Tx[*messages.Table], m *messages.FinalizeUpgradeRequest) (*messages.RingChange, error) {
	table := tx.State
	level := cmp.Or(m.GetLevel(), ring.CommonLevel(table.GetMembers()))
	for _, o := range table.GetMembers() {
		if newest := ring.NewestLevel(o); newest < level {
			return nil, actors.Reject(RejectOldProgram,
				"%s runs version %s, which supports feature level %d, not %d; upgrade or decommission it",
				o.GetName(), o.GetVersion(), newest, level)
		}
	}
	if level <= ring.Finalized(table) {
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	}
	table.Upgrade = &messages.Upgrade{Finalized: level, First: feature.FirstLevel(table)}
	emit(tx, UpgradeFinalized, "", nil, "the upgrade to feature level %d is finalized; older programs can no longer open the data: %s",
		level, m.GetReason())
	return advance(table), nil
}

func awaitUpgrade(tx *actors.Tx[*messages.Table], m *messages.AwaitUpgradeRequest) (*messages.RingChange, error) {
	table := tx.State
	if m.GetWaited() == table.GetUpgrade().GetWaited() {
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	}
	if table.GetUpgrade() == nil {
		table.Upgrade = &messages.Upgrade{}
	}
	table.Upgrade.Waited = m.GetWaited()
	return advance(table), nil
}

// supports rejects a member whose program cannot read the cluster's data.
func supports(table *messages.Table, member *messages.Member) error {
	newest := ring.NewestLevel(member)
	if needed := ring.LevelNeeded(table); newest < needed {
		return actors.Reject(RejectOldProgram, "%s runs version %s, which supports feature level %d, "+
			"but the cluster's upgrade to level %d is finalized; start it with a newer program",
			member.GetName(), member.GetVersion(), newest, needed)
	}
	return nil
}

// restartUpgradeWait restarts the wait for the end of an upgrade when a member changes to a
// program with another feature level.
func restartUpgradeWait(table *messages.Table, before, after *messages.Member) {
	if table.GetUpgrade().GetWaited() != 0 && ring.NewestLevel(before) != ring.NewestLevel(after) {
		table.Upgrade.Waited = 0
	}
}

// raiseLevel raises the feature level to one that every member supports.
func raiseLevel(tx *actors.Tx[*messages.Table], m *messages.RaiseLevelRequest) (*messages.RingChange, error) {
	table := tx.State
	if m.GetLevel() <= table.GetLevel() {
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	}
	for _, o := range table.GetMembers() {
		if o.GetLevel() < m.GetLevel() {
			return nil, actors.Reject(RejectInvalid, "%s supports feature level %d, not %d", o.GetName(), o.GetLevel(), m.GetLevel())
		}
	}
	table.Level = m.GetLevel()
	emit(tx, LevelRaised, "", nil, "feature level %d enabled: all members support it", m.GetLevel())
	return advance(table), nil
}
