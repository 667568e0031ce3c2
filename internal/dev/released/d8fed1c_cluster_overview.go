// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
	cluster_overview "github.com/ringmaster/ringmaster/cluster/overview"
	log_slog "log/slog"
	time "time"
)

func _(v *cluster_overview.Cluster) {
	var _ *string = &v.Node
	var _ *string = &v.NodeID
	var _ *string = &v.ClusterID
	var _ *string = &v.Version
	var _ *bool = &v.Chaos
	var _ *uint64 = &v.Epoch
	var _ *int = &v.PartitionCount
	var _ *int = &v.ReplicationFactor
	var _ *string = &v.RingOwner
}
func _(v *cluster_overview.Config) {
	var _ *func(ctx context.Context) (*cluster_api.Status, error) = &v.Status
	var _ *func() (fsync cluster_api.Histogram, memoryBytes uint64) = &v.Usage
	var _ *func() []cluster_api.CallStats = &v.Calls
	var _ *func() []cluster_api.MastershipChange = &v.Masterships
	var _ *func(ctx context.Context, from string, emit func(e cluster_api.RingEventView, more bool)) error = &v.Events
	var _ *func(ctx context.Context, q cluster_api.TimelineQuery) (events []cluster_api.TimelineEvent, missing []string) = &v.Timeline
	var _ *func() uint64 = &v.Revision
	var _ *func() (node string, at time.Time) = &v.LastLoss
	var _ *cluster_api.Peers = &v.Others
	var _ *bool = &v.Chaos
	var _ **log_slog.Logger = &v.Logger
}
func _(v *cluster_overview.Failing) {
	var _ *cluster_api.FailingActor = &v.FailingActor
	var _ *string = &v.Node
}
func _(v *cluster_overview.Failover) {
	var _ *string = &v.Node
	var _ *time.Time = &v.Started
	var _ *int = &v.Partitions
	var _ *int = &v.Recovered
	var _ *int64 = &v.DurationMillis
	var _ *bool = &v.Done
}
func _(v *cluster_overview.Feed) {
	var _ func() = v.Changed
	var _ func() = v.Close
	var _ func(ctx context.Context) *cluster_overview.Health = v.Health
	var _ func(nodeID string, up bool) = v.LinkChanged
	var _ func(ctx context.Context) (*cluster_api.NodeReport, error) = v.Report
	var _ func(lastEventID string) (messages <-chan []byte, stop func()) = v.Watch
}
func _(v *cluster_overview.Health) {
	var _ *cluster_api.Verdict = &v.Verdict
	var _ *string = &v.Headline
	var _ *int = &v.NodesUp
	var _ *int = &v.Nodes
	var _ *int = &v.WithMaster
	var _ *int = &v.FullyCopied
	var _ *int = &v.MovesRunning
	var _ *[]cluster_api.OpenState = &v.OpenStates
}
func _(v *cluster_overview.History) {
	var _ *uint64 = &v.Revision
	var _ *[]cluster_api.TimelineEvent = &v.Events
}
func _(v *cluster_overview.Load) {
	var _ *time.Time = &v.Time
	var _ *float64 = &v.CallsPerSec
	var _ *float64 = &v.FailedPerSec
	var _ *float64 = &v.RejectedPerSec
	var _ *int64 = &v.Waiting
	var _ *float64 = &v.P50Millis
	var _ *float64 = &v.P99Millis
	var _ *uint64 = &v.OK
	var _ *uint64 = &v.Failed
}
func _(v *cluster_overview.Member) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *string = &v.Zone
	var _ *string = &v.State
	var _ *time.Time = &v.Since
	var _ *string = &v.Standing
	var _ *time.Time = &v.StandingSince
	var _ *string = &v.StandingReason
	var _ *string = &v.APIAddress
	var _ *string = &v.Version
	var _ *time.Time = &v.Started
	var _ *float64 = &v.RTTMillis
	var _ *int = &v.Masters
	var _ *int = &v.Copies
	var _ *int = &v.Arriving
	var _ *int = &v.Leaving
	var _ *uint64 = &v.MemoryBytes
	var _ *float64 = &v.FsyncP99Millis
	var _ *bool = &v.Answers
}

var _ func(stream string, before *cluster_overview.Snapshot, next *cluster_overview.Snapshot) []byte = cluster_overview.Message

func _(v *cluster_overview.Method) {
	var _ *string = &v.Kind
	var _ *string = &v.Method
	var _ *bool = &v.Query
	var _ *uint64 = &v.Calls
	var _ *uint64 = &v.Failed
	var _ *map[string]uint64 = &v.Errors
	var _ *float64 = &v.CallsPerSec
	var _ *float64 = &v.FailedPerSec
	var _ *float64 = &v.MeanMillis
	var _ *float64 = &v.P50Millis
	var _ *float64 = &v.P99Millis
	var _ *float64 = &v.HandlerMillis
}

var _ func(cfg cluster_overview.Config) *cluster_overview.Feed = cluster_overview.New

func _(v *cluster_overview.Partition) {
	var _ *uint64 = &v.ID
	var _ *string = &v.Master
	var _ *uint64 = &v.Term
	var _ *string = &v.State
	var _ *[]cluster_overview.Replica = &v.Replicas
	var _ *uint64 = &v.Bytes
	var _ *[]string = &v.Target
	var _ *string = &v.MoveReason
	var _ *time.Time = &v.MoveSince
	var _ *string = &v.Step
}
func _(v *cluster_overview.Replica) {
	var _ *string = &v.Node
	var _ *string = &v.Role
	var _ *bool = &v.Up
	var _ *bool = &v.Arriving
	var _ *bool = &v.Leaving
}
func _(v *cluster_overview.Snapshot) {
	var _ *uint64 = &v.Seq
	var _ *time.Time = &v.Time
	var _ **cluster_overview.Cluster = &v.Cluster
	var _ **cluster_overview.Health = &v.Health
	var _ *[]cluster_overview.Member = &v.Members
	var _ *[]string = &v.RemovedMembers
	var _ *[]cluster_overview.Partition = &v.Partitions
	var _ **cluster_overview.Load = &v.Load
	var _ *[]cluster_overview.Load = &v.LoadHistory
	var _ *[]float64 = &v.Rates
	var _ *[]cluster_overview.Method = &v.Methods
	var _ *[]cluster_overview.Failing = &v.Failing
	var _ **cluster_overview.Failover = &v.Failover
	var _ **cluster_overview.History = &v.History
}
