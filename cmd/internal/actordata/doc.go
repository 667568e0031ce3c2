// Package actordata converts the states and buckets of actors to the lines of an export and back,
// stores them in a running cluster, and finds out from archived turns what they were.
//
// An export has one line of JSON for each actor, followed by one for each of its bucket entries. Its
// CSV form has one row for each actor, and no buckets. Both forms are deterministic, and lose
// nothing: a message that JSON cannot represent is also written in binary form.
package actordata

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Actor is the data of an actor without its bucket entries.
type Actor struct {
	Kind, Key string
	// Version is the behavior version that wrote State; 0 means the cluster's.
	Version uint64
	// State is in protobuf's binary form.
	State []byte
	// Entries is the number of its bucket entries.
	Entries int
	// KeepBuckets is set if the source has no buckets, so that stored entries must stay.
	KeepBuckets bool
}

// ID returns the actor's ID.
func (a Actor) ID() actors.ActorID { return actors.ActorID{Kind: a.Kind, Key: a.Key} }

// Entry is an entry of a bucket.
type Entry = messages.BucketWrite
