// Package master is what a replica does while it is the master of its group: it runs the turns of the group's
// actors and proposes their effects. It reaches the log only through [Log], and does not know raft.
//
// # Guarantees
//
//   - A reply leaves only after the entry with its effects is committed in the term that computed them. So do
//     the sends, timers and tasks of a turn. A send within the group may run earlier, because its turn follows in the same log.
//   - The reply to a query, and an error, leave only after everything that the turn saw is committed, and a
//     majority has confirmed the master since the request arrived.
//   - A numbered request takes effect once. Its answer is in the same entry as its effects.
//   - A slow or failing actor delays only its own commands, and the actors of their transactions.
//
// # Assumptions
//
// A [Master] lasts for one term. The log commits its proposals in order and at the indexes that it announced,
// unless the term ends. Everything runs on the node's loop; workers get only the batch that they run.
//
// # Speculation
//
// The next turn of an actor does not wait for the commit of the one before it. Everything that a master
// computes is therefore speculation until its entry is committed. None of it is written, so nothing needs
// undoing: when the term ends or the log refuses a proposal, the master drops all of it and starts again from
// the committed state. [shared.Mode] says what the master may do in the meantime.
//
// # Order of a command
//
//  1. [Master.Request] admits it: dedup answers a repetition, and limits refuse an overload.
//  2. runner.enqueue queues it at the activation of its actor, which runs a batch of turns.
//  3. runner.finished gets the batch back, and recorder.record adds the effects of each turn to the open entry
//     of the pipeline.
//  4. [Master.Propose] closes that entry when the node's next round starts, and hands it to the log.
//  5. [Master.Committed] sends the replies, and starts the entry's sends, timers and tasks.
//  6. [Master.RowsWritten] forgets the states that the store has now.
//
// Package guard has the table of the reasons why a turn waits or is refused on this way.
//
// A turn with atomic sends waits between its handler and recorder.record; see the type transactions.
//
// A query ends with step 3. The type reads holds its reply until it is safe to send. Package live keeps the
// long polls of live queries, and has the master run them again after a commit.
//
// Calls whose names start with "planted" do nothing outside simulations; see planted.go.
package master
