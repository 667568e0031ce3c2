package sim

import "slices"

// Defect is a switch in the engine that violates one guarantee on purpose; see
// Config.Plant. Every defect must be detected, which proves that the checks work.
type Defect struct {
	Name string
	// Breaks is the violated guarantee, on one line.
	Breaks string
	// Needs is what a run must include to detect the defect.
	Needs Need
}

// Need is what a run must include to detect a defect.
type Need string

// The possible needs of defects.
const (
	// NeedsCommands: any behavior with commands and queries.
	NeedsCommands Need = "commands"
	// NeedsSchedules: a behavior with cron expressions.
	NeedsSchedules Need = "schedules"
	// NeedsDeclaredSchedules: a behavior with actors.Schedule.
	NeedsDeclaredSchedules Need = "declared schedules"
	// NeedsSends, NeedsTimers, NeedsBuckets and NeedsEvents: a behavior that uses them.
	NeedsSends   Need = "sends"
	NeedsTimers  Need = "timers"
	NeedsBuckets Need = "buckets"
	NeedsEvents  Need = "events"
	// NeedsTransactions: a behavior with actors.Atomic, and clients with actors.ReadTogether.
	NeedsTransactions Need = "transactions"
	// NeedsRelations: behaviors that ask, publish and watch.
	NeedsRelations Need = "asks, topics and watches"
	// NeedsPresence: a behavior with actors.Presence, and clients that join.
	NeedsPresence Need = "presence"
	// NeedsLiveQueries: clients that run live queries; see actors.Query.Live.
	NeedsLiveQueries Need = "live queries"
	// NeedsTasks: a behavior whose tasks report, fail and are canceled.
	NeedsTasks Need = "tasks"
	// NeedsWorkflows: a workflow with signals, children, maps and compensations. NeedsParkedRuns: nodes that
	// restart with code that does not fit its runs, as in the tests of this package.
	NeedsWorkflows  Need = "workflows"
	NeedsParkedRuns Need = "parked runs"
	// NeedsSubscriptions: a subscription; see World.Subscribe.
	NeedsSubscriptions Need = "subscriptions"
	// NeedsFeeds: a change feed; see World.Mirror.
	NeedsFeeds Need = "change feeds"
	// NeedsIndexes: a behavior with an index. NeedsIndexChanges: nodes that restart with other
	// indexes, as in the tests of this package.
	NeedsIndexes      Need = "indexes"
	NeedsIndexChanges Need = "index changes"
	// NeedsDamagedValues: a real store whose value files are damaged, as in the tests of this package.
	NeedsDamagedValues Need = "damaged values"
	// NeedsCallers: clients with callers; see Client.As.
	NeedsCallers Need = "callers"
	// NeedsSlowTurns: a long queue at one actor; see World.SlowHandlers.
	NeedsSlowTurns Need = "slow turns"
	// NeedsRollbacks: nodes that restart with an older behavior version, as in the tests of this package.
	NeedsRollbacks Need = "rollbacks"
	// NeedsCrashingWork: user code that ends its process, as in the tests of this package.
	NeedsCrashingWork Need = "crashing work"
	// NeedsLags: queries that accept stale reads.
	NeedsLags Need = "older reads"
	// NeedsOutcomes: clients that ask for the outcome of their requests.
	NeedsOutcomes Need = "outcomes"
	// NeedsMoves: nodes that join and leave; see Config.Moves.
	NeedsMoves Need = "moves"
	// NeedsSplits: shared logs and nodes that join; see Config.Moves.
	NeedsSplits Need = "splits"
	// NeedsSteps: a configuration change that is interrupted at one particular step. Seeds
	// rarely do that; the step-by-step tests of actors/replica detect these defects.
	NeedsSteps Need = "steps"
	// NeedsArchive: the archive of the log and backups to compare it with, as in the tests of this package.
	NeedsArchive Need = "archive"
	// NeedsDisasters: a recovery, or disks that go back, as in the tests of this package.
	NeedsDisasters Need = "disasters"
	// NeedsBackups: backups, which a simulation does not take, or a restore. The tests of
	// actors/node and cluster detect these defects.
	NeedsBackups Need = "backups"
)

