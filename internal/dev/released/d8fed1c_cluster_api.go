// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
	encoding_json "encoding/json"
	github_com_prometheus_client_golang_prometheus "github.com/prometheus/client_golang/prometheus"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_access "github.com/ringmaster/ringmaster/cluster/access"
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
	cluster_client_directory "github.com/ringmaster/ringmaster/cluster/client/directory"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
	log_slog "log/slog"
	net "net"
	net_http "net/http"
	time "time"
)

const _ = cluster_api.AccessFilePath
const _ = cluster_api.AccessOpen
const _ = cluster_api.AccessRoles

func _(v *cluster_api.AccessView) {
	var _ *string = &v.Mode
	var _ *string = &v.Name
	var _ *[]string = &v.Roles
	var _ *[]string = &v.Kinds
	var _ *[]string = &v.Methods
	var _ *[]string = &v.Permissions
}
func _(v *cluster_api.ActorView) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *uint64 = &v.Partition
	var _ *uint64 = &v.Version
	var _ *uint64 = &v.BehaviorVersion
	var _ *int = &v.StateBytes
	var _ *encoding_json.RawMessage = &v.State
	var _ *string = &v.Payload
	var _ *string = &v.Note
	var _ *[]cluster_api.TimerView = &v.Timers
	var _ *[]cluster_api.BucketView = &v.Buckets
	var _ *[]cluster_api.SendView = &v.Sends
	var _ *uint64 = &v.SendsTotal
}
func _(v *cluster_api.AuditView) {
	var _ *string = &v.Node
	var _ *[]cluster_access.Entry = &v.Entries
}
func _(v *cluster_api.CallStats) {
	var _ *string = &v.Kind
	var _ *string = &v.Method
	var _ *bool = &v.Query
	var _ *map[string]uint64 = &v.Results
	var _ *int64 = &v.InFlight
	var _ *cluster_api.Histogram = &v.Seconds
}
func _(v *cluster_api.CancelView) {
	var _ *string = &v.Node
	var _ *string = &v.ID
	var _ *uint64 = &v.Epoch
	var _ *int = &v.UnderWay
}
func _(v *cluster_api.CertificateStatus) {
	var _ *string = &v.Certificate
	var _ *string = &v.Subject
	var _ *string = &v.Issuer
	var _ *time.Time = &v.Expires
	var _ *string = &v.Warning
}

const _ = cluster_api.ClockTolerance
const _ = cluster_api.CodeUnauthenticated

func _(v *cluster_api.Config) {
	var _ *cluster_api.Engine = &v.Engine
	var _ **github_com_prometheus_client_golang_prometheus.Registry = &v.Registry
	var _ **log_slog.Logger = &v.Logger
	var _ **crypto_tls.Config = &v.TLS
	var _ **cluster_access.Policy = &v.Access
	var _ **cluster_access.AuditLog = &v.Audit
	var _ *[]string = &v.AllowOrigins
	var _ *[]string = &v.Hosts
	var _ *net_http.RoundTripper = &v.Forward
	var _ *net_http.Handler = &v.Chaos
	var _ *cluster_api.Tracer = &v.Tracer
	var _ *map[string]net_http.Handler = &v.Routes
	var _ *cluster_api.NodeFaults = &v.NodeFaults
	var _ *cluster_api.Limits = &v.Limits
	var _ *cluster_api.Operations = &v.Operations
	var _ *cluster_api.Dashboard = &v.Dashboard
	var _ *net_http.Handler = &v.Pages
	var _ *func(ctx context.Context, partition uint64, id actors.ActorID, before uint64, limit int) (*cluster_api.TurnPage, error) = &v.Turns
	var _ *func() []cluster_api.MastershipChange = &v.Masterships
	var _ *func(ctx context.Context, q cluster_api.TimelineQuery) (events []cluster_api.TimelineEvent, missing []string) = &v.Timeline
	var _ *func(ctx context.Context, m *messages.FinalizeUpgradeRequest) (*messages.RingChange, error) = &v.Finalize
}
func _(v *cluster_api.CountView) {
	var _ *string = &v.Kind
	var _ *string = &v.Prefix
	var _ *uint64 = &v.Count
	var _ *cluster_api.LookupView = &v.LookupView
}
func _(v cluster_api.Dashboard) {
	var _ func(ctx context.Context) (*cluster_api.NodeReport, error) = v.Report
	var _ func(lastEventID string) (messages <-chan []byte, stop func()) = v.Watch
	var _ cluster_api.Dashboard = interface {
		Report(ctx context.Context) (*cluster_api.NodeReport, error)
		Watch(lastEventID string) (messages <-chan []byte, stop func())
	}(nil)
}

