package actors

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// SendsMax is the maximum number of sends, events and tasks of one turn, together. A turn is
	// one log entry, and its effects are processed one by one.
	SendsMax = 1000
	// EffectsBytesMax is the default of [MaxEffects]: 1 MiB. All effects are replicated before
	// the turn is acknowledged.
	EffectsBytesMax = 1 << 20
	// effectBytes is the overhead that each effect adds to its payload, for MaxEffects.
	effectBytes = 32
)

// Turn is a turn in progress: the Tx of any behavior. Sends, timers, tasks and bucket writes require a
// Turn, so they are possible only during a turn. Only *Tx implements it.
type Turn interface{ inTurn() *turn }

// Reader gives access to buckets: a Tx or a View. Only these implement it.
type Reader interface{ bucketReader() *bucketReader }

// pendingEffects are the effects of a turn so far, except for its state. If the turn fails, they
// are discarded.
type pendingEffects struct {
	writes map[entry]write
	sorted library.SortedBuckets
	sends  []*messages.Send
	events []*messages.Emitted
	tasks  []*messages.Work
	timers map[string]*messages.Timer // nil for a canceled timer
	// atomic are the sends with Atomic, which sends omits.
	atomic []*messages.Send
	// forwarded is the message that Forward has returned, or nil.
	forwarded proto.Message
	// canceled are the tasks that the turn cancels or replaces.
	canceled []CanceledTask
	// stopped are the tasks of earlier turns that the turn stops and does not cancel.
	stopped []library.StoppedTask
	// asks are those of this run of the handler, and askBytes is their size.
	asks     []*protocol.Ask
	askBytes int
	// subscribed names the topics that the turn has subscribed to. acknowledgment ends the batch of the message that it handles.
	subscribed     []string
	acknowledgment *messages.Send
	published      bool
	// newTopics are those of subscribed whose subscriptions the turn has created.
	newTopics []string
	// member is the client that joins or leaves. reply is that of a turn without a handler.
	member     string
	reply      []byte
	broadcasts []*messages.Broadcast
	// departure is set if the turn handles a departure. That is a send, although the turn hides its sender.
	departure bool
	// spans is nil until a library changes the tracing of the turn.
	spans *library.Spans
	// moreTimers is the number of timers that the turn adds, minus the number that it removes.
	// lastName is the number in the last generated timer name.
	moreTimers, lastName int
	// bytes is the size of all effects, for MaxEffects.
	bytes   int
	deleted bool
	// erased is set, together with deleted, by Erase.
	erased bool
	// err is the first impossible effect. It fails the turn, whatever the handler returns.
	err error
	// refused equals err if the engine refused the effect. The caller then gets its code.
	refused *Error
}

// entry identifies one entry of a bucket; write is its new value.
type entry struct{ bucket, key string }

type write struct {
	value   []byte
	deleted bool
}

func (w write) of(k entry) *messages.BucketWrite {
	return &messages.BucketWrite{Bucket: k.bucket, Key: []byte(k.key), Value: w.value, Deleted: w.deleted}
}

func (w write) sorted() library.Write { return library.Write{Value: w.value, Deleted: w.deleted} }

// pending returns the turn's effects, and allocates them on first use.
func (t *turn) pending() *pendingEffects {
	if t.effects == nil {
		t.effects = &pendingEffects{}
	}
	return t.effects
}

// addEffect adds an effect to the size of the turn's effects. It fails the turn as soon as the
// limit is exceeded, so that an endless loop in a handler does not fill the memory.
func (t *turn) addEffect(bytes int) *pendingEffects {
	p := t.pending()
	p.bytes += bytes + effectBytes
	if limit := t.activation.behavior.effectsBytesMax; p.bytes > limit {
		t.fail("the turn's sends, timers, bucket writes, events and tasks have %d bytes, more than the %d that actors.MaxEffects allows",
			p.bytes, limit)
	}
	return p
}

