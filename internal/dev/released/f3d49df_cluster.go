// Code generated from the exported API of f3d49df by internal/dev/released/generate. DO NOT EDIT.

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
	cluster_audit "github.com/ringmaster/ringmaster/cluster/audit"
	messages "github.com/ringmaster/ringmaster/messages"
	io "io"
	iter "iter"
	log_slog "log/slog"
	time "time"
)

var _ func(dirs []string, receipts []*cluster_audit.Receipt) (report *cluster_audit.Report, err error) = cluster.Audit

func _(v *cluster.BackupConfig) {
	var _ *string = &v.Path
	var _ *int = &v.Rate
	var _ *time.Duration = &v.HoldMax
	var _ *int = &v.Attempts
}
func _(v *cluster.Client) {
	var _ func() = v.Close
	var _ func(ctx context.Context, kind string, prefix string) (uint64, error) = v.CountActors
	var _ func(ctx context.Context, id actors.ActorID) error = v.DeleteActor
	var _ func(call *messages.Call, done func(*messages.Reply)) = v.Go
	var _ func(ctx context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ func(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error) = v.ListActors
	var _ func(ctx context.Context, r actors.Request) (*messages.OutcomeOf, error) = v.Outcome
	var _ func(ctx context.Context, id actors.ActorID) (*messages.ActorState, error) = v.ReadActor
	var _ func(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = v.WatchEvents
}
func _(v *cluster.ClientOption) {
}
func _(v *cluster.Config) {
	var _ *string = &v.Dir
	var _ *string = &v.Name
	var _ *[]*actors.Behavior = &v.Behaviors
	var _ *[]string = &v.Join
	var _ *int = &v.Expect
	var _ *int = &v.Partitions
	var _ *int = &v.Replicas
	var _ *string = &v.Zone
	var _ *uint32 = &v.Weight
	var _ *string = &v.Rebalance
	var _ *time.Duration = &v.ReplaceAfter
	var _ *time.Duration = &v.JoinStable
	var _ *int = &v.MovesMax
	var _ *time.Duration = &v.RejoinWait
	var _ *string = &v.Listen
	var _ *string = &v.PeerListen
	var _ *string = &v.GossipListen
	var _ *string = &v.Advertise
	var _ **crypto_tls.Config = &v.APITLS
	var _ **crypto_tls.Config = &v.PeerTLS
	var _ *[][]byte = &v.GossipKeys
	var _ *bool = &v.Insecure
	var _ *actors_replica.Limits = &v.ReplicaLimits
	var _ *actors_coordinator.Limits = &v.CoordinatorLimits
	var _ *cluster_api.Limits = &v.APILimits
	var _ *int = &v.Works
	var _ *time.Duration = &v.DrainTimeout
	var _ *time.Duration = &v.TickInterval
	var _ *int = &v.MemTableBytes
	var _ *int = &v.CacheBytes
	var _ *string = &v.Version
	var _ **log_slog.Logger = &v.Logger
	var _ *bool = &v.AllowChaos
	var _ *time.Duration = &v.DebugClockOffset
	var _ *int64 = &v.DebugClockDrift
	var _ *actors_fault.Points = &v.Faults
}

const _ = cluster.DefaultBackupAttempts
const _ = cluster.DefaultBackupHold
const _ = cluster.DefaultBackupRate
const _ = cluster.DefaultDrainTimeout
const _ = cluster.DefaultGossipListen
const _ = cluster.DefaultJoinStable
const _ = cluster.DefaultListen
const _ = cluster.DefaultMovesMax
const _ = cluster.DefaultPartitions
const _ = cluster.DefaultPeerListen
const _ = cluster.DefaultRejoinWait
const _ = cluster.DefaultReplaceAfter
const _ = cluster.DefaultReplicas
const _ = cluster.DefaultRestoreParallel
const _ = cluster.DefaultRestorePatience
const _ = cluster.DefaultTickInterval

var _ func(ctx context.Context, addrs []string, opts ...cluster.ClientOption) (*cluster.Client, error) = cluster.Dial
var _ = &cluster.ErrConfig
var _ = &cluster.ErrUnreachable

func _(v *cluster.LinkUnrest) {
	var _ *string = &v.To
	var _ *bool = &v.Drop
	var _ *int64 = &v.LossPercent
	var _ *int64 = &v.DelayMs
	var _ *int64 = &v.JitterMs
	var _ *string = &v.Plane
}
func _(v *cluster.Local) {
	var _ func() []string = v.Addrs
	var _ func(names ...string) error = v.Kill
	var _ func() []string = v.Names
	var _ func(name string) *cluster.Node = v.Node
	var _ func() []*cluster.Node = v.Nodes
	var _ func(ctx context.Context) error = v.Ready
	var _ func(ctx context.Context, name string) error = v.Restart
	var _ func(ctx context.Context, names ...string) error = v.Stop
}
func _(v *cluster.LostNode) {
	var _ *string = &v.ID
	var _ *string = &v.Name
}

var _ func(o cluster.Operator) *cluster.Operator = cluster.NewOperator

func _(v *cluster.Node) {
	var _ func() string = v.Addr
	var _ func() *cluster.Client = v.Client
	var _ func(ctx context.Context) error = v.Drain
	var _ func() <-chan error = v.Fatal
	var _ func() string = v.GossipAddr
	var _ func() string = v.ID
	var _ func() error = v.Kill
	var _ func() string = v.Name
	var _ func() string = v.PeerAddr
	var _ func() <-chan struct{} = v.Ready
	var _ func(ctx context.Context) error = v.Stop
}
func _(v *cluster.OldCopyError) {
	var _ *string = &v.Witness
	var _ *uint64 = &v.Boot
	var _ *uint64 = &v.Synced
	var _ *uint64 = &v.KnownBoot
	var _ *uint64 = &v.KnownSynced
	var _ *string = &v.Former
	var _ *string = &v.Reason
	var _ func() string = v.Error
}
func _(v *cluster.Operator) {
	var _ *[]string = &v.Addrs
	var _ **crypto_tls.Config = &v.TLS
	var _ *string = &v.Program
	var _ *func(format string, args ...any) = &v.Say
	var _ func(ctx context.Context, cfg cluster.BackupConfig) (*messages.BackupManifest, error) = v.Backup
	var _ func() = v.Close
	var _ func(ctx context.Context) (*cluster.RecoverPlan, error) = v.PlanRecovery
	var _ func(ctx context.Context, confirm string) (*cluster.RecoverPlan, error) = v.Recover
	var _ func(ctx context.Context, cfg cluster.RestoreConfig) (*cluster.Restored, error) = v.Restore
}
func _(v *cluster.PartitionRecovery) {
	var _ *uint64 = &v.Partition
	var _ *[]string = &v.Voters
	var _ *[]*messages.CopyReport = &v.Copies
	var _ *[]string = &v.Names
	var _ *bool = &v.Done
	var _ func() *messages.CopyReport = v.Best
}

var _ func(from io.Reader) ([]*cluster_audit.Receipt, error) = cluster.ReadReceipts

const _ = cluster.RebalanceAuto
const _ = cluster.RebalanceManual

func _(v *cluster.RecoverPlan) {
	var _ *string = &v.ClusterID
	var _ **messages.Table = &v.Table
	var _ *[]string = &v.Asked
	var _ *[]cluster.LostNode = &v.Lost
	var _ *[]cluster.PartitionRecovery = &v.Partitions
	var _ *[]string = &v.Obstacles
	var _ *string = &v.Confirm
}
func _(v *cluster.RestoreConfig) {
	var _ *string = &v.Path
	var _ *int = &v.Parallel
	var _ *time.Duration = &v.Patience
	var _ *bool = &v.Check
}
func _(v *cluster.Restored) {
	var _ **messages.BackupManifest = &v.Manifest
	var _ *uint64 = &v.Rows
	var _ *uint64 = &v.Bytes
	var _ *bool = &v.Resumed
	var _ *time.Duration = &v.Took
}

var _ func(ctx context.Context, cfg cluster.Config) (*cluster.Node, error) = cluster.Start
var _ func(ctx context.Context, n int, cfg cluster.Config) (*cluster.Local, error) = cluster.StartLocal

func _(v *cluster.TroubleError) {
	var _ *string = &v.Address
	var _ *cluster_api.Problem = &v.Problem
	var _ func() string = v.Error
}
func _(v *cluster.Unrest) {
	var _ *[]cluster.LinkUnrest = &v.Links
	var _ *bool = &v.DiskFull
	var _ *bool = &v.DiskFailing
	var _ *int64 = &v.DiskSlowMs
	var _ *int64 = &v.ClockOffsetMs
	var _ *int64 = &v.ClockDriftPPM
	var _ *int64 = &v.ForMs
	var _ *int64 = &v.Number
}

var _ func(d time.Duration) cluster.ClientOption = cluster.WithCallTimeout
var _ func(l *log_slog.Logger) cluster.ClientOption = cluster.WithClientLogger
var _ func(c *crypto_tls.Config) cluster.ClientOption = cluster.WithClientTLS
var _ func() cluster.ClientOption = cluster.WithFailFast
