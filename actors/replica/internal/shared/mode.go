package shared

// A Mode says what a master may do at the moment.
//
// A master is blocked for any number of reasons, and each reason forbids some activities. The variable forbids
// holds all of these rules, so callers ask whether an activity is allowed, and need not know which reasons
// forbid it.

// Activity is something that a master does.
type Activity uint16

// The activities.
const (
	// ActivityLoad reads the pending work of the group, after which the master is ready.
	ActivityLoad Activity = 1 << iota
	// ActivityServe takes a request. A paused master takes only questions; it queues all other requests.
	ActivityServe
	// ActivityBackground fires timers, retries failed work and builds indexes.
	ActivityBackground
	// ActivityRecord adds the result of a turn or a fence to the open entry.
	ActivityRecord
	// ActivityPropose hands entries to the log.
	ActivityPropose
	// ActivityReconfigure changes the members of the group.
	ActivityReconfigure
	// ActivitySplit divides the group.
	ActivitySplit
	// ActivityTransferForKind transfers the mastership to a node with a newer program.
	ActivityTransferForKind
	// ActivityBackup starts a pause for a backup.
	ActivityBackup
	// ActivityRestore takes a chunk of a backup.
	ActivityRestore
)

// BlockReason is why a master is blocked.
type BlockReason uint8

// The reasons.
const (
	// BlockLoading lasts until an entry of the master's term is applied and its pending work is loaded.
	// Before that, it may not know everything that earlier masters promised.
	BlockLoading BlockReason = iota
	// BlockFlushing: loading waits for a write of rows. The store may already show some of the entries
	// in that write, and they would count twice. It also waits while the entries change more states than fit into memory.
	BlockFlushing
	// BlockResetting: after a refused proposal or a split, the master has dropped its speculation, and
	// waits until everything that it proposed before is applied.
	BlockResetting
	// BlockDraining: a split waits for the pending requests.
	BlockDraining
	// BlockTransferring: the mastership is moving to another replica.
	BlockTransferring
	// BlockLeaving: the node must not have masterships. It serves until a transfer starts, but begins
	// nothing that a transfer would interrupt.
	BlockLeaving
	// BlockPaused: a backup needs the group to stay as it is.
	BlockPaused
	// BlockRestoring: the group has only a part of a backup, or other groups do. The master loads its
	// pending work only afterwards.
	BlockRestoring
	// BlockIsolated: the links don't reach a majority. Callers learn at once that their requests did not
	// run. Work in progress continues, because raft may still commit it.
	BlockIsolated
	// BlockEnded: the term is over. A call into the log can end it while the master is on the stack.
	BlockEnded
)

// forbids maps each reason to the activities that it forbids. Only BlockLoading, BlockResetting and BlockEnded
// forbid ActivityPropose: a transfer, a split and a pause all wait until the pending turns are committed.
var forbids = [...]Activity{
	BlockLoading: ActivityServe | ActivityBackground | ActivityPropose | ActivityReconfigure | ActivitySplit |
		ActivityTransferForKind | ActivityBackup | ActivityRestore,
	BlockFlushing: ActivityLoad,
	BlockResetting: ActivityLoad | ActivityServe | ActivityBackground | ActivityPropose | ActivityReconfigure |
		ActivitySplit | ActivityBackup | ActivityRestore,
	BlockDraining: ActivityServe | ActivityBackground,
	BlockTransferring: ActivityServe | ActivityBackground | ActivityReconfigure | ActivitySplit |
		ActivityTransferForKind | ActivityBackup | ActivityRestore,
	BlockLeaving: ActivityBackup | ActivityRestore,
	BlockPaused:  ActivityBackground | ActivityRecord | ActivityReconfigure | ActivitySplit | ActivityTransferForKind,
	BlockRestoring: ActivityServe | ActivityBackground | ActivityReconfigure | ActivitySplit |
		ActivityTransferForKind | ActivityBackup,
	BlockIsolated: ActivityServe | ActivitySplit | ActivityBackup,
	BlockEnded:    ^Activity(0),
}

// Mode is the set of reasons that block one master.
type Mode struct {
	reasons uint16
	// forbidden is the union of the activities that the reasons forbid.
	forbidden Activity
	majority  func() bool
}

// NewMode returns the mode of a new master, which is BlockLoading. BlockIsolated holds whenever majority
// returns false.
func NewMode(majority func() bool) *Mode {
	m := &Mode{majority: majority}
	m.Set(BlockLoading, true)
	return m
}

// Set adds a reason, or removes it.
func (m *Mode) Set(reason BlockReason, holds bool) {
	m.reasons &^= 1 << reason
	if holds {
		m.reasons |= 1 << reason
	}
	m.forbidden = 0
	for r, activities := range forbids {
		if m.reasons&(1<<r) != 0 {
			m.forbidden |= activities
		}
	}
}

// Is reports whether a reason holds.
func (m *Mode) Is(reason BlockReason) bool {
	if reason == BlockIsolated {
		return !m.majority()
	}
	return m.reasons&(1<<reason) != 0
}

// Allows reports whether no reason forbids an activity.
func (m *Mode) Allows(a Activity) bool {
	return m.forbidden&a == 0 && (forbids[BlockIsolated]&a == 0 || m.majority())
}
