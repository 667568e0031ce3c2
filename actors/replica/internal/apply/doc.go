// Package apply turns committed log entries into rows, and reads the committed state. A [Clock] gives new entries
// their time. It neither imports raft nor runs behaviors.
//
// # Guarantees
//
//   - The rows follow from the log alone. Replicas write them at different moments, but have the
//     same rows at the same entry. Events and sessions therefore expire by the times in entries,
//     never by a local clock.
//   - The applied index is in the same write as the rows that it describes.
//   - A read of a [Partition] shows every applied entry, whether the store has it yet or not.
//
// An erasure also removes the actor's events, stored answers and changes, at the latest in the write that deletes its state.
//
// # Assumptions
//
// Entries arrive committed, once, and in order. The log keeps them until [State.Written]. The
// store applies writes atomically and in order. Everything runs on the node's loop.
//
// # Order
//
//  1. [State.Add] keeps an applied entry in memory. Reads lay it over the store's rows.
//  2. [State.KeepUp] folds such entries into changes of rows, some at a time. Folding all of them
//     at once would block the loop.
//  3. [State.Build] returns one sorted batch in which each actor and session appears once. The
//     caller writes it, without a sync. If memory is short, a batch has only the oldest entries, and
//     [State.Prepare] returns parts of a sweep or an erasure ahead of it.
//  4. [State.Written] forgets the entries.
//
// Rows are written late because writing those of each entry would cost more than the rest of
// replication: an insert at a random place of the store's memory, on every replica. Nothing is at
// risk, because the log is durable: after a crash, raft returns the entries after the applied index.
package apply
