package shared

import "time"

// Limits limits what a replica keeps and waits for. A zero field means its default. Times
// are counted in ticks of the node. Partitions that share a log pool their activations, readers,
// watches and kept log.
type Limits struct {
	// ElectionTicks is how long a slave waits for a message from its master before it starts an election. Raft adds a random
	// wait of up to the same length, so that two slaves rarely start together. Default 12. If the replicas are far apart, the
	// wait grows by two round trips.
	ElectionTicks int
	// HeartbeatTicks is the interval at which a master tells its slaves that it is alive. On an idle node, the interval may be
	// twice as long. Default 3.
	HeartbeatTicks int
	// RoundsInFlight limits how many batches of turns of a group may wait for their commit at a time. Further turns form the
	// next batch. Default 2: with more, the batches only get smaller. If the replicas are far apart, the limit grows by one for
	// every 2 ms of the round trip to a majority.
	RoundsInFlight int
	// GatherAbove is the commit time from which a node counts as busy. The masters of a busy node briefly wait for the next
	// requests of the callers that they have just answered, so that one commit serves them all. Default 1 ms; a quiet cluster on
	// a good disk commits in less. With a negative value, masters never wait.
	GatherAbove time.Duration
	// GatherMax limits how long the masters of a busy node wait for further requests; see GatherAbove. They normally wait as
	// long as a commit takes. If many callers are spread over four or more of the node's groups, they wait twice as long,
	// because small entries cost more. While slow handlers are queued for a worker, the results of finished ones wait up to
	// twelve times GatherMax, and at most 48 ms. Default 12 ms.
	GatherMax time.Duration
	// EntryBytes is the size at which a master stops adding turns to a log entry, and starts the next entry. Default 512 KiB.
	EntryBytes int
	// QueuedRequests limits the requests of clients that wait or run in a partition; further callers have to retry. Sends,
	// timers and tasks have a separate limit of the same size. Requests that are queued at other busy actors raise the limit, to
	// at most twice its value, so that one slow actor does not block its whole partition. Default 8192.
	QueuedRequests int
	// Activations limits how many actors of a partition are in memory. Beyond it, the idle actors that have been unused longest
	// are removed from memory; their next request loads them again. Default 4096.
	Activations int
	// ActivationBytes limits the estimated memory of a node's active actors. An actor counts as 3 KiB, plus three times the size
	// of its state, plus its timers and its latest writes to buckets. Two caches may each use a quarter of this limit in
	// addition: the actors that answer stale queries, and the filters that tell without a disk read that an actor does not
	// exist. The cache of lists may take up to half of the limit itself. Default 512 MiB: 100,000 actors with states of half
	// a KiB take about 450 MiB.
	ActivationBytes int
	// IdleAfter is how long an actor stays in memory without requests; a behavior may
	// override it. Default 10 minutes.
	IdleAfter time.Duration
	// Tick is the length of the node's tick. Default 50 ms.
	Tick time.Duration
	// TurnTicks is the time limit of a handler; then its turn is aborted and its callers
	// get an error. Default 200, ten seconds.
	TurnTicks uint64
	// AgeTicks is the interval at which a replica checks how current its state is, even if no request needs to know. If the
	// majority is lost later, the replica can thus still answer stale queries, and state their age. Default 600, half a minute.
	AgeTicks uint64
	// FlushTicks is how soon a group that has stopped changing writes its committed changes from the log into the store's rows.
	// A group that keeps changing does so at this interval only if its committed states are being read, or if its log is too
	// long. Default 20.
	FlushTicks uint64
	// BusyFlushTicks is the interval at which a group that changes all the time writes its rows. Waiting saves writes, because
	// most changes are to actors that soon change again. Default 100.
	BusyFlushTicks uint64
	// FlushBytes is the size of committed log entries at which a group writes its rows without waiting for those intervals.
	// Default 8 MiB.
	FlushBytes int
	// UnwrittenBytes limits the memory of a node's committed changes that are not written as rows yet. Above it, the groups with
	// the most such changes write theirs. The same limit applies to the logs that the groups keep in memory, and to one write
	// that deletes expired or erased sessions. A small change keeps its actor's whole state in memory, so those states may
	// exceed the limit by up to ActivationBytes. The large results of turns that wait for their commit have a separate limit of the
	// same size, and at least 8 MiB. Default 96 MiB.
	UnwrittenBytes int
	// TaskBytes limits the estimated memory of the tasks that run on a node. An attempt counts as 16 KiB, plus twice its
	// request, plus its result until that is committed. Further tasks wait on disk. Tasks of one name may use three quarters of
	// the limit, so that others can still run. Default 128 MiB.
	TaskBytes int
	// WaitingTaskBytes limits the memory in which a node's masters list their waiting tasks. A task takes 36 bytes, or 72 if it
	// has a limit by key. At the limit, turns that would start further tasks are refused. Tasks of one name may use three
	// quarters of it. Default 128 MiB.
	WaitingTaskBytes int
	// SessionBytes limits the sessions and idempotency keys that a node's masters keep in memory, with their replies.
	// The others are read from disk when a request needs them. Default 96 MiB, or about 100,000 with small replies.
	SessionBytes int
	// SendBytes limits the undelivered sends that a node's masters keep in memory, at about 800 bytes for a small one. Further
	// sends wait on disk, and keep their order. Sends to a stuck receiver could fill this memory, so the node uses up to three
	// eighths more to keep the sends between other partitions moving. Default 128 MiB.
	SendBytes int
	// LogBytes is how much of its log a group keeps in memory. The history of an actor is read from the log, and the partitions
	// of a group share that log. So for each partition after the first, the group keeps another eighth of this size on disk.
	// Default 1 MiB.
	LogBytes int
	// LogBytesMax is how much log a group keeps on disk for a slave that lags or is down. A slave that has missed more gets a
	// snapshot instead. The limit is multiplied by the number of the group's partitions, up to 16. Default 16 MiB.
	LogBytesMax int
	// KeptLogBytes is how much old log each replica keeps for each partition, although its changes are already written as rows.
	// With that log, 'ringmaster audit' can check older receipts against their entries. Default 0: fewer writes to the disk.
	KeptLogBytes int
	// StoredReplyBytes limits the size of a reply that is stored for retries. The retry of a request with a larger reply learns
	// that the request ran, but does not get the reply. Default 0: all replies are stored. Until a cluster has feature level 7,
	// only those of up to 4 KiB are.
	StoredReplyBytes int
	// SessionTTL is how long, in nanoseconds, a partition at least remembers an idle client's requests, so that it recognizes
	// their retries. Masters count the time that has passed, so a wall clock that jumps ends no session. Default one hour.
	SessionTTL int64
	// EventTTL is how long, in nanoseconds, events are kept. Masters count the time that has passed, so a wall clock that jumps
	// removes no event. Default 24 hours: a watcher may be away overnight.
	EventTTL int64
	// EventsKept is the most events of a partition that are kept. Default 100,000, some
	// tens of MiB.
	EventsKept int
	// Watches limits the open event watches of a partition. Default 1024.
	Watches int
	// LivePolls limits the live queries that wait for a change at the masters of a node. All clients of one node that follow the
	// same query count as one. Default 100,000.
	LivePolls int
	// LiveBytes limits the memory of these waiting live queries, including their requests. Default 128 MiB.
	LiveBytes int
	// ScanRows and ScanBytes limit what a replica reads in one step of a list, an event watch or a change feed. The step delays
	// the node's other work, so it must not take more than a few milliseconds. Defaults 10,000 and 8 MiB.
	ScanRows, ScanBytes int
	// UnusedIndexTicks is how long a master maintains an index that its program does not
	// declare, before it drops it. The default is ten minutes.
	UnusedIndexTicks uint64
	// AnswerBytes limits what a replica returns in one step of a list, an event watch or a change feed. Default 1 MiB, well
	// below the largest message between nodes.
	AnswerBytes int
	// Readers limits the actors that a replica keeps in memory for each partition to answer stale queries. Default 256.
	Readers int
	// SnapshotChunkBytes is the size of the pieces in which a master sends a snapshot, which is a copy of a group's rows for a
	// new or lagging replica. Default 256 KiB.
	SnapshotChunkBytes int
	// SnapshotWindow is how many pieces of a snapshot a master sends before it waits for an acknowledgment. Default 8.
	SnapshotWindow int
	// SnapshotBulkPieces is how many received pieces of a snapshot are written as one table file of the store. If the receiver
	// restarts, up to that many are sent again. An eighth as many pieces at the start are stored as ordinary writes, so that a
	// small snapshot needs no file of its own. Default 128, or 32 MiB.
	SnapshotBulkPieces int
	// SnapshotRate is how many bytes of snapshots a node sends in a second, in total. Default 32 MiB: a group of 2 GB takes a
	// minute, a gigabit link and its disk keep three quarters of their capacity, and reading and writing the rows takes a
	// fraction of a core. A very large row is sent faster, so that it never takes more than a quarter of SnapshotStallTicks.
	SnapshotRate int
	// SnapshotsSent is how many snapshots a node sends at a time; others wait. Default 2:
	// one may be waiting for a slow slave.
	SnapshotsSent int
	// SnapshotsReceived is how many snapshots a node receives at a time; others are refused, and their masters retry. Default 1:
	// receiving several at once would not finish the last one sooner, and would delay the first.
	SnapshotsReceived int
	// SnapshotRepeatTicks is how long a master waits for an acknowledgment before it sends pieces of a snapshot again. Default
	// 20, a second: longer than a busy disk takes.
	SnapshotRepeatTicks uint64
	// SnapshotStallTicks is how long a snapshot may make no progress before its sender or its receiver gives it up. Default 100,
	// five seconds: time to send the pieces again five times.
	SnapshotStallTicks uint64
	// SnapshotAwayTicks is how long a snapshot waits on either side for a broken link or a
	// restarting node. Default 600, half a minute: a restart takes seconds, and until then
	// the sender's disk keeps the old rows.
	SnapshotAwayTicks uint64
	// SnapshotLogBytes is the most log that a group keeps on disk for slaves that receive a snapshot. They need the entries that
	// were written meanwhile, or they would never catch up with a busy group. During a move, every replica keeps that log,
	// because any of them may become the master. Default 1 GiB.
	SnapshotLogBytes int
	// PanicsBeforeBackoff is how often the handlers of an actor may panic or time out within a minute. After further failures,
	// the actor pauses before its next turn. Default 3.
	PanicsBeforeBackoff int
	// SendsWaiting is how many undelivered sends an actor may have before it rejects the commands of clients. A slow receiver
	// thus slows down the clients that cause its work. Default 1024.
	SendsWaiting int
	// SendWindow limits how many sends one partition delivers to another while an earlier send is still unconfirmed. The
	// receiving partition stores as many answers, to recognize repeated deliveries. If the earlier send keeps failing, the limit
	// is 16 times as large, so that the failure delays other actors less. Default 1024.
	SendWindow int
	// SendsToOne limits the unconfirmed deliveries from one partition to one actor, so that a slow actor does not use up
	// SendWindow. An actor that handles more sends than that in a tick gets up to eight times as many. Default 64.
	SendsToOne int
	// SendFailures is how often the handler of a send, a timer or a task's result may fail
	// before the status reports it. A send with IfRejected then ends as rejected; all other
	// work is kept and retried. With pauses that double from 100 ms, the default of 8 is
	// about 25 s.
	SendFailures int
	// SendUnknown is how often a send with IfRejected is tried while the receiver's node does not know its kind or method. Then
	// it ends as rejected. Default 80, about half an hour: a rollout that adds the kind or method may be in progress.
	SendUnknown int
	// TellTicks is how long a master waits for a log entry to which it can add the record that sends were delivered. Then it
	// writes an entry for that record alone. Default 20.
	TellTicks uint64
	// PoisonAfter is how often the same request may make its handler panic or time out
	// before it is quarantined for ten minutes. Default 3.
	PoisonAfter int
	// TransferTicks is the time limit of a mastership transfer. Default 20.
	TransferTicks uint64
	// TransferPauseTicks is how long a master that must leave waits between two attempts to
	// transfer its mastership: each one delays requests. Default 40, twice the time limit
	// of an attempt.
	TransferPauseTicks uint64
	// PromoteLag is how many committed entries a replica may lack and still count as caught up. A new replica gets its vote at
	// that point. Default 64: the entries of a few commits, and far fewer than a busy group writes between two heartbeats.
	PromoteLag uint64
	// CheckTicks is the interval at which a replica that is no longer assigned to its node asks whether it may delete itself.
	// Default 20, a second.
	CheckTicks uint64
	// HoldTicks limits the pause of a group for a backup. Default 40, two seconds:
	// callers wait, and most have a timeout of five.
	HoldTicks int
	// ArchiveLogBytes is the most log that a node keeps on disk while it waits to be written to the archive. Beyond it, the node
	// drops log, and the archive has a gap. If disk space is low, a group keeps only LogBytesMax. Default 1 GiB, like
	// SnapshotLogBytes.
	ArchiveLogBytes int
	// ArchiveWaitTicks is how long an erasure, or the removal of a replica, waits for the archive to get the log entries that it
	// is about to delete. Default 6000, five minutes: several times the longest interval at which nodes write to the archive.
	ArchiveWaitTicks uint64
}

