package committed

import (
	"math"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// World is what a Log needs to know about the simulation or chaos run.
type World interface {
	// Now is the virtual time in nanoseconds.
	Now() int64
	// LatestClock is the latest time that any node's clock has shown.
	LatestClock() int64
	// MasterSince reports whether a partition got a new master after a moment.
	MasterSince(partition uint64, at int64) bool
	// Stamped receives the time of each entry, TableChanged each turn of the system partition.
	Stamped(time int64)
	TableChanged(t *Turn)
	// Violate records a violation, Reached that a state was reached.
	Violate(guarantee, format string, args ...any)
	Reached(state string)
	// Blame names the moment and the actor that the next violation is about.
	Blame(at int64, actor actors.ActorID)
}

// Options are for simulations. The zero value suits any run of one program. Whatever each run must state is a
// parameter of [New] instead, so that no caller can leave it out.
type Options struct {
	// Previous are the behaviors that a deploy replaces; see [Log.Elected].
	Previous []*actors.Behavior
	// Unchecked are the kinds whose histories are not checked.
	Unchecked []string
}

// States in which guarantees are most easily violated.
const (
	ProbeVoid             = "an entry of another term was void"
	ProbeDeliveredLater   = "a send was delivered under a later master than its own"
	ProbeCompensatedLater = "a rejected send was compensated under a later master"
	ProbeGaveUp           = "a send or a timer was aborted"
	ProbeFiredLater       = "a timer was fired by a later master than the one that set it"
	ProbePeriodic         = "a periodic timer continued"
	ProbeMissed           = "a periodic timer had missed some times"
	ProbeTaskLater        = "a task ended under a later master than its own"
)

// Log records every entry when the first replica applies it. Clients' answers, rows
// on disk and all later replicas are compared with it. Each entry is checked as it arrives,
// so a violation is reported at the moment it happens.
type Log struct {
	Options
	World World
	// History has the operations of clients. The log adds those that no client requested.
	History   *consistency.History
	Behaviors []*actors.Behavior
	// Coverage counts what ran.
	Coverage *coverage.Report
	// Stranded, if set, selects the work that [Log.Pending] ignores, because no node has its handler.
	Stranded func(Work) bool
	// Abandoned is set once the cluster has lost committed entries on purpose. The log then ignores further entries.
	Abandoned bool

	// ringSize is the number of partitions, without the system partition.
	ringSize         int
	byKind, previous map[string]*actors.Behavior
	// masters maps each mastership of a deploy to its release.
	masters    map[mastership]Release
	partitions map[uint64]*partitionLog
	// The maps follow from the entries so far.
	streams  map[streamID]*sendStream
	timers   map[actors.ActorID]map[string]*timerSet
	tasks    map[taskID]*taskRecord
	versions map[actors.ActorID]uint64
	asked    map[requestKey]*Turn
	locks    map[actors.ActorID]*lock
	// incomplete has the local transactions of which turns are missing.
	incomplete map[uint64]localTurns
	// restoredAnswers are the answers to atomic sends in a backup; nil stands for a commit.
	restoredAnswers map[atomicID]*messages.Rejection
	// tasksByUID is keyed by the tasks' public IDs. labels indexes each actor's tasks by label.
	tasksByUID map[string]*taskRecord
	labels     map[actors.ActorID]labels
	// lastRuns are the times of the newest runs of declared schedules.
	lastRuns map[declaredTimer]int64
	// writers are the versions of the behaviors that wrote the actors' states.
	writers map[actors.ActorID]uint64
	// relations has those of each actor, topics the subscribers of each topic, and erasedAt the entry of each actor's newest erasure.
	relations map[actors.ActorID]map[relationKey]*relation
	topics    map[string]map[subscription]*subscriber
	erasedAt  map[actors.ActorID]uint64
	members   map[actors.ActorID]map[string]*messages.PresenceMember
	// askWaits has the turns that wait for answers, and answeredAsks the answers that are not checked yet.
	askWaits     map[askingTurn]askWait
	answeredAsks []*consistency.Op
	// turns are the turns of each actor, in log order.
	turns map[actors.ActorID][]*Turn
	sends int
	// ordered lists the turns of all actors in commit order.
	ordered    []*Turn
	executions map[executionKey][]*execution
	attempts   []*Attempt
	failures   []*Failure
	newestRuns map[sameRuns]*newestRuns
	// callers maps each request to the claims with which clients have sent it.
	callers map[namedRequest][]*messages.CallerClaims
	// unsearchable are the kinds that depend on the clock, on random numbers or on transactions.
	unsearchable []string
	// mistakes lists the guarantee, kind and method of each reported mistake.
	mistakes [][3]string
	// replayed counts the turns that ran again. repeated counts the determinism checks by kind and method.
	replayed int
	repeated map[[2]string]int
	// events are the committed events of each partition.
	events map[uint64][]*Event
	// waiting has the entries that are checked only in part; see local_sends.go.
	waiting []*entryPart
	// replaced counts the entries that a replica no longer had.
	replaced int
}

// Empty reports whether nothing was committed.
func (l *Log) Empty() bool { return len(l.partitions) == 0 }

// LastIndex is the newest committed entry of a partition; 0 if it has none.
func (l *Log) LastIndex(partition uint64) uint64 {
	b := l.partitions[partition]
	if b == nil {
		return 0
	}
	return b.first + uint64(len(b.entries)) - 1
}

// Sends is the number of committed sends.
func (l *Log) Sends() int { return l.sends }

// Replayed is the number of turns that ran again.
func (l *Log) Replayed() int { return l.replayed }

// Turns returns the turns of each actor, in log order.
func (l *Log) Turns() map[actors.ActorID][]*Turn { return l.turns }

// Stored returns the state that the turns of an actor have left.
func (l *Log) Stored(id actors.ActorID) *consistency.ActorState {
	stored := &consistency.ActorState{}
	for _, t := range l.turns[id] {
		stored.Apply(t.Message)
	}
	return stored
}

// Ordered returns the turns of all actors in the order of their commits.
func (l *Log) Ordered() []*Turn { return l.ordered }

// Actors returns all actors with committed turns, sorted.
func (l *Log) Actors() []actors.ActorID { return sortedActors(l.turns) }

// Timers is the number of timers that an actor has set.
func (l *Log) Timers(id actors.ActorID) int { return len(l.timers[id]) }

// Events returns the committed events of a partition.
func (l *Log) Events(partition uint64) []*Event { return l.events[partition] }

// Request returns the turn of a request; nil if it has none.
func (l *Log) Request(partition uint64, id *messages.RequestID) *Turn {
	return l.asked[requestKey{partition, string(id.GetClient()), id.GetSequence()}]
}

// partitionLog is the log of one partition.
type partitionLog struct {
	first   uint64
	entries []*Entry
	time    int64
	// backupTime is the time of a restored backup.
	backupTime int64
	// tasks is the newest task ID, chunks counts the restored chunks of a backup.
	tasks, chunks uint64
}

// Entry is one entry.
type Entry struct {
	Partition, Index, Term uint64
	// At is the virtual time when the first replica applied the entry. before and after
	// place that moment in the order of all client operations. In a Stream, before = At.
	At            int64
	before, after int64
	digest        uint64
	time          int64
	release       Release
	// replacedAt is when a replica applied another entry in place of this one or of an earlier one; 0: none did.
	replacedAt int64
}

// Time is the entry's time, in nanoseconds since 1970.
func (e *Entry) Time() int64 { return e.time }

// Turn is one turn of an entry.
type Turn struct {
	*Entry
	Message *messages.Turn
	Actor   actors.ActorID
	// Origin is the turn whose send, timer or task this one handles; nil: there is none.
	Origin *Turn
	// Method is empty if no method ran. payload is its request; known is false while only
	// the caller has that.
	Method  string
	number  int
	payload []byte
	known   bool
	// request is the send that the turn handles; nil: it handles none.
	request *messages.Send
	timer   *messages.TimerChange
	// task is the row, before the turn, of the task that caused it.
	task *messages.Work
	// lock is the one that the turn decides, or that its actor had; nil if there was none.
	lock *lock
	// forwarded is the turn whose handler returned the reply that this turn forwards or passes on; nil if that is unknown.
	forwarded *Turn
	// labels are those of the tasks that the turn can cancel.
	labels labels
	// receivers are the behaviors that it can send to, by kind.
	receivers map[string]*actors.Behavior
	// restored: the record is a row of a backup, not a turn. forgotten implies restored: the record stands for
	// the turns that a Stream has forgotten.
	restored, forgotten bool
}

// Send is the send that the turn handles, or nil.
func (r *Turn) Send() *messages.Send { return r.request }

// Task is the task that caused the turn, or nil.
func (r *Turn) Task() *messages.Work { return r.task }

// Payload is the turn's request. For that of a client, call [Log.FindPayloads] first.
func (r *Turn) Payload() []byte { return r.payload }

// Restored reports whether the record is a row of a backup, and not a turn.
func (r *Turn) Restored() bool { return r.restored }

type requestKey struct {
	partition uint64
	client    string
	sequence  uint64
}

// New returns the empty log of a cluster that has so many partitions, without the system partition.
func New(world World, partitions int, behaviors []*actors.Behavior, history *consistency.History, options Options) *Log {
	return &Log{
		Options: options, World: world, History: history, Behaviors: behaviors, ringSize: partitions,
		byKind: byKind(behaviors), previous: byKind(options.Previous), masters: map[mastership]Release{},
		partitions: map[uint64]*partitionLog{}, streams: map[streamID]*sendStream{}, timers: map[actors.ActorID]map[string]*timerSet{},
		tasks: map[taskID]*taskRecord{}, versions: map[actors.ActorID]uint64{},
		asked: map[requestKey]*Turn{}, writers: map[actors.ActorID]uint64{},
		locks: map[actors.ActorID]*lock{}, restoredAnswers: map[atomicID]*messages.Rejection{}, incomplete: map[uint64]localTurns{},
		tasksByUID: map[string]*taskRecord{}, labels: map[actors.ActorID]labels{},
		turns: map[actors.ActorID][]*Turn{}, events: map[uint64][]*Event{}, lastRuns: map[declaredTimer]int64{},
		relations: map[actors.ActorID]map[relationKey]*relation{}, topics: map[string]map[subscription]*subscriber{},
		erasedAt: map[actors.ActorID]uint64{}, askWaits: map[askingTurn]askWait{},
		members:  map[actors.ActorID]map[string]*messages.PresenceMember{},
		Coverage: coverage.New(behaviors...), executions: map[executionKey][]*execution{}, repeated: map[[2]string]int{},
		newestRuns: map[sameRuns]*newestRuns{},
	}
}

// Applied receives every entry that a replica applies, in log order. Later replicas must
// apply the same entry as the first one.
func (l *Log) Applied(node int, partition, index, term uint64, data []byte) {
	if l.Abandoned {
		return
	}
	b := l.partitions[partition]
	if b == nil {
		b = &partitionLog{first: index}
		l.partitions[partition] = b
	}
	next := b.first + uint64(len(b.entries))
	digest := xxhash.Sum64(data)
	switch {
	case index < b.first || index > next:
		l.World.Violate("committed entries have no gaps",
			"node %d applies entry %d of partition %d, where entry %d is the next", node, index, partition, next)
	case index < next:
		if e := b.entries[index-b.first]; e.Term != term || e.digest != digest {
			l.World.Violate("committed entries never change",
				"node %d applies another entry %d of partition %d than was applied at first (terms %d and %d)",
				node, index, partition, term, e.Term)
			l.replace(b.entries[index-b.first:])
		}
	default:
		if n := len(b.entries); n > 0 && term < b.entries[n-1].Term {
			l.World.Violate("the terms of a partition never fall",
				"entry %d of partition %d has term %d, the one before it %d", index, partition, term, b.entries[n-1].Term)
		}
		l.finishWaiting(b)
		e := &Entry{
			Partition: partition, Index: index, Term: term, digest: digest, release: l.masters[mastership{partition, term}],
		}
		b.entries = append(b.entries, e)
		l.atOneMoment(e, func() {
			if len(data) > 0 {
				l.entry(b, e, data)
			}
		})
		l.resumeWaiting()
	}
}

// atOneMoment places an entry, and the turns that check adds, in the order of all operations.
func (l *Log) atOneMoment(e *Entry, check func()) {
	h := l.History
	e.At = l.World.Now()
	e.before = h.Tick()
	known := len(h.Internal())
	check()
	e.after = h.Tick()
	for _, op := range h.Internal()[known:] {
		op.Return = e.after
	}
}

// entry checks a new entry.
func (l *Log) entry(b *partitionLog, e *Entry, data []byte) {
	m := &messages.Entry{}
	if err := proto.Unmarshal(data, m); err != nil {
		l.World.Violate("entries can be read", "entry %d of partition %d: %v", e.Index, e.Partition, err)
		return
	}
	for _, t := range m.GetTurns() {
		t.Reply = protocol.ReplyOf(t)
	}
	if m.GetTerm() != e.Term {
		l.World.Reached(ProbeVoid)
		return
	}
	// A master learns a backup's time when the restore is complete. Until then, it runs no turns, and may stamp the
	// chunks of the group's other partitions by a slower clock.
	if len(m.GetTurns()) > 0 {
		b.time = max(b.time, b.backupTime)
	}
	if m.GetTime() < b.time {
		l.World.Violate("the log's time never goes back",
			"entry %d of partition %d is from %d, one before it from %d", e.Index, e.Partition, m.GetTime(), b.time)
	}
	b.time = m.GetTime()
	e.time = m.GetTime()
	l.World.Stamped(e.time)
	l.effects(&entryPart{log: b, entry: e, message: m})
}

// effects checks the rest of an entry, up to a turn that must wait for its sender's.
func (l *Log) effects(part *entryPart) {
	b, e, m := part.log, part.entry, part.message
	for ; part.next < len(m.GetTurns()); part.next++ {
		if l.awaitsSender(part) {
			l.waiting = append(l.waiting, part)
			return
		}
		t := m.GetTurns()[part.next]
		r := &Turn{
			Entry: e, number: part.next, Message: t, Actor: actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()},
			Method: t.GetMethod(), receivers: l.BehaviorsOf(e.release),
		}
		if !l.transaction(r) {
			continue
		}
		l.turns[r.Actor] = append(l.turns[r.Actor], r)
		l.ordered = append(l.ordered, r)
		l.turn(b, r)
		l.relationsOf(r)
		l.cover(r)
	}
	for _, d := range m.GetDelivered() {
		l.markDelivered(e, d)
	}
	if m.GetRestore() != nil {
		l.restored(b, e, m.GetRestore())
	}
}