// addMessage is addEffect for sends, events and tasks, whose number is limited, too.
func (t *turn) addMessage(bytes int) *pendingEffects {
	p := t.addEffect(bytes)
	if len(p.sends)+len(p.events)+len(p.tasks) >= SendsMax {
		t.fail("the turn has too many sends, events and tasks; the limit is %d. "+
			"Split it into several turns, each of which sends the next to its own actor", SendsMax)
	}
	return p
}

// checkEffects returns an error if the effects of a finished turn cannot be committed.
func (t *turn) checkEffects(m *Method) error {
	p, a := t.effects, t.activation
	if p == nil {
		return nil
	}
	if e := p.refused; e != nil {
		return refusal(m, a.id, e)
	}
	if p.err != nil {
		return failed(p.err, "%s of %s: %v", m.Name, a.id, p.err)
	}
	if p.erased && len(p.events)+len(p.tasks) > 0 {
		return misused("%s of %s: a turn that calls tx.Erase cannot emit events or start tasks, "+
			"which would keep the actor's key; send to another actor that does", m.Name, a.id)
	}
	limit := a.behavior.timersMax
	if n := t.timerCount(); n > limit && p.moreTimers > 0 && !p.deleted {
		return failed(nil, "%s of %s: the actor would have %d timers, more than the %d that actors.MaxTimers allows",
			m.Name, a.id, n, limit)
	}
	return nil
}

// refusal returns the error of a handler that the engine has ended.
func refusal(m *Method, id ActorID, e *Error) *Error {
	if protocol.Unanswered(e.Err) != nil {
		return e // no caller sees it
	}
	return &Error{Code: e.Code, Message: m.Name + " of " + id.String() + ": " + e.Message, RetryAfter: e.RetryAfter, Err: e.Err}
}

// moveTo moves the effects into e, and applies them to the activation.
func (p *pendingEffects) moveTo(a *Activation, e *Effects) {
	e.Sends = p.sends
	e.Events = p.events
	e.Works = p.tasks
	e.Canceled = p.canceled
	e.Stopped = p.stopped
	e.Spans, e.Broadcasts = p.spans, p.broadcasts
	a.canceled = append(a.canceled, p.canceled...)
	a.startedTasks = a.startedTasks || len(p.tasks) > 0
	if p.deleted {
		e.Erased, a.erased = p.erased, a.erased || p.erased
		return
	}
	e.Timers = a.changeTimers(p.timers)
	if len(p.writes) == 0 {
		return
	}
	if len(a.recent) == 0 {
		a.recent = p.writes
	} else {
		for k, w := range p.writes {
			a.recent[k] = w
			a.recentSorted.Add(k.bucket, k.key, w.sorted())
		}
	}
	e.Buckets = sortedWrites(p.writes)
}

func sortedWrites(writes map[entry]write) []*messages.BucketWrite {
	list := make([]*messages.BucketWrite, 0, len(writes))
	for k, w := range writes {
		list = append(list, w.of(k))
	}
	slices.SortFunc(list, library.CompareEntries)
	return list
}

// Emit publishes an event to the watchers of the actor and of its kind. Events are stored with
// the turn's other effects, and watchers get them in order once the turn is committed. Events
// are deleted after some time: keep permanent data in the state or a bucket.
func (t *turn) Emit(event proto.Message) {
	t.check("Emit")
	if event == nil || !event.ProtoReflect().IsValid() {
		t.misuse("Emit of a nil message")
	}
	name := event.ProtoReflect().Descriptor().FullName()
	payload, err := t.activation.encode(event)
	if err != nil {
		t.fail("Emit of a %s that does not encode: %s", name, plainText(err))
	}
	p := t.addMessage(len(payload))
	p.events = append(p.events, &messages.Emitted{Type: string(name), Payload: payload})
}

