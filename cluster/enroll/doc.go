// Package enroll is part of the engine: it admits new nodes to a secure cluster. A join token is
// one word that an operator pastes on another machine. It has the address of a node that holds
// the CA's key, the hash of the CA, and a secret.
//
// The new node first verifies the CA by its hash, and only then sends the secret with a
// certificate request. It receives its certificate, the CA's certificate, the gossip keys,
// the access file, and the addresses of nodes to join. See [Join] for the new node, and
// [Server] for the other side.
package enroll
