// Code generated from the exported API of f3d49df by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
	encoding_json "encoding/json"
	github_com_prometheus_client_golang_prometheus "github.com/prometheus/client_golang/prometheus"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
	messages "github.com/ringmaster/ringmaster/messages"
	io "io"
	log_slog "log/slog"
	net "net"
	net_http "net/http"
	time "time"
)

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
}

var _ func(buf []byte, c *messages.Call) ([]byte, error) = cluster_api.AppendCall
var _ func(buf []byte, r *messages.Reply) ([]byte, error) = cluster_api.AppendReply
var _ func(buf []byte, r *messages.Route) ([]byte, error) = cluster_api.AppendRoute

func _(v *cluster_api.ApplyView) {
	var _ *string = &v.Node
	var _ *string = &v.ID
	var _ *uint64 = &v.Epoch
	var _ *int = &v.Moving
	var _ *bool = &v.Already
}

var _ func(table *messages.Table) *cluster_api.ApprovedStatus = cluster_api.ApprovedOf

func _(v *cluster_api.ApprovedStatus) {
	var _ *string = &v.ID
	var _ *time.Time = &v.Since
	var _ *int = &v.Partitions
	var _ *int = &v.Waiting
}

const _ = cluster_api.BackupHoldPath
const _ = cluster_api.BackupReleasePath
const _ = cluster_api.BackupRowsPath

func _(v cluster_api.BackupView) {
	var _ func() error = v.Close
	var _ func() (*messages.BackupChunk, error) = v.Next
	var _ cluster_api.BackupView = interface {
		Close() error
		Next() (*messages.BackupChunk, error)
	}(nil)
}

var _ func(buf []byte) (out []byte, at int) = cluster_api.BeginFrame

func _(v *cluster_api.BucketView) {
	var _ *string = &v.Bucket
	var _ *uint64 = &v.Entries
	var _ *bool = &v.More
}

var _ func(r *messages.Reply) *messages.Reply = cluster_api.Checked

const _ = cluster_api.CodeForbidden
const _ = cluster_api.CodeInternal
const _ = cluster_api.CodeMethodNotAllowed
const _ = cluster_api.CodeNotReady
const _ = cluster_api.CodeTooLarge

func _(v *cluster_api.Config) {
	var _ *cluster_api.Engine = &v.Engine
	var _ **github_com_prometheus_client_golang_prometheus.Registry = &v.Registry
	var _ **log_slog.Logger = &v.Logger
	var _ **crypto_tls.Config = &v.TLS
	var _ *net_http.Handler = &v.Chaos
	var _ *cluster_api.Limits = &v.Limits
	var _ *cluster_api.Operations = &v.Operations
}
func _(v *cluster_api.CopyStatus) {
	var _ *string = &v.Node
	var _ *uint64 = &v.Match
	var _ *uint64 = &v.Last
	var _ *uint64 = &v.SnapshotSent
	var _ *uint64 = &v.SnapshotTotal
	var _ *string = &v.Step
}

var _ func(copies []*messages.CopyProgress, nodes map[uint64]string) []cluster_api.CopyStatus = cluster_api.CopyingOf

func _(v *cluster_api.CountView) {
	var _ *string = &v.Kind
	var _ *string = &v.Prefix
	var _ *uint64 = &v.Count
}

var _ func(body []byte, visit func(*messages.Call)) error = cluster_api.DecodeCalls
var _ func(body []byte, reply func(*messages.Reply), route func(*messages.Route)) error = cluster_api.DecodeReplies

func _(v *cluster_api.DeleteView) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *bool = &v.Deleted
}

var _ func(b *actors.Behavior) cluster_api.KindView = cluster_api.DescribeKind
var _ func(buf []byte, at int) = cluster_api.EndFrame

func _(v cluster_api.Engine) {
	var _ func(ctx context.Context, m *messages.ApproveRequest) (*messages.RingChange, error) = v.Approve
	var _ func() []*actors.Behavior = v.Kinds
	var _ func(ctx context.Context) (*messages.Table, error) = v.Newest
	var _ func(ctx context.Context, plan bool) (*messages.OwnerView, error) = v.Owner
	var _ func() *messages.Route = v.Route
	var _ func(ctx context.Context, m *messages.StandRequest) (*messages.RingChange, error) = v.Stand
	var _ func(ctx context.Context) (*cluster_api.Status, error) = v.Status
	var _ func(call *messages.Call, done func(*messages.Reply)) = v.Submit
	var _ func() *messages.Table = v.Table
	var _ cluster_api.Engine = interface {
		Approve(ctx context.Context, m *messages.ApproveRequest) (*messages.RingChange, error)
		Kinds() []*actors.Behavior
		Newest(ctx context.Context) (*messages.Table, error)
		Owner(ctx context.Context, plan bool) (*messages.OwnerView, error)
		Route() *messages.Route
		Stand(ctx context.Context, m *messages.StandRequest) (*messages.RingChange, error)
		Status(ctx context.Context) (*cluster_api.Status, error)
		Submit(call *messages.Call, done func(*messages.Reply))
		Table() *messages.Table
	}(nil)
}

