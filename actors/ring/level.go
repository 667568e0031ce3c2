package ring

import "github.com/ringmaster/ringmaster/messages"

// The feature levels of a cluster. They determine what its programs may write and send. A
// cluster uses a level when every member's store is prepared for it. Until then it writes
// nothing that a program of the previous level cannot read. Package internal/feature lists
// what each level adds.
const (
	// FirstLevel is the level before any upgrade was finalized.
	FirstLevel = 1
	// Level2 adds data that programs of FirstLevel would misread or lose.
	Level2 = 2
	// Level3 adds data that programs of Level2 would misread or lose.
	Level3 = 3
	// Level4 adds data that programs of Level3 would misread or lose.
	Level4 = 4
	// Level5 adds data that programs of Level4 would misread or lose.
	Level5 = 5
	// Level6 adds data that programs of Level5 would misread or lose.
	Level6 = 6
	// Level7 adds data that programs of Level6 would misread or lose.
	Level7 = 7
)

// Allows reports whether a cluster with this table uses a level.
func Allows(table *messages.Table, level uint32) bool { return table.GetLevel() >= level }

// NewestLevel returns the highest level that a member's program supports.
func NewestLevel(m *messages.Member) uint32 { return max(m.GetLevel(), m.GetNewestLevel()) }

// CommonLevel returns the highest level that all members support; 0 without members.
func CommonLevel(members []*messages.Member) uint32 {
	if len(members) == 0 {
		return 0
	}
	least := NewestLevel(members[0])
	for _, m := range members[1:] {
		least = min(least, NewestLevel(m))
	}
	return least
}

// LevelNeeded returns the level that a program must support to join; 0: any program may.
func LevelNeeded(table *messages.Table) uint32 {
	if level := Finalized(table); level > FirstLevel {
		return level
	}
	return 0
}

// Finalized returns the highest level for which the upgrade was finalized.
func Finalized(table *messages.Table) uint32 {
	return max(table.GetUpgrade().GetFinalized(), table.GetLevel(), FirstLevel)
}
