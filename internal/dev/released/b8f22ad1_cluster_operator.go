// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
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
	var _ *func(bytes int, verifying bool) = &v.Progress
	var _ *func(context.Context) error = &v.BeforeCommit
}
func _(v *cluster_operator.ClusterStatus) {
	var _ *cluster_api.Verdict = &v.Verdict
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
	var _ *[]cluster_api.HandlerStatus = &v.Handlers
	var _ *cluster_api.WorkersStatus = &v.Workers
	var _ *cluster_api.TaskStates = &v.Tasks
	var _ *[]cluster_api.FailingActor = &v.Troubled
	var _ *[]cluster_api.MemberStatus = &v.Members
	var _ *[]cluster_operator.Partition = &v.Partitions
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
	var _ *[]string = &v.Problems
	var _ *[]cluster_api.Alert = &v.Alerts
	var _ **cluster_api.BackupStatus = &v.Backup
	var _ *[]cluster_operator.HotPartition = &v.Hot
	var _ *[]cluster_api.FormerStatus = &v.Former
	var _ *[]string = &v.Unserved
	var _ *[]string = &v.CertificateWarnings
	var _ *[]string = &v.AccessProblems
	var _ *[]string = &v.StillRun
	var _ **cluster_api.ApprovedStatus = &v.Approved
	var _ *[]cluster_api.OpenState = &v.OpenStates
	var _ func() []string = v.Cuts
	var _ func() string = v.Headline
}
func _(v cluster_operator.KindReader) {
	var _ func(chunk *messages.BackupChunk) error = v.Add
	var _ func(lost []uint64) error = v.Begin
	var _ cluster_operator.KindReader = interface {
		Add(chunk *messages.BackupChunk) error
		Begin(lost []uint64) error
	}(nil)
}
func _(v *cluster_operator.Operator) {
	var _ *[]string = &v.Addrs
	var _ **crypto_tls.Config = &v.TLS
	var _ *string = &v.Token
	var _ *string = &v.Program
	var _ *func(format string, args ...any) = &v.Say
	var _ func(ctx context.Context) (*cluster_operator.AbortedRestore, error) = v.AbortRestore
	var _ func(ctx context.Context, cfg cluster_operator.BackupConfig) (*messages.BackupManifest, error) = v.Backup
	var _ func() = v.Close
	var _ func(ctx context.Context) (*cluster_operator.RecoverPlan, error) = v.PlanRecovery
	var _ func(ctx context.Context, kind string, cfg cluster_operator.BackupConfig, to cluster_operator.KindReader) (time.Time, error) = v.ReadKind
	var _ func(ctx context.Context, confirm string) (*cluster_operator.RecoverPlan, error) = v.Recover
	var _ func(ctx context.Context, confirm string) (*cluster_operator.RecoverPlan, error) = v.Reset
	var _ func(ctx context.Context, cfg cluster_operator.RestoreConfig) (*cluster_operator.Restored, error) = v.Restore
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
	var _ *[]cluster_api.CopyStatus = &v.Copying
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
}
func _(v *cluster_operator.Repartitioned) {
	var _ *int = &v.From
	var _ *int = &v.To
	var _ *uint64 = &v.Sends
	var _ *uint64 = &v.Sessions
	var _ *uint64 = &v.SessionRows
	var _ *uint64 = &v.ClosedSessions
	var _ *uint64 = &v.RebuiltIndexes
	var _ *uint64 = &v.RepeatedEvents
	var _ *uint64 = &v.ExcessEvents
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
}

const _ = cluster_operator.StateBlocked
