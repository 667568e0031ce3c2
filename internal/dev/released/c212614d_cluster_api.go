// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	encoding_json "encoding/json"
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
	time "time"
)

func _(v *cluster_api.ActorView) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *uint64 = &v.Partition
	var _ *uint64 = &v.Version
	var _ *uint64 = &v.BehaviorVersion
	var _ *int = &v.StateBytes
	var _ *encoding_json.RawMessage = &v.State
	var _ *string = &v.Payload
	var _ *string = &v.Note
	var _ = &v.Timers
	var _ = &v.Buckets
	var _ = &v.Sends
	var _ *uint64 = &v.SendsTotal
	var _ = &v.Locked
}
func _(v *cluster_api.Alert) {
	var _ *string = &v.Name
	var _ *string = &v.Message
	var _ *string = &v.Fix
	var _ *bool = &v.FailsCalls
	var _ *bool = &v.Degrades
}
func _(v *cluster_api.ArchiveStatus) {
	var _ *time.Time = &v.RecoveryPoint
	var _ *int64 = &v.LagMillis
	var _ *bool = &v.Gap
	var _ *string = &v.Problem
}
func _(v *cluster_api.Backlog) {
	var _ *uint64 = &v.FailingTimers
	var _ *uint64 = &v.FailingSends
	var _ *uint64 = &v.FailingTasks
	var _ *[]string = &v.FailingKinds
	var _ *uint64 = &v.OverdueTimers
	var _ *uint64 = &v.StalledSends
	var _ *[]string = &v.OverdueKinds
	var _ *[]string = &v.StalledKinds
	var _ = &v.Newer
	var _ *[]string = &v.RefusedKinds
	var _ *int64 = &v.TimeAheadMillis
	var _ *uint64 = &v.LockedActors
}
func _(v *cluster_api.BackupStatus) {
	var _ *time.Time = &v.LastGood
	var _ *int64 = &v.AgeMillis
	var _ *time.Time = &v.NextRun
	var _ *bool = &v.Running
	var _ *int = &v.FailuresInARow
	var _ *string = &v.LastFailure
	var _ = &v.Archive
}
func _(v *cluster_api.Damage) {
	var _ *int = &v.Count
	var _ *int = &v.Unrepaired
	var _ *int = &v.Lost
	var _ *[]uint64 = &v.Groups
	var _ *[]string = &v.Examples
	var _ *bool = &v.NodeRecords
}

var _ func(r *messages.DamageReport) *cluster_api.Damage = cluster_api.DamageOf
var _ func(nodes []cluster_api.JoiningNode) []string = cluster_api.DescribeJoining

func _(v *cluster_api.FailingWork) {
	var _ *string = &v.ID
	var _ *string = &v.Type
	var _ *string = &v.Actor
	var _ *string = &v.Method
	var _ *encoding_json.RawMessage = &v.Request
	var _ *string = &v.Name
	var _ *uint32 = &v.Attempts
	var _ *time.Time = &v.Since
	var _ *string = &v.Reason
	var _ *bool = &v.NeedsProgram
	var _ *bool = &v.Held
	var _ *uint64 = &v.Behind
}
func _(v *cluster_api.HealthStatus) {
	var _ *uint64 = &v.Epoch
	var _ *int = &v.CanLose
	var _ = &v.Partitions
	var _ = &v.Members
	var _ *[]string = &v.Removable
	var _ = &v.Backlog
	var _ = &v.Zones
}
func _(v *cluster_api.JoiningNode) {
	var _ *string = &v.Name
	var _ *bool = &v.Registered
	var _ *string = &v.Reason
	var _ *int64 = &v.WaitedMillis
	var _ *bool = &v.Stalled
}

var _ func(reported []*messages.JoiningNode, members []cluster_api.MemberStatus, table *messages.Table, now time.Time) []cluster_api.JoiningNode = cluster_api.JoiningOf

