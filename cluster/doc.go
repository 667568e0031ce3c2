// Package cluster configures, starts and stops nodes. A node joins the engine under actors/ to a
// disk, links to other nodes, gossip, a clock and an API for clients.
//
// [Start] runs one node in this process; the zero [Config] is a working cluster of one node.
// [StartLocal] runs several, for development, examples and tests. [Node.Client] calls actors from
// the node's own process, and [client.Dial] from any other. [Node.Handler] mounts the API on the
// program's own server, and an [EventListener] reports changes of masters. Backup, restore and
// recovery are in package [operator].
//
// # Guarantees
//
//   - A command is acknowledged only after a majority of its partition's replicas have it on disk.
//     No way of stopping a node loses it, unless the node has no Config.Dir.
//   - One process at a time uses a data directory. If other nodes know the directory to be outdated
//     or its node to be removed, Start sets the data aside and starts a new node. It deletes nothing.
//   - A node without certificates and gossip keys listens only on loopback, unless Config.Insecure is set.
//   - A node whose disk fails stops itself and reports the error on [Node.Fatal].
//   - If Start fails, it closes everything that it has opened.
//
// A node assumes that its disk keeps what it has synced. It does not assume correct clocks: they
// set dates and timers, never who is master.
//
// # Starting
//
//  1. The store opens, which gives the node its identity. The access rules are read.
//  2. The port for clients, the links and gossip open. Their connections and events wait.
//  3. A restarted node asks the others whether its identity is already in use.
//  4. The engine loads its replicas, and its loop and ticks begin.
//  5. The node fetches the edits of the access file that it missed, and then serves clients.
//  6. Start returns when other nodes have confirmed that the data is current, or after Config.RejoinWait.
//  7. [Node.Ready] is closed when the node belongs to a cluster and knows its masters.
//
// # Stopping
//
//  1. [Node.Stop] transfers the node's masterships while it still serves calls.
//  2. The API refuses new requests, ends watches and waits for pending calls.
//  3. Gossip tells the other members that the node leaves.
//  4. The engine stops, then gossip and the links, and then the store.
//
// [Node.Kill] skips the first three steps and stops the store first, as if the process had died.
package cluster
