// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_ring "github.com/ringmaster/ringmaster/actors/ring"
	messages "github.com/ringmaster/ringmaster/messages"
)

var _ func(table *messages.Table, level uint32) bool = actors_ring.Allows
var _ func(members []*messages.Member) uint32 = actors_ring.CommonLevel
var _ func(partition uint64, name string) string = actors_ring.CursorKey
var _ func(key string) uint64 = actors_ring.CursorPartition
var _ func(table *messages.Table, group uint64) string = actors_ring.Describe
var _ func(table *messages.Table) uint32 = actors_ring.Finalized

const _ = actors_ring.FirstLevel

var _ func(table *messages.Table, first uint64) []*messages.Assignment = actors_ring.Group
var _ func(table *messages.Table, partition uint64) uint64 = actors_ring.GroupOf

const _ = actors_ring.GroupSizeMax

var _ func(table *messages.Table) []*messages.Assignment = actors_ring.Groups

const _ = actors_ring.Level2

var _ func(table *messages.Table) uint32 = actors_ring.LevelNeeded
var _ func(table *messages.Table, nodeID string) *messages.Standing = actors_ring.MemberState
var _ func(clusterID string, members []*messages.Member, partitions uint32, replication uint32) *messages.Table = actors_ring.NewSharedTable
var _ func(m *messages.Member) uint32 = actors_ring.NewestLevel
var _ func(table *messages.Table, members []*messages.Member, present func(*messages.Assignment) []*messages.ReplicaAddress) actors_ring.PlanResult = actors_ring.PlanFrom
var _ func(arg string) string = actors_ring.Quoted
var _ func(table *messages.Table) bool = actors_ring.SharesLogs
var _ func(table *messages.Table, members []*messages.Member) []uint64 = actors_ring.Splits
var _ func(table *messages.Table, a *messages.Assignment) []*messages.Assignment = actors_ring.Spread