// turn checks one turn. Its cause comes first, because the turn consumes it.
func (l *Log) turn(b *partitionLog, r *Turn) {
	t := r.Message
	l.placed(r)
	l.request(r)
	switch cause := t.GetCause(); {
	case cause.GetDelivery() != nil:
		l.delivery(r, cause.GetDelivery())
	case cause.GetAtomic() != nil:
		l.atomicSend(r)
	case cause.GetFired() != nil:
		l.fired(r, cause.GetFired())
	case cause.GetWork() != nil:
		l.taskDone(r, cause.GetWork())
	case cause.GetReport() != nil:
		l.taskReported(r, cause.GetReport())
	case cause.GetUpdate() != nil:
		l.taskUpdated(r, cause.GetUpdate())
	case cause != nil:
		l.World.Violate("turns have a known cause", "%s: %v", r.Place(), cause)
	}
	l.version(r)
	l.behaviorVersion(r)
	for _, s := range t.GetSends() {
		l.sent(r, s)
	}
	for _, change := range t.GetTimers() {
		l.timerChanged(r, change)
	}
	if t.GetState().GetDeleted() {
		l.deleted(r)
	}
	r.labels = l.labels[r.Actor]
	for _, id := range t.GetStoppedTasks() {
		l.taskStopped(r, id)
	}
	for _, id := range t.GetCanceledTasks() {
		l.taskCanceled(r, id)
	}
	for _, w := range t.GetWorks() {
		l.taskStarted(b, r, w)
	}
	for _, e := range t.GetEvents() {
		l.emitted(r, e)
	}
	if t.GetErasure() != nil {
		l.erased(r)
	}
	if r.Partition == 0 && r.Actor.Key == ring.TableKey {
		l.World.TableChanged(r)
	}
	if t.GetFenced() &&
		(t.GetState() != nil || len(t.GetSends())+len(t.GetTimers())+len(t.GetWorks())+len(t.GetEvents())+len(t.GetBuckets()) > 0) {
		l.World.Violate("a fenced request has no effects", "%s", r.Place())
	}
}

