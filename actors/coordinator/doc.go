// Package coordinator is part of the engine: it routes one node's requests to one partition. It
// finds the master, queues requests while there is none, and retries them where that is safe.
//
// It guarantees that every request is answered exactly once, and what the answers mean:
//
//  1. CODE_UNAVAILABLE and CODE_OVERLOADED: the request did not run and never will. No attempt
//     was made, or every attempt was refused before it was proposed, or the request is a query
//     and changes nothing.
//  2. CODE_OUTCOME_UNKNOWN: an attempt was made and its outcome is not known. The caller gets
//     this answer at the request's deadline or when this node stops. A caller that can turn to
//     another node (Call.elsewhere) gets it earlier, because this node may be the one that is cut
//     off.
//  3. Retries are safe: each attempt of a command carries the number of the first, so the
//     partition runs it once. A request that arrives without a number gets one here. The
//     low-water mark of these numbers never passes an unanswered request.
//
// It assumes that the partition remembers a session for longer than Limits.TimeoutMax, and that
// Config.ClientID was never used before. It does not rely on the network: calls and replies may
// be lost or late, and news about the master may be wrong.
//
// A request takes these steps:
//
//  1. The coordinator rejects it if it exceeds a limit. Otherwise it gets a deadline and, if it
//     needs one, a number.
//  2. If a master is known, the request goes to this node's replica or to the master's node. If
//     not, it joins a queue that keeps the order of arrival, and one request of the queue
//     probes the nodes that have a replica: the first, or the next if that gets no answer.
//     Steps of transactions skip the queue where they can, because its requests may wait for them.
//     A large request also waits in that queue while too many are in flight at the master's node; see [Windows].
//  3. A refusal, a broken link, a new master or an overdue reply leads to another attempt.
//  4. A final reply, the deadline or too long a wait for a master ends the request.
//
// Reads that accept an older state (Call.max_lag_ms) go to this node's replica of the partition,
// then to other replicas in turn, and to the master if none can answer.
//
// The long polls of live queries (Call.follow) wait only in their first attempt, and have limits of their
// own.
//
// The coordinator is an actor. It has no clock, timer or goroutine: time arrives as call.Tick,
// and its actions depend only on the order of its messages. testdata has scenarios that show them
// step by step.
package coordinator
