// Package guard has the table of the reasons why a master that serves makes a valid turn wait, or refuses it. The master, its
// outbox and its timers detect each condition, and ask the table whom it concerns. shared.Mode says when a master serves.
//
// A refused call returns to its caller. A refused send, timer or step of a task is retried.
//
// UndeliveredSends and Quarantine slow clients down, so they also apply to an atomic send for which a client waits.
//
// A guard against users' work does not hold the runtime's own: departures, rights, probes, leases, deletions and erasures. That
// work is bounded, and often ends the trouble.
package guard

// Guard is a reason why a turn waits or is refused.
type Guard uint8

// The guards, in the order in which a turn meets them.
const (
	Pause Guard = iota
	TimerSlots
	SendWindow
	BusyReceiver
	SendOrder
	FullDisk
	RequestMemory
	QueuedRequests
	TopicPace
	UndeliveredSends
	Quarantine
	Congestion
	Deadline
	Busy
	Transaction
	AskOrder
	ContendedAsks
	Backoff
	Crowd
	TaskLoading
	StateLoading
	ReadLock
	Unreadable
	TimelyWork
	AskMemory
	EffectMemory
	// Count is the number of guards.
	Count
)

// rule is a row of the table.
type rule struct {
	reason, releasedBy string
	appliesTo          Class
	// overtakenBy are the later turns of the same actor that may run first. A refused turn has left, so all may, as far as
	// SendOrder allows. The classes that are in both sets have a lane of their own, and wait only for each other.
	overtakenBy Class
}

