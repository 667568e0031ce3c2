// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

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
	cluster_certs "github.com/ringmaster/ringmaster/cluster/certs"
	cluster_operator "github.com/ringmaster/ringmaster/cluster/operator"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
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
	var _ **log_slog.Logger = &v.Logger
	var _ *bool = &v.AllowChaos
	var _ *time.Duration = &v.DebugClockOffset
	var _ *int64 = &v.DebugClockDrift
	var _ *bool = &v.DebugTrustCallers
	var _ *string = &v.DebugRecord
	var _ *actors_fault.Points = &v.Faults
	var _ func() (cluster.Config, error) = v.WithDefaults
}

const _ = cluster.DefaultDiskCheckInterval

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
}
func _(v *cluster.RestoreConfig) {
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
func _(v *cluster.Restored) {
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
func _(v *cluster.TroubleError) {
	var _ *string = &v.Address
	var _ = &v.Problem
	var _ func() string = v.Error
}
