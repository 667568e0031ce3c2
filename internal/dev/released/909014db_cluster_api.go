// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
	encoding_json "encoding/json"
	github_com_prometheus_client_golang_prometheus "github.com/prometheus/client_golang/prometheus"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_access "github.com/ringmaster/ringmaster/cluster/access"
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
	log_slog "log/slog"
	net "net"
	net_http "net/http"
	time "time"
)

func _(v *cluster_api.AccessView) {
	var _ *string = &v.Mode
	var _ *string = &v.Name
	var _ *[]string = &v.Roles
	var _ *[]string = &v.Kinds
	var _ *[]string = &v.Methods
	var _ *[]string = &v.Keys
	var _ *[]string = &v.KeyPrefixes
	var _ = &v.Grants
	var _ *map[string][]string = &v.Claims
	var _ *[]string = &v.Permissions
}
func _(v *cluster_api.Config) {
	var _ *cluster_api.Engine = &v.Engine
	var _ **github_com_prometheus_client_golang_prometheus.Registry = &v.Registry
	var _ **log_slog.Logger = &v.Logger
	var _ **crypto_tls.Config = &v.TLS
	var _ **cluster_access.Policy = &v.Access
	var _ *bool = &v.RequireCertificate
	var _ **cluster_access.AuditLog = &v.Audit
	var _ *[]string = &v.AllowOrigins
	var _ *[]string = &v.Hosts
	var _ *net_http.RoundTripper = &v.Forward
	var _ = &v.Sampler
	var _ *string = &v.Release
	var _ = &v.Relay
	var _ *bool = &v.AwaitRestore
	var _ *net_http.Handler = &v.Chaos
	var _ *bool = &v.TrustCallers
	var _ *cluster_api.Tracer = &v.Tracer
	var _ *map[string]net_http.Handler = &v.Routes
	var _ *cluster_api.NodeFaults = &v.NodeFaults
	var _ *cluster_api.Limits = &v.Limits
	var _ *func() float64 = &v.MemoryShare
	var _ *cluster_api.Operations = &v.Operations
	var _ *cluster_api.Dashboard = &v.Dashboard
	var _ *net_http.Handler = &v.Pages
	var _ *func(ctx context.Context, partition uint64, id actors.ActorID, before uint64, limit int) (*cluster_api.TurnPage, error) = &v.Turns
	var _ *func() []cluster_api.MastershipChange = &v.Masterships
	var _ *func(ctx context.Context, q cluster_api.TimelineQuery) (events []cluster_api.TimelineEvent, missing []string) = &v.Timeline
	var _ *func(ctx context.Context, q cluster_api.TaskQuery) (*cluster_api.TasksView, error) = &v.Tasks
	var _ *func(ctx context.Context, m *messages.FinalizeUpgradeRequest) (*messages.RingChange, error) = &v.Finalize
	var _ *func(ctx context.Context, m *messages.PauseWorkRequest) (*messages.RingChange, error) = &v.PauseWork
}
func _(v *cluster_api.KindView) {
	var _ *string = &v.Kind
	var _ *uint64 = &v.Version
	var _ *string = &v.State
	var _ = &v.Methods
	var _ *[]string = &v.Tasks
	var _ = &v.Schedules
	var _ *string = &v.ExpireAfter
	var _ *string = &v.Join
	var _ *[]string = &v.Broadcasts
	var _ *[]string = &v.PublicEvents
}
func _(v *cluster_api.Limits) {
	var _ *int = &v.BodyBytes
	var _ *int = &v.CallBytes
	var _ *int = &v.RequestBytes
	var _ *int = &v.HeaderBytes
	var _ *int = &v.IdempotencyKeyBytes
	var _ *time.Duration = &v.HeaderTimeout
	var _ *time.Duration = &v.BodyTimeout
	var _ *time.Duration = &v.WriteTimeout
	var _ *time.Duration = &v.IdleTimeout
	var _ *int = &v.IdleConnectionBytes
	var _ *time.Duration = &v.CallTimeout
	var _ *time.Duration = &v.CallTimeoutMax
	var _ *time.Duration = &v.StatusTimeout
	var _ *int = &v.LinkCalls
	var _ *int = &v.LinkBytes
	var _ *int = &v.LinkFrameBytes
	var _ *int = &v.LinkUnread
	var _ *time.Duration = &v.LinkIdle
	var _ *int = &v.Links
	var _ *int = &v.BatchCalls
	var _ *int = &v.BatchBytes
	var _ *int = &v.CallStreams
	var _ *int = &v.Watches
	var _ *int = &v.WatchBytes
	var _ *time.Duration = &v.WatchWait
	var _ *time.Duration = &v.Heartbeat
	var _ *int = &v.LiveQueries
	var _ *int = &v.LiveQueryHeap
	var _ *int = &v.LiveQueryBytes
	var _ *time.Duration = &v.WaitTimeoutMax
	var _ *int = &v.UserRate
	var _ *int = &v.UserStreams
	var _ *time.Duration = &v.BackupIdle
	var _ *int = &v.RestoreChunkBytes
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
func _(v *cluster_api.MemberStatus) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *string = &v.Zone
	var _ *string = &v.State
	var _ *time.Time = &v.Since
	var _ *bool = &v.Self
	var _ *bool = &v.Linked
	var _ *float64 = &v.RTTMillis
	var _ *int64 = &v.ClockAheadMillis
	var _ *string = &v.APIAddress
	var _ *string = &v.PeerAddress
	var _ *string = &v.GossipAddress
	var _ *string = &v.Version
	var _ *string = &v.Release
	var _ *uint64 = &v.Boot
	var _ *int = &v.Masters
	var _ *int = &v.Copies
	var _ *int = &v.Arriving
	var _ *int = &v.Leaving
	var _ *uint32 = &v.Weight
	var _ *uint32 = &v.Level
	var _ *string = &v.Standing
	var _ *time.Time = &v.StandingSince
	var _ *string = &v.StandingReason
	var _ func() string = v.ClockText
}
func _(v *cluster_api.NodeReport) {
	var _ = &v.Status
	var _ = &v.Calls
	var _ = &v.Tasks
	var _ = &v.Turns
	var _ *int = &v.Sockets
	var _ *int = &v.Memberships
	var _ = &v.Fsync
	var _ *uint64 = &v.MemoryBytes
	var _ *uint64 = &v.Revision
}
func _(v *cluster_api.Server) {
	var _ func() []cluster_api.CallStats = v.CallStats
	var _ func() error = v.Close
	var _ func() (open int, memberships int) = v.Connections
	var _ func(ctx context.Context, from string, emit func(e cluster_api.RingEventView, more bool)) error = v.FollowRingEvents
	var _ func(route string, h net_http.Handler) net_http.Handler = v.Guarded
	var _ func(r *net_http.Request) bool = v.MayView
	var _ func(l net.Listener) error = v.Serve
	var _ func(w net_http.ResponseWriter, r *net_http.Request) = v.ServeHTTP
	var _ func(ctx context.Context) error = v.Shutdown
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
func _(v *cluster_api.TimelineEvent) {
	var _ *time.Time = &v.Time
	var _ *string = &v.Type
	var _ *string = &v.Level
	var _ **uint64 = &v.Partition
	var _ *string = &v.Node
	var _ *uint64 = &v.Others
	var _ *string = &v.Text
	var _ *string = &v.Repair
	var _ *bool = &v.Notable
}
func _(v *cluster_api.TurnView) {
	var _ *uint64 = &v.Index
	var _ *uint64 = &v.Term
	var _ *time.Time = &v.Time
	var _ *string = &v.Cause
	var _ *string = &v.Method
	var _ *string = &v.Release
	var _ *string = &v.Caller
	var _ *string = &v.From
	var _ *string = &v.Timer
	var _ *string = &v.Result
	var _ *string = &v.Message
	var _ **float64 = &v.DurationMillis
	var _ *encoding_json.RawMessage = &v.Reply
	var _ *uint64 = &v.Version
	var _ *int = &v.Events
	var _ *int = &v.Sends
	var _ *int = &v.Tasks
	var _ *[]string = &v.Interactions
	var _ *string = &v.Repair
	var _ = &v.Transaction
	var _ = &v.Changes
	var _ *int = &v.MoreChanges
	var _ *encoding_json.RawMessage = &v.State
	var _ *string = &v.Note
}
