// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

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
	cluster_client "github.com/ringmaster/ringmaster/cluster/client"
	cluster_client_directory "github.com/ringmaster/ringmaster/cluster/client/directory"
	cluster_operator "github.com/ringmaster/ringmaster/cluster/operator"
	messages "github.com/ringmaster/ringmaster/messages"
	iter "iter"
	log_slog "log/slog"
	net_http "net/http"
	time "time"
)

func _(v *cluster.AbortedRestore) {
	var _ *string = &v.Backup
	var _ *int = &v.Emptied
}
func _(v *cluster.Client) {
	var _ func() = v.Close
	var _ func(ctx context.Context, kind string, prefix string) (uint64, error) = v.CountActors
	var _ func(ctx context.Context, id actors.ActorID) error = v.DeleteActor
	var _ func(call *messages.Call, done func(*messages.Reply)) = v.Go
	var _ func(ctx context.Context, kind string) ([]cluster_client_directory.Index, error) = v.Indexes
	var _ func(ctx context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ func(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error) = v.ListActors
	var _ func(ctx context.Context, r actors.Request) (*messages.OutcomeOf, error) = v.Outcome
	var _ func(ctx context.Context, id actors.ActorID) (*messages.ActorState, error) = v.ReadActor
	var _ func(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = v.WatchEvents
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
	var _ *string = &v.GossipAdvertise
	var _ *[]string = &v.AllowOrigins
	var _ **cluster_certs.Source = &v.Certificates
	var _ **crypto_tls.Config = &v.APITLS
	var _ **crypto_tls.Config = &v.PeerTLS
	var _ *[][]byte = &v.GossipKeys
	var _ *string = &v.GossipKeyFile
	var _ *string = &v.AccessFile
	var _ *string = &v.AuditLog
	var _ *bool = &v.Insecure
	var _ *actors_replica.Limits = &v.ReplicaLimits
	var _ *actors_coordinator.Limits = &v.CoordinatorLimits
	var _ *cluster_api.Limits = &v.APILimits
	var _ *int = &v.Works
	var _ *time.Duration = &v.DrainTimeout
	var _ *time.Duration = &v.TickInterval
	var _ *int = &v.MemTableBytes
	var _ *int = &v.CacheBytes
	var _ *time.Duration = &v.FinalizeAfter
	var _ *string = &v.TraceEndpoint
	var _ *float64 = &v.TraceSample
	var _ *bool = &v.TraceKeys
	var _ **cluster.EventListener = &v.EventListener
	var _ *string = &v.Version
	var _ **log_slog.Logger = &v.Logger
	var _ *bool = &v.AllowChaos
	var _ *time.Duration = &v.DebugClockOffset
	var _ *int64 = &v.DebugClockDrift
	var _ *actors_fault.Points = &v.Faults
	var _ func() (cluster.Config, error) = v.WithDefaults
}

const _ = cluster.DefaultFinalizeAfter
const _ = cluster.DefaultTraceSample

var _ func(ctx context.Context, addrs []string, opts ...cluster_client.Option) (*cluster_client.Client, error) = cluster.Dial

func _(v *cluster.EventListener) {
	var _ *func(cluster.NodeStartedInfo) = &v.NodeStarted
	var _ *func(cluster.MasterChangedInfo) = &v.MasterChanged
	var _ *func(cluster.PartitionUnavailableInfo) = &v.PartitionUnavailable
	var _ *func(cluster.PartitionAvailableInfo) = &v.PartitionAvailable
	var _ *func(cluster.MoveFinishedInfo) = &v.MoveFinished
	var _ *func(cluster.EventsDroppedInfo) = &v.EventsDropped
}
func _(v *cluster.EventsDroppedInfo) {
	var _ *string = &v.Node
	var _ *int = &v.Count
}
func _(v *cluster.InjectedFaults) {
	var _ *[]cluster.LinkFault = &v.Links
	var _ *bool = &v.DiskFull
	var _ *bool = &v.DiskFailing
	var _ *int64 = &v.DiskSlowMs
	var _ *int64 = &v.ClockOffsetMs
	var _ *int64 = &v.ClockDriftPPM
	var _ *bool = &v.Paused
	var _ *int64 = &v.ForMs
	var _ *int64 = &v.Number
}
func _(v *cluster.LinkFault) {
	var _ *string = &v.To
	var _ *bool = &v.Drop
	var _ *int64 = &v.LossPercent
	var _ *int64 = &v.DelayMs
	var _ *int64 = &v.JitterMs
	var _ *string = &v.Plane
}

var _ func(dir string) (int, error) = cluster.LocalNodes

func _(v *cluster.MasterChangedInfo) {
	var _ *string = &v.Node
	var _ *uint64 = &v.Partition
	var _ *string = &v.Master
	var _ *string = &v.Previous
}
func _(v *cluster.MoveFinishedInfo) {
	var _ *string = &v.Node
	var _ *uint64 = &v.Partition
	var _ *[]string = &v.From
	var _ *[]string = &v.To
}
func _(v *cluster.Node) {
	var _ func() string = v.Addr
	var _ func(h net_http.Handler) (net_http.Handler, *crypto_tls.Config) = v.AdminOnly
	var _ func() *cluster_client.Client = v.Client
	var _ func() bool = v.Clustered
	var _ func(ctx context.Context) error = v.Drain
	var _ func() <-chan error = v.Fatal
	var _ func() string = v.GossipAddr
	var _ func() string = v.ID
	var _ func() error = v.Kill
	var _ func() string = v.Name
	var _ func() (count int, replicas int) = v.Partitions
	var _ func() string = v.PeerAddr
	var _ func() <-chan struct{} = v.Ready
	var _ func() (changed bool, err error) = v.ReloadAccess
	var _ func() (changed bool, err error) = v.ReloadGossipKeys
	var _ func(ctx context.Context) error = v.Stop
	var _ func(ctx context.Context) (reasons []string, err error) = v.Unready
}
func _(v *cluster.NodeStartedInfo) {
	var _ *string = &v.Node
	var _ *string = &v.NodeID
	var _ *string = &v.Addr
}
func _(v *cluster.Operator) {
	var _ *[]string = &v.Addrs
	var _ **crypto_tls.Config = &v.TLS
	var _ *string = &v.Token
	var _ *string = &v.Program
	var _ *func(format string, args ...any) = &v.Say
	var _ func(ctx context.Context) (*cluster_operator.AbortedRestore, error) = v.AbortRestore
	var _ func(ctx context.Context, cfg cluster_operator.BackupConfig) (*messages.BackupManifest, error) = v.Backup
	var _ func() = v.Close
	var _ func(ctx context.Context) (*cluster_operator.RecoverPlan, error) = v.PlanRecovery
	var _ func(ctx context.Context, confirm string) (*cluster_operator.RecoverPlan, error) = v.Recover
	var _ func(ctx context.Context, cfg cluster_operator.RestoreConfig) (*cluster_operator.Restored, error) = v.Restore
}
func _(v *cluster.PartitionAvailableInfo) {
	var _ *string = &v.Node
	var _ *uint64 = &v.Partition
	var _ *string = &v.Master
	var _ *time.Duration = &v.Unavailable
}
func _(v *cluster.PartitionUnavailableInfo) {
	var _ *string = &v.Node
	var _ *uint64 = &v.Partition
	var _ *string = &v.Previous
}
func _(v *cluster.RecoverPlan) {
	var _ *string = &v.ClusterID
	var _ **messages.Table = &v.Table
	var _ *[]string = &v.Asked
	var _ *[]cluster_operator.LostNode = &v.Lost
	var _ *[]cluster_operator.PartitionRecovery = &v.Partitions
	var _ *[]string = &v.Obstacles
	var _ *string = &v.Confirm
}
func _(v *cluster.Unrest) {
	var _ *[]cluster.LinkFault = &v.Links
	var _ *bool = &v.DiskFull
	var _ *bool = &v.DiskFailing
	var _ *int64 = &v.DiskSlowMs
	var _ *int64 = &v.ClockOffsetMs
	var _ *int64 = &v.ClockDriftPPM
	var _ *bool = &v.Paused
	var _ *int64 = &v.ForMs
	var _ *int64 = &v.Number
}

var _ func(d time.Duration) cluster_client.Option = cluster.WithCallTimeout
var _ func(l *log_slog.Logger) cluster_client.Option = cluster.WithClientLogger
var _ func(c *crypto_tls.Config) cluster_client.Option = cluster.WithClientTLS
var _ func() cluster_client.Option = cluster.WithFailFast
