// Package ringowner is part of the engine: it decides which nodes are members, where groups are placed, and
// which replicas should be masters. The ring owner is the node that masters the system partition.
//
// Its decisions are kept in the ring's table, which is the state of an ordinary actor, ring/table, with the
// behavior of this package. Every change is a replicated command. The reports of nodes and gossip are hints
// that lead to commands; only the table counts.
//
// The table guarantees:
//
//  1. A replica ID is never used twice for a partition, so no replica can vote twice by losing its memory.
//  2. A member that never had a replica may be forgotten and return. Any other member that is removed becomes
//     a former member, and can only return as a new node.
//  3. A move or split that was planned on an older table is rejected.
//
// The owner assumes that live members report about once a second. It declares no member dead and starts no
// move unless a majority of the members report, because it may be isolated itself. It does not assume that it
// is the only owner: an owner actor lives on every node, and is active while its node is believed to master
// the system partition. Two active owners are safe, because both only send commands that the table checks, and
// requests that a replica may refuse.
//
// An active owner works in this order:
//
//  1. It reads the table, and sends it, or its change, to every member that reports an older table.
//  2. At each interval it sends at most one command, the most urgent: it registers nodes, completes moves and splits, cancels
//     moves, updates member states and the feature level, starts moves and splits, and finally removes
//     members. It reads the table again before the next command.
//  3. While the members are steady, it asks masters to transfer their masterships to the preferred replicas.
//
// A move has no state that could be lost. The owner writes the target into the table; at each tick the group's
// master compares its configuration with the newest table and takes the next step (package replica). A new
// master continues by comparing again. A move may be canceled a moment too late, so that the group ends up on
// a node where the table lists no replica. Therefore a leaving node stays a member until it reports that it
// has no replicas.
//
// A new stored format is used only after the upgrade to it is finalized: by an operator, or after a day
// without a downgrade. Each store is marked first, so that older programs refuse to open it.
//
// The table's side is in table*.go, the owner actor in the other files. The actor keeps the table and the
// reports in a clusterState, whose detector finds silent members. From this state, the planner computes where
// groups belong, and membership, mover, loads and upgrade return the commands that are due. The tableClient
// sends them. Transfers need no command: masterships asks the masters directly.
//
// The actor has no clock, timer or goroutine: time arrives as call.Tick, and its actions depend only on the
// order of its messages.
package ringowner
