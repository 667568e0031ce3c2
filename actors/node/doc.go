// Package node is part of the engine: it assembles the actors of one node and connects them to the disk, the
// network and the clock. All three come from a real machine or a simulation, through [Config]. No code here
// opens a socket or file, starts a goroutine or reads a clock.
//
// A root actor supervises the replicas, the coordinators, the ring owner and the replicas' inboxes. It
// forwards ticks and changes of links, masters and the table to them, and it creates and removes replicas as
// the table demands.
//
// A node on a large machine runs its groups on several loops, which share the store and its group commit; see
// loops.go. The root stays on the first loop.
//
// It guarantees:
//
//  1. The node has at most one replica of a partition, and never recreates a replica under an ID that it has removed.
//  2. A replica is removed only after its group's master has confirmed that the group continues without it.
//     Creating and removing are each one synced write, so the node may crash at any point.
//  3. The table's epoch never decreases while the node runs.
//  4. A node that learns that its disk is an outdated copy, or that the cluster has removed it, stops sending
//     Raft messages, stores the reason and reports an [OldCopyError]. It never runs under that identity again.
//
// It assumes that the store applies writes in order and that Config.Seed differs at every start. A node's
// identity is in its data directory, so a node with an empty directory is a new node. An outdated disk is
// detected only once a member that has seen newer writes is reachable.
//
// A node starts in this order:
//
//  1. The root spawns the inboxes and the ring owner.
//  2. If the node belongs to a cluster, it loads its table, its replicas and its records of the other members.
//     Otherwise the bootstrap actor forms or joins a cluster first.
//  3. After a restart, it asks the other members whether its disk is current, and waits at most
//     Config.RejoinWait for their answers.
//  4. It runs its replicas, and creates the replicas that the table adds. A partition's coordinator starts
//     with its first request.
//
// To shut down, call [Node.Drain], which transfers the masterships, and then [Node.Stop], which stops the
// coordinators before everything else so that they answer their requests.
//
// An idle node wakes up less often. Its masters halve their heartbeat rate, its slaves answer together with
// the node's next heartbeat, and the loop processes the accumulated ticks only then. Any message to the root
// that is not periodic first processes these ticks, and new work in any replica ends idle mode, so no actor
// uses an old time.
package node