// PartitionOf returns the partition of an actor.
func (l *Log) PartitionOf(id actors.ActorID) uint64 {
	return ring.Partition(id.Kind, id.Key, uint32(l.ringSize))
}

// placed checks that a turn is in its actor's partition. If the log has a wrong number of partitions, this fails at once.
func (l *Log) placed(r *Turn) {
	if want := l.PartitionOf(r.Actor); want != r.Partition && l.behavior(r.Actor.Kind) != nil {
		l.violate("an actor has one partition", r, "belongs in partition %d of %d", want, l.ringSize)
	}
}

// request checks that a request with an ID takes effect once.
func (l *Log) request(r *Turn) {
	id := r.Message.GetRequest()
	if len(id.GetClient()) == 0 {
		return
	}
	key := requestKey{r.Partition, string(id.GetClient()), id.GetSequence()}
	if first := l.asked[key]; first != nil {
		l.World.Violate("a request takes effect once", "request %d of client %x: %s, and before %s",
			id.GetSequence(), id.GetClient(), r.Place(), first.Place())
		return
	}
	l.asked[key] = r
}

// version checks that an actor's version counts its changes.
func (l *Log) version(r *Turn) {
	change := r.Message.GetState()
	switch {
	case change == nil:
	case change.GetDeleted():
		delete(l.versions, r.Actor)
	default:
		l.versions[r.Actor]++
		if r.Partition == 0 && l.versions[r.Actor] == 1 {
			l.versions[r.Actor] = r.Message.GetVersion() // the ring's table begins with a state
		}
		if v := r.Message.GetVersion(); v != l.versions[r.Actor] {
			l.World.Violate("no change of an actor is lost or repeated",
				"%s makes version %d; it has to be %d", r.Place(), v, l.versions[r.Actor])
			l.versions[r.Actor] = v
		}
	}
}

