// Package query answers from the committed state of a group, on the master and on any other replica.
// It handles questions, which go to a partition and activate no actor (lists, lookups, states and
// watches), and stale reads, which are queries and questions that accept an older state.
//
// # Guarantees
//
//   - An answer shows only committed entries.
//   - A stale read shows every command that was answered more than Call.max_lag_ms before the read
//     arrived, and the entry Call.min_index. Its reply never understates the age of the state.
//   - A watch gets each event once, in order, whichever replicas answer it. If events have expired,
//     it learns of the gap.
//   - One question reads at most Limits.ScanRows and ScanBytes, because it runs on the loop. An
//     incomplete answer says where to continue. A list or lookup may read as much again, to fill the cache of lists.
//   - A merged answer shows all its partitions at one entry.
//
// # Assumptions
//
// The master calls [Reader.Answer] only after a majority has confirmed it, and everything committed
// by then is applied. That makes its answers linearizable. No clocks of different nodes are compared.
//
// # Order of a stale read
//
//  1. [Reader.WithoutMaster] queues it.
//  2. If the state is too old, [Reader.Work] asks the master what is committed (raft's ReadIndex).
//  3. [Reader.Confirmed] gets that index. Once it is applied, the state's age counts from step 2.
//  4. Work answers a question at once, and runs a query on an activation with the committed state.
package query
