// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_health "github.com/ringmaster/ringmaster/actors/health"
	messages "github.com/ringmaster/ringmaster/messages"
)

var _ func(master *messages.ReplicaReport) string = actors_health.Blocked