const _ = cluster_api.DashboardNodePath
const _ = cluster_api.Degraded

var _ func() []cluster_api.ErrorInfo = cluster_api.ErrorCatalog
var _ func(code string, missing bool) string = cluster_api.ErrorID

const _ = cluster_api.ErrorIDAddressInUse
const _ = cluster_api.ErrorIDCheckFailed
const _ = cluster_api.ErrorIDConfig
const _ = cluster_api.ErrorIDConflict
const _ = cluster_api.ErrorIDCorruptData
const _ = cluster_api.ErrorIDDirectoryAccess
const _ = cluster_api.ErrorIDDirectoryInUse
const _ = cluster_api.ErrorIDDisk
const _ = cluster_api.ErrorIDDiskFull
const _ = cluster_api.ErrorIDDuplicateIdentity
const _ = cluster_api.ErrorIDFailed
const _ = cluster_api.ErrorIDFenced
const _ = cluster_api.ErrorIDForbidden
const _ = cluster_api.ErrorIDForeignDirectory
const _ = cluster_api.ErrorIDGossipKey
const _ = cluster_api.ErrorIDHTTPMethod
const _ = cluster_api.ErrorIDIndexNotReady
const _ = cluster_api.ErrorIDInternal
const _ = cluster_api.ErrorIDInvalid
const _ = cluster_api.ErrorIDNameNotFound
const _ = cluster_api.ErrorIDNameTaken
const _ = cluster_api.ErrorIDNewerData
const _ = cluster_api.ErrorIDNoMajority
const _ = cluster_api.ErrorIDNotFound
const _ = cluster_api.ErrorIDNotReady
const _ = cluster_api.ErrorIDOther
const _ = cluster_api.ErrorIDOtherCluster
const _ = cluster_api.ErrorIDOutcomeUnknown
const _ = cluster_api.ErrorIDOverloaded
const _ = cluster_api.ErrorIDRejected
const _ = cluster_api.ErrorIDSessionExpired
const _ = cluster_api.ErrorIDTimeout
const _ = cluster_api.ErrorIDTooLarge
const _ = cluster_api.ErrorIDUnauthenticated
const _ = cluster_api.ErrorIDUnavailable
const _ = cluster_api.ErrorIDUnreachable
const _ = cluster_api.ErrorIDUsage

func _(v *cluster_api.ErrorInfo) {
	var _ *string = &v.ID
	var _ *string = &v.Title
	var _ *string = &v.Cause
	var _ *[]string = &v.Next
}

var _ func(e *messages.EventRow) encoding_json.RawMessage = cluster_api.EventJSON

func _(v *cluster_api.FailingActor) {
	var _ *string = &v.Actor
	var _ *uint32 = &v.Panics
	var _ *uint32 = &v.Overstays
	var _ *uint32 = &v.Quarantined
	var _ *string = &v.Reason
	var _ *uint64 = &v.AgoMillis
	var _ *uint64 = &v.RestsMillis
	var _ *string = &v.Stack
}

const _ = cluster_api.FaultHeal
const _ = cluster_api.FaultIsolate
const _ = cluster_api.FaultPause
const _ = cluster_api.FaultSlow
const _ = cluster_api.FaultStop
const _ = cluster_api.FinalizePath

var _ func(d time.Duration) string = cluster_api.FormatDuration

const _ = cluster_api.Forming

func _(v *cluster_api.HandlerStatus) {
	var _ *string = &v.Kind
	var _ *string = &v.Method
	var _ *int64 = &v.Turns
	var _ *float64 = &v.MeanMillis
}

