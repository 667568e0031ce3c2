package shared

import "time"

// Limits limits what a replica keeps and waits for. A zero field means its default. Times
// are counted in ticks of the node. Partitions that share a log pool their activations, readers,
// watches and kept log.
type Limits struct {
	// ElectionTicks without a message from a master make a slave stand for election; raft
	// adds up to as much again at random. Default 12. Distant replicas add two round trips.
	ElectionTicks int
	// HeartbeatTicks between two heartbeats of a master; up to twice as many on an idle
	// node. Default 3.
	HeartbeatTicks int
	// RoundsInFlight limits the proposals of a group that wait for their commit; further turns collect for the
	// next proposal. Default 2: more rounds only make the entries smaller. A distant majority adds one for every 2 ms of its
	// round trip.
	RoundsInFlight int
	// GatherAbove is the time to commit from which a node counts as loaded: then its masters
	// wait for the next requests of the callers they just answered, so that one round serves
	// them all. Default 1 ms; a quiet cluster on a good disk commits in less. Negative:
	// never.
	GatherAbove time.Duration
	// GatherMax limits that wait, which is the time to commit. Results of slow handlers wait
	// up to twelve times as long, at most 48 ms, while more of them are queued for a worker. Many
	// callers that are spread over four or more of a node's groups wait up to twice as long. Default 12 ms.
	GatherMax time.Duration
	// EntryBytes is the size at which a log entry is closed and the next one opened.
	// Default 512 KiB.
	EntryBytes int
	// QueuedRequests limits the pending requests of a partition; further callers have to
	// retry. As many again may come from sends, timers and tasks. While slow actors fill the
	// limit, other actors get twice as much. Default 8192.
	QueuedRequests int
	// Activations limits the active actors of a partition; the least recently used idle
	// ones are passivated. Default 4096.
	Activations int
	// ActivationBytes limits the memory of a node's active actors, by estimate: 3 KiB each, three times the state,
	// the timers, and the latest writes to buckets. Those that answer stale queries get another quarter, and so do the filters
	// of stored actors. Default 512 MiB: 100,000 actors with states of half a KiB take about 450 MiB.
	ActivationBytes int
	// IdleAfter is how long an actor stays in memory without requests; a behavior may
	// override it. Default 10 minutes.
	IdleAfter time.Duration
	// Tick is the length of the node's tick. Default 50 ms.
	Tick time.Duration
	// TurnTicks is the time limit of a handler; then its turn is aborted and its callers
	// get an error. Default 200, ten seconds.
	TurnTicks uint64
	// AgeTicks between two checks of the age of a replica's state when no request needs
	// one. So it can answer stale queries, with their age, after the majority is lost.
	// Default 600, half a minute.
	AgeTicks uint64
	// FlushTicks after its newest change a group writes its rows to the store; after
	// any change, if committed states are being read or the log is too long. Default 20.
	FlushTicks uint64
	// BusyFlushTicks between two writes of rows while a group changes all the time:
	// most changes are to actors that soon change again. Default 100.
	BusyFlushTicks uint64
	// FlushBytes of committed entries cause an earlier write of rows. Default 8 MiB.
	FlushBytes int
	// UnwrittenBytes limits the committed effects of all groups of a node that are not written as rows
	// yet; above it, the largest groups write theirs. It also limits their logs in memory, and one write of expired
	// or erased sessions. The states behind small changes may exceed it by up to ActivationBytes. Default 96 MiB.
	UnwrittenBytes int
	// TaskBytes limits the memory of a node's attempts of tasks, by estimate: 16 KiB each, twice the request, and the
	// result until it is committed. Further tasks wait on disk. One task name gets three quarters. Default 128 MiB.
	TaskBytes int
	// WaitingTaskBytes limits the index of the tasks that wait at a node's masters, at 36 bytes each, or 72 with a limit
	// by key. Turns that would start further tasks are refused. One task name gets three quarters. Default 128 MiB.
	WaitingTaskBytes int
	// SessionBytes limits the sessions and idempotency keys that a node's masters keep in memory, with their replies.
	// The others are read from disk when a request needs them. Default 96 MiB, or about 100,000 with small replies.
	SessionBytes int
	// SendBytes limits the undelivered sends that a node's masters keep in memory, at about 800 bytes for a small one.
	// Further sends wait on disk, behind the earlier ones between the same partitions. Another three eighths ensure that
	// stuck sends neither stop nor slow those between other partitions. Default 128 MiB.
	SendBytes int
	// LogBytes is how much log a group keeps in memory. For the history of actors, an eighth
	// of it stays on disk for each partition after the first. Default 1 MiB.
	LogBytes int
	// LogBytesMax is the most it keeps on disk for a slave that lags or is away; one that
	// needs more gets a snapshot. It counts for each of up to 16 partitions. Default 16 MiB.
	LogBytesMax int
	// KeptLogBytes is how much of its cut-off log a partition keeps in the store, on each
	// node: 'ringmaster audit' can then prove older receipts by their entries.
	// Default 0: fewer writes to the disk.
	KeptLogBytes int
	// StoredReplyBytes limits the replies stored for retries; a retry of a request with a
	// larger one learns that it was done, without the reply. Default 0: all are stored, or
	// those of up to 4 KiB below feature level 7.
	StoredReplyBytes int
	// SessionTTL is the minimum lifetime of an idle session, in nanoseconds of time
	// measured by masters: a clock that jumps ends none. Default one hour.
	SessionTTL int64
	// EventTTL is how long events are kept, in nanoseconds of time measured by masters: a
	// clock that jumps removes none. Default 24 hours: a watcher may be away overnight.
	EventTTL int64
	// EventsKept is the most events of a partition that are kept. Default 100,000, some
	// tens of MiB.
	EventsKept int
	// Watches limits the open watches of a partition. Default 1024.
	Watches int
	// LivePolls limits the long polls of live queries that wait at the masters of a node. A node
	// sends one long poll for all its subscribers of a query. Default 100,000.
	LivePolls int
	// LiveBytes limits the memory of these long polls and their requests. Default 128 MiB.
	LiveBytes int
	// ScanRows and ScanBytes limit what one question reads, because it runs on the loop: a
	// few milliseconds at most. Defaults 10,000 and 8 MiB.
	ScanRows, ScanBytes int
	// UnusedIndexTicks is how long a master maintains an index that its program does not
	// declare, before it drops it. The default is ten minutes.
	UnusedIndexTicks uint64
	// AnswerBytes limits the events in one answer. Default 1 MiB, well below what a link
	// carries as one message.
	AnswerBytes int
	// Readers limits the activations that a partition keeps for queries away from the
	// master. Default 256.
	Readers int
	// SnapshotChunkBytes is the size of one piece of a snapshot. Default 256 KiB.
	SnapshotChunkBytes int
	// SnapshotWindow is how many pieces may be in flight. Default 8.
	SnapshotWindow int
	// SnapshotBulkPieces is how many received pieces become one table file of the store. After a
	// restart, up to that many are sent again. A snapshot starts with an eighth as many ordinary
	// writes, so that a small one needs no file. Default 128, or 32 MiB.
	SnapshotBulkPieces int
	// SnapshotRate is how many bytes of snapshots a node sends in a second, in total.
	// Default 32 MiB: a group of 2 GB takes a minute, a gigabit link and its disk keep
	// three quarters of their capacity, and reading and writing the rows takes a fraction
	// of a core. A row that would take over a quarter of SnapshotStallTicks exceeds the rate.
	SnapshotRate int
	// SnapshotsSent is how many snapshots a node sends at a time; others wait. Default 2:
	// one may be waiting for a slow slave.
	SnapshotsSent int
	// SnapshotsReceived is how many snapshots a node receives at a time; others are
	// refused, and their masters retry. Default 1: one after the other they all finish as
	// soon, and the first one sooner.
	SnapshotsReceived int
	// SnapshotRepeatTicks without an answer make a master repeat what was not acknowledged.
	// Default 20, a second: longer than a busy disk takes.
	SnapshotRepeatTicks uint64
	// SnapshotStallTicks without progress end a snapshot on either side. Default 100, five
	// seconds: five attempts to repeat.
	SnapshotStallTicks uint64
	// SnapshotAwayTicks is how long a snapshot waits on either side for a broken link or a
	// restarting node. Default 600, half a minute: a restart takes seconds, and until then
	// the sender's disk keeps the old rows.
	SnapshotAwayTicks uint64
	// SnapshotLogBytes is the most log that a group keeps on disk for slaves that receive a
	// snapshot or catch up after one; without it, the slaves of a busy group would
	// never catch up. During a move, every replica keeps it. Default 1 GiB.
	SnapshotLogBytes int
	// PanicsBeforeBackoff is how many panics and timeouts of an actor within a minute cause
	// no pause; after that the actor backs off. Default 3.
	PanicsBeforeBackoff int
	// SendsWaiting is how many sends of an actor may be undelivered before it rejects
	// commands of clients: a slow receiver throttles its senders' clients. Default 1024.
	SendsWaiting int
	// SendWindow limits how far the deliveries to a partition run ahead of the oldest
	// unconfirmed one; the receiver stores as many answers. Past a failing send, the window
	// is 16 times as large. Default 1024.
	SendWindow int
	// SendsToOne limits the deliveries in flight from a partition to one actor, so that a
	// slow one does not fill the window. An actor that handles more than that in a tick gets up to
	// eight times as many. Default 64.
	SendsToOne int
	// SendFailures is how often the handler of a send, a timer or a task's result may fail
	// before the status reports it. A send with IfRejected then ends as rejected; all other
	// work is kept and retried. With pauses that double from 100 ms, the default of 8 is
	// about 25 s.
	SendFailures int
	// SendUnknown is how often a send with IfRejected is tried whose receiver's node lacks its
	// kind or method. Default 80, about half an hour: a rolling upgrade that adds them may be
	// in progress.
	SendUnknown int
	// TellTicks is how long deliveries of sends may go unlogged when no other entry carries
	// them. Default 20.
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
	// PromoteLag is how many committed entries a new replica may lack to get a vote, and
	// any replica to count as caught up. Default 64: some rounds, far less than arrives
	// within a heartbeat on a busy group.
	PromoteLag uint64
	// CheckTicks is how often a replica that the table no longer names asks whether it may
	// be removed. Default 20, a second.
	CheckTicks uint64
	// HoldTicks limits the pause of a group for a backup. Default 40, two seconds:
	// callers wait, and most have a timeout of five.
	HoldTicks int
	// ArchiveLogBytes is the most log that a node keeps on disk for the archive until its store has it.
	// Beyond it, the archive has a gap. With little disk space, a group keeps
	// LogBytesMax. Default 1 GiB: as much as one move may keep.
	ArchiveLogBytes int
	// ArchiveWaitTicks is how long an erasure or the removal of a replica waits for the archive to get the
	// entries that it deletes. Default 6000, five minutes: several times the longest interval of segments.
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