// Delete deletes the actor at the end of this turn, with its state, buckets, timers, topics, watches and members. The
// next command finds an empty state. The turn's sends, events and tasks take effect; its other
// changes are discarded. Until the handler returns, all data can still be read. A declared
// [Schedule] continues.
func (t *turn) Delete() {
	t.check("Delete")
	t.pending().deleted = true
}

// From is the actor that sent the command, or the reply or rejection, that this turn handles.
// It is the zero ActorID if a client, a timer or a task's result caused the turn.
func (t *turn) From() ActorID {
	t.check("From")
	return t.from
}

// CorrelationID is the ID that [CorrelationID] gave to the send that this turn handles, or to
// the send whose reply or rejection it handles; empty if there is none.
func (t *turn) CorrelationID() string {
	t.check("CorrelationID")
	return t.correlation
}

// Delete is for the engine: it deletes the actor without a handler, with its state, buckets and timers. Call it only if
// [Activation.Deletable] returns nil.
func (a *Activation) Delete() Effects { return a.remove(causeDeleted) }

func (a *Activation) remove(cause string) Effects {
	last, _ := a.lastSends(cause) // Deletable has reported the error
	return a.removeWith(cause, last)
}

// removeWith is remove with the result of lastSends.
func (a *Activation) removeWith(cause string, last []*messages.Send) Effects {
	erase := cause == causeErased
	e := Effects{Deleted: true, Erased: erase}
	a.erased = a.erased || erase
	if removal := a.behavior.hints.Removal; removal != nil && a.allows(feature.Removals) {
		further := removal(a.id.Key, a.state, erase)
		e.Sends = further.Sends
		for _, task := range further.Canceled {
			e.Canceled = append(e.Canceled, CanceledTask(task))
		}
		a.canceled = append(a.canceled, e.Canceled...)
	}
	e.Sends = append(e.Sends, last...)
	a.reset(&e, nil)
	if a.broken {
		a.broken, a.running = false, false
	}
	return e
}

// reset returns the activation to the state of a new actor, and records the deletion in e. Declared
// schedules continue: changed holds the turn's timer changes, such as a schedule's next run.
func (a *Activation) reset(e *Effects, changed map[string]*messages.Timer) {
	canceled := make(map[string]*messages.Timer, len(a.timers))
	for name := range a.timers {
		if !protocol.IsScheduleTimer(name) {
			canceled[name] = nil
		} else if next, fired := changed[name]; fired {
			canceled[name] = next
		}
	}
	e.Deleted = true
	e.Changed = false
	e.State, e.Buckets = nil, nil
	e.Timers = a.changeTimers(canceled)
	a.state = a.behavior.state.New().Interface()
	a.last, a.dirty, a.older = nil, false, false
	a.derived, a.subscription = nil, knownSubscription{}
	a.dropRecent()
	if cache, ok := a.cache.(library.Closer); ok {
		cache.Close()
	}
	a.cleared = true
	a.cache = nil
	a.exists, a.withheld = false, false
}

// Taken is for the engine: it confirms that the [Buckets] store includes the effects of all turns so far, and that no
// later request is about a task that they canceled. The activation then drops its recent writes and cancellations.
func (a *Activation) Taken() {
	a.dropRecent()
	a.cleared, a.canceled, a.erased = false, nil, false
	a.startedTasks = false
}

// emptyWrites returns a map for the writes of a turn. Most turns find no recent writes, and borrow their map.
func (a *Activation) emptyWrites() map[entry]write {
	if a.recent == nil || len(a.recent) > 0 {
		return map[entry]write{}
	}
	writes := a.recent
	a.recent = nil
	return writes
}

// recentKept is the size above which the map of recent writes is replaced: clearing a map does not
// free its memory.
const recentKept = 64

func (a *Activation) dropRecent() {
	if len(a.recent) == 0 {
		return
	}
	a.recentSorted = nil
	_, related := a.recent[entry{protocol.CountsBucket, protocol.CountsKey}] // the actor may never write another entry
	if related || len(a.recent) > recentKept {
		a.recent = nil
	}
	clear(a.recent)
}
