// Package timers knows which timers of a group are set, and which are due.
//
// A timer is a row. Only those that are due soon are in memory, as hints. Whether a timer is still
// set is decided in the turn that would handle it, whose entry also removes the row. So an extra
// hint, a crash, or a cancellation just before can't fire a timer twice.
//
// A hint passes through a [Queue]: it is loaded or committed, becomes due, waits for a slot of its
// actor and one of its kind, and is then ready for the master to fire when the node's throttle allows.
// It stays due until the master reports that its turn is committed.
//
// Every step has a limit, so a backlog of any size stays in the rows, even if all its timers are due at
// the same instant or fail.
package timers
