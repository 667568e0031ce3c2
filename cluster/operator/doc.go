// Package operator checks the health of a cluster, makes backups, restores them, and recovers
// partitions that have permanently lost their majority.
//
// [Merge] combines what the nodes report into one [ClusterStatus] with one verdict, such
// as "HEALTHY" and how many nodes may fail. [Judge] gives the same verdict from the report
// of a single node. The command line, the HTTP API and metrics all show it.
//
// An [Operator] reaches the nodes through their ports for clients, as the command line does; it
// never runs inside a node. The nodes' side of a backup is in package api.
package operator
