// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
	cluster_overview "github.com/ringmaster/ringmaster/cluster/overview"
	log_slog "log/slog"
	time "time"
)

func _(v *cluster_overview.Config) {
	var _ = &v.Status
	var _ = &v.Usage
	var _ = &v.Calls
	var _ = &v.Tasks
	var _ = &v.Turns
	var _ *func() (open int, memberships int) = &v.Sockets
	var _ = &v.Masterships
	var _ = &v.Events
	var _ = &v.Timeline
	var _ *func() uint64 = &v.Revision
	var _ *func() (node string, at time.Time) = &v.LastLoss
	var _ *cluster_api.Peers = &v.Others
	var _ *bool = &v.Chaos
	var _ **log_slog.Logger = &v.Logger
}
func _(v *cluster_overview.Load) {
	var _ *time.Time = &v.Time
	var _ *float64 = &v.CallsPerSec
	var _ *float64 = &v.FailedPerSec
	var _ *float64 = &v.RejectedPerSec
	var _ *float64 = &v.RetryablePerSec
	var _ *float64 = &v.FailedTurnsPerSec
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
	var _ *string = &v.Release
	var _ *time.Time = &v.Started
	var _ *float64 = &v.RTTMillis
	var _ *int = &v.Masters
	var _ *int = &v.Copies
	var _ *int = &v.Arriving
	var _ *int = &v.Leaving
	var _ *uint64 = &v.MemoryBytes
	var _ *float64 = &v.FsyncP99Millis
	var _ *bool = &v.Answers
	var _ *int = &v.Sockets
	var _ *int = &v.Memberships
}
func _(v *cluster_overview.Method) {
	var _ *string = &v.Kind
	var _ *string = &v.Method
	var _ *bool = &v.Query
	var _ *string = &v.Source
	var _ *uint64 = &v.Calls
	var _ *uint64 = &v.Failed
	var _ *map[string]uint64 = &v.Errors
	var _ *float64 = &v.CallsPerSec
	var _ *float64 = &v.FailedPerSec
	var _ *float64 = &v.MeanMillis
	var _ *float64 = &v.P50Millis
	var _ *float64 = &v.P99Millis
	var _ *uint64 = &v.FailedTurns
	var _ *float64 = &v.HandlerMillis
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
	var _ = &v.Contended
	var _ **cluster_overview.Failover = &v.Failover
	var _ **cluster_overview.History = &v.History
}
