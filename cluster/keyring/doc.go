// Package keyring is part of the engine: it changes the gossip keys of a running cluster. A key
// is rotated in three steps, each on all members: add the new key, use it for encryption, remove
// the old one. Every step can be repeated after an interruption.
//
// A [Node] has the keys of one node and stores them in its key file. A [Cluster] changes
// the keys of all members, through their API.
package keyring