var _ = &cluster_api.ErrFrameTooLarge

const _ = cluster_api.EventGap
const _ = cluster_api.EventProblem

func _(v *cluster_api.EventView) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *string = &v.Type
	var _ *time.Time = &v.Time
	var _ *encoding_json.RawMessage = &v.Event
	var _ *string = &v.Payload
	var _ *string = &v.Note
}
func _(v *cluster_api.FormerStatus) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *time.Time = &v.Since
	var _ *string = &v.Reason
}
func _(v *cluster_api.FrameReader) {
	var _ func() ([]byte, error) = v.Next
}
func _(v *cluster_api.GapView) {
	var _ *string = &v.Message
	var _ *uint64 = &v.Partition
}

const _ = cluster_api.HeaderExplain
const _ = cluster_api.HeaderIdempotencyKey
const _ = cluster_api.HeaderIndex
const _ = cluster_api.HeaderLag
const _ = cluster_api.HeaderLastEventID
const _ = cluster_api.HeaderNode
const _ = cluster_api.HeaderPartition
const _ = cluster_api.HeaderRead
const _ = cluster_api.HeaderReplayed
const _ = cluster_api.HeaderRequestTimeout
const _ = cluster_api.HeaderTerm
const _ = cluster_api.HeaderVersion

func _(v *cluster_api.Item) {
	var _ **messages.EventRow = &v.Event
	var _ *bool = &v.Gap
	var _ *string = &v.Note
	var _ *uint64 = &v.Partition
	var _ *actors.Position = &v.Position
	var _ *bool = &v.More
}
func _(v *cluster_api.KindView) {
	var _ *string = &v.Kind
	var _ *uint64 = &v.Version
	var _ *string = &v.State
	var _ *[]cluster_api.MethodView = &v.Methods
}
func _(v *cluster_api.KindsView) {
	var _ *string = &v.Node
	var _ *[]cluster_api.KindView = &v.Kinds
}
func _(v *cluster_api.Limits) {
	var _ *int = &v.BodyBytes
	var _ *int = &v.HeaderBytes
	var _ *int = &v.IdempotencyKeyBytes
	var _ *time.Duration = &v.HeaderTimeout
	var _ *time.Duration = &v.BodyTimeout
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

const _ = cluster_api.LinkPath
const _ = cluster_api.LinkProtocol
const _ = cluster_api.ListLimitMax

func _(v *cluster_api.ListView) {
	var _ *string = &v.Kind
	var _ *[]cluster_api.ListedView = &v.Actors
	var _ *string = &v.Next
}
func _(v *cluster_api.ListedView) {
	var _ *string = &v.Key
	var _ *uint64 = &v.Version
	var _ *uint64 = &v.StateBytes
	var _ *uint64 = &v.BehaviorVersion
}
func _(v *cluster_api.Listing) {
	var _ *actors.ListPage = &v.ListPage
	var _ *uint64 = &v.Count
	var _ *uint32 = &v.LagMillis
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
}
func _(v *cluster_api.MembersView) {
	var _ *string = &v.Node
	var _ *[]cluster_api.MemberStatus = &v.Members
}
func _(v *cluster_api.MethodView) {
	var _ *string = &v.Name
	var _ *bool = &v.Query
	var _ *bool = &v.Internal
	var _ *string = &v.Request
	var _ *string = &v.Reply
}
func _(v *cluster_api.MoveView) {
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

var _ func(table *messages.Table, replicas []*messages.ReplicaAddress) []string = cluster_api.NamesOf
var _ func(cfg cluster_api.Config) (*cluster_api.Server, error) = cluster_api.New
var _ func(in io.Reader, most int) *cluster_api.FrameReader = cluster_api.NewFrameReader
var _ func(kind string, key string, idempotencyKey string) *messages.RequestID = cluster_api.NumberOfKey

func _(v cluster_api.Operations) {
	var _ func(ctx context.Context) (*messages.CopyReports, error) = v.Copies
	var _ func(ctx context.Context, partition uint64, id string, most time.Duration) (*messages.HeldPartition, cluster_api.BackupView) = v.Hold
	var _ func(ctx context.Context, m *messages.RecoverCopy) error = v.Recover
	var _ func(ctx context.Context, m *messages.RecoverRequest) (*messages.RingChange, error) = v.Recovered
	var _ func(ctx context.Context, partition uint64, id string) *messages.HeldPartition = v.Release
	var _ func(ctx context.Context, partition uint64, step *messages.RestoreStep) *messages.RestoreState = v.Restore
	var _ func(ctx context.Context, m *messages.RestoreRequest) (*messages.RingChange, error) = v.Restoring
	var _ cluster_api.Operations = interface {
		Copies(ctx context.Context) (*messages.CopyReports, error)
		Hold(ctx context.Context, partition uint64, id string, most time.Duration) (*messages.HeldPartition, cluster_api.BackupView)
		Recover(ctx context.Context, m *messages.RecoverCopy) error
		Recovered(ctx context.Context, m *messages.RecoverRequest) (*messages.RingChange, error)
		Release(ctx context.Context, partition uint64, id string) *messages.HeldPartition
		Restore(ctx context.Context, partition uint64, step *messages.RestoreStep) *messages.RestoreState
		Restoring(ctx context.Context, m *messages.RestoreRequest) (*messages.RingChange, error)
	}(nil)
}
func _(v *cluster_api.OutcomeView) {
	var _ *string = &v.State
	var _ *encoding_json.RawMessage = &v.Reply
	var _ *string = &v.Payload
	var _ *string = &v.Note
	var _ **cluster_api.RejectionProblem = &v.Rejection
}
func _(v *cluster_api.OwnerMemberView) {
	var _ *string = &v.Name
	var _ *string = &v.Standing
	var _ *uint64 = &v.ReportAgeMillis
	var _ *bool = &v.Silent
	var _ *uint64 = &v.SettlesMillis
	var _ *int = &v.Copies
	var _ *int = &v.Masters
	var _ *int = &v.Failures
}
func _(v *cluster_api.PartitionStatus) {
	var _ *uint64 = &v.ID
	var _ *uint64 = &v.Term
	var _ *string = &v.Role
	var _ *string = &v.Master
	var _ *string = &v.MasterID
	var _ *uint64 = &v.Commit
	var _ *uint64 = &v.Applied
	var _ *[]string = &v.Replicas
	var _ *string = &v.Failure
	var _ *uint64 = &v.LiveActors
	var _ *uint64 = &v.SendsWaiting
	var _ *uint64 = &v.WorksOpen
	var _ *[]cluster_api.TroubledActor = &v.Troubled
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
func _(v *cluster_api.PlanNode) {
	var _ *string = &v.Name
	var _ *string = &v.Zone
	var _ *uint32 = &v.Weight
	var _ *string = &v.Standing
	var _ *int = &v.CopiesBefore
	var _ *int = &v.CopiesAfter
	var _ *int = &v.MastersBefore
	var _ *int = &v.MastersAfter
}
func _(v *cluster_api.PlanView) {
	var _ *string = &v.Node
	var _ *uint64 = &v.Epoch
	var _ *string = &v.ID
	var _ *string = &v.Mode
	var _ *int = &v.Partitions
	var _ *int = &v.Moving
	var _ *int = &v.Copies
	var _ *[]cluster_api.MoveView = &v.Moves
	var _ *int = &v.UnderWay
	var _ *[]cluster_api.PlanNode = &v.Nodes
	var _ *[]string = &v.Problems
	var _ *string = &v.Waits
}
func _(v *cluster_api.Problem) {
	var _ *string = &v.Code
	var _ *string = &v.Message
	var _ *string = &v.Explain
	var _ **cluster_api.RejectionProblem = &v.Rejection
	var _ *string = &v.DidYouMean
	var _ *[]string = &v.Known
	var _ **uint64 = &v.Partition
	var _ *string = &v.Master
	var _ *[]string = &v.Missing
	var _ *int64 = &v.RetryAfterMillis
}
func _(v *cluster_api.Questions) {
	var _ *func(ctx context.Context, c *messages.Call) *messages.Reply = &v.Ask
	var _ *func() uint32 = &v.Partitions
	var _ func(ctx context.Context, id actors.ActorID, read cluster_api.Read, timeout time.Duration) (*messages.ActorState, *messages.Reply, error) = v.Actor
	var _ func(ctx context.Context, ask *messages.ListActors, read cluster_api.Read, timeout time.Duration) (*cluster_api.Listing, error) = v.List
	var _ func(ctx context.Context, id actors.ActorID, request *messages.RequestID, age time.Duration, timeout time.Duration) (*messages.OutcomeOf, *messages.Reply, error) = v.Outcome
	var _ func(ctx context.Context, w cluster_api.Watching, emit func(*cluster_api.Item) error) error = v.Watch
}
func _(v *cluster_api.Read) {
	var _ *uint32 = &v.MaxLagMillis
	var _ *uint64 = &v.MinIndex
}

const _ = cluster_api.RebalanceAuto
const _ = cluster_api.RebalanceManual

func _(v *cluster_api.RebalanceView) {
	var _ *string = &v.Node
	var _ *string = &v.Owner
	var _ *uint64 = &v.Epoch
	var _ *string = &v.Mode
	var _ *string = &v.Waits
	var _ **cluster_api.ApprovedStatus = &v.Approved
	var _ *[]cluster_api.MoveView = &v.Moves
	var _ *[]string = &v.Problems
	var _ *[]cluster_api.OwnerMemberView = &v.Members
}

const _ = cluster_api.RecoverCopiesPath
const _ = cluster_api.RecoverCopyPath
const _ = cluster_api.RecoverPath

func _(v *cluster_api.RejectionProblem) {
	var _ *string = &v.Code
	var _ *string = &v.Message
}

const _ = cluster_api.RestoreChunkPath
const _ = cluster_api.RestorePath
const _ = cluster_api.RestoreStatePath

func _(v cluster_api.Ring) {
	var _ func(ctx context.Context, m *messages.ApproveRequest) (*messages.RingChange, error) = v.Approve
	var _ func(ctx context.Context) (*messages.Table, error) = v.Newest
	var _ func(ctx context.Context, plan bool) (*messages.OwnerView, error) = v.Owner
	var _ func(ctx context.Context, m *messages.StandRequest) (*messages.RingChange, error) = v.Stand
	var _ cluster_api.Ring = interface {
		Approve(ctx context.Context, m *messages.ApproveRequest) (*messages.RingChange, error)
		Newest(ctx context.Context) (*messages.Table, error)
		Owner(ctx context.Context, plan bool) (*messages.OwnerView, error)
		Stand(ctx context.Context, m *messages.StandRequest) (*messages.RingChange, error)
	}(nil)
}
func _(v *cluster_api.RingAssigned) {
	var _ *uint64 = &v.ID
	var _ *string = &v.From
	var _ *string = &v.To
	var _ *string = &v.Master
	var _ *[]string = &v.Replicas
}
func _(v *cluster_api.RingEventView) {
	var _ *string = &v.Position
	var _ *time.Time = &v.Time
	var _ *string = &v.Type
	var _ *uint64 = &v.Epoch
	var _ **uint64 = &v.Partition
	var _ *string = &v.Node
	var _ *string = &v.Text
}
func _(v *cluster_api.RingEventsView) {
	var _ *string = &v.Node
	var _ *[]cluster_api.RingEventView = &v.Events
	var _ *string = &v.Next
	var _ *bool = &v.More
	var _ *bool = &v.Gap
}
func _(v *cluster_api.RingNode) {
	var _ *string = &v.Name
	var _ *string = &v.NodeID
	var _ *string = &v.Zone
	var _ *uint32 = &v.Weight
	var _ *int = &v.Copies
	var _ *int = &v.WantedMasters
	var _ *int = &v.Masters
}
func _(v *cluster_api.RingView) {
	var _ *string = &v.Node
	var _ *string = &v.ClusterID
	var _ *uint64 = &v.Epoch
	var _ *float64 = &v.ReplicationFactor
	var _ *float64 = &v.Balance
	var _ *[]cluster_api.RingNode = &v.Nodes
	var _ *[]cluster_api.RingAssigned = &v.Partitions
}

const _ = cluster_api.RoleLearner
const _ = cluster_api.RoleMaster
const _ = cluster_api.RoleNone
const _ = cluster_api.RoleSlave
const _ = cluster_api.RoleStopped

func _(v *cluster_api.Server) {
	var _ func() error = v.Close
	var _ func(l net.Listener) error = v.Serve
	var _ func(w net_http.ResponseWriter, r *net_http.Request) = v.ServeHTTP
	var _ func(ctx context.Context) error = v.Shutdown
}
func _(v *cluster_api.StandView) {
	var _ *string = &v.Node
	var _ *string = &v.Member
	var _ *string = &v.Standing
	var _ *bool = &v.Changed
	var _ *uint64 = &v.Epoch
	var _ *int = &v.Masters
	var _ *int = &v.Copies
	var _ *string = &v.Message
}

const _ = cluster_api.StandingDead
const _ = cluster_api.StandingDrained
const _ = cluster_api.StandingFormer
const _ = cluster_api.StandingLeaving

var _ func(state messages.StandingState) string = cluster_api.StandingName

const _ = cluster_api.StandingQuarantined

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
	var _ *uint32 = &v.Level
	var _ *string = &v.Rebalance
	var _ *int64 = &v.ReplaceAfterMillis
	var _ *int = &v.Coordinators
	var _ *[]cluster_api.SupervisedStatus = &v.Supervised
	var _ *[]cluster_api.FormerStatus = &v.Former
	var _ **cluster_api.ApprovedStatus = &v.Approved
	var _ *[]cluster_api.MemberStatus = &v.Members
	var _ *[]cluster_api.PartitionStatus = &v.Partitions
	var _ func() []string = v.Unready
}
func _(v *cluster_api.SupervisedStatus) {
	var _ *string = &v.Name
	var _ *int = &v.Restarts
	var _ *string = &v.State
	var _ *string = &v.Reason
	var _ *time.Time = &v.At
}
func _(v *cluster_api.TimerView) {
	var _ *string = &v.Name
	var _ *time.Time = &v.Due
	var _ *string = &v.Method
	var _ *string = &v.Every
	var _ *string = &v.Policy
	var _ *encoding_json.RawMessage = &v.Request
}
func _(v *cluster_api.Trouble) {
	var _ *string = &v.ID
	var _ *string = &v.Title
	var _ *string = &v.Cause
	var _ *[]string = &v.Next
}

const _ = cluster_api.TroubleAccess
const _ = cluster_api.TroubleAddress
const _ = cluster_api.TroubleCheck
const _ = cluster_api.TroubleConfig
const _ = cluster_api.TroubleConflict
const _ = cluster_api.TroubleDamaged
const _ = cluster_api.TroubleDisk
const _ = cluster_api.TroubleDiskFull
const _ = cluster_api.TroubleFailed
const _ = cluster_api.TroubleFenced
const _ = cluster_api.TroubleForbidden
const _ = cluster_api.TroubleGossipKey
const _ = cluster_api.TroubleHTTPMethod
const _ = cluster_api.TroubleInUse
const _ = cluster_api.TroubleInternal
const _ = cluster_api.TroubleInvalid
const _ = cluster_api.TroubleMissing
const _ = cluster_api.TroubleName
const _ = cluster_api.TroubleNewerStore
const _ = cluster_api.TroubleNoMajority
const _ = cluster_api.TroubleNotFound
const _ = cluster_api.TroubleNotOurs
const _ = cluster_api.TroubleNotReady

var _ func(code string, missing bool) string = cluster_api.TroubleOf

const _ = cluster_api.TroubleOther
const _ = cluster_api.TroubleOtherCluster
const _ = cluster_api.TroubleOverloaded
const _ = cluster_api.TroubleRejected
const _ = cluster_api.TroubleSession
const _ = cluster_api.TroubleTime
const _ = cluster_api.TroubleTooLarge
const _ = cluster_api.TroubleTwin
const _ = cluster_api.TroubleUnavailable
const _ = cluster_api.TroubleUnknown
const _ = cluster_api.TroubleUnreachable
const _ = cluster_api.TroubleUsage

func _(v *cluster_api.TroubledActor) {
	var _ *string = &v.Actor
	var _ *uint32 = &v.Panics
	var _ *uint32 = &v.Overstays
	var _ *uint32 = &v.Quarantined
	var _ *string = &v.Reason
	var _ *uint64 = &v.AgoMillis
	var _ *uint64 = &v.RestsMillis
}

var _ func() []cluster_api.Trouble = cluster_api.Troubles

func _(v *cluster_api.Watching) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *actors.Position = &v.From
	var _ *time.Duration = &v.Wait
	var _ *time.Duration = &v.Beat
	var _ *bool = &v.Patient
}
