package api

import (
	"encoding/json"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// The bodies of responses, and the functions that compute them.

// Problem is the body of every error response.
type Problem = apitypes.Problem

// Alert is a condition that needs an operator.
type Alert = apitypes.Alert

// BackupStatus sums up a cluster's scheduled backups.
type BackupStatus = apitypes.BackupStatus

// ArchiveStatus sums up the archive of a cluster's log.
type ArchiveStatus = apitypes.ArchiveStatus

// AuditView is the response of GET /v1/audit: the newest administrative actions that clients
// requested from this node, oldest first.
type AuditView = apitypes.AuditView

// Damage is the known damage on the disk of a node.
type Damage = apitypes.Damage

// Backlog counts the work and the actors that need an operator.
type Backlog = apitypes.Backlog

// NewerActors are actors that their masters refuse, because a newer behavior version wrote them.
type NewerActors = apitypes.NewerActors

// The faults of a node.
const (
	FaultStop    = apitypes.FaultStop
	FaultPause   = apitypes.FaultPause
	FaultIsolate = apitypes.FaultIsolate
	FaultSlow    = apitypes.FaultSlow
	FaultHeal    = apitypes.FaultHeal
)

// NodeFault is the fault of a member; Fault is empty if it has none.
type NodeFault = apitypes.NodeFault

// NodeFaultsView is the response of GET /v1/chaos/nodes.
type NodeFaultsView = apitypes.NodeFaultsView

// InjectView is the response of POST /v1/chaos/nodes/{name}/{fault}.
type InjectView = apitypes.InjectView

// ClockTolerance is the difference between a member's clock and the others' from which it is
// reported.
const ClockTolerance = apitypes.ClockTolerance

// NodeReport is the response of GET /v1/dashboard/node: what a node adds to the dashboards of
// other nodes.
type NodeReport = apitypes.NodeReport

// CallStats counts the calls of one method at one node.
type CallStats = apitypes.CallStats

// Histogram counts values by size.
type Histogram = apitypes.Histogram

// ActorView is the response of GET /v1/actors/{kind}/{key}: the committed state of an actor.
type ActorView = apitypes.ActorView

// SendView is a pending send.
type SendView = apitypes.SendView

// TimerView is a timer that is set.
type TimerView = apitypes.TimerView

// BucketView is the size of a bucket.
type BucketView = apitypes.BucketView

// ListView is the response of GET /v1/actors/{kind}: one page of actors.
type ListView = apitypes.ListView

// LookupView describes the answer to a filter.
type LookupView = apitypes.LookupView

// ListedState is the stored state of an actor in a list.
type ListedState = apitypes.ListedState

// ListedView is one actor in a list.
type ListedView = apitypes.ListedView

// IndexedValues are an actor's values of the fields in LookupView.Index, as text.
type IndexedValues = apitypes.IndexedValues

// CountView is the response of GET /v1/actors/{kind}?count=true.
type CountView = apitypes.CountView

// DeleteView is the response of DELETE /v1/actors/{kind}/{key}.
type DeleteView = apitypes.DeleteView

// Status is one node's view of itself and its cluster, the response of GET /v1/status.
type Status = apitypes.Status

// CertificateStatus describes a certificate in use.
type CertificateStatus = apitypes.CertificateStatus

// MemberStatus is the state of a member as this node sees it.
type MemberStatus = apitypes.MemberStatus

// Values of MemberStatus.Standing.
const (
	StandingDrained     = apitypes.StandingDrained
	StandingLeaving     = apitypes.StandingLeaving
	StandingDead        = apitypes.StandingDead
	StandingQuarantined = apitypes.StandingQuarantined
	StandingFormer      = apitypes.StandingFormer
)

// FormerStatus is a node that was removed from the cluster.
type FormerStatus = apitypes.FormerStatus

// ApprovedStatus is an applied plan whose moves are not done yet.
type ApprovedStatus = apitypes.ApprovedStatus

// HandlerStatus is the measured time of a method's handler.
type HandlerStatus = apitypes.HandlerStatus

// MemoryStatus is a node's memory budget and its use.
type MemoryStatus = apitypes.MemoryStatus

// WorkersStatus describes the goroutines that run slow handlers.
type WorkersStatus = apitypes.WorkersStatus

// SupervisedStatus is an engine actor that failed.
type SupervisedStatus = apitypes.SupervisedStatus

// PartitionStatus is the state of a partition as this node sees it.
type PartitionStatus = apitypes.PartitionStatus

// CopyStatus is the progress of a new replica.
type CopyStatus = apitypes.CopyStatus

// FailingActor is an actor whose handlers panicked or timed out within the last ten minutes.
type FailingActor = apitypes.FailingActor

// Values of PartitionStatus.Role.
const (
	RoleMaster  = apitypes.RoleMaster
	RoleSlave   = apitypes.RoleSlave
	RoleLearner = apitypes.RoleLearner
	RoleStopped = apitypes.RoleStopped
	RoleNone    = apitypes.RoleNone
)

// TasksView is the response of GET /v1/tasks.
type TasksView = apitypes.TasksView

// TaskView is a task that has not ended.
type TaskView = apitypes.TaskView

// TaskStates counts tasks by state.
type TaskStates = apitypes.TaskStates

// TaskCount counts the tasks of one kind and name.
type TaskCount = apitypes.TaskCount

// TaskQuery selects tasks.
type TaskQuery = apitypes.TaskQuery

// Values of TaskView.State.
const (
	// TaskRunning: an attempt runs on the master of the task's actor.
	TaskRunning = apitypes.TaskRunning
	// TaskWaiting: the task waits for a limit of concurrency or rate, or for a node that can run it.
	TaskWaiting = apitypes.TaskWaiting
	// TaskRetrying: an attempt failed, and the task waits for the time of the next one.
	TaskRetrying = apitypes.TaskRetrying
	// TaskFinishing: an attempt runs on a node that is no longer the actor's master.
	TaskFinishing = apitypes.TaskFinishing
	// TaskStuck: an attempt's function has not returned, although its context has ended.
	TaskStuck = apitypes.TaskStuck
)

// FailingView is the response of these routes.
type FailingView = apitypes.FailingView

// FailingWork is a timer, send or task whose newest attempt failed.
type FailingWork = apitypes.FailingWork

// AccessView is the response of GET /v1/access: the caller and what it may do.
type AccessView = apitypes.AccessView

// Values of AccessView.Mode and Status.Access.
const (
	AccessOpen  = apitypes.AccessOpen
	AccessRoles = apitypes.AccessRoles
)

// Verdict is the health of a cluster in short, the same for every reader; package operator
// computes it.
type Verdict = apitypes.Verdict

// Words of a Verdict.
const (
	Healthy     = apitypes.Healthy
	Degraded    = apitypes.Degraded
	Unavailable = apitypes.Unavailable
	Forming     = apitypes.Forming
)

// HealthStatus is the health of all partitions, including partition 0.
type HealthStatus = apitypes.HealthStatus

// PartitionHealth is a partition without a serving master or with too few replicas.
type PartitionHealth = apitypes.PartitionHealth

// MemberHealth is the health of a member.
type MemberHealth = apitypes.MemberHealth

// HealthOf converts the health report of the ring owner and resolves node names; nil without a
// report.
func HealthOf(v *messages.ClusterHealth, table *messages.Table) *HealthStatus {
	return apitypes.HealthOf(v, table)
}

// DamageOf converts the report of a node's damage; nil without damage.
func DamageOf(r *messages.DamageReport) *Damage { return apitypes.DamageOf(r) }

// TurnPage has some turns of an actor, the newest first.
type TurnPage = apitypes.TurnPage

// LoggedTurn is a turn in a partition's log.
type LoggedTurn = apitypes.LoggedTurn

// HistoryView is the response of GET /v1/actors/{kind}/{key}/history: the recent turns of an
// actor, the newest first, as far back as the log of its partition goes.
type HistoryView = apitypes.HistoryView

// LogBegins is the oldest entry of a log; its index is 0 if the log is empty.
type LogBegins = apitypes.LogBegins

// TurnView is one turn of an actor.
type TurnView = apitypes.TurnView

// IndexesView is the response of GET /v1/indexes.
type IndexesView = apitypes.IndexesView

// MastershipChange is a change of the master of one partition, as one node saw it.
type MastershipChange = apitypes.MastershipChange

// MastershipsView is the response of GET /v1/masterships.
type MastershipsView = apitypes.MastershipsView

// StandView is the response of POST /v1/members/{name}/{decision}: the new state of the member.
type StandView = apitypes.StandView

// StandingName is the name of a member state; empty for a member in service.
func StandingName(state messages.StandingState) string { return apitypes.StandingName(state) }

// StakeView is the response of GET /v1/members/{name}/{decision} and of GET
// /v1/chaos/nodes/{name}/{fault}: what the POST request with the same path would do.
type StakeView = apitypes.StakeView

// OpenState is a temporary state of the cluster that lasts until a command ends it, such as a
// drained member.
type OpenState = apitypes.OpenState

// Values of OpenState.Kind.
const (
	OpenRestore     = apitypes.OpenRestore
	OpenPaused      = apitypes.OpenPaused
	OpenRecovery    = apitypes.OpenRecovery
	OpenPlan        = apitypes.OpenPlan
	OpenDrained     = apitypes.OpenDrained
	OpenLeaving     = apitypes.OpenLeaving
	OpenQuarantined = apitypes.OpenQuarantined
)

// PausedWork is the response of POST /v1/work/pause and POST /v1/work/resume.
type PausedWork = apitypes.PausedWork

// OpenStates finds the open states in the ring's table and in a node's view of the partitions.
func OpenStates(table *messages.Table, partitions []PartitionStatus) []OpenState {
	return apitypes.OpenStates(table, partitions)
}

// OutcomeView is the response of POST /v1/outcome/{kind}/{key}: the outcome of a command.
type OutcomeView = apitypes.OutcomeView

// RejectionProblem is the rejection of a command by its behavior.
type RejectionProblem = apitypes.RejectionProblem

// JoiningNode is a running node that waits to be registered as a member, or for its first replicas.
type JoiningNode = apitypes.JoiningNode

// RebalanceView is the response of GET /v1/rebalance: the moves of the ring owner.
type RebalanceView = apitypes.RebalanceView

// Values of RebalanceView.Mode.
const (
	RebalanceAuto   = apitypes.RebalanceAuto
	RebalanceManual = apitypes.RebalanceManual
)

// MoveView is the move of one partition.
type MoveView = apitypes.MoveView

// OwnerMemberView is a member as the ring owner sees it.
type OwnerMemberView = apitypes.OwnerMemberView

// PlanView is the response of GET /v1/rebalance/plan: the moves that would balance the cluster.
type PlanView = apitypes.PlanView

// PlanNode is a node's load before and after a plan, in replicas and masterships.
type PlanNode = apitypes.PlanNode

// ApplyView is the response of POST /v1/rebalance/apply.
type ApplyView = apitypes.ApplyView

// ApprovedOf returns the applied plan in a ring's table; nil if there is none.
func ApprovedOf(table *messages.Table) *ApprovedStatus { return apitypes.ApprovedOf(table) }

// NamesOf names the nodes of replicas.
func NamesOf(table *messages.Table, replicas []*messages.ReplicaAddress) []string {
	return apitypes.NamesOf(table, replicas)
}

// CopyingOf converts the progress of new replicas; nodes has their names by replica ID.
func CopyingOf(copies []*messages.CopyProgress, nodes map[uint64]string) []CopyStatus {
	return apitypes.CopyingOf(copies, nodes)
}

// CancelView is the response of POST /v1/rebalance/cancel.
type CancelView = apitypes.CancelView

// RingEventView is a change of members or placement, with its reason.
type RingEventView = apitypes.RingEventView

// RingEventsView is the response of GET /v1/events: one page of past events.
type RingEventsView = apitypes.RingEventsView

// SchemaView is the response of GET /v1/schema?kind=KIND: the methods of a kind with all message
// types that they use.
type SchemaView = apitypes.SchemaView

// SchemaMethod describes a method.
type SchemaMethod = apitypes.SchemaMethod

// SchemaMessage describes a message type.
type SchemaMessage = apitypes.SchemaMessage

// SchemaField describes a field.
type SchemaField = apitypes.SchemaField

// Schema describes the methods of a behavior and their messages.
func Schema(b *actors.Behavior) *SchemaView { return apitypes.Schema(b) }

// Events of a stream that no actor emitted.
const (
	EventGap     = apitypes.EventGap
	EventProblem = apitypes.EventProblem
)

// EventView is the data of one event of a stream.
type EventView = apitypes.EventView

// GapView is the data of a gap.
type GapView = apitypes.GapView

// Values of TimelineEvent.Level.
const (
	LevelInfo    = apitypes.LevelInfo
	LevelOK      = apitypes.LevelOK
	LevelWarning = apitypes.LevelWarning
	LevelError   = apitypes.LevelError
)

// TimelineEvent is an event of the cluster's history.
type TimelineEvent = apitypes.TimelineEvent

// TimelineView is the response of GET /v1/history.
type TimelineView = apitypes.TimelineView

// TimelineQuery describes what a reader of the history wants.
type TimelineQuery = apitypes.TimelineQuery

// NewestFirst sorts events and returns the newest ones.
func NewestFirst(events []TimelineEvent, limit int) []TimelineEvent {
	return apitypes.NewestFirst(events, limit)
}

// JSONText encodes a value as JSON on one line.
func JSONText(value any) ([]byte, error) { return apitypes.JSONText(value) }

// Values of UpgradeView.State.
const (
	UpgradeNone       = apitypes.UpgradeNone
	UpgradeMixed      = apitypes.UpgradeMixed
	UpgradeOpen       = apitypes.UpgradeOpen
	UpgradeFinalizing = apitypes.UpgradeFinalizing
)

// UpgradeView is the response of GET /v1/upgrade and POST /v1/upgrade/finalize.
type UpgradeView = apitypes.UpgradeView

// UpgradeMember is one member in an upgrade.
type UpgradeMember = apitypes.UpgradeMember

// MembersView is the response of GET /v1/members.
type MembersView = apitypes.MembersView

// KindView describes a kind in the response of GET /v1/kinds.
type KindView = apitypes.KindView

// ScheduleView describes a declared schedule.
type ScheduleView = apitypes.ScheduleView

// MethodView describes a method.
type MethodView = apitypes.MethodView

// KindsView is the response of GET /v1/kinds.
type KindsView = apitypes.KindsView

// DescribeKind describes a behavior and its methods.
func DescribeKind(b *actors.Behavior) KindView { return apitypes.DescribeKind(b) }

// RingView is the response of GET /v1/ring: the assignment of replicas, and the current masters.
type RingView = apitypes.RingView

// RingNode is a node's share of the ring according to the table.
type RingNode = apitypes.RingNode

// RingAssigned is one partition's hash range and its replicas.
type RingAssigned = apitypes.RingAssigned

// The names of a live query's server-sent events, besides [EventProblem]. Events with a reply have no name.
const (
	// EventRejected carries the [Problem] of a rejection. The stream continues.
	EventRejected = apitypes.EventRejected
	// EventDone carries the reply that meets the stream's condition, and ends the stream.
	EventDone = apitypes.EventDone
)

// WorkflowsView is the response of GET /v1/workflows.
type WorkflowsView = apitypes.WorkflowsView

// WorkflowView describes a workflow.
type WorkflowView = apitypes.WorkflowView

// SignalView describes a signal of a workflow.
type SignalView = apitypes.SignalView

// RunsView is the response of GET /v1/workflows/{kind}.
type RunsView = apitypes.RunsView

// FormatDuration writes a duration in its largest unit: "40s", "5m", "2h", "3d".
func FormatDuration(d time.Duration) string { return apitypes.FormatDuration(d) }

// EventJSON returns an event's message as watches show it; nil if this program cannot convert it.
func EventJSON(e *messages.EventRow) json.RawMessage { return new(dispatch.Kind).EventView(e).Event }

// JoiningOf combines the ring owner's list of joining nodes with the members that this node sees.
func JoiningOf(reported []*messages.JoiningNode, members []MemberStatus, table *messages.Table, now time.Time) []JoiningNode {
	return apitypes.JoiningOf(reported, members, table, now)
}

// DescribeJoining returns one sentence for the nodes that wait for the same reason.
func DescribeJoining(nodes []JoiningNode) []string { return apitypes.DescribeJoining(nodes) }
