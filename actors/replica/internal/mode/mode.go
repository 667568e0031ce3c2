// Package mode says what a master may do at the moment.
//
// A master is blocked for any number of reasons, and each reason forbids some activities. One table
// has all of these rules, so callers ask whether an activity is allowed, and need not know which
// reasons forbid it.
package mode

// Activity is something that a master does.
type Activity uint16

// The activities.
const (
	// Load reads the pending work of the group, after which the master is ready.
	Load Activity = 1 << iota
	// Serve takes a request. A paused master takes only questions; it queues the others.
	Serve
	// StartWork fires timers, retries failed work and builds indexes.
	StartWork
	// Record adds the result of a turn or a fence to the open entry.
	Record
	// Propose hands entries to the log.
	Propose
	// Reconfigure changes the members of the group.
	Reconfigure
	// Split divides the group.
	Split
	// TransferForKind transfers the mastership to a node with a newer program.
	TransferForKind
	// Backup starts a pause for a backup.
	Backup
	// Restore takes a chunk of a backup.
	Restore
)

// Reason is why a master is blocked.
type Reason uint8

// The reasons.
const (
	// Loading lasts until an entry of the master's term is applied and its pending work is loaded.
	// Before that, it may not know everything that earlier masters promised.
	Loading Reason = iota
	// Flushing: loading waits for a write of rows. The store may already show some of the entries
	// in that write, and they would count twice.
	Flushing
	// Resetting: after a refused proposal or a split, the master has dropped its speculation, and
	// waits until everything that it proposed before is applied.
	Resetting
	// Draining: a split waits for the pending requests.
	Draining
	// Transferring: the mastership is moving to another replica.
	Transferring
	// Leaving: the node must not have masterships. It serves until a transfer starts, but begins
	// nothing that a transfer would interrupt.
	Leaving
	// Paused: a backup needs the group to stay as it is.
	Paused
	// Restoring: the group has only a part of a backup, or other groups do. The master loads its
	// pending work only afterwards.
	Restoring
	// Isolated: the links don't reach a majority. Callers learn at once that their requests did not
	// run. Work in progress continues, because raft may still commit it.
	Isolated
	// Ended: the term is over. A call into the log can end it while the master is on the stack.
	Ended
)

// forbids has the activities that each reason forbids. No reason but Loading, Resetting and Ended
// forbids Propose: a transfer, a split and a pause all wait until the pending turns are committed.
var forbids = [...]Activity{
	Loading:      Serve | StartWork | Propose | Reconfigure | Split | TransferForKind | Backup | Restore,
	Flushing:     Load,
	Resetting:    Load | Serve | StartWork | Propose | Reconfigure | Split | Backup | Restore,
	Draining:     Serve | StartWork,
	Transferring: Serve | StartWork | Reconfigure | Split | TransferForKind | Backup | Restore,
	Leaving:      Backup | Restore,
	Paused:       StartWork | Record | Reconfigure | Split | TransferForKind,
	Restoring:    Serve | StartWork | Reconfigure | Split | TransferForKind | Backup,
	Isolated:     Serve | Split | Backup,
	Ended:        ^Activity(0),
}

// Mode is the set of reasons that block one master.
type Mode struct {
	reasons uint16
	// forbidden is the union of what they forbid.
	forbidden Activity
	majority  func() bool
}

// New returns the mode of a new master, which is Loading. It is Isolated whenever majority
// returns false.
func New(majority func() bool) *Mode {
	m := &Mode{majority: majority}
	m.Set(Loading, true)
	return m
}

// Set adds a reason, or removes it.
func (m *Mode) Set(reason Reason, holds bool) {
	if m.reasons &^= 1 << reason; holds {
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
func (m *Mode) Is(reason Reason) bool {
	if reason == Isolated {
		return !m.majority()
	}
	return m.reasons&(1<<reason) != 0
}

// Allows reports whether no reason forbids an activity.
func (m *Mode) Allows(a Activity) bool {
	return m.forbidden&a == 0 && (forbids[Isolated]&a == 0 || m.majority())
}
