// Package transport is part of the engine: it carries messages between the actors of different
// nodes.
//
// An actor sends to a remote PID in the same way as to a local one: protoactor's address resolver
// returns a [Transport] peer for PIDs with another node's ID as address.
//
// It guarantees:
//
//  1. A message is delivered at most once. Messages on one lane to one peer arrive in order.
//  2. Sending never waits for the network. All queues are bounded; a message that does not fit,
//     or is queued when its link breaks, is dropped and counted.
//  3. Only allow-listed types are decoded, and only allow-listed actors receive them. A malformed
//     message costs at most its connection. Stop, Watch and the other system messages never cross
//     the network.
//  4. The sender's address is the node ID of the connection and never comes from the payload, so
//     a node cannot send in another node's name.
//
// It assumes that senders tolerate loss: a sender that needs an answer numbers its request and
// retries. With [Config.TLS], a connection's certificate must match the node that the peer claims
// to be. Without TLS, every process that reaches the port is trusted, which is for loopback only.
//
// protoactor's own remote package is not used, because one malformed message can end its process.
//
// # Path of a message
//
//  1. The sender's own goroutine encodes the message, in a small envelope, into a chunk of the
//     lane's queue. Large log entries are not copied: the chunk refers to them.
//  2. The lane's writer writes all queued chunks with one system call.
//  3. The reader at the other end decodes each envelope and posts it to the target's mailbox.
//
// # Links
//
// The sender dials: a link from A to B is A's connection to B, one for each [Lane], and B's link
// to A is a separate one. A lane opens with the first message or [Transport.Connect], and
// reconnects with a limited, jittered backoff until [Transport.Forget]. The fast lane's state is
// the peer's state: [Config.Notify] reports each change once.
//
// A peer is down when its connection breaks and an immediate second dial fails, or when it has
// acknowledged nothing for [Config.Silence], of which a stall of this process counts for two thirds at
// most. Messages to a peer that is down are dropped immediately, because they would be outdated later. With more than
// six peers, links without messages rest, and expect no acknowledgement until their next ping.
//
// The same port accepts tunnels, which carry the nodes' HTTP requests to each other; see [Transport.DialTunnel].
package transport