const _ = cluster_api.HeaderCode
const _ = cluster_api.HeaderOutcome
const _ = cluster_api.HeaderRejection

var _ func(v *messages.ClusterHealth, table *messages.Table) *cluster_api.HealthStatus = cluster_api.HealthOf

func _(v *cluster_api.HealthStatus) {
	var _ *uint64 = &v.Epoch
	var _ *int = &v.CanLose
	var _ *[]cluster_api.PartitionHealth = &v.Partitions
	var _ *[]cluster_api.MemberHealth = &v.Members
	var _ *[]string = &v.Removable
}

const _ = cluster_api.Healthy

func _(v *cluster_api.Histogram) {
	var _ *[]float64 = &v.Bounds
	var _ *[]uint64 = &v.Counts
	var _ *uint64 = &v.Count
	var _ *float64 = &v.Sum
}
func _(v *cluster_api.HistoryView) {
	var _ *string = &v.Node
	var _ *string = &v.Actor
	var _ *uint64 = &v.Partition
	var _ *[]cluster_api.TurnView = &v.Turns
	var _ *cluster_api.LogBegins = &v.LogBegins
	var _ *uint64 = &v.Next
}
func _(v *cluster_api.IndexedValues) {
	var _ *[]string = &v.Values
}

const _ = cluster_api.IndexesPath

func _(v *cluster_api.IndexesView) {
	var _ *[]cluster_client_directory.Index = &v.Indexes
}
func _(v *cluster_api.InjectView) {
	var _ *string = &v.Node
	var _ *string = &v.Member
	var _ *string = &v.Fault
	var _ *string = &v.Message
	var _ *string = &v.Command
}

var _ func(value any) ([]byte, error) = cluster_api.JSONText

func _(v cluster_api.KindFinder) {
	var _ func(kind string) []string = v.NodesWith
	var _ cluster_api.KindFinder = interface {
		NodesWith(kind string) []string
	}(nil)
}

const _ = cluster_api.LevelError
const _ = cluster_api.LevelInfo
const _ = cluster_api.LevelOK
const _ = cluster_api.LevelWarning

func _(v *cluster_api.Limits) {
	var _ *int = &v.BodyBytes
	var _ *int = &v.HeaderBytes
	var _ *int = &v.IdempotencyKeyBytes
	var _ *time.Duration = &v.HeaderTimeout
	var _ *time.Duration = &v.BodyTimeout
	var _ *time.Duration = &v.WriteTimeout
	var _ *time.Duration = &v.IdleTimeout
	var _ *time.Duration = &v.CallTimeout
	var _ *time.Duration = &v.CallTimeoutMax
	var _ *time.Duration = &v.StatusTimeout
	var _ *int = &v.LinkCalls
	var _ *int = &v.LinkBytes
	var _ *int = &v.LinkFrameBytes
	var _ *int = &v.LinkUnread
	var _ *time.Duration = &v.LinkIdle
	var _ *int = &v.Links
	var _ *int = &v.Watches
	var _ *time.Duration = &v.WatchWait
	var _ *time.Duration = &v.Heartbeat
	var _ *time.Duration = &v.BackupIdle
	var _ *int = &v.RestoreChunkBytes
}
func _(v *cluster_api.ListView) {
	var _ *string = &v.Kind
	var _ *[]cluster_api.ListedView = &v.Actors
	var _ *string = &v.Next
	var _ *cluster_api.LookupView = &v.LookupView
}
func _(v *cluster_api.ListedView) {
	var _ *string = &v.Key
	var _ *uint64 = &v.Version
	var _ *uint64 = &v.StateBytes
	var _ *uint64 = &v.BehaviorVersion
	var _ **cluster_api.IndexedValues = &v.IndexedValues
}
func _(v *cluster_api.Listing) {
	var _ *actors.ListPage = &v.ListPage
	var _ *uint64 = &v.Count
	var _ *uint32 = &v.LagMillis
	var _ *string = &v.Index
}
func _(v *cluster_api.LogBegins) {
	var _ *uint64 = &v.Index
	var _ *time.Time = &v.Time
}
func _(v *cluster_api.LoggedTurn) {
	var _ **messages.Turn = &v.Turn
	var _ *uint64 = &v.Index
	var _ *uint64 = &v.Term
	var _ *time.Time = &v.Time
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint64 = v.GetBehaviorVersion
	var _ func() []*messages.BucketWrite = v.GetBuckets
	var _ func() string = v.GetCaller
	var _ func() *messages.Cause = v.GetCause
	var _ func() uint64 = v.GetContent
	var _ func() uint64 = v.GetDigest
	var _ func() uint32 = v.GetDurationUs
	var _ func() []*messages.Emitted = v.GetEvents
	var _ func() bool = v.GetFenced
	var _ func() string = v.GetKey
	var _ func() string = v.GetKind
	var _ func() string = v.GetMethod
	var _ func() uint32 = v.GetOffset
	var _ func() *messages.Rejection = v.GetRejection
	var _ func() []byte = v.GetReply
	var _ func() *messages.RequestID = v.GetRequest
	var _ func() []*messages.Send = v.GetSends
	var _ func() *messages.StateChange = v.GetState
	var _ func() []*messages.TimerChange = v.GetTimers
	var _ func() uint64 = v.GetVersion
	var _ func() []*messages.Work = v.GetWorks
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *cluster_api.LookupView) {
	var _ *string = &v.Index
	var _ *int64 = &v.MaxAgeMillis
}
func _(v *cluster_api.MastershipChange) {
	var _ *time.Time = &v.Time
	var _ *uint64 = &v.Partition
	var _ *string = &v.From
	var _ *string = &v.To
}

