package api

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/views"
	"github.com/ringmaster/ringmaster/messages"
)

// The bodies of responses, and the functions that compute them.

// Problem is the body of every error response.
type Problem = views.Problem

// Alert is a condition that needs an operator.
type Alert = views.Alert

// BackupStatus sums up a cluster's scheduled backups.
type BackupStatus = views.BackupStatus

// AuditView is the response of GET /v1/audit: the newest administrative actions that clients
// requested from this node, oldest first.
type AuditView = views.AuditView

// Damage is the known damage on the disk of a node.
type Damage = views.Damage

// Backlog counts the work and the actors that need an operator.
type Backlog = views.Backlog

// NewerActors are actors that their masters refuse, because a newer behavior version wrote them.
type NewerActors = views.NewerActors

// The faults of a node.
const (
	FaultStop    = views.FaultStop
	FaultPause   = views.FaultPause
	FaultIsolate = views.FaultIsolate
	FaultSlow    = views.FaultSlow
	FaultHeal    = views.FaultHeal
)

// NodeFault is the fault of a member; Fault is empty if it has none.
type NodeFault = views.NodeFault

// NodeFaultsView is the response of GET /v1/chaos/nodes.
type NodeFaultsView = views.NodeFaultsView

// InjectView is the response of POST /v1/chaos/nodes/{name}/{fault}.
type InjectView = views.InjectView

// ClockTolerance is the difference between a member's clock and the others' from which it is
// reported.
const ClockTolerance = views.ClockTolerance

// NodeReport is the response of GET /v1/dashboard/node: what a node adds to the dashboards of
// other nodes.
type NodeReport = views.NodeReport

// CallStats counts the calls of one method at one node.
type CallStats = views.CallStats

// Histogram counts values by size.
type Histogram = views.Histogram

// ActorView is the response of GET /v1/actors/{kind}/{key}: the committed state of an actor.
type ActorView = views.ActorView

// SendView is a pending send.
type SendView = views.SendView

// TimerView is a timer that is set.
type TimerView = views.TimerView

// BucketView is the size of a bucket.
type BucketView = views.BucketView

// ListView is the response of GET /v1/actors/{kind}: one page of actors.
type ListView = views.ListView

// LookupView describes the answer to a filter.
type LookupView = views.LookupView

// ListedState is the stored state of an actor in a list.
type ListedState = views.ListedState

// ListedView is one actor in a list.
type ListedView = views.ListedView

// IndexedValues are an actor's values of the fields in LookupView.Index, as text.
type IndexedValues = views.IndexedValues

// CountView is the response of GET /v1/actors/{kind}?count=true.
type CountView = views.CountView

// DeleteView is the response of DELETE /v1/actors/{kind}/{key}.
type DeleteView = views.DeleteView

// Status is one node's view of itself and its cluster, the response of GET /v1/status.
type Status = views.Status

// CertificateStatus describes a certificate in use.
type CertificateStatus = views.CertificateStatus

// MemberStatus is the state of a member as this node sees it.
type MemberStatus = views.MemberStatus

// Values of MemberStatus.Standing.
const (
	StandingDrained     = views.StandingDrained
	StandingLeaving     = views.StandingLeaving
	StandingDead        = views.StandingDead
	StandingQuarantined = views.StandingQuarantined
	StandingFormer      = views.StandingFormer
)

// FormerStatus is a node that was removed from the cluster.
type FormerStatus = views.FormerStatus

// ApprovedStatus is an applied plan whose moves are not done yet.
type ApprovedStatus = views.ApprovedStatus

// HandlerStatus is the measured time of a method's handler.
type HandlerStatus = views.HandlerStatus

// MemoryStatus is a node's memory budget and its use.
type MemoryStatus = views.MemoryStatus

// WorkersStatus describes the goroutines that run slow handlers.
type WorkersStatus = views.WorkersStatus

// SupervisedStatus is an engine actor that failed.
type SupervisedStatus = views.SupervisedStatus

// PartitionStatus is the state of a partition as this node sees it.
type PartitionStatus = views.PartitionStatus

// CopyStatus is the progress of a new replica.
type CopyStatus = views.CopyStatus

// FailingActor is an actor whose handlers panicked or timed out within the last ten minutes.
type FailingActor = views.FailingActor

// Values of PartitionStatus.Role.
const (
	RoleMaster  = views.RoleMaster
	RoleSlave   = views.RoleSlave
	RoleLearner = views.RoleLearner
	RoleStopped = views.RoleStopped
	RoleNone    = views.RoleNone
)

// TasksView is the response of GET /v1/tasks.
type TasksView = views.TasksView

// TaskView is a task that has not ended.
type TaskView = views.TaskView

// TaskStates counts tasks by state.
type TaskStates = views.TaskStates

