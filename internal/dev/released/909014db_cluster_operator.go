// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
	cluster_backup "github.com/ringmaster/ringmaster/cluster/backup"
	cluster_operator "github.com/ringmaster/ringmaster/cluster/operator"
	messages "github.com/ringmaster/ringmaster/messages"
	net_http "net/http"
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
	var _ *func(*cluster_backup.Report) = &v.Verified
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
	var _ = &v.Contended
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
func _(v *cluster_operator.Operator) {
	var _ *[]string = &v.Addrs
	var _ **crypto_tls.Config = &v.TLS
	var _ *net_http.RoundTripper = &v.Transport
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
	var _ = &v.Split
}