const _ = cluster_api.MastershipsPath

func _(v *cluster_api.MastershipsView) {
	var _ *string = &v.Node
	var _ *[]cluster_api.MastershipChange = &v.Changes
}
func _(v *cluster_api.MemberHealth) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *bool = &v.Silent
	var _ *int = &v.Missing
	var _ *int = &v.Coming
	var _ *[]string = &v.Unreachable
	var _ *bool = &v.Replaced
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
func _(v *cluster_api.MoveView) {
	var _ *uint64 = &v.Group
	var _ *uint64 = &v.Partition
	var _ *[]string = &v.From
	var _ *[]string = &v.To
	var _ *[]string = &v.Added
	var _ *[]string = &v.Removed
	var _ *string = &v.Reason
	var _ *string = &v.Step
	var _ *int = &v.Percent
	var _ *time.Time = &v.Since
	var _ *[]cluster_api.CopyStatus = &v.Copying
}

var _ func(events []cluster_api.TimelineEvent, limit int) []cluster_api.TimelineEvent = cluster_api.NewestFirst

func _(v *cluster_api.NodeFault) {
	var _ *string = &v.Node
	var _ *string = &v.Fault
}
func _(v cluster_api.NodeFaults) {
	var _ func(ctx context.Context) []cluster_api.NodeFault = v.Faults
	var _ func(ctx context.Context, member string, fault string, duration time.Duration, delay time.Duration, authorization string) error = v.Inject
	var _ cluster_api.NodeFaults = interface {
		Faults(ctx context.Context) []cluster_api.NodeFault
		Inject(ctx context.Context, member string, fault string, duration time.Duration, delay time.Duration, authorization string) error
	}(nil)
}
func _(v *cluster_api.NodeFaultsView) {
	var _ *[]cluster_api.NodeFault = &v.Nodes
}
func _(v *cluster_api.NodeReport) {
	var _ **cluster_api.Status = &v.Status
	var _ *[]cluster_api.CallStats = &v.Calls
	var _ *cluster_api.Histogram = &v.Fsync
	var _ *uint64 = &v.MemoryBytes
	var _ *uint64 = &v.Revision
}

const _ = cluster_api.OpenDrained
const _ = cluster_api.OpenLeaving
const _ = cluster_api.OpenPlan
const _ = cluster_api.OpenQuarantined
const _ = cluster_api.OpenRecovery
const _ = cluster_api.OpenRestore