// TaskCount counts the tasks of one kind and name.
type TaskCount = views.TaskCount

// TaskQuery selects tasks.
type TaskQuery = views.TaskQuery

// Values of TaskView.State.
const (
	// TaskRunning: an attempt runs on the master of the task's actor.
	TaskRunning = views.TaskRunning
	// TaskWaiting: the task waits for a concurrency limit, or for a node that can run it.
	TaskWaiting = views.TaskWaiting
	// TaskRetrying: an attempt failed, and the task waits for the time of the next one.
	TaskRetrying = views.TaskRetrying
	// TaskFinishing: an attempt runs on a node that is no longer the actor's master.
	TaskFinishing = views.TaskFinishing
	// TaskStuck: an attempt's function has not returned, although its context has ended.
	TaskStuck = views.TaskStuck
)

// FailingView is the response of these routes.
type FailingView = views.FailingView

// FailingWork is a timer, send or task whose newest attempt failed.
type FailingWork = views.FailingWork

// AccessView is the response of GET /v1/access: the caller and what it may do.
type AccessView = views.AccessView

// Values of AccessView.Mode and Status.Access.
const (
	AccessOpen  = views.AccessOpen
	AccessRoles = views.AccessRoles
)

// Verdict is the health of a cluster in short, the same for every reader; package operator
// computes it.
type Verdict = views.Verdict

// Words of a Verdict.
const (
	Healthy     = views.Healthy
	Degraded    = views.Degraded
	Unavailable = views.Unavailable
	Forming     = views.Forming
)

// HealthStatus is the health of all partitions, including partition 0.
type HealthStatus = views.HealthStatus

// PartitionHealth is a partition without a serving master or with too few replicas.
type PartitionHealth = views.PartitionHealth

// MemberHealth is the health of a member.
type MemberHealth = views.MemberHealth

// HealthOf converts the health report of the ring owner and resolves node names; nil without a
// report.
func HealthOf(v *messages.ClusterHealth, table *messages.Table) *HealthStatus {
	return views.HealthOf(v, table)
}

// DamageOf converts the report of a node's damage; nil without damage.
func DamageOf(r *messages.DamageReport) *Damage { return views.DamageOf(r) }

// TurnPage has some turns of an actor, the newest first.
type TurnPage = views.TurnPage

// LoggedTurn is a turn in a partition's log.
type LoggedTurn = views.LoggedTurn

// HistoryView is the response of GET /v1/actors/{kind}/{key}/history: the recent turns of an
// actor, the newest first, as far back as the log of its partition goes.
type HistoryView = views.HistoryView

// LogBegins is the oldest entry of a log; its index is 0 if the log is empty.
type LogBegins = views.LogBegins

// TurnView is one turn of an actor.
type TurnView = views.TurnView

// IndexesView is the response of GET /v1/indexes.
type IndexesView = views.IndexesView

// MastershipChange is a change of the master of one partition, as one node saw it.
type MastershipChange = views.MastershipChange

// MastershipsView is the response of GET /v1/masterships.
type MastershipsView = views.MastershipsView

// StandView is the response of POST /v1/members/{name}/{decision}: the new state of the member.
type StandView = views.StandView

// StandingName is the name of a member state; empty for a member in service.
func StandingName(state messages.StandingState) string { return views.StandingName(state) }

// StakeView is the response of GET /v1/members/{name}/{decision} and of GET
// /v1/chaos/nodes/{name}/{fault}: what the POST request with the same path would do.
type StakeView = views.StakeView

// OpenState is a temporary state of the cluster that lasts until a command ends it, such as a
// drained member.
type OpenState = views.OpenState

// Values of OpenState.Kind.
const (
	OpenRestore     = views.OpenRestore
	OpenPaused      = views.OpenPaused
	OpenRecovery    = views.OpenRecovery
	OpenPlan        = views.OpenPlan
	OpenDrained     = views.OpenDrained
	OpenLeaving     = views.OpenLeaving
	OpenQuarantined = views.OpenQuarantined
)

// PausedWork is the response of POST /v1/work/pause and POST /v1/work/resume.
type PausedWork = views.PausedWork

// OpenStates finds the open states in the ring's table and in a node's view of the partitions.
func OpenStates(table *messages.Table, partitions []PartitionStatus) []OpenState {
	return views.OpenStates(table, partitions)
}

// OutcomeView is the response of POST /v1/outcome/{kind}/{key}: the outcome of a command.
type OutcomeView = views.OutcomeView

// RejectionProblem is the rejection of a command by its behavior.
type RejectionProblem = views.RejectionProblem

// JoiningNode is a running node that waits to be registered as a member, or for its first replicas.
type JoiningNode = views.JoiningNode

// RebalanceView is the response of GET /v1/rebalance: the moves of the ring owner.
type RebalanceView = views.RebalanceView

