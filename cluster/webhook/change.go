package webhook

import "encoding/json"

// The types of a change feed's events. Their subject is the actor's key, except in the last three.
const (
	StatePut     = "ringmaster.state.put"
	EntryPut     = "ringmaster.entry.put"
	EntryDeleted = "ringmaster.entry.deleted"
	// ActorDeleted and ActorErased remove the actor's state and all its bucket entries.
	ActorDeleted = "ringmaster.actor.deleted"
	ActorErased  = "ringmaster.actor.erased"
	// Between CopyStarted and CopyEnded, a partition delivers all its states and entries, mixed with new changes.
	CopyStarted = "ringmaster.copy.started"
	CopyEnded   = "ringmaster.copy.ended"
	// Heartbeat repeats the newest version of an idle partition, so that the endpoint checks it and then ignores it.
	Heartbeat = "ringmaster.heartbeat"
)

// CheckpointHeader has the endpoint's checkpoint in a response with the status 412; see [Change].
const CheckpointHeader = "Ringmaster-Checkpoint"

// ErrorHeader is the header in which an endpoint can explain a failure to operators. The cluster stores the text, so
// keep personal data out of it.
const ErrorHeader = "Ringmaster-Error"

// Change is the data of a change feed's event. All events of a batch belong to one partition.
type Change struct {
	Partition uint64 `json:"partition"`
	// Version sorts as text. It grows with each event of a partition, and so with each change of an actor. Ignore an event
	// unless its version is greater than the newest that you have stored for the partition. The part before the first
	// hyphen is the epoch, which names the copy that the event follows. Respond with 409 Conflict to an earlier epoch
	// than yours.
	Version string `json:"version"`
	// Previous is set in the first event of a batch, unless that starts a copy. If it is greater than your newest version
	// for the partition, you have lost changes: respond with 409 Conflict to get a new copy.
	Previous string `json:"previous,omitempty"`
	// Checkpoint is set in the last event of a batch; store it with that event's version. PreviousCheckpoint is set in the
	// first event. If you have another checkpoint for the partition, check nothing else: respond with 412 Precondition Failed,
	// and put yours in CheckpointHeader. The cluster then finds out whether its history has gone back. Both are opaque,
	// and empty before feature level 5.
	Checkpoint         string `json:"checkpoint,omitempty"`
	PreviousCheckpoint string `json:"previous_checkpoint,omitempty"`
	// Hash is the actor's place on the ring, in 16 hexadecimal digits. Store it with each row, for CopyEnded.
	Hash string `json:"hash,omitempty"`

	// Bucket and Entry name a bucket entry. EntryText repeats the entry's key if it is printable text.
	Bucket    string `json:"bucket,omitempty"`
	Entry     []byte `json:"entry_base64,omitempty"`
	EntryText string `json:"entry,omitempty"`
	// Value is the state or the entry's value as JSON. Binary has its protobuf encoding if the node can't convert
	// all of it, or if the type is not in the proto files of the kind's methods.
	Value  json.RawMessage `json:"value,omitempty"`
	Binary []byte          `json:"value_base64,omitempty"`
	// BehaviorVersion is the version of the behavior that wrote the state.
	BehaviorVersion uint64 `json:"behavior_version,omitempty"`

	// In CopyEnded: the rows with a hash from FirstHash to LastHash and a version less than Since no longer exist.
	FirstHash string `json:"first_hash,omitempty"`
	LastHash  string `json:"last_hash,omitempty"`
	Since     string `json:"since,omitempty"`
}