// WithDefaults returns l with the default in each zero field.
func WithDefaults(l Limits) Limits {
	set(&l.ElectionTicks, 12)
	set(&l.HeartbeatTicks, 3)
	set(&l.RoundsInFlight, 2)
	set(&l.GatherAbove, time.Millisecond)
	set(&l.GatherMax, 12*time.Millisecond)
	set(&l.EntryBytes, 512<<10)
	set(&l.QueuedRequests, 8192)
	set(&l.Activations, 4096)
	set(&l.ActivationBytes, 512<<20)
	set(&l.IdleAfter, 10*time.Minute)
	set(&l.Tick, 50*time.Millisecond)
	set(&l.TurnTicks, 200)
	set(&l.AgeTicks, 600)
	set(&l.FlushTicks, 20)
	set(&l.BusyFlushTicks, 100)
	set(&l.FlushBytes, 8<<20)
	set(&l.UnwrittenBytes, 96<<20)
	set(&l.TaskBytes, 128<<20)
	set(&l.WaitingTaskBytes, 128<<20)
	set(&l.SessionBytes, 96<<20)
	set(&l.SendBytes, 128<<20)
	set(&l.LogBytes, 1<<20)
	set(&l.LogBytesMax, 16<<20)
	set(&l.KeptLogBytes, 0)
	set(&l.StoredReplyBytes, 0)
	set(&l.SessionTTL, int64(3600e9))
	set(&l.EventTTL, int64(24*3600e9))
	set(&l.EventsKept, 100_000)
	set(&l.Watches, 1024)
	set(&l.LivePolls, 100_000)
	set(&l.LiveBytes, 128<<20)
	set(&l.ScanRows, 10_000)
	set(&l.ScanBytes, 8<<20)
	set(&l.UnusedIndexTicks, 12_000)
	set(&l.AnswerBytes, 1<<20)
	set(&l.Readers, 256)
	set(&l.SnapshotChunkBytes, 256<<10)
	set(&l.SnapshotWindow, 8)
	set(&l.SnapshotBulkPieces, 128)
	set(&l.SnapshotRate, 32<<20)
	set(&l.SnapshotsSent, 2)
	set(&l.SnapshotsReceived, 1)
	set(&l.SnapshotRepeatTicks, 20)
	set(&l.SnapshotStallTicks, 100)
	set(&l.SnapshotAwayTicks, 600)
	set(&l.SnapshotLogBytes, 1<<30)
	set(&l.PanicsBeforeBackoff, 3)
	set(&l.SendsWaiting, 1024)
	set(&l.SendWindow, 1024)
	set(&l.SendsToOne, 64)
	set(&l.SendFailures, 8)
	set(&l.SendUnknown, 80)
	set(&l.TellTicks, 20)
	set(&l.PoisonAfter, 3)
	set(&l.TransferTicks, 20)
	set(&l.TransferPauseTicks, 40)
	set(&l.PromoteLag, 64)
	set(&l.CheckTicks, 20)
	set(&l.HoldTicks, 40)
	set(&l.ArchiveLogBytes, 1<<30)
	set(&l.ArchiveWaitTicks, 6000)
	return l
}

func set[T int | int64 | uint64 | time.Duration](field *T, value T) {
	if *field == 0 {
		*field = value
	}
}

// ReadIndexTicks is how long a replica waits for the answer to a ReadIndex before it counts as
// lost. That is three heartbeats, and less than an election timeout.
const ReadIndexTicks = 10

// A refused request is asked to retry after one of these times, in milliseconds.
const (
	// QueueRetryMs is for a full queue, which drains within a few rounds.
	QueueRetryMs = 50
	// SlowRetryMs is for conditions that last, such as a full disk, a restore or a missing upgrade.
	SlowRetryMs = 1000
)
