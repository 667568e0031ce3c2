// Package tasks is a master's record of the open tasks of its group. It decides when and where an attempt
// starts, and turns the events of attempts into turns. A [Pool] runs the attempts.
//
// # Steps
//
// Every step of a task is a turn whose cause names the task; attempt.After says how it changes the task's row.
//
//	start     an attempt gets its number and its node, and runs after the commit
//	report    a report of that attempt runs the progress command, and becomes the checkpoint
//	retry     the attempt failed; the next one may start at a later time
//	end       the result or the last failure runs its command, and the row is deleted
//
// If a slot is free, the turn that creates a task includes its first start. A task has one uncommitted step at
// a time, and a master takes only the next event of the attempt in the row. Each event therefore takes effect
// once and in order, whichever masters get it. A canceled task takes no step from the moment at which the
// canceling turn is recorded.
//
// # Stopped tasks
//
// A stopped task starts no attempt from the moment at which the stopping turn is recorded. After the commit, its row
// and every poll say so. The pool then ends the attempt's context, and keeps the attempt until its function returns.
// The task ends with the attempt's outcome, or as canceled if it has no attempt.
//
// If a row has await_return, the task's last failure also waits for earlier functions of the task, up to lingerMax.
// A pool and a master know only the functions on their own node.
//
// # Waiting tasks
//
// A task that waits for a slot, for its retry or for the end of a pause is queued: it has an entry of 32 bytes
// in the line of its name. Once the store has its row, nothing else of the task stays in memory, and the
// master reads the row again to start, cancel or list the task. A new master builds the lines from the rows, a
// page at a time. Limits.WaitingTaskBytes bounds the lines: the master refuses turns that would add to them.
// The type waitingTasks has the lines, and states their invariants.
//
// # Limits
//
// A task with a cluster-wide limit always waits in its line, and leaves it only with a permit from the [Limiter].
// Each loop asks for permits for all of its lines together, and for no more than the node has slots. A permit belongs to
// the attempt's slot, so it stays with the function when the mastership moves. With a limit by key, a ready task has
// a second entry, sorted by the hash of its key. A key has no other record on a master.
//
// # Handover
//
// A new master polls the node in the row of each task, and starts the next attempt only if that node says that
// the attempt is gone, or stays silent. A transfer therefore needs no preparation and does not wait, and the
// mastership can move any number of times during one attempt. A wrong guess about a silent node costs a second
// run, but no second result.
//
// # Before feature level 3
//
// The log of a task that was created earlier has only its end. Its other steps happen in the master's memory,
// and its attempt ends with the mastership.
//
// # The pool
//
// A [Pool] runs the attempts of tasks on one node. It outlives masterships and replicas, so an attempt can
// finish where it started.
//
// A master reserves a [Slot] for an attempt, writes to its log that the attempt runs on this node, and calls
// [Pool.Start] after the commit. From then on, the attempt belongs to whichever master polled it last, on any
// node. That master gets the attempt's reports and its end as numbered events, one at a time: the next event
// follows when a poll confirms the commit. Polls and events may be lost, repeated and reordered. A [Table] is
// the master's side of this protocol.
//
// An attempt is dropped, and its context ends, when
//
//   - a master stops it, because a committed entry has ended or replaced it,
//   - no master has polled it for orphanTime,
//   - its master has been on another node for Config.TaskHandover,
//   - its result is too large to reach a master on another node, or
//   - Config.TaskContext has ended.
//
// A dropped attempt keeps its slot until its function returns, so the limits hold for functions that ignore
// their context. It keeps its part of the memory until its end is committed, so results that no command takes
// can't pile up. A function that waits for the cluster lends its slot, because it may wait for another task.
//
// Everything but the tasks' functions runs on the node's loops. They share the pool under its lock, so a split may
// move a task to another loop during its attempt.
package tasks
