// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster_operator "github.com/ringmaster/ringmaster/cluster/operator"
	messages "github.com/ringmaster/ringmaster/messages"
	time "time"
)

func _(v *cluster_operator.BackupConfig) {
	var _ *string = &v.Path
	var _ *int = &v.Rate
	var _ *time.Duration = &v.HoldMax
	var _ *int = &v.Attempts
	var _ *[]string = &v.Recipients
	var _ *bool = &v.Verify
	var _ *bool = &v.SkipDamaged
	var _ *func(bytes int, verifying bool) = &v.Progress
	var _ *func(context.Context) error = &v.BeforeCommit
}
func _(v *cluster_operator.ClusterStatus) {
	var _ = &v.Verdict
	var _ *uint64 = &v.Epoch
	var _ *int = &v.NodesUp
	var _ *int = &v.Nodes
	var _ *int = &v.PartitionCount
	var _ *int = &v.ReplicationFactor
	var _ *int = &v.WithMaster
	var _ *int = &v.FullyReplicated
	var _ *uint64 = &v.LiveActors
	var _ *uint64 = &v.SendsWaiting
	var _ *uint64 = &v.WorksOpen
	var _ = &v.Handlers
	var _ = &v.Workers
	var _ = &v.Tasks
	var _ = &v.Locked
	var _ = &v.Troubled
	var _ = &v.Members
	var _ *[]cluster_operator.Partition = &v.Partitions
	var _ = &v.Zones
	var _ *string = &v.RingOwner
	var _ *string = &v.Rebalance
	var _ *int64 = &v.ReplaceAfterMillis
	var _ *uint32 = &v.Level
	var _ *string = &v.Upgrade
	var _ *[]cluster_operator.Missing = &v.Missing
	var _ *int = &v.MovesUnderWay
	var _ *int = &v.MovesToCome
	var _ *int = &v.MovesProposed
	var _ *string = &v.Waits
	var _ = &v.Joining
	var _ *[]string = &v.Problems
	var _ = &v.Alerts
	var _ = &v.Backup
	var _ *[]cluster_operator.HotPartition = &v.Hot
	var _ = &v.Former
	var _ *[]string = &v.Unserved
	var _ *[]string = &v.CertificateWarnings
	var _ *[]string = &v.AccessProblems
	var _ *[]string = &v.StillRun
	var _ = &v.Approved
	var _ = &v.OpenStates
	var _ func() []string = v.Cuts
	var _ func() string = v.Headline
}

var _ = cluster_operator.Judge
var _ = cluster_operator.Merge

func _(v *cluster_operator.NodeError) {
	var _ *string = &v.Address
	var _ = &v.Problem
	var _ func() string = v.Error
}
func _(v *cluster_operator.Partition) {
	var _ *uint64 = &v.ID
	var _ *uint64 = &v.Term
	var _ *string = &v.Master
	var _ *uint64 = &v.Group
	var _ *string = &v.State
	var _ *string = &v.Blocked
	var _ *uint64 = &v.Lag
	var _ *uint64 = &v.Commit
	var _ *uint64 = &v.Applied
	var _ *[]cluster_operator.Replica = &v.Replicas
	var _ *uint64 = &v.Bytes
	var _ *float64 = &v.CallsPerSec
	var _ *[]string = &v.Target
	var _ *string = &v.MoveReason
	var _ *time.Time = &v.MoveSince
	var _ *string = &v.Step
	var _ = &v.Copying
	var _ *[]string = &v.Voters
}
func _(v *cluster_operator.RecoverPlan) {
	var _ *string = &v.ClusterID
	var _ **messages.Table = &v.Table
	var _ *[]string = &v.Asked
	var _ *[]cluster_operator.LostNode = &v.Lost
	var _ *[]cluster_operator.PartitionRecovery = &v.Partitions
	var _ *[]string = &v.Obstacles
	var _ *string = &v.Confirm
	var _ *[]uint64 = &v.Empty
	var _ *string = &v.ConfirmReset
	var _ = &v.Locked
}
func _(v *cluster_operator.RestoreConfig) {
	var _ *string = &v.Path
	var _ *[]string = &v.Identities
	var _ *int = &v.Parallel
	var _ *time.Duration = &v.Patience
	var _ *bool = &v.Check
	var _ *bool = &v.Partial
	var _ *[]string = &v.WithoutKinds
	var _ *bool = &v.Paused
	var _ *bool = &v.ResetTime
}
func _(v *cluster_operator.Restored) {
	var _ **messages.BackupManifest = &v.Manifest
	var _ *uint64 = &v.Rows
	var _ *uint64 = &v.Bytes
	var _ *bool = &v.Resumed
	var _ *time.Duration = &v.Took
	var _ *uint64 = &v.Timers
	var _ *uint64 = &v.Tasks
	var _ *uint64 = &v.Subscriptions
	var _ *[]string = &v.Paused
	var _ **cluster_operator.Repartitioned = &v.Repartitioned
	var _ *time.Duration = &v.TimeAhead
	var _ *uint64 = &v.TimersRestarted
	var _ *uint64 = &v.TimersKept
}
