package replica

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/consensus"
	"github.com/ringmaster/ringmaster/messages"
)

// Handover makes a master transfer its mastership to the most caught-up slave and not stand
// for election again: the node is leaving. Off cancels that.
type Handover struct{ Off bool }

// Flush writes the committed rows now.
type Flush struct{}

// Report requests a replica's own view; Reply is called on the loop.
type Report struct {
	// Totals omits the figures of each partition of a group.
	Totals bool
	Reply  func(*messages.ReplicaReport)
}

// AskCopy requests what recovery needs to know about a replica; Reply is called on the
// loop.
type AskCopy struct {
	Reply func(*messages.CopyReport)
}

// Campaign makes a new replica stand for election until its group has a master.
type Campaign struct{}

// Removable reports to the node that a replica may be removed. It is repeated until the
// replica's actor is stopped.
type Removable = consensus.Removable

// Resized reports to the node that a replica has fewer partitions in the store now.
type Resized = consensus.Resized

// Roused reports to the node's root actor that a replica needs its next tick on time.
type Roused struct{}
