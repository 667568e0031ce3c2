// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_coordinator "github.com/ringmaster/ringmaster/actors/coordinator"
	actors_fault "github.com/ringmaster/ringmaster/actors/fault"
	actors_replica "github.com/ringmaster/ringmaster/actors/replica"
	cluster "github.com/ringmaster/ringmaster/cluster"
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
	cluster_backup "github.com/ringmaster/ringmaster/cluster/backup"
	cluster_certs "github.com/ringmaster/ringmaster/cluster/certs"
	cluster_operator "github.com/ringmaster/ringmaster/cluster/operator"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
	net_http "net/http"
	time "time"
)

func _(v *cluster.BackupConfig) {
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
func _(v *cluster.Config) {
	var _ *string = &v.Dir
	var _ *string = &v.Name
	var _ *[]*actors.Behavior = &v.Behaviors
	var _ *[]string = &v.Join
	var _ *int = &v.Expect
	var _ *int = &v.Partitions
	var _ *bool = &v.SeparateLogs
	var _ *int = &v.Replicas
	var _ *string = &v.Zone
	var _ *[]string = &v.MasterZones
	var _ *uint32 = &v.Weight
	var _ *string = &v.Rebalance
	var _ *time.Duration = &v.ReplaceAfter
	var _ *time.Duration = &v.JoinStable
	var _ *int = &v.MovesMax
	var _ *int = &v.SplitBytes
	var _ *time.Duration = &v.RejoinWait
	var _ *string = &v.Listen
	var _ *string = &v.PeerListen
	var _ *string = &v.GossipListen
	var _ *string = &v.Advertise
	var _ *string = &v.GossipAdvertise
	var _ *[]string = &v.AllowOrigins
	var _ **cluster_certs.Source = &v.Certificates
	var _ **crypto_tls.Config = &v.APITLS
	var _ **crypto_tls.Config = &v.PeerTLS
	var _ *[][]byte = &v.GossipKeys
	var _ *string = &v.GossipKeyFile
	var _ *string = &v.AccessFile
	var _ *string = &v.OIDCCAFile
	var _ *string = &v.AuditLog
	var _ *bool = &v.Insecure
	var _ *int = &v.Memory
	var _ *actors_replica.Limits = &v.ReplicaLimits
	var _ *actors_coordinator.Limits = &v.CoordinatorLimits
	var _ *cluster_api.Limits = &v.APILimits
	var _ *int = &v.Works
	var _ *int = &v.Workers
	var _ *int = &v.Loops
	var _ *time.Duration = &v.TaskHandover
	var _ *time.Duration = &v.DrainTimeout
	var _ *time.Duration = &v.TickInterval
	var _ *int = &v.MemTableBytes
	var _ *int = &v.CacheBytes
	var _ *time.Duration = &v.DiskCheckInterval
	var _ *time.Duration = &v.FinalizeAfter
	var _ *bool = &v.AwaitRestore
	var _ *string = &v.TraceEndpoint
	var _ *float64 = &v.TraceSample
	var _ *bool = &v.TraceKeys
	var _ *bool = &v.TraceFromEnvironment
	var _ **cluster.EventListener = &v.EventListener
	var _ *string = &v.Version
	var _ *string = &v.Release
	var _ **log_slog.Logger = &v.Logger
	var _ *bool = &v.AllowChaos
	var _ *time.Duration = &v.DebugClockOffset
	var _ *int64 = &v.DebugClockDrift
	var _ *bool = &v.DebugTrustCallers
	var _ *string = &v.DebugRecord
	var _ *actors_fault.Points = &v.Faults
	var _ func() (cluster.Config, error) = v.WithDefaults
}
func _(v *cluster.Operator) {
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
func _(v *cluster.RecoverPlan) {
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
