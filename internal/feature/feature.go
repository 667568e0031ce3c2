// Package feature names everything that waits for a feature level, because programs of the level before would
// misread or lose its data. Code asks for a feature, never for the number of a level.
//
// To add a feature, add a line with the level of the next release, and add it to the page that a test then names.
package feature

import (
	"slices"

	"github.com/ringmaster/ringmaster/messages"
)

// The features, by level. Their descriptions make up the list in docs/reference/upgrades.md.
var (
	SharedLogs      = add(2, "groups of partitions that share one log, and the splitting of such groups")
	Replies         = add(2, "timers with cron schedules, and replies to sends (`actors.ReplyTo`)")
	Indexes         = add(2, "indexes")
	Subscriptions   = add(2, "webhook subscriptions")
	TurnDetails     = add(2, "the caller, duration and trace of each turn, recorded in the log")
	AbortedRestores = add(2, "aborting a restore")

	TaskAttempts      = add(3, "storing each task's ID, number of attempts and last error")
	TaskOptions       = add(3, "workflows, the expiry of actors, and the labels, cancellation and progress of tasks")
	TaskLists         = add(3, "listing tasks with `ringmaster tasks`")
	RejectionsInSends = add(3, "telling the sender of a rejected send the receiver's rejection")
	DeclaredSchedules = add(3, "declared schedules")
	Erasures          = add(3, "erasures")
	StoredStates      = add(3, "imports, and restores and upgrades of single actors")
	Pauses            = add(3, "pausing timers, tasks and subscriptions with `ringmaster pause`")
	ScheduledBackups  = add(3, "scheduled backups")
	BackupLevels      = add(3, "backups that can be restored only into a cluster with at least their feature level")
	Repartitioning    = add(3, "restores into another number of partitions")
	SplitsBySize      = add(3, "splits of large groups")
	ValueFiles        = add(3, "storing states and bucket entries of 1 KiB or more in separate files")

	Transactions  = add(4, "transactions")
	ReadTogether  = add(4, "`ReadTogether`")
	Archive       = add(4, "the archive of the log")
	Repairs       = add(4, "repairs of actors from the archive")
	ChangeFeeds   = add(4, "change feeds")
	ListIndexes   = add(4, "indexes on a field that is a list of strings")
	TableRepair   = add(4, "parity files that repair damaged data files, and a record of the data that they can't repair")
	RecoveryMarks = add(4, "recording where in the log a group was recovered after it had lost its majority")
	StoppedTasks  = add(4, "workflows that wait for a canceled task's function to return")
	LongRuns      = add(4, "higher limits for a run's number of steps, and for the size of its journal and messages")
	Maps          = add(4, "maps in workflows, which run a task for each of many items")
	Forks         = add(4, "forks of workflow runs")
	StepProgress  = add(4, "progress reports of a workflow's steps")
	Losers        = add(4, "compensation of steps that were canceled, or lost a race in `workflow.First`")
	RunDeadlines  = add(4, "deadlines that end parked runs")
	Removals      = add(4, "removing a run's map items and children together with the run")

	Histories          = add(5, "detecting that the cluster has gone back to an earlier point, as after a restore")
	FeedCheckpoints    = add(5, "checkpoints and heartbeats of change feeds")
	FeedSchemas        = add(5, "change feeds that send all data again after the kind's message types have changed")
	FeedRemovals       = add(5, "deleting the changes that a change feed has delivered, even while the feed is idle")
	FeedFailureKeys    = add(5, "reporting the key of the actor at which a change feed fails")
	BackupOwners       = add(5, "detecting copies of a cluster that write to the same backup location")
	ArchiveRekeying    = add(5, "changing the archive's encryption keys without starting a new chain")
	TransactionRepairs = add(5, "repairs that undo a transaction for all its actors")
	ErasedRejections   = add(5, "erasure of an actor's rejections from the other actors of its transactions")
	RecordedPermits    = add(5, "storing the permits of tasks with a low rate limit, so that a new limiter knows them")
	NextRuns           = add(5, "signals with `AcceptAndStart` that start a new run in place of one that has ended")
	RunRecords         = add(5, "runs that record their use of maps, other actors and `Run.ID`")
	ForkedItems        = add(5, "forks that keep the items of a map")
	LocalTransactions  = add(5, "transactions within one group that need only one commit")
	PatientSends       = add(5, "transactions that wait for a locked actor instead of starting again")
	TimerTransactions  = add(5, "transactions that a timer or a task's result starts")
	Asks               = add(5, "asks")
	Relations          = add(5, "topics, and watches between actors")
	Presence           = add(5, "presence and broadcasts")
	Releases           = add(5, "recording in the log which release ran a turn, and its inputs with `actors.KeepInputs`")
	ErasedSenders      = add(6, "erasures that don't wait for the sends of other actors")
	SubscriberBackoff  = add(6, "leaving a failing subscriber's messages in the topic during the pauses between retries")
	Reconciliation     = add(6, "topic subscriptions, actor watches and presence that stay consistent after a recovery or restore")
	WatchRenewals      = add(6, "renewed actor watches that ignore a late `Gone` notice from before the renewal")
	SoleAnswers        = add(6, "storing a reply for retries without first reading the client's session from disk")
	LocalSends         = add(6, "sends within a group that are committed together with the sender's turn")

	ContinuedTimers = add(7, "repeating timers that continue when a turn sets them again")
	LargeReplies    = add(7, "storing replies above 4 KiB, so that a retry gets them too")
	CanonicalAny    = add(7, "treating messages as equal if only the order of a map inside a protobuf `Any` differs")
	Forwards        = add(7, "commands that answer with another actor's reply (`Forward`)")
	WideSegments    = add(7, "transactions that take their commits for each group, not for each actor")
	OrderedStops    = add(7, "stopping nodes that take turns (`--stop-wait`); upgraded nodes do this even before you finalize")
	Tunnels         = add(7, "all requests between nodes on the port for links; upgraded nodes do this even before you finalize")
)

