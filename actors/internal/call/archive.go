package call

import "github.com/ringmaster/ringmaster/messages"

// AskCommittedLog asks a replica which entries it has for the archive. Reply is called once, on the loop, with nil if
// the replica cannot tell.
type AskCommittedLog struct {
	Reply func(*messages.CommittedLog)
}