var table = [Count]rule{
	Pause: {
		reason:      "waits while timers are paused",
		releasedBy:  "an operator",
		appliesTo:   Timer | Discard,
		overtakenBy: turns &^ (Timer | Discard),
	},
	TimerSlots: {
		reason:      "waits while many timers of its actor or kind fire",
		releasedBy:  "the end of their turns",
		appliesTo:   timers,
		overtakenBy: turns&^timers | UpkeepTimer,
	},
	SendWindow: {
		reason:      "waits because it is too far ahead of the oldest undelivered send between two partitions",
		releasedBy:  "the outbox, once that send has ended",
		appliesTo:   Send | HiddenSend,
		overtakenBy: turns &^ (Send | HiddenSend),
	},
	BusyReceiver: {
		reason:      "waits because its actor has refused a send, or has many in flight",
		releasedBy:  "the outbox, after a pause or a reply",
		appliesTo:   sends,
		overtakenBy: turns &^ (Send | HiddenSend),
	},
	SendOrder: {
		reason:     "waits for an earlier send between the same two actors",
		releasedBy: "the outbox, once that send is delivered, given up or discarded",
		appliesTo:  sends,
		// A probe reports that the messages before it have ended, and a watch follows the send that creates its actor.
		overtakenBy: turns&^sends | Departure,
	},
	FullDisk: {
		reason:      "is refused on a full disk, unless its kind has WritesToFullDisk",
		releasedBy:  "an operator who frees space",
		appliesTo:   writes &^ (Deletion | Discard | UpkeepCall | ControlSend),
		overtakenBy: turns,
	},
	RequestMemory: {
		reason:      "is refused if it is large, and large requests fill their share of memory",
		releasedBy:  "the ledger, as it answers them",
		appliesTo:   Question | Query | Ask | calls | AtomicSend | sends,
		overtakenBy: turns,
	},
	QueuedRequests: {
		reason:     "is refused while its partition has too many pending requests",
		releasedBy: "the ledger, as it answers them",
		// The pending requests may wait for an ask or an atomic send. Live queries, timers and tasks have their own limits.
		// Deletions and probes come in any number, and are retried.
		appliesTo:   Question | Query | Command | Deletion | Repair | Send | UpkeepSend | HiddenSend,
		overtakenBy: turns,
	},
	TopicPace: {
		reason:      "is refused if it continues a topic whose sends congest the outbox",
		releasedBy:  "the outbox, as it delivers them",
		appliesTo:   HiddenSend,
		overtakenBy: turns,
	},
	UndeliveredSends: {
		reason:     "is refused while its actor has too many undelivered sends",
		releasedBy: "the outbox, as it delivers them",
		// If it applied to sends, two actors could block each other forever.
		appliesTo:   Command,
		overtakenBy: turns,
	},
	Quarantine: {
		reason:     "is refused because the same caller's same request has repeatedly panicked or timed out",
		releasedBy: "time, a watcher's repair, or an erasure",
		// Sends, timers and tasks become failing work instead.
		appliesTo:   Command | Repair,
		overtakenBy: turns,
	},
	Congestion: {
		reason:     "waits while its master has too many calls in progress, and is refused if that takes too long for Deadline",
		releasedBy: "Master.admitWaiting, as they commit",
		// Deletions and repairs wait only to keep the order of a client's calls.
		appliesTo:   Query | Command | Deletion | Repair,
		overtakenBy: turns &^ (Query | Command | Deletion | Repair),
	},
	Deadline: {
		reason:      "is refused because the work ahead of it would outlast its caller's deadline",
		releasedBy:  "the end of that work",
		appliesTo:   Query | Ask | Command | AtomicSend,
		overtakenBy: turns,
	},
	Busy: {
		reason:      "waits while its actor runs a batch",
		releasedBy:  "runner.finished, or runner.abortTurn at the time limit",
		appliesTo:   turns,
		overtakenBy: queries, // once the batch is slow, they read the committed state
	},
	Transaction: {
		reason:      "waits while a prepared turn locks its actor, and is refused once that has stalled",
		releasedBy:  "the transaction's decision",
		appliesTo:   turns,
		overtakenBy: queries | AtomicSend, // see activation.promoteWaiting
	},
	AskOrder: {
		reason:      "waits while an earlier timer, or an earlier send of its sender, waits for answers",
		releasedBy:  "asks.resume",
		appliesTo:   sends | timers,
		overtakenBy: turns&^(sends|timers) | Departure | UpkeepTimer,
	},
	ContendedAsks: {
		reason:      "waits behind a turn whose asks keep changing with the state",
		releasedBy:  "asks.resume",
		appliesTo:   Command | Send | Timer | TaskStep,
		overtakenBy: turns &^ (Command | Send | Timer | TaskStep), // as far as AskOrder allows
	},
	Backoff: {
		reason:      "is refused after its actor's panics or timeouts, unless a watcher sent it or an operator discards it",
		releasedBy:  "time, or a watcher's repair",
		appliesTo:   turns &^ (stateless | Departure), // a failing departure has its own pauses
		overtakenBy: turns,
	},
	Crowd: {
		reason:      "waits at a gate because its method's transactions keep losing conflicts, or its receiver is crowded",
		releasedBy:  "the gate's master",
		appliesTo:   turns &^ AtomicSend, // its transaction has already begun
		overtakenBy: turns &^ sends,
	},
	TaskLoading: {
		reason:      "waits because it could cancel a task that is not loaded yet",
		releasedBy:  "runner.startBehindTasks",
		appliesTo:   writes,
		overtakenBy: none,
	},
	StateLoading: {
		reason:      "waits until there is memory for its actor and its result, and the state is read",
		releasedBy:  "statesRead.Deliver, or runner.startBehindResults",
		appliesTo:   turns,
		overtakenBy: none,
	},
	ReadLock: {
		reason:      "waits while a reader of several actors locks its actor",
		releasedBy:  "the reader, the end of its lease, or an older transaction",
		appliesTo:   writes,
		overtakenBy: queries,
	},
	Unreadable: {
		reason:      "is refused because its actor's state is damaged, or of a newer version",
		releasedBy:  "a repair, a deletion, or a newer program",
		appliesTo:   turns &^ stateless,
		overtakenBy: turns,
	},
	TimelyWork: {
		reason:      "is refused if it is an expiry, and an earlier timer or a command that arrived in time has yet to run",
		releasedBy:  "the end of that turn",
		appliesTo:   Timer,
		overtakenBy: turns,
	},
	AskMemory: {
		reason:      "waits before its first ask while asks fill their share of memory, and is refused after five seconds",
		releasedBy:  "askMemory.takeReady, as other asking turns end",
		appliesTo:   Command | Send | Departure | Timer | TaskStep, // an atomic send has locks, and asks only for room
		overtakenBy: turns,                                         // as far as AskOrder allows
	},
	EffectMemory: {
		reason:      "is refused after its handler, because its tasks or its transaction find no memory",
		releasedBy:  "the end of other tasks and transactions",
		appliesTo:   writes &^ hidden,
		overtakenBy: turns,
	},
}

// AppliesTo reports whether the guard holds or refuses the turns of a class.
func (g Guard) AppliesTo(c Class) bool { return table[g].appliesTo&c != 0 }

// OvertakenBy reports whether the turns of a class may run before an earlier turn that the guard holds.
func (g Guard) OvertakenBy(c Class) bool { return table[g].overtakenBy&c != 0 }

// String describes the guard.
func (g Guard) String() string {
	return "a turn " + table[g].reason + "; released by " + table[g].releasedBy
}
