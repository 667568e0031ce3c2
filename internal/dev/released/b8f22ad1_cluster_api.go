// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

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
	var _ *map[string][]string = &v.Claims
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
	var _ = &v.Timers
	var _ = &v.Buckets
	var _ = &v.Sends
	var _ *uint64 = &v.SendsTotal
}
func _(v *cluster_api.Alert) {
	var _ *string = &v.Name
	var _ *string = &v.Message
	var _ *string = &v.Fix
	var _ *bool = &v.FailsCalls
}
func _(v *cluster_api.Backlog) {
	var _ *uint64 = &v.FailingTimers
	var _ *uint64 = &v.FailingSends
	var _ *uint64 = &v.FailingTasks
	var _ *[]string = &v.FailingKinds
	var _ *uint64 = &v.OverdueTimers
	var _ *uint64 = &v.StalledSends
	var _ *[]string = &v.OverdueKinds
	var _ *[]string = &v.StalledKinds
	var _ = &v.Newer
}
func _(v *cluster_api.BackupStatus) {
	var _ *time.Time = &v.LastGood
	var _ *int64 = &v.AgeMillis
	var _ *time.Time = &v.NextRun
	var _ *bool = &v.Running
	var _ *int = &v.FailuresInARow
	var _ *string = &v.LastFailure
}
func _(v *cluster_api.CallStats) {
	var _ *string = &v.Kind
	var _ *string = &v.Method
	var _ *bool = &v.Query
	var _ *map[string]uint64 = &v.Results
	var _ *int64 = &v.InFlight
	var _ = &v.Seconds
}

const _ = cluster_api.CodeConditionNotMet
const _ = cluster_api.CodeRunFailed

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
func _(v *cluster_api.CountView) {
	var _ *string = &v.Kind
	var _ *string = &v.Prefix
	var _ *uint64 = &v.Count
	var _ *string = &v.Lacks
	var _ = &v.LookupView
}
func _(v cluster_api.Dashboard) {
	var _ = v.Report
	var _ func(lastEventID string) (messages <-chan []byte, stop func()) = v.Watch
}

const _ = cluster_api.ErrorIDConditionNotMet
const _ = cluster_api.ErrorIDDiskNearlyFull
const _ = cluster_api.ErrorIDReplyMissing
const _ = cluster_api.ErrorIDRunFailed
const _ = cluster_api.EventDone
const _ = cluster_api.EventRejected
const _ = cluster_api.FailingPath

func _(v *cluster_api.FailingView) {
	var _ = &v.Work
	var _ *uint64 = &v.Total
	var _ *uint64 = &v.Succeeded
	var _ *uint64 = &v.Discarded
	var _ *uint64 = &v.Failed
	var _ *uint64 = &v.Pending
	var _ *[]string = &v.NotFound
	var _ *[]uint64 = &v.Unanswered
	var _ *string = &v.Problem
}
func _(v *cluster_api.FailingWork) {
	var _ *string = &v.ID
	var _ *string = &v.Type
	var _ *string = &v.Actor
	var _ *string = &v.Method
	var _ *encoding_json.RawMessage = &v.Request
	var _ *string = &v.Name
	var _ *uint32 = &v.Attempts
	var _ *time.Time = &v.Since
	var _ *string = &v.Reason
	var _ *bool = &v.NeedsProgram
	var _ *uint64 = &v.Behind
}

const _ = cluster_api.HeaderCommitted