// Values of RebalanceView.Mode.
const (
	RebalanceAuto   = views.RebalanceAuto
	RebalanceManual = views.RebalanceManual
)

// MoveView is the move of one partition.
type MoveView = views.MoveView

// OwnerMemberView is a member as the ring owner sees it.
type OwnerMemberView = views.OwnerMemberView

// PlanView is the response of GET /v1/rebalance/plan: the moves that would balance the cluster.
type PlanView = views.PlanView

// PlanNode is a node's load before and after a plan, in replicas and masterships.
type PlanNode = views.PlanNode

// ApplyView is the response of POST /v1/rebalance/apply.
type ApplyView = views.ApplyView

// ApprovedOf returns the applied plan in a ring's table; nil if there is none.
func ApprovedOf(table *messages.Table) *ApprovedStatus { return views.ApprovedOf(table) }

// NamesOf names the nodes of replicas.
func NamesOf(table *messages.Table, replicas []*messages.ReplicaAddress) []string {
	return views.NamesOf(table, replicas)
}

// CopyingOf converts the progress of new replicas; nodes has their names by replica ID.
func CopyingOf(copies []*messages.CopyProgress, nodes map[uint64]string) []CopyStatus {
	return views.CopyingOf(copies, nodes)
}

// CancelView is the response of POST /v1/rebalance/cancel.
type CancelView = views.CancelView

// RingEventView is a change of members or placement, with its reason.
type RingEventView = views.RingEventView

// RingEventsView is the response of GET /v1/events: one page of past events.
type RingEventsView = views.RingEventsView

// SchemaView is the response of GET /v1/schema?kind=KIND: the methods of a kind with all message
// types that they use.
type SchemaView = views.SchemaView

// SchemaMethod describes a method.
type SchemaMethod = views.SchemaMethod

// SchemaMessage describes a message type.
type SchemaMessage = views.SchemaMessage

// SchemaField describes a field.
type SchemaField = views.SchemaField

// Schema describes the methods of a behavior and their messages.
func Schema(b *actors.Behavior) *SchemaView { return views.Schema(b) }

// Events of a stream that no actor emitted.
const (
	EventGap     = views.EventGap
	EventProblem = views.EventProblem
)

// EventView is the data of one event of a stream.
type EventView = views.EventView

// GapView is the data of a gap.
type GapView = views.GapView

// Values of TimelineEvent.Level.
const (
	LevelInfo    = views.LevelInfo
	LevelOK      = views.LevelOK
	LevelWarning = views.LevelWarning
	LevelError   = views.LevelError
)

// TimelineEvent is an event of the cluster's history.
type TimelineEvent = views.TimelineEvent

// TimelineView is the response of GET /v1/history.
type TimelineView = views.TimelineView

// TimelineQuery describes what a reader of the history wants.
type TimelineQuery = views.TimelineQuery

// NewestFirst sorts events and returns the newest ones.
func NewestFirst(events []TimelineEvent, limit int) []TimelineEvent {
	return views.NewestFirst(events, limit)
}

// JSONText encodes a value as JSON on one line.
func JSONText(value any) ([]byte, error) { return views.JSONText(value) }

// Values of UpgradeView.State.
const (
	UpgradeNone       = views.UpgradeNone
	UpgradeMixed      = views.UpgradeMixed
	UpgradeOpen       = views.UpgradeOpen
	UpgradeFinalizing = views.UpgradeFinalizing
)

// UpgradeView is the response of GET /v1/upgrade and POST /v1/upgrade/finalize.
type UpgradeView = views.UpgradeView

// UpgradeMember is one member in an upgrade.
type UpgradeMember = views.UpgradeMember

// MembersView is the response of GET /v1/members.
type MembersView = views.MembersView

// KindView describes a kind in the response of GET /v1/kinds.
type KindView = views.KindView

// ScheduleView describes a declared schedule.
type ScheduleView = views.ScheduleView

// MethodView describes a method.
type MethodView = views.MethodView

// KindsView is the response of GET /v1/kinds.
type KindsView = views.KindsView

// DescribeKind describes a behavior and its methods.
func DescribeKind(b *actors.Behavior) KindView { return views.DescribeKind(b) }

// RingView is the response of GET /v1/ring: the assignment of replicas, and the current masters.
type RingView = views.RingView

// RingNode is a node's share of the ring according to the table.
type RingNode = views.RingNode

// RingAssigned is one partition's hash range and its replicas.
type RingAssigned = views.RingAssigned

// The names of a live query's server-sent events, besides [EventProblem]. Replies have none.
const (
	// EventRejected has the [Problem] of a rejection. The stream continues.
	EventRejected = views.EventRejected
	// EventDone has the reply that meets the stream's condition, and ends it.
	EventDone = views.EventDone
)