func _(v *cluster_api.OpenState) {
	var _ *string = &v.Kind
	var _ *string = &v.Node
	var _ *string = &v.Text
	var _ *time.Time = &v.Since
	var _ *[]string = &v.EndedBy
}

var _ func(table *messages.Table, partitions []cluster_api.PartitionStatus) []cluster_api.OpenState = cluster_api.OpenStates
var _ func(text string) (time.Duration, error) = cluster_api.ParseDuration
var _ func(body []byte, into any) error = cluster_api.ParseJSON
var _ func(text string) (string, error) = cluster_api.ParseOrigin

func _(v *cluster_api.PartitionHealth) {
	var _ *uint64 = &v.ID
	var _ *string = &v.Master
	var _ *int = &v.Current
	var _ *int = &v.Wanted
	var _ *[]string = &v.Lacking
	var _ *int = &v.CanLose
}
func _(v *cluster_api.PartitionStatus) {
	var _ *uint64 = &v.ID
	var _ *uint64 = &v.Group
	var _ *uint64 = &v.Term
	var _ *string = &v.Role
	var _ *string = &v.Master
	var _ *string = &v.MasterID
	var _ *uint64 = &v.Commit
	var _ *uint64 = &v.Applied
	var _ *[]string = &v.Replicas
	var _ *string = &v.Failure
	var _ *bool = &v.Recovered
	var _ *uint64 = &v.LiveActors
	var _ *uint64 = &v.SendsWaiting
	var _ *uint64 = &v.WorksOpen
	var _ *[]cluster_api.FailingActor = &v.Troubled
	var _ *string = &v.Outdated
	var _ *[]string = &v.Target
	var _ *string = &v.MoveReason
	var _ *time.Time = &v.MoveSince
	var _ *uint64 = &v.Bytes
	var _ *[]string = &v.Voters
	var _ *[]string = &v.Outgoing
	var _ *[]string = &v.Learners
	var _ *[]cluster_api.CopyStatus = &v.Copying
	var _ *uint64 = &v.Turns
	var _ *uint64 = &v.Reads
	var _ *float64 = &v.CallsPerSec
}
func _(v *cluster_api.Peers) {
	var _ *net_http.RoundTripper = &v.Transport
	var _ *bool = &v.Secure
	var _ func(ctx context.Context, address string, path string, into any) error = v.Get
}
func _(v *cluster_api.Questions) {
	var _ *func(ctx context.Context, c *messages.Call) *messages.Reply = &v.Ask
	var _ *func() uint32 = &v.Partitions
	var _ func(ctx context.Context, id actors.ActorID, fresh cluster_client_directory.Freshness, timeout time.Duration) (*messages.ActorState, *messages.Reply, error) = v.Actor
	var _ func(ctx context.Context, q actors.ListQuery, count bool, timeout time.Duration) (*cluster_client_directory.Listing, error) = v.Find
	var _ func(ctx context.Context, kind string, timeout time.Duration) ([]cluster_client_directory.Index, error) = v.Indexes
	var _ func(ctx context.Context, ask *messages.ListActors, fresh cluster_client_directory.Freshness, timeout time.Duration) (*cluster_client_directory.Listing, error) = v.List
	var _ func(ctx context.Context, id actors.ActorID, request *messages.RequestID, age time.Duration, timeout time.Duration) (*messages.OutcomeOf, *messages.Reply, error) = v.Outcome
	var _ func(ctx context.Context, id actors.ActorID, from actors.Position, timeout time.Duration, visit func(e *messages.EventRow, at actors.Position) bool) (*cluster_client_directory.History, error) = v.ReadHistory
	var _ func(ctx context.Context, w cluster_client_directory.WatchRequest, emit func(*cluster_client_directory.WatchItem) error) error = v.Watch
}

var _ func(w net_http.ResponseWriter, r *net_http.Request, into any) error = cluster_api.ReadJSON
var _ func(w net_http.ResponseWriter, value any, err error) = cluster_api.Respond

