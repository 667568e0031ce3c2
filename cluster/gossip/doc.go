// Package gossip is part of the engine: it finds the nodes of a cluster and reports when they
// join, change, fail or leave. It is a thin layer around hashicorp/memberlist.
//
// It guarantees:
//
//  1. Events arrive one at a time, in order.
//  2. The newest boot of a node ID wins, whatever the others report. Each boot gossips under its
//     own name ("n1#17#9KZQ"), so a node can return at another address before its previous
//     process is declared dead.
//  3. Lost members and the addresses to join are retried. So nodes may start in any order, and
//     the halves of a split network find each other when it heals.
//  4. A wrong key or another cluster causes a clear error at the joining node instead of a closed
//     connection.
//
// It does not guarantee that its reports are true: a member may be alive but unreachable, or be
// reported dead while it is healthy. Callers must treat gossip as a hint. The ring owner decides
// about membership and placement, and raft elects the masters. Failover does not wait for gossip:
// an election takes less than a second, and detecting a failure here takes several.
//
// It assumes that a node's boot number grows with each start, and that its gossip port is
// reachable by both TCP and UDP.
//
// A node joins in this order:
//
//  1. [Start] listens, and dials the addresses to join in the background.
//  2. Each stream starts with a hello that proves the key and names the cluster.
//  3. If the answer names another live process with this node's ID, the node stops there, before
//     the others learn of it; see [Gossip.Introduced].
//  4. memberlist exchanges the members. If two nodes then have the same name, both pick the same
//     one to stop.
package gossip
