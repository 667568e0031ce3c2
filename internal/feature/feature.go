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
	SharedLogs      = add(2, "shared logs, and their splits")
	Replies         = add(2, "schedules and replies to sends")
	Indexes         = add(2, "indexes")
	Subscriptions   = add(2, "subscriptions")
	TurnDetails     = add(2, "callers, durations and traces in the log")
	AbortedRestores = add(2, "aborting a restore")

	TaskAttempts      = add(3, "attempts, last errors and IDs of tasks that persist")
	TaskOptions       = add(3, "workflows, expiry, and the labels, cancellation and progress of tasks")
	TaskLists         = add(3, "lists of tasks")
	RejectionsInSends = add(3, "rejections in sends")
	DeclaredSchedules = add(3, "declared schedules")
	Erasures          = add(3, "erasures")
	StoredStates      = add(3, "imports, and restores and upgrades of single actors")
	Pauses            = add(3, "pauses")
	ScheduledBackups  = add(3, "scheduled backups")
	BackupLevels      = add(3, "backups that need their own level")
	Repartitioning    = add(3, "restores into another number of partitions")
	SplitsBySize      = add(3, "splits of large groups")
	ValueFiles        = add(3, "value files")

	Transactions  = add(4, "transactions")
	ReadTogether  = add(4, "`ReadTogether`")
	Archive       = add(4, "the archive of the log")
	Repairs       = add(4, "repairs of actors from the archive")
	ChangeFeeds   = add(4, "change feeds")
	ListIndexes   = add(4, "indexes on lists")
	TableRepair   = add(4, "parity files of tables, and damaged ranges of rows")
	RecoveryMarks = add(4, "recoveries that the log records")
	StoppedTasks  = add(4, "stopped tasks")
	LongRuns      = add(4, "long runs of workflows")
	Maps          = add(4, "maps")
	Forks         = add(4, "forks")
	StepProgress  = add(4, "progress of steps")
	Losers        = add(4, "compensation of losers")
	RunDeadlines  = add(4, "deadlines that end parked runs")
	Removals      = add(4, "removal of a run's items and children with the run")

	Histories          = add(5, "detection of histories that went back")
	FeedCheckpoints    = add(5, "checkpoints and heartbeats of feeds")
	FeedSchemas        = add(5, "new copies of feeds after a change of schema")
	FeedRemovals       = add(5, "removal of delivered changes by idle feeds")
	FeedFailureKeys    = add(5, "the key of the actor at which a feed fails")
	BackupOwners       = add(5, "detection of clones that share a backup location")
	ArchiveRekeying    = add(5, "new keys within a chain of the archive")
	TransactionRepairs = add(5, "repairs of whole transactions")
	ErasedRejections   = add(5, "erasure of an actor's rejections from the other actors of its transactions")
	RecordedPermits    = add(5, "recorded permits of slow rates")
	NextRuns           = add(5, "next runs of `AcceptAndStart`")
	RunRecords         = add(5, "runs that record their use of maps, other actors and `Run.ID`")
	ForkedItems        = add(5, "forks that keep the items of a map")
	LocalTransactions  = add(5, "transactions in one commit")
	PatientSends       = add(5, "transactions that wait instead of starting again")
	TimerTransactions  = add(5, "transactions of timers and task results")
	Asks               = add(5, "asks")
	Relations          = add(5, "topics, and watches between actors")
	Presence           = add(5, "presence and broadcasts")
	Releases           = add(5, "releases and kept inputs in the log")
	ErasedSenders      = add(6, "erasures that don't wait for the sends of other actors")
	SubscriberBackoff  = add(6, "failing subscribers that back off in their topic")
	Reconciliation     = add(6, "topics, watches and members that survive a recovery")
	WatchRenewals      = add(6, "watches that ignore an outdated `Gone`")
	SoleAnswers        = add(6, "answers that replicas store without a read")
	LocalSends         = add(6, "sends that share their sender's commit")

	ContinuedTimers = add(7, "repeating timers that continue when a turn sets them again")
	LargeReplies    = add(7, "stored replies above 4 KiB")
	CanonicalAny    = add(7, "digests that ignore the order of maps inside an `Any`")
	OrderedStops    = add(7, "stops that wait for other stopping nodes, which two upgraded nodes use at once")
	Tunnels         = add(7, "requests between nodes through their port for links, which two upgraded nodes use at once")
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