func _(v *cluster_api.RingEventView) {
	var _ *string = &v.Position
	var _ *time.Time = &v.Time
	var _ *string = &v.Type
	var _ *uint64 = &v.Epoch
	var _ **uint64 = &v.Partition
	var _ *uint64 = &v.Others
	var _ *string = &v.Node
	var _ *string = &v.Text
	var _ func() cluster_api.TimelineEvent = v.InTimeline
}
func _(v *cluster_api.RouteError) {
	var _ *int = &v.Status
	var _ *string = &v.Code
	var _ *string = &v.Message
	var _ func() string = v.Error
}

var _ func(next net_http.Handler) net_http.Handler = cluster_api.SameOriginOnly
var _ func(b *actors.Behavior) *cluster_api.SchemaView = cluster_api.Schema

func _(v *cluster_api.SchemaField) {
	var _ *string = &v.Name
	var _ *string = &v.Type
	var _ *string = &v.JSON
	var _ *string = &v.Message
	var _ *string = &v.Enum
	var _ *string = &v.WellKnown
	var _ *bool = &v.Repeated
	var _ *string = &v.MapKey
	var _ *string = &v.OneOf
	var _ *bool = &v.Optional
}
func _(v *cluster_api.SchemaMessage) {
	var _ *[]cluster_api.SchemaField = &v.Fields
}
func _(v *cluster_api.SchemaMethod) {
	var _ *string = &v.Name
	var _ *bool = &v.Query
	var _ *bool = &v.Internal
	var _ *string = &v.Request
	var _ *string = &v.Reply
	var _ *string = &v.GoRequest
}
func _(v *cluster_api.SchemaView) {
	var _ *string = &v.Kind
	var _ *uint64 = &v.Version
	var _ *string = &v.State
	var _ *[]cluster_api.SchemaMethod = &v.Methods
	var _ *map[string]cluster_api.SchemaMessage = &v.Messages
	var _ *map[string][]string = &v.Enums
}
func _(v *cluster_api.SendView) {
	var _ *string = &v.To
	var _ *string = &v.Method
	var _ *time.Time = &v.Since
	var _ *uint32 = &v.Attempts
	var _ *string = &v.Error
}
func _(v *cluster_api.Server) {
	var _ func() []cluster_api.CallStats = v.CallStats
	var _ func() error = v.Close
	var _ func(ctx context.Context, from string, emit func(e cluster_api.RingEventView, more bool)) error = v.FollowRingEvents
	var _ func(route string, h net_http.Handler) net_http.Handler = v.Guarded
	var _ func(r *net_http.Request) bool = v.MayView
	var _ func(l net.Listener) error = v.Serve
	var _ func(w net_http.ResponseWriter, r *net_http.Request) = v.ServeHTTP
	var _ func(ctx context.Context) error = v.Shutdown
}
func _(v *cluster_api.StakeView) {
	var _ *string = &v.Stake
	var _ *string = &v.Command
}
func _(v *cluster_api.StandView) {
	var _ *string = &v.Node
	var _ *string = &v.Member
	var _ *string = &v.NodeID
	var _ *string = &v.Standing
	var _ *bool = &v.Changed
	var _ *uint64 = &v.Epoch
	var _ *int = &v.Masters
	var _ *int = &v.Copies
	var _ *string = &v.Message
}
func _(v *cluster_api.Status) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *string = &v.ClusterID
	var _ *string = &v.Version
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
	var _ *[]cluster_api.CertificateStatus = &v.Certificates
	var _ *int = &v.MissingReplicas
	var _ *string = &v.Lacks
	var _ **cluster_api.HealthStatus = &v.Health
	var _ **cluster_api.Verdict = &v.Cluster
	var _ *string = &v.Access
	var _ *string = &v.AccessProblem
	var _ *[]string = &v.Kinds
	var _ *uint32 = &v.Level
	var _ *string = &v.Rebalance
	var _ *int64 = &v.ReplaceAfterMillis
	var _ *int = &v.Coordinators
	var _ *[]cluster_api.SupervisedStatus = &v.Supervised
	var _ *[]cluster_api.HandlerStatus = &v.Handlers
	var _ *cluster_api.WorkersStatus = &v.Workers
	var _ *[]cluster_api.FormerStatus = &v.Former
	var _ **cluster_api.ApprovedStatus = &v.Approved
	var _ *[]cluster_api.OpenState = &v.OpenStates
	var _ *[]cluster_api.MemberStatus = &v.Members
	var _ *[]cluster_api.PartitionStatus = &v.Partitions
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
}