func _(v *cluster_api.HealthStatus) {
	var _ *uint64 = &v.Epoch
	var _ *int = &v.CanLose
	var _ = &v.Partitions
	var _ = &v.Members
	var _ *[]string = &v.Removable
	var _ = &v.Backlog
}
func _(v *cluster_api.HistoryView) {
	var _ *string = &v.Node
	var _ *string = &v.Actor
	var _ *uint64 = &v.Partition
	var _ = &v.Turns
	var _ = &v.LogBegins
	var _ *uint64 = &v.Next
}
func _(v *cluster_api.KindView) {
	var _ *string = &v.Kind
	var _ *uint64 = &v.Version
	var _ *string = &v.State
	var _ = &v.Methods
	var _ *[]string = &v.Tasks
	var _ = &v.Schedules
	var _ *string = &v.ExpireAfter
}
func _(v *cluster_api.KindsView) {
	var _ *string = &v.Node
	var _ = &v.Kinds
}
func _(v *cluster_api.Limits) {
	var _ *int = &v.BodyBytes
	var _ *int = &v.CallBytes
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
	var _ *int = &v.BatchCalls
	var _ *int = &v.BatchBytes
	var _ *int = &v.CallStreams
	var _ *int = &v.Watches
	var _ *int = &v.WatchBytes
	var _ *time.Duration = &v.WatchWait
	var _ *time.Duration = &v.Heartbeat
	var _ *int = &v.LiveQueries
	var _ *int = &v.LiveQueryBytes
	var _ *time.Duration = &v.WaitTimeoutMax
	var _ *int = &v.UserRate
	var _ *int = &v.UserStreams
	var _ *time.Duration = &v.BackupIdle
	var _ *int = &v.RestoreChunkBytes
}
func _(v *cluster_api.ListView) {
	var _ *string = &v.Kind
	var _ = &v.Actors
	var _ *string = &v.Next
	var _ *string = &v.Lacks
	var _ = &v.LookupView
}
func _(v *cluster_api.ListedState) {
	var _ *encoding_json.RawMessage = &v.State
	var _ *string = &v.Payload
	var _ *string = &v.Note
	var _ *bool = &v.Outdated
}
func _(v *cluster_api.ListedView) {
	var _ *string = &v.Key
	var _ *uint64 = &v.Version
	var _ *uint64 = &v.StateBytes
	var _ *uint64 = &v.BehaviorVersion
	var _ = &v.IndexedValues
	var _ = &v.ListedState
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
	var _ func() []uint64 = v.GetCanceledTasks
	var _ func() *messages.Cause = v.GetCause
	var _ func() uint64 = v.GetContent
	var _ func() uint64 = v.GetDigest
	var _ func() uint32 = v.GetDurationUs
	var _ func() *messages.Erasure = v.GetErasure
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
func _(v *cluster_api.MastershipsView) {
	var _ *string = &v.Node
	var _ = &v.Changes
}
func _(v *cluster_api.MembersView) {
	var _ *string = &v.Node
	var _ = &v.Members
}
func _(v *cluster_api.MemoryStatus) {
	var _ *int64 = &v.BudgetBytes
	var _ *string = &v.Source
	var _ *int64 = &v.ResidentBytes
	var _ *bool = &v.Enforced
	var _ *float64 = &v.Share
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
	var _ = &v.Copying
}
func _(v *cluster_api.NewerActors) {
	var _ *string = &v.Kind
	var _ *uint64 = &v.WrittenVersion
	var _ *uint64 = &v.RunningVersion
	var _ *uint64 = &v.Count
}
func _(v cluster_api.NodeFaults) {
	var _ = v.Faults
	var _ func(ctx context.Context, member string, fault string, duration time.Duration, delay time.Duration, authorization string) error = v.Inject
}
func _(v *cluster_api.NodeFaultsView) {
	var _ = &v.Nodes
}
func _(v *cluster_api.NodeReport) {
	var _ = &v.Status
	var _ = &v.Calls
	var _ = &v.Fsync
	var _ *uint64 = &v.MemoryBytes
	var _ *uint64 = &v.Revision
}

const _ = cluster_api.OpenPaused

func _(v *cluster_api.OpenState) {
	var _ *string = &v.Kind
	var _ *string = &v.Node
	var _ *string = &v.Text
	var _ *time.Time = &v.Since
	var _ *[]string = &v.EndedBy
	var _ *[]string = &v.Work
}
func _(v cluster_api.Operations) {
	var _ func(ctx context.Context) (*messages.CopyReports, error) = v.Copies
	var _ = v.Hold
	var _ func(ctx context.Context, m *messages.RecoverCopy) error = v.Recover
	var _ func(ctx context.Context, m *messages.RecoverRequest) (*messages.RingChange, error) = v.Recovered
	var _ func(ctx context.Context, partition uint64, id string) *messages.HeldPartition = v.Release
	var _ func(ctx context.Context, partition uint64, step *messages.RestoreStep) *messages.RestoreState = v.Restore
	var _ func(ctx context.Context, m *messages.RestoreRequest) (*messages.RingChange, error) = v.Restoring
}
func _(v *cluster_api.OutcomeView) {
	var _ *string = &v.State
	var _ *encoding_json.RawMessage = &v.Reply
	var _ *string = &v.Payload
	var _ *string = &v.Note
	var _ = &v.Rejection
}
func _(v *cluster_api.PartitionHealth) {
	var _ *uint64 = &v.ID
	var _ *string = &v.Master
	var _ *int = &v.Current
	var _ *int = &v.Wanted
	var _ *[]string = &v.Lacking
	var _ *int = &v.CanLose
	var _ *string = &v.Blocked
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
	var _ = &v.Troubled
	var _ *string = &v.Outdated
	var _ *string = &v.Blocked
	var _ *[]string = &v.Target
	var _ *string = &v.MoveReason
	var _ *time.Time = &v.MoveSince
	var _ *uint64 = &v.Bytes
	var _ *[]string = &v.Voters
	var _ *[]string = &v.Outgoing
	var _ *[]string = &v.Learners
	var _ = &v.Copying
	var _ *uint64 = &v.Turns
	var _ *uint64 = &v.Reads
	var _ *float64 = &v.CallsPerSec
}

const _ = cluster_api.PauseWorkPath

func _(v *cluster_api.PausedWork) {
	var _ *[]string = &v.Paused
	var _ *uint64 = &v.Epoch
}
func _(v *cluster_api.PlanView) {
	var _ *string = &v.Node
	var _ *uint64 = &v.Epoch
	var _ *string = &v.ID
	var _ *string = &v.Mode
	var _ *int = &v.Partitions
	var _ *int = &v.Moving
	var _ *int = &v.Copies
	var _ = &v.Moves
	var _ *int = &v.UnderWay
	var _ = &v.Nodes
	var _ *[]string = &v.Problems
	var _ *string = &v.Waits
}
func _(v *cluster_api.Problem) {
	var _ *string = &v.Code
	var _ *string = &v.Message
	var _ *string = &v.Explain
	var _ = &v.Rejection
	var _ *bool = &v.Committed
	var _ *string = &v.DidYouMean
	var _ *[]string = &v.Known
	var _ **uint64 = &v.Partition
	var _ *string = &v.Master
	var _ *[]string = &v.Missing
	var _ *int64 = &v.RetryAfterMillis
	var _ *encoding_json.RawMessage = &v.LastReply
	var _ *encoding_json.RawMessage = &v.Run
}
func _(v *cluster_api.Questions) {
	var _ *func(ctx context.Context, c *messages.Call) *messages.Reply = &v.Ask
	var _ *func(ctx context.Context, c *messages.Call, done func(*messages.Reply)) = &v.Submit
	var _ *func() uint32 = &v.Partitions
	var _ = &v.Budget
	var _ func(ctx context.Context, id actors.ActorID, fresh cluster_client_directory.Freshness, timeout time.Duration) (*messages.ActorState, *messages.Reply, error) = v.Actor
	var _ func(ctx context.Context, q actors.ListQuery, count bool, timeout time.Duration) (*cluster_client_directory.Listing, error) = v.Find
	var _ func(ctx context.Context, kind string, timeout time.Duration) ([]cluster_client_directory.Index, error) = v.Indexes
	var _ func(ctx context.Context, ask *messages.ListActors, fresh cluster_client_directory.Freshness, timeout time.Duration) (*cluster_client_directory.Listing, error) = v.List
	var _ func(ctx context.Context, id actors.ActorID, request *messages.RequestID, age time.Duration, timeout time.Duration) (*messages.OutcomeOf, *messages.Reply, error) = v.Outcome
	var _ func(ctx context.Context, q actors.ListQuery, fresh cluster_client_directory.Freshness, timeout time.Duration) (*cluster_client_directory.Listing, error) = v.Page
	var _ func(ctx context.Context, id actors.ActorID, from actors.Position, timeout time.Duration, visit func(e *messages.EventRow, at actors.Position) bool) (*cluster_client_directory.History, error) = v.ReadHistory
	var _ func(ctx context.Context, request *actors.Request, timeout time.Duration) (*messages.OutcomeOf, *messages.Reply, error) = v.Resolve
	var _ func(ctx context.Context, w cluster_client_directory.WatchRequest, emit func(*cluster_client_directory.WatchItem) error) error = v.Watch
}
func _(v *cluster_api.RebalanceView) {
	var _ *string = &v.Node
	var _ *string = &v.Owner
	var _ *uint64 = &v.Epoch
	var _ *string = &v.Mode
	var _ *string = &v.Waits
	var _ = &v.Approved
	var _ = &v.Moves
	var _ *[]string = &v.Problems
	var _ = &v.Members
}

const _ = cluster_api.ResumeWorkPath

func _(v *cluster_api.RingEventView) {
	var _ *string = &v.Position
	var _ *time.Time = &v.Time
	var _ *string = &v.Type
	var _ *uint64 = &v.Epoch
	var _ **uint64 = &v.Partition
	var _ *uint64 = &v.Others
	var _ *string = &v.Node
	var _ *string = &v.Text
	var _ = v.InTimeline
}
func _(v *cluster_api.RingEventsView) {
	var _ *string = &v.Node
	var _ = &v.Events
	var _ *string = &v.Next
	var _ *bool = &v.More
	var _ *bool = &v.Gap
}
func _(v *cluster_api.RingView) {
	var _ *string = &v.Node
	var _ *string = &v.ClusterID
	var _ *uint64 = &v.Epoch
	var _ *float64 = &v.ReplicationFactor
	var _ *float64 = &v.Balance
	var _ = &v.Nodes
	var _ = &v.Partitions
}
func _(v *cluster_api.RunsView) {
	var _ *string = &v.Kind
	var _ *[]encoding_json.RawMessage = &v.Runs
	var _ *string = &v.Next
}
func _(v *cluster_api.ScheduleView) {
	var _ *string = &v.Key
	var _ *string = &v.Name
	var _ *string = &v.Method
	var _ *string = &v.Every
	var _ *string = &v.Cron
	var _ *string = &v.Zone
}
func _(v *cluster_api.SchemaMessage) {
	var _ = &v.Fields
}
func _(v *cluster_api.SchemaView) {
	var _ *string = &v.Kind
	var _ *uint64 = &v.Version
	var _ *string = &v.State
	var _ = &v.Methods
	var _ = &v.Messages
	var _ *map[string][]string = &v.Enums
}
func _(v *cluster_api.SignalView) {
	var _ *string = &v.Name
	var _ *string = &v.Message
	var _ *string = &v.MessageFields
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
	var _ = &v.Certificates
	var _ *int = &v.MissingReplicas
	var _ *string = &v.Lacks
	var _ = &v.Health
	var _ = &v.Cluster
	var _ = &v.Alerts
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
	var _ = &v.Former
	var _ = &v.Approved
	var _ = &v.OpenStates
	var _ *[]string = &v.LeftoverKinds
	var _ *[]uint64 = &v.LostPartitions
	var _ = &v.Members
	var _ = &v.Partitions
	var _ func() []string = v.Unready
}
func _(v *cluster_api.TaskCount) {
	var _ *string = &v.Kind
	var _ *string = &v.Name
	var _ = &v.TaskStates
	var _ = v.Add
	var _ func() uint64 = v.Total
}

const _ = cluster_api.TaskFinishing

func _(v *cluster_api.TaskQuery) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *string = &v.Name
	var _ *string = &v.State
	var _ *int = &v.Limit
}