func _(v *cluster_api.Limits) {
	var _ *int = &v.BodyBytes
	var _ *int = &v.CallBytes
	var _ *int = &v.HeaderBytes
	var _ *int = &v.IdempotencyKeyBytes
	var _ *time.Duration = &v.HeaderTimeout
	var _ *time.Duration = &v.BodyTimeout
	var _ *time.Duration = &v.WriteTimeout
	var _ *time.Duration = &v.IdleTimeout
	var _ *time.Duration = &v.CallTimeout
	var _ *time.Duration = &v.CallTimeoutMax
	var _ *time.Duration = &v.StatusTimeout
	var _ *int = &v.LinkCalls
	var _ *int = &v.LinkBytes
	var _ *int = &v.LinkFrameBytes
	var _ *int = &v.LinkUnread
	var _ *time.Duration = &v.LinkIdle
	var _ *int = &v.Links
	var _ *int = &v.BatchCalls
	var _ *int = &v.BatchBytes
	var _ *int = &v.CallStreams
	var _ *int = &v.Watches
	var _ *int = &v.WatchBytes
	var _ *time.Duration = &v.WatchWait
	var _ *time.Duration = &v.Heartbeat
	var _ *int = &v.LiveQueries
	var _ *int = &v.LiveQueryHeap
	var _ *int = &v.LiveQueryBytes
	var _ *time.Duration = &v.WaitTimeoutMax
	var _ *int = &v.UserRate
	var _ *int = &v.UserStreams
	var _ *time.Duration = &v.BackupIdle
	var _ *int = &v.RestoreChunkBytes
}
func _(v *cluster_api.LoggedTurn) {
	var _ **messages.Turn = &v.Turn
	var _ *uint64 = &v.Index
	var _ *uint64 = &v.Term
	var _ *time.Time = &v.Time
	var _ **messages.PreparedTurn = &v.Preparation
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() *messages.LogPosition = v.GetAfter
	var _ func() uint64 = v.GetBehaviorVersion
	var _ func() []*messages.BucketWrite = v.GetBuckets
	var _ func() string = v.GetCaller
	var _ func() []uint64 = v.GetCanceledTasks
	var _ func() *messages.Cause = v.GetCause
	var _ func() uint64 = v.GetContent
	var _ func() bool = v.GetDecides
	var _ func() uint64 = v.GetDigest
	var _ func() uint32 = v.GetDurationUs
	var _ func() *messages.Erasure = v.GetErasure
	var _ func() []*messages.Emitted = v.GetEvents
	var _ func() *messages.FeedUpdate = v.GetFeed
	var _ func() bool = v.GetFenced
	var _ func() string = v.GetKey
	var _ func() string = v.GetKind
	var _ func() string = v.GetMethod
	var _ func() uint32 = v.GetOffset
	var _ func() *messages.PreparedTurn = v.GetPrepared
	var _ func() *messages.Rejection = v.GetRejection
	var _ func() []byte = v.GetReply
	var _ func() *messages.RequestID = v.GetRequest
	var _ func() []*messages.Send = v.GetSends
	var _ func() *messages.StateChange = v.GetState
	var _ func() []uint64 = v.GetStoppedTasks
	var _ func() []*messages.TimerChange = v.GetTimers
	var _ func() uint64 = v.GetVersion
	var _ func() []*messages.Work = v.GetWorks
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *cluster_api.MemberHealth) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *bool = &v.Silent
	var _ *int = &v.Missing
	var _ *int = &v.Coming
	var _ *[]string = &v.Unreachable
	var _ *bool = &v.Replaced
	var _ *int64 = &v.RebuildInMillis
	var _ = &v.Damage
}
func _(v *cluster_api.NodeReport) {
	var _ = &v.Status
	var _ = &v.Calls
	var _ = &v.Tasks
	var _ = &v.Fsync
	var _ *uint64 = &v.MemoryBytes
	var _ *uint64 = &v.Revision
}
func _(v *cluster_api.RebalanceView) {
	var _ *string = &v.Node
	var _ *string = &v.Owner
	var _ *uint64 = &v.Epoch
	var _ *string = &v.Mode
	var _ *string = &v.Waits
	var _ = &v.Approved
	var _ = &v.Moves
	var _ *[]string = &v.Problems
	var _ = &v.Members
	var _ = &v.Joining
}
func _(v *cluster_api.Status) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *string = &v.ClusterID
	var _ *string = &v.Version
	var _ *uint64 = &v.Epoch
	var _ *int = &v.PartitionCount
	var _ *int = &v.ReplicationFactor
	var _ *bool = &v.Ready
	var _ *[]string = &v.Reasons
	var _ *bool = &v.Draining
	var _ *time.Time = &v.Started
	var _ *string = &v.Failure
	var _ *string = &v.Waiting
	var _ *[]string = &v.JoinProblems
	var _ = &v.Certificates
	var _ *int = &v.MissingReplicas
	var _ *string = &v.Lacks
	var _ = &v.Health
	var _ = &v.Cluster
	var _ = &v.Alerts
	var _ = &v.Damage
	var _ = &v.Backup
	var _ *string = &v.Access
	var _ *string = &v.AccessProblem
	var _ *[]string = &v.Kinds
	var _ *uint32 = &v.Level
	var _ *string = &v.Rebalance
	var _ *int64 = &v.ReplaceAfterMillis
	var _ *int = &v.Coordinators
	var _ = &v.Supervised
	var _ = &v.Handlers
	var _ = &v.Workers
	var _ = &v.Memory
	var _ = &v.Tasks
	var _ = &v.Locked
	var _ = &v.Joining
	var _ = &v.Former
	var _ = &v.Approved
	var _ = &v.OpenStates
	var _ *[]string = &v.LeftoverKinds
	var _ *[]uint64 = &v.LostPartitions
	var _ = &v.Members
	var _ = &v.Partitions
	var _ func() []string = v.Unready
}
func _(v *cluster_api.TaskStates) {
	var _ *uint64 = &v.Running
	var _ *uint64 = &v.Waiting
	var _ *uint64 = &v.Retrying
	var _ *uint64 = &v.Finishing
	var _ *uint64 = &v.Stuck
	var _ *uint64 = &v.Limited
	var _ = v.Add
	var _ func() uint64 = v.Total
}

