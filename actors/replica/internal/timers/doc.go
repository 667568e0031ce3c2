// Package timers knows which timers of a group are set, and which are due. It also keeps the timers of
// declared schedules up to date.
//
// A timer is a row. Only those that are due soon are in memory, as hints. Whether a timer is still set is
// decided in the turn that would handle it, whose entry also removes the row. So an extra hint, a crash, or a
// cancellation just before can't fire a timer twice.
//
// A hint passes through a [Queue]: it is loaded or committed, becomes due, waits for a slot of its actor and a
// slot of its kind, and is then ready for the master to fire when the node's throttle allows. It stays due
// until the master reports that its turn is committed.
//
// Every step has a limit, so a backlog of any size stays in the rows, even if all its timers are due at the
// same instant or fail.
//
// # Schedules
//
// A [ScheduleWatcher] decides when a master starts, changes and ends the timers of declared schedules.
//
// Nodes announce their declarations when a link connects. During a rolling upgrade they differ, and mastership
// moves between the programs, so a master does not impose its own declarations:
//
//   - A timer stays as it is, and fires, while any linked node declares exactly that schedule.
//   - Once no linked node declares it, a master with another declaration of that name replaces it.
//   - A timer starts when all linked nodes with its kind declare the same schedule.
//   - A timer ends when all members are linked and none declares its name. Until then it waits, because the
//     absent node may be the only one with the kind.
//
// Starting and replacing need links to a majority of the members. Two majorities share a node, so a timer
// changes back only after a node has changed its program.
//
// A new timer is never due before the time of its log entry, which is not before any earlier run. A replaced
// timer keeps a run that is already due. So no change repeats a run.
package timers