// Defects lists the defects that can be planted, by name.
func Defects() []Defect { return slices.Clone(defects) }

var defects = []Defect{
	{"abort-though-sent", "a prepared turn is discarded only if its send can never run", NeedsTransactions},
	{"aborted-state-kept", "a discarded turn leaves nothing in its actor's memory", NeedsTransactions},
	{"ack-before-fsync", "an acknowledged command is on the disks of a majority", NeedsCommands},
	{"actor-filter-misses-writes", "a new actor keeps its state after it has left memory", NeedsCommands},
	{"actor-filter-starts-empty", "a new master finds the stored actors", NeedsCommands},
	{"applied-before-rows", "the applied index changes atomically with its rows", NeedsCommands},
	{"archive-backlog-hidden", "the archive has every write before its recovery point", NeedsArchive},
	{"archive-log-cut", "replicas keep the log until it is archived", NeedsArchive},
	{"archive-rollback-unnoticed", "the archive leaves a history that the cluster has left", NeedsDisasters},
	{"archive-split-ignored", "the archive has a partition's entries from before its split", NeedsArchive},
	{"ask-overtaken", "sends keep their order", NeedsRelations},
	{"ask-stale", "an ask sees a current state", NeedsRelations},
	{"atomic-send-ungated", "an atomic send is delivered after its prepared turn is committed", NeedsTransactions},
	{"backlog-unthrottled", "a backlog causes no election, and delays no call", NeedsTimers},
	{"backup-unconfirmed", "only the current master takes a backup", NeedsBackups},
	{"backup-without-hold", "a backup is consistent across partitions", NeedsBackups},
	{"buckets-left", "a deleted actor leaves nothing behind", NeedsBuckets},
	{"caller-of-batch", "each turn of a batch sees its own caller", NeedsCallers},
	{"change-forgotten", "a configuration change survives a restart", NeedsSteps},
	{"claims-dropped", "a forwarded call keeps the claims of its caller", NeedsCallers},
	{"commit-not-raised", "what was applied before a restart counts as committed after it", NeedsCommands},
	{"compensation-lost", "a rejected send is compensated", NeedsSends},
	{"conf-not-in-batch", "the configuration changes atomically with the applied index", NeedsMoves},
	{"crashing-work-repeated", "work that crashes its node is held", NeedsCrashingWork},
	{"damage-forgotten", "known damage is reported and repaired", NeedsDamagedValues},
	{"dead-at-once", "a briefly silent member is not declared dead", NeedsMoves},
	{"decision-in-pause", "a backup has each transaction wholly or not at all", NeedsTransactions},
	{"declared-schedule-restarted", "a new master continues a declared schedule", NeedsDeclaredSchedules},
	{"delivery-gap-hidden", "an endpoint gets a gap event for expired events", NeedsSubscriptions},
	{"delivery-overtakes", "an actor's events reach an endpoint in order", NeedsSubscriptions},
	{"delivery-unsent-dropped", "an event is kept until its endpoint has it", NeedsSubscriptions},
	{"dirty-read", "a query is answered after the state that it read is committed", NeedsCommands},
	{"divergence-unnoticed", "a replica with abandoned entries is replaced", NeedsDisasters},
	{"dup-ungated", "a retry is answered when the first attempt is committed", NeedsCommands},
	{"early-exec", "a new master runs no turn before it has applied all committed entries", NeedsCommands},
	{"events-by-flush", "all replicas of a partition keep the same events", NeedsEvents},
	{"feed-deletion-lost", "a mirror loses a deleted actor", NeedsFeeds},
	{"feed-overflow-hidden", "a mirror gets a new copy for lost changes", NeedsFeeds},
	{"fence-forgotten", "a request that is reported as fenced never runs", NeedsOutcomes},
	{"filter-misses-writes", "a request ID takes effect once after its answer has left memory", NeedsCommands},
	{"filter-starts-empty", "a request ID takes effect once across restarts", NeedsCommands},
	{"forward-not-stored", "a new master gets the forwarded reply", NeedsTransactions},
	{"fsync-retried", "a failed write or fsync stops the node", NeedsCommands},
	{"gap-untold", "a watcher gets a gap event for missed events", NeedsEvents},
	{"gone-by-old-table", "only a master with the newest table removes a replica", NeedsSteps},
	{"index-built-from-rows", "the build of an index sees changes that are only in the log", NeedsIndexChanges},
	{"index-entry-left", "a changed or deleted actor leaves no old index entry", NeedsIndexes},
	{"index-unmaintained", "a master maintains indexes that its program does not declare", NeedsIndexChanges},
	{"join-overtakes-departure", "joins and departures alternate", NeedsPresence},
	{"keep-speculation", "effects that depend on a refused proposal are discarded", NeedsCommands},
	{"learner-ahead", "a new replica takes part after it knows its configuration", NeedsSteps},
	{"lease-expiry-ignored", "the members equal the open connections", NeedsPresence},
	{"live-buckets-ignored", "a write to a bucket reaches the followers of its actor", NeedsLiveQueries},
	{"live-from-the-past", "a live query never goes back in time", NeedsLiveQueries},
	{"live-inexact-index", "the reply of a live query holds at its index", NeedsLiveQueries},
	{"live-wakeup-lost", "a change during the evaluation of a live query reaches its followers", NeedsLiveQueries},
	{"local-rejection-ignored", "a rejection discards all turns of a local transaction", NeedsTransactions},
	{"local-send-mark-raised", "a send within a group confirms no undelivered send", NeedsSends},
	{"local-send-unordered", "a send within a group follows its predecessor", NeedsSends},
	{"local-turns-apart", "the turns of a local transaction share one entry", NeedsTransactions},
	{"lock-forgotten", "a new master keeps prepared actors locked", NeedsTransactions},
	{"lock-queue-unchecked", "a transaction that was queued before a lock causes no deadlock", NeedsTransactions},
	{"merge-past-unread", "a merged answer has all matches of its partitions up to its end", NeedsIndexes},
	{"missed-runs-dropped", "a schedule makes up for missed runs", NeedsSchedules},
	{"no-dedup", "a request ID takes effect once", NeedsCommands},
	{"no-tombstone", "a removed replica never comes back under its id", NeedsSteps},
	{"notice-lost", "each watcher gets one notice of a deletion", NeedsRelations},
	{"numbers-reused", "sends after a recovery are delivered", NeedsDisasters},
	{"old-connection-detaches", "the members equal the open connections", NeedsPresence},
	{"outbox-dropped", "a send is kept until its receiver has it", NeedsSends},
	{"outbox-replayed", "a send takes effect once", NeedsSends},
	{"overtaking-unmarked", "a transaction has the result of its sends in their order", NeedsTransactions},
	{"prepared-not-running", "a prepared request is neither fenced nor repeated after a failover", NeedsTransactions},
	{"prepared-refused", "a request that is refused has no prepared turn", NeedsTransactions},
	{"promote-early", "a new replica votes after it has caught up", NeedsSteps},
	{"query-passes-lock", "a query sees every committed transaction", NeedsTransactions},
	{"queue-timed-as-one", "the time limit of a turn does not count its queue", NeedsSlowTurns},
	{"read-lock-unchecked", "a read of several actors shows one moment", NeedsTransactions},
	{"refused-though-sent", "a request that is refused did not run", NeedsCommands},
	{"rejected-timer-kept", "a timer fires once, even if its transaction is rejected", NeedsTransactions},
	{"rejection-lost", "the sender learns why its send was rejected", NeedsSends},
	{"rejoin-unchecked", "a node with an older copy of its disk does not take part", NeedsMoves},
	{"remove-unasked", "a replica is removed after its partition confirms it", NeedsSteps},
	{"reply-lost", "the reply to a send reaches its sender", NeedsSends},
	{"restore-open", "a partition is not served while it is being restored", NeedsBackups},
	{"restore-without-outbox", "a restore includes undelivered sends", NeedsBackups},
	{"restore-without-prepared", "a restore includes prepared turns", NeedsTransactions},
	{"restore-without-sessions", "a restore includes stored replies", NeedsBackups},
	{"retry-renumbered", "a retry carries the request ID of the first attempt", NeedsCommands},
	{"rollback-stops-group", "a rollback refuses only the actors that a newer version wrote", NeedsRollbacks},
	{"scan-ends-early", "a repeated scan of a bucket reaches all its entries", NeedsBuckets},
	{"scan-outlasts-write", "a scan of a bucket sees all earlier writes", NeedsBuckets},
	{"schedule-zone-lost", "a schedule keeps its time zone", NeedsSchedules},
	{"segment-decided-apart", "the decisions of consecutive actors in one group share one entry", NeedsTransactions},
	{"send-before-persist", "votes and acknowledgments are sent after they are durable", NeedsCommands},
	{"send-ungated", "a send is delivered after its turn is committed", NeedsSends},
	{"sends-overtake", "sends from one actor to another arrive in order", NeedsSends},
	{"session-shared", "each partition of a group has its own sessions", NeedsSplits},
	{"settle-early", "a move ends when all its replicas are in place", NeedsMoves},
	{"single-step-change", "a configuration change needs both majorities", NeedsSteps},
	{"slave-unconfirmed", "a replica reports the true age of its state", NeedsLags},
	{"snapshot-mixed", "a snapshot holds nothing of an earlier, failed one", NeedsCommands},
	{"snapshot-without-sessions", "a snapshot includes stored replies", NeedsCommands},
	{"sole-answer-forgotten", "a session keeps an unwritten answer when it gets another", NeedsSends},
	{"sole-answer-of-many", "an answer replaces its session only if there is no other", NeedsSends},
	{"split-late-clock", "all replicas of a new group start equal", NeedsSplits},
	{"split-skipped", "a replica keeps the partitions of a split that it has acknowledged", NeedsSplits},
	{"split-term-reset", "the terms of a partition never fall", NeedsSplits},
	{"split-torn", "a split changes the old and the new replicas atomically", NeedsSplits},
	{"split-undrained", "a log has no effects on partitions that were split off", NeedsSplits},
	{"stale-read", "a query sees every command that was acknowledged before it", NeedsCommands},
	{"subscriber-skipped", "each subscriber gets each message once, in the topic's order", NeedsRelations},
	{"summary-misses-writes", "the cached entries of an index follow its changes", NeedsIndexes},
	{"task-attempts-forgotten", "a task's failures count across failovers", NeedsTasks},
	{"task-canceled-delivered", "nothing of a canceled task takes effect", NeedsTasks},
	{"task-handover-ignored", "a planned transfer starts no task again", NeedsTasks},
	{"task-limit-forgotten", "a task's limits hold through a failover", NeedsTasks},
	{"task-report-twice", "a task's reports take effect once and in order", NeedsTasks},
	{"task-result-twice", "a task's result takes effect once", NeedsTasks},
	{"timer-early", "a timer fires when it is due", NeedsTimers},
	{"timer-hint-dropped", "a timer that its own turn sets for the same time fires again", NeedsTimers},
	{"timer-twice", "a timer fires once", NeedsTimers},
	{"topic-order-unchecked", "each subscriber gets each message once, in the topic's order", NeedsRelations},
	{"transactions-always-wait", "transactions do not deadlock", NeedsTransactions},
	{"turns-reordered", "the results of an actor's turns are applied in order", NeedsCommands},
	{"turns-repeated", "the results of a turn are applied once", NeedsCommands},
	{"ungated-reply", "a reply is sent after its effects are committed", NeedsCommands},
	{"verdict-by-table", "the reported failure tolerance is correct", NeedsMoves},
	{"vote-after-wipe", "a node that lost its disk does not vote with its old identity", NeedsMoves},
	{"vote-unsynced", "a vote outlives a power loss", NeedsCommands},
	{"workflow-cache-kept", "a parked run starts no step", NeedsParkedRuns},
	{"workflow-child-end-lost", "a parent learns of its child's end", NeedsWorkflows},
	{"workflow-map-unlimited", "each item of a map runs once, within the concurrency", NeedsWorkflows},
	{"workflow-mismatch-ignored", "a renamed step does not run again", NeedsParkedRuns},
	{"workflow-parked-input-lost", "a run loses no input", NeedsParkedRuns},
	{"workflow-signal-twice", "a signal is received once, in order", NeedsWorkflows},
	{"workflow-stop-not-awaited", "no compensation overtakes a task", NeedsWorkflows},
	{"workflow-undo-forward", "compensations run once each, in reverse order", NeedsWorkflows},
}
