// Package subscription is part of the engine: it stores subscriptions and decides which event to
// deliver when. It has no I/O of its own, so nodes and the simulator run the same code.
//
// Subscriptions are actors of a reserved kind, so they are replicated and included in backups.
// The catalog stores the definitions, and sends each change to the subscription's cursors, one in
// each partition. A cursor stores a position in its partition's events, and a queue for each actor
// with undelivered events before that position.
//
// It guarantees:
//
//  1. Every event up to a cursor's position has been delivered, is queued, was skipped by an
//     operator, was erased with its actor, or is covered by a gap event.
//  2. Delivery is at least once. A repeated event has the same ID.
//  3. An actor's events are posted in order. A failing event blocks only its own actor, until the
//     cursor's queues are [Full].
//
// It assumes that the endpoint tolerates duplicates, and that the [Environment] runs its
// callbacks one at a time. It does not assume a single deliverer: if an old and a new master run
// the same round, only the first commit counts.
//
// The [Deliverer] on the master's node works in rounds:
//
//  1. It loads the queued events that are due.
//  2. It reads new events with a watch.
//  3. It posts them, several actors at a time.
//  4. It commits the new position and the changes of the queues in one turn of the cursor. After
//     a crash, the next master repeats the round.
//
// A change feed is a subscription whose rounds post one batch of changes, and have no queues; see feed.go.
package subscription
