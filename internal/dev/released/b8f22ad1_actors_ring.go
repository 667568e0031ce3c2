// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_ring "github.com/ringmaster/ringmaster/actors/ring"
	messages "github.com/ringmaster/ringmaster/messages"
)

var _ func(table *messages.Table, nodeID string) bool = actors_ring.IsFormer

const _ = actors_ring.Level3

var _ func(table *messages.Table) []uint64 = actors_ring.Lost
var _ func(partitions []uint64) string = actors_ring.Ranges