const _ = cluster_api.TimelinePath

func _(v *cluster_api.TimelineQuery) {
	var _ *string = &v.Node
	var _ **uint64 = &v.Partition
	var _ *bool = &v.Actions
}
func _(v *cluster_api.TimelineView) {
	var _ *string = &v.Node
	var _ *[]cluster_api.TimelineEvent = &v.Events
	var _ *bool = &v.More
	var _ *[]string = &v.Notes
}
func _(v *cluster_api.TimerView) {
	var _ *string = &v.Name
	var _ *time.Time = &v.Due
	var _ *string = &v.Method
	var _ *string = &v.Every
	var _ *string = &v.Cron
	var _ *string = &v.Zone
	var _ *uint32 = &v.MissedMax
	var _ *string = &v.Policy
	var _ *encoding_json.RawMessage = &v.Request
}
func _(v cluster_api.Tracer) {
	var _ func(h net_http.Header) *messages.TraceContext = v.Extract
	var _ func(c *messages.TraceContext, h net_http.Header) = v.Inject
	var _ func(caller *messages.TraceContext, kind actors.SpanKind, name string, attributes ...any) actors.TraceSpan = v.StartSpan
	var _ cluster_api.Tracer = interface {
		Extract(h net_http.Header) *messages.TraceContext
		Inject(c *messages.TraceContext, h net_http.Header)
		StartSpan(caller *messages.TraceContext, kind actors.SpanKind, name string, attributes ...any) actors.TraceSpan
	}(nil)
}
func _(v *cluster_api.TroubledActor) {
	var _ *string = &v.Actor
	var _ *uint32 = &v.Panics
	var _ *uint32 = &v.Overstays
	var _ *uint32 = &v.Quarantined
	var _ *string = &v.Reason
	var _ *uint64 = &v.AgoMillis
	var _ *uint64 = &v.RestsMillis
	var _ *string = &v.Stack
}

var _ func() []cluster_api.ErrorInfo = cluster_api.Troubles

func _(v *cluster_api.TurnPage) {
	var _ *[]cluster_api.LoggedTurn = &v.Turns
	var _ *uint64 = &v.Begins
	var _ *time.Time = &v.BeginsAt
	var _ *uint64 = &v.Next
}
func _(v *cluster_api.TurnView) {
	var _ *uint64 = &v.Index
	var _ *uint64 = &v.Term
	var _ *time.Time = &v.Time
	var _ *string = &v.Cause
	var _ *string = &v.Method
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
}

const _ = cluster_api.Unavailable
const _ = cluster_api.UpgradeFinalizing

func _(v *cluster_api.UpgradeMember) {
	var _ *string = &v.Name
	var _ *string = &v.Version
	var _ *uint32 = &v.Level
	var _ *uint32 = &v.NewestLevel
}

const _ = cluster_api.UpgradeMixed
const _ = cluster_api.UpgradeNone
const _ = cluster_api.UpgradeOpen
const _ = cluster_api.UpgradePath

func _(v *cluster_api.UpgradeView) {
	var _ *string = &v.Node
	var _ *uint64 = &v.Epoch
	var _ *string = &v.State
	var _ *uint32 = &v.Level
	var _ *uint32 = &v.NewestLevel
	var _ *int64 = &v.WaitedMillis
	var _ *[]cluster_api.UpgradeMember = &v.Members
	var _ *string = &v.Message
}
func _(v *cluster_api.Verdict) {
	var _ *string = &v.Word
	var _ *int = &v.CanLose
	var _ *string = &v.FailureTolerance
	var _ *[]string = &v.Reasons
	var _ *[]string = &v.Fixes
}
func _(v *cluster_api.WorkersStatus) {
	var _ *int = &v.Busy
	var _ *int = &v.Waiting
	var _ *float64 = &v.WaitMillis
}