// behaviorVersion checks that no handler runs on a state that a newer version of its behavior wrote.
func (l *Log) behaviorVersion(r *Turn) {
	t := r.Message
	if l.method(r.Actor.Kind, r.Method) != nil && !t.GetFenced() && !r.discarded() && t.GetBehaviorVersion() < l.writers[r.Actor] {
		l.World.Violate("older code never runs on a newer state", "%s has version %d of the behavior, its state %d",
			r.Place(), t.GetBehaviorVersion(), l.writers[r.Actor])
	}
	if t.GetState().GetDeleted() {
		delete(l.writers, r.Actor)
	} else if t.GetState() != nil {
		l.writers[r.Actor] = t.GetBehaviorVersion()
	}
}

// WrittenBy is the version of the behavior that wrote an actor's state; 0: no turn did.
func (l *Log) WrittenBy(id actors.ActorID) uint64 { return l.writers[id] }

// Pending describes a transaction, send, timer or task that is still pending; "" if there is none. Periodic
// timers never end, so they count only while they are due at since or earlier.
func (l *Log) Pending(since int64) string {
	openTimers := func() string { return l.openTimers(since) }
	for _, look := range []func() string{l.openLocks, l.openSends, openTimers, l.openTasks, l.openTopics} {
		if open := look(); open != "" {
			return open
		}
	}
	return ""
}

// Actors also handle sends, timers and results of tasks, and a history without these cannot
// be explained. They are added as operations of no client. Their place in the order of all
// operations is the moment at which the first replica applied their entry: no client saw
// their effects before, and every later query does.

// internalClient is the client number of these operations.
const internalClient = -1

// internal adds a turn without a client to the history.
func (l *Log) internal(r *Turn) {
	b := l.BehaviorOf(r)
	if b == nil || r.Method == "" || protocol.IsRelationMethod(r.Method) {
		return
	}
	m, ok := b.Method(r.Method)
	if !ok {
		l.World.Violate("turns run methods", "%s: the behavior has no such method", r.Place())
		return
	}
	l.History.AddInternal(&consistency.Op{
		Client: internalClient, Actor: r.Actor, Method: m, Payload: r.payload, Call: r.before, Return: math.MaxInt64,
		CallTime: r.At, ReturnTime: r.At, Outcome: consistency.Acked, Reply: r.handled().GetReply(), Rejection: r.Message.GetRejection(),
		Partition: r.Partition, Term: r.Term, Index: r.Index, Cause: r.cause(),
	})
}