// A Feature is something that a cluster may use from a feature level on.
type Feature struct {
	level       uint32
	description string
}

var all []Feature

func add(level uint32, description string) Feature {
	f := Feature{level, description}
	all = append(all, f)
	return f
}

// All returns the features in the order of the table.
func All() []Feature { return slices.Clone(all) }

// Level returns the first level that has the feature.
func (f Feature) Level() uint32 { return f.level }

// String describes the feature for the manual.
func (f Feature) String() string { return f.description }

// At reports whether a level has the feature.
func (f Feature) At(level uint32) bool { return level >= f.level }

// InUse reports whether a cluster uses the feature's level: every member has prepared its store for it. The table
// may be nil.
func (f Feature) InUse(table *messages.Table) bool { return f.At(table.GetLevel()) }

// Finalized reports whether the upgrade to the feature's level is finalized. No older program can join then, but
// members may still prepare their stores.
func (f Feature) Finalized(table *messages.Table) bool {
	return f.InUse(table) || f.At(table.GetUpgrade().GetFinalized())
}

// Writable reports whether log entries may use the feature; see [WritableLevel].
func (f Feature) Writable(table *messages.Table) bool { return f.At(WritableLevel(table)) }

// WritableLevel returns the highest level that log entries may use.
//
// A cluster that was created with a level need not wait until all members report their marks: a node
// marks its store when it gets its first table, before it has any entry.
func WritableLevel(table *messages.Table) uint32 {
	if upgrade := table.GetUpgrade(); upgrade.GetFromStart() {
		return max(table.GetLevel(), upgrade.GetFinalized())
	}
	return table.GetLevel()
}

// FromStart reports whether a cluster has had the feature since its creation.
func (f Feature) FromStart(table *messages.Table) bool { return f.At(FirstLevel(table)) }

// FirstLevel returns the level that a cluster was created with; 0 if an earlier release has dropped that fact.
func FirstLevel(table *messages.Table) uint32 {
	if upgrade := table.GetUpgrade(); upgrade.GetFromStart() {
		return upgrade.GetFinalized()
	}
	return table.GetUpgrade().GetFirst()
}

// InRun reports whether a workflow run has seen the feature's level. A new master may learn of a level later than
// its predecessor did, so a run remembers level 4. It remembers no other level.
func (f Feature) InRun(run interface{ GetLevel4() bool }) bool { return run.GetLevel4() && f.At(4) }