const _ = cluster_api.TaskRetrying
const _ = cluster_api.TaskRunning

func _(v *cluster_api.TaskStates) {
	var _ *uint64 = &v.Running
	var _ *uint64 = &v.Waiting
	var _ *uint64 = &v.Retrying
	var _ *uint64 = &v.Finishing
	var _ = v.Add
	var _ func() uint64 = v.Total
}
func _(v *cluster_api.TaskView) {
	var _ *string = &v.ID
	var _ *string = &v.Actor
	var _ *string = &v.Name
	var _ *string = &v.Label
	var _ *string = &v.State
	var _ *string = &v.Node
	var _ *uint32 = &v.Attempt
	var _ *uint32 = &v.Failures
	var _ *time.Time = &v.Since
	var _ *time.Time = &v.RetryAt
	var _ *string = &v.LastError
}

const _ = cluster_api.TaskWaiting
const _ = cluster_api.TasksPath

func _(v *cluster_api.TasksView) {
	var _ = &v.Tasks
	var _ *uint64 = &v.Total
	var _ = &v.Counts
	var _ *[]string = &v.Unanswered
	var _ *string = &v.Problem
}
func _(v *cluster_api.TimelineView) {
	var _ *string = &v.Node
	var _ = &v.Events
	var _ *bool = &v.More
	var _ *[]string = &v.Notes
}
func _(v *cluster_api.TurnPage) {
	var _ = &v.Turns
	var _ *uint64 = &v.Begins
	var _ *time.Time = &v.BeginsAt
	var _ *uint64 = &v.Next
}
func _(v *cluster_api.UpgradeView) {
	var _ *string = &v.Node
	var _ *uint64 = &v.Epoch
	var _ *string = &v.State
	var _ *uint32 = &v.Level
	var _ *uint32 = &v.NewestLevel
	var _ *int64 = &v.WaitedMillis
	var _ = &v.Members
	var _ *string = &v.Message
}
func _(v *cluster_api.WorkflowView) {
	var _ *string = &v.Kind
	var _ *string = &v.Input
	var _ *string = &v.InputFields
	var _ = &v.Signals
	var _ *map[string]uint64 = &v.Counts
	var _ *[]string = &v.More
	var _ *string = &v.CountError
}
func _(v *cluster_api.WorkflowsView) {
	var _ *string = &v.Node
	var _ = &v.Workflows
}
