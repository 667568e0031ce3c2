// Package health is part of the engine: it computes which partitions lack replicas, how many
// nodes a cluster can lose, and whether a node has all its replicas.
//
// It guarantees:
//
//  1. The result errs on the safe side. A replica in the table counts only if its master lists it
//     as current, its node reports, and the link between the two works. A partition whose master
//     does not report has no majority.
//  2. During a change of voters, both the old and the new configuration must keep a majority.
//  3. There is one result for the cluster. The status command, GET /readyz, --wait and the
//     metrics all show it, and simulations compare it with the disks.
//
// The package is pure. It assumes that its caller, the ring owner, passes only recent reports.
// The result is as old as those reports.
//
// [Judge] first finds each partition's master, by the highest term in the reports. It then
// assesses each partition by that master's report, and counts for each member the replicas that
// it lacks or will receive. The cluster can lose as many nodes as its weakest partition. [Lacks]
// derives a node's readiness from the result.
package health
