// Package bootstrap is part of the engine: it forms a new cluster, exactly once, by agreement of
// its first nodes.
//
// Each first node is started with the number N of nodes to wait for (--expect). A cluster forms
// in this order:
//
//  1. The nodes find each other by gossip.
//  2. The node with the lowest ID stores a plan for the N lowest IDs, and offers it to each of them.
//  3. Each node stores the plan, and then accepts it.
//  4. When all N have accepted, the proposer stores its decision, and then informs the others.
//
// It guarantees that no node belongs to two clusters, and that a second cluster cannot form among nodes
// that already belong to a cluster:
//
//  1. A node holds at most one plan at a time, on disk. So of two plans that share a node, at
//     most one can be held by all of its members.
//  2. Only a plan's proposer decides. It forms the cluster after all members have confirmed that
//     they hold the plan, and from then on never withdraws it. The decision is on its disk before
//     any other node learns of it.
//  3. Only the proposer may withdraw a plan: when a node with a lower ID also proposes one, when
//     a member already belongs to a cluster, or when it was restarted with another N. It deletes
//     the plan from its disk first. Cluster IDs are never reused, so if a proposer does not know
//     a plan, the plan was withdrawn, and the other members delete it too.
//  4. A node that belongs to a cluster accepts no plan. A node becomes a member only when its
//     plan is completed, or when it joins an existing cluster without holding a plan.
//
// It assumes that disks keep what they have synced, and that all N nodes eventually run; there is
// no majority rule. Two sets of N nodes that cannot see each other form two clusters. Messages
// may be lost, repeated and delayed: offers and questions are repeated, and each answer names its
// plan. A node that crashed continues from its disk. If it holds a plan, it asks the other
// members for the outcome.
//
// The actor has no clock or timer: time arrives as call.Tick.
package bootstrap
