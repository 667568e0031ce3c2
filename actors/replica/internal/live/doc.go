// Package live keeps the long polls of live queries on a master, and answers each when its query's reply
// changes. The message Follow of package messages defines the protocol.
//
// Long polls with the same actor, method, request and caller share a query. A query is brought up to date in
// rounds, one round at a time. A round either evaluates the query, like any query of a client, or only checks
// that this replica is still the master.
//
// # Guarantees
//
//   - No change is missed. A value carries the log index at which it holds, and each actor with live queries
//     records the index of its newest change. A value is current only if no change has a higher index, so the
//     order in which results and commits arrive does not matter.
//   - A long poll gets no value from before its Call.min_index. If this replica has not applied that entry, it
//     may be a former master, so the long poll waits for a majority.
//   - "Unchanged" waits for a majority too. A master that was cut off never confirms an old value.
//   - A parked long poll is not a pending request, and keeps no actor in memory. A handler runs again only
//     after a change, or at the end of a wait if it has read the time.
//   - Few rounds run at a time, so that a change with many queries does not crowd out commands.
//
// Everything runs on the node's loop. Rounds start only in [Queries.Work], never from a callback of the master.
package live
