// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_coordinator "github.com/ringmaster/ringmaster/actors/coordinator"
)

var _ func(group uint64) string = actors_coordinator.ReplicaName
