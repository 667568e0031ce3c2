// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_ring "github.com/ringmaster/ringmaster/actors/ring"
	messages "github.com/ringmaster/ringmaster/messages"
)

var _ func(table *messages.Table, level uint32) bool = actors_ring.Allows
var _ func(table *messages.Table, partition uint64) *messages.Assignment = actors_ring.AssignmentOf
var _ func(members []*messages.Member) uint32 = actors_ring.CommonLevel
var _ func(partition uint64, name string) string = actors_ring.CursorKey
var _ func(key string) uint64 = actors_ring.CursorPartition
var _ func(table *messages.Table, group uint64) string = actors_ring.Describe
var _ func(table *messages.Table) actors_ring.TableFigures = actors_ring.Figures
var _ func(table *messages.Table) uint32 = actors_ring.Finalized

const _ = actors_ring.FirstLevel

var _ func(table *messages.Table, first uint64) []*messages.Assignment = actors_ring.Group
var _ func(table *messages.Table, partition uint64) uint64 = actors_ring.GroupOf

const _ = actors_ring.GroupSizeMax

var _ func(table *messages.Table) []*messages.Assignment = actors_ring.Groups

const _ = actors_ring.Level2

var _ func(table *messages.Table) uint32 = actors_ring.LevelNeeded
var _ func(table *messages.Table, nodeID string) *messages.Member = actors_ring.MemberByID
var _ func(table *messages.Table, name string) *messages.Member = actors_ring.MemberByName
var _ func(table *messages.Table, nodeID string) *messages.Standing = actors_ring.MemberState
var _ func(table *messages.Table, nodeID string) string = actors_ring.NameOf
var _ func(clusterID string, members []*messages.Member, partitions uint32, replication uint32) *messages.Table = actors_ring.NewSharedTable
var _ func(clusterID string, members []*messages.Member, partitions uint32, replication uint32) *messages.Table = actors_ring.NewTable
var _ func(m *messages.Member) uint32 = actors_ring.NewestLevel

func _(v *actors_ring.NodeFigures) {
	var _ *string = &v.NodeID
	var _ *string = &v.Name
	var _ *string = &v.Zone
	var _ *uint32 = &v.Weight
	var _ *int = &v.Copies
	var _ *int = &v.Masters
}

var _ func(table *messages.Table, partition uint64, replicaID uint64) (nodeID string, ok bool) = actors_ring.NodeOf
var _ func(kind string, key string, count uint32) uint64 = actors_ring.Partition
var _ func(table *messages.Table, nodeID string) []uint64 = actors_ring.PartitionsOn
var _ func(in actors_ring.PlanInput) actors_ring.PlanResult = actors_ring.Plan
var _ func(table *messages.Table, members []*messages.Member, present func(*messages.Assignment) []*messages.ReplicaAddress) actors_ring.PlanResult = actors_ring.PlanFrom

func _(v *actors_ring.PlanInput) {
	var _ *[]*messages.Member = &v.Members
	var _ *[]*messages.Assignment = &v.Present
	var _ *uint32 = &v.Partitions
	var _ *uint32 = &v.Replication
	var _ *uint64 = &v.NextReplicaID
}

var _ func(table *messages.Table, members []*messages.Member) actors_ring.PlanResult = actors_ring.PlanOf

func _(v *actors_ring.PlanResult) {
	var _ *[]*messages.Assignment = &v.Assignments
	var _ *uint64 = &v.NextReplicaID
	var _ *int = &v.Added
	var _ *int = &v.Dropped
	var _ *[]string = &v.Problems
}

var _ func(key string) uint64 = actors_ring.Position
var _ func(table *messages.Table, partition uint64) *messages.ReplicaAddress = actors_ring.PreferredMaster
var _ func(arg string) string = actors_ring.Quoted
var _ func(table *messages.Table, partition uint64, nodeID string) (replicaID uint64, ok bool) = actors_ring.ReplicaOn
var _ func(table *messages.Table, partition uint64) []*messages.ReplicaAddress = actors_ring.ReplicasOf
var _ func(table *messages.Table) bool = actors_ring.SharesLogs
var _ func(p uint64, count uint32) (from uint64, to uint64) = actors_ring.Slice
var _ func(table *messages.Table, members []*messages.Member) []uint64 = actors_ring.Splits
var _ func(table *messages.Table, a *messages.Assignment) []*messages.Assignment = actors_ring.Spread

const _ = actors_ring.SystemKind
const _ = actors_ring.SystemPartition

func _(v *actors_ring.TableFigures) {
	var _ *int = &v.Copies
	var _ *int = &v.Partitions
	var _ *float64 = &v.Balance
	var _ *[]actors_ring.NodeFigures = &v.Nodes
	var _ func(stored float64) float64 = v.PartitionSize
	var _ func() float64 = v.ReplicationFactor
}

const _ = actors_ring.TableKey

var _ func(key string) string = actors_ring.Tag
