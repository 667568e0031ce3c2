// Package taskpool runs the attempts of tasks on one node. It outlives masterships and replicas, so
// an attempt can finish where it started.
//
// A master reserves a [Slot] for an attempt, writes to its log that the attempt runs on this node,
// and calls [Pool.Start] after the commit. From then on, the attempt belongs to whichever master
// polled it last, on any node. That master gets the attempt's reports and its end as numbered events,
// one at a time: the next one follows when a poll confirms the commit. Polls and events may be lost,
// repeated and reordered. Package tasks is the master's side.
//
// An attempt is dropped, and its context ends, when
//
//   - a master stops it, because a committed entry has ended or replaced it,
//   - no master has polled it for orphanTime,
//   - its master has been on another node for Config.TaskHandover,
//   - its result is too large to reach a master on another node, or
//   - Config.TaskContext has ended.
//
// It keeps its slot until its function returns, so the limits hold for functions that ignore their
// context. It keeps its part of the memory until its end is committed, so results that no command takes
// can't pile up. A function that waits for the cluster lends its slot, because it may wait for another task.
//
// Everything but these functions runs on the node's loop.
package taskpool
