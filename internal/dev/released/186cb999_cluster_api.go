// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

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
	var _ = &v.Topics
	var _ = &v.Watches
	var _ = &v.Watchers
	var _ = &v.Members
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
	var _ *uint64 = &v.FullTopics
	var _ *[]string = &v.FullTopicNames
	var _ *uint64 = &v.TopicLag
	var _ *uint64 = &v.ReconcilingGroups
}
func _(v *cluster_api.LoggedTurn) {
	var _ **messages.Turn = &v.Turn
	var _ *uint64 = &v.Index
	var _ *uint64 = &v.Term
	var _ *time.Time = &v.Time
	var _ *string = &v.Release
	var _ **messages.PreparedTurn = &v.Preparation
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() *messages.LogPosition = v.GetAfter
	var _ func() string = v.GetAsked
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
	var _ func() *messages.LocalPart = v.GetLocal
	var _ func() string = v.GetMethod
	var _ func() uint32 = v.GetOffset
	var _ func() *messages.PreparedTurn = v.GetPrepared
	var _ func() *messages.Rejection = v.GetRejection
	var _ func() []byte = v.GetReply
	var _ func() *messages.RequestID = v.GetRequest
	var _ func() []byte = v.GetSample
	var _ func() []*messages.Send = v.GetSends
	var _ func() bool = v.GetSoleAnswer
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
func _(v *cluster_api.Status) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *string = &v.ClusterID
	var _ *string = &v.Version
	var _ *string = &v.Release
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
	var _ *[]string = &v.RetiredStores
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
	var _ = &v.Contended
	var _ = &v.Transactions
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