const _ = cluster_api.TaskStuck

func _(v *cluster_api.TaskView) {
	var _ *string = &v.ID
	var _ *string = &v.Actor
	var _ *string = &v.Name
	var _ *string = &v.Label
	var _ *string = &v.State
	var _ *bool = &v.Stopping
	var _ *bool = &v.Limited
	var _ *string = &v.Node
	var _ *uint32 = &v.Attempt
	var _ *uint32 = &v.Failures
	var _ *time.Time = &v.Since
	var _ *time.Time = &v.RetryAt
	var _ *string = &v.LastError
}
func _(v *cluster_api.TurnView) {
	var _ *uint64 = &v.Index
	var _ *uint64 = &v.Term
	var _ *time.Time = &v.Time
	var _ *string = &v.Cause
	var _ *string = &v.Method
	var _ *string = &v.Caller
	var _ *string = &v.From
	var _ *string = &v.Timer
	var _ *string = &v.Result
	var _ *string = &v.Message
	var _ **float64 = &v.DurationMillis
	var _ *encoding_json.RawMessage = &v.Reply
	var _ *uint64 = &v.Version
	var _ *int = &v.Events
	var _ *int = &v.Sends
	var _ *int = &v.Tasks
	var _ *string = &v.Repair
	var _ = &v.Transaction
	var _ = &v.Changes
	var _ *int = &v.MoreChanges
	var _ *encoding_json.RawMessage = &v.State
	var _ *string = &v.Note
}
