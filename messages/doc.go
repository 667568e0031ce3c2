// Package messages is part of the engine: it defines the protobuf messages that nodes exchange
// and store, and names the built-in methods of behaviors.
//
// log.proto defines what is stored on disk, wire.proto the messages between nodes and with
// clients, and ring.proto the methods of the ring's own behavior. Regenerate the code with `make
// generate`. buf checks that no change breaks stored data.
package messages
