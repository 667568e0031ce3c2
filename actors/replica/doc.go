// Package replica is part of the engine: it runs one replica of one group, a range of consecutive partitions
// that share a log.
//
// As the master, a replica runs the turns of the group's actors and ships their effects to the slaves. As a
// slave, it stores them. Slaves run no commands, so a handler may use the time and random numbers, and two
// versions of a program can serve one group during an upgrade.
//
// # Guarantees
//
//  1. A vote, and an acknowledgement of entries, is sent only after what it promises is durable.
//  2. A reply is sent only after the entry with its effects was committed in the term that computed them. The
//     reply to a query waits until everything that it saw is committed and a majority confirmed, after the
//     query arrived, that this is the master.
//  3. All speculation belongs to one term. When the term ends, it is dropped.
//  4. The applied index is written with the rows it describes. Rows are written late, in large batches; what
//     is committed and not written yet is in the log.
//  5. A numbered request takes effect once.
//  6. A master that does not reach a majority refuses requests at once, so that callers know that their
//     requests did not run.
//
// # Assumptions
//
// A replica runs on the loop of its group. Loops share only the store, the pool of tasks and the totals
// behind the node's limits. A node has one replica of a group at a time,
// and calls [Host.EndOfPass] after each pass. A replica that finds its own data inconsistent
// panics, and its supervisor restarts it from the store.
//
// # Parts
//
// This package has the actors, and the operations on replicas that don't run: creation, removal, recovery and
// audits. It connects four internal packages and their helpers, none of which imports it:
//
//   - consensus replicates the log, and is the only package that drives raft.
//   - apply turns committed entries into rows, and reads the committed state.
//   - master runs turns and proposes their effects. It exists only while the replica leads.
//   - query answers lists, watches and stale reads from the committed state.
//
// # Order
//
// A message only queues work and wakes the replica. One wake-up then handles all of it, in this order: raft's
// messages and finished writes, stale reads, the master's proposals, a write of rows, a transfer, a pause for
// a backup, a split. The resulting messages and writes leave at the end of the pass.
package replica
