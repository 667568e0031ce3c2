package actors

import (
	"bytes"
	"cmp"
	"errors"
	"log/slog"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Activation is for the engine: it is an actor in memory, with its state and the handlers that run on it. Only one
// goroutine at a time may use it.
//
// A turn does not copy the state. Between turns:
//
//  1. state (decoded) and last (encoded) are the same state;
//  2. last is the deterministic encoding, so equal bytes mean an unchanged state;
//  3. no code outside has a reference into state through which it could write.
//
// A handler works on state itself. After a success, last is replaced with the new encoding;
// after anything else, state is decoded again from last.
type Activation struct {
	behavior *Behavior
	id       ActorID
	state    proto.Message
	last     []byte
	encoder  library.Encoder
	// running is set while a handler runs, and stays set if the handler panics.
	running bool
	// broken is set if a rollback could not decode the previous state.
	broken bool
	// dirty is set if an upgrade has made the state differ from the stored state.
	dirty bool
	// exists is set if the actor is stored, and withheld if the behavior cannot read the stored state;
	// see Stored.
	exists, withheld bool
	// unreadable is set with Stored.Unreadable.
	unreadable *unreadableState
	// older is set if an older version of the behavior wrote the stored state.
	older        bool
	buckets      Buckets
	timers       map[string]*messages.Timer
	subscription knownSubscription
	// firing is valid during a turn that a timer caused.
	firing *protocol.Firing
	// recent are writes to buckets that the store does not include yet. cleared hides the store's
	// entries, because the actor was deleted.
	recent       map[entry]write
	recentSorted library.SortedBuckets
	cleared      bool
	// recording is set while a turn runs that may become a sample.
	recording *library.Recording
	// receivers are the behaviors that sends can go to, or nil if they are unknown.
	// receiversComplete is set if no other kinds exist. See Among.
	receivers         map[string]*Behavior
	receiversComplete bool
	// servedElsewhere reports whether other nodes serve a kind. It may be nil.
	servedElsewhere func(kind string) bool
	// checkUpgrade returns an error while the cluster's upgrade rules out newer options, such as
	// ReplyTo. If it is nil, they are allowed. See Replies.
	checkUpgrade func() *Error
	// checkTaskUpgrade is checkUpgrade for Labeled, OnProgress and Task.Cancel. See TaskOptions.
	checkTaskUpgrade func() *Error
	// canceled are the tasks that turns have canceled since the last call of Taken.
	canceled []CanceledTask
	// erased is set if a turn since then has erased the actor, which cancels all its tasks.
	erased bool
	// startedTasks is set if a turn since then has started a task.
	startedTasks bool
	// span is the current span of the turn in progress, or nil if it is not traced.
	span TraceSpan
	// caller and claims identify the running request's client. callerRead is set once the handler has
	// read them.
	caller     string
	claims     *messages.CallerClaims
	callerRead bool
	// cache belongs to a library; see [library.Turn].
	cache   any
	derived []*derivedValue
	// answers come from the input of the turn in progress.
	answers protocol.Answers
	// host is nil where turns are only repeated, as in checks.
	host *library.Host
	// levelMax comes from the input of the turn in progress.
	levelMax uint32
	// method is the method that runs. logger is nil until its handler asks for it.
	method *Method
	logger *slog.Logger
	// hookPanic is the value with which a lifecycle hook last panicked; see HookPanic.
	hookPanic any
}

// Activate is for the engine: it loads an actor into memory. It does not keep the bytes of stored. Handlers read their
// bucket entries from buckets, which may be nil if there are none.
func (b *Behavior) Activate(id ActorID, stored Stored, buckets Buckets) (*Activation, error) {
	return b.ActivateWith(encodePartial, id, stored, buckets)
}

// ActivateWith is for the engine: it is [Behavior.Activate] with a faster encoder of states.
func (b *Behavior) ActivateWith(encoder library.Encoder, id ActorID, stored Stored, buckets Buckets) (*Activation, error) {
	a, err := b.load(encoder, id, stored, buckets)
	if err == nil && a.unreadable == nil {
		a.hook(b.activated)
	}
	return a, err
}

// load is ActivateWith without the hook.
func (b *Behavior) load(encoder library.Encoder, id ActorID, stored Stored, buckets Buckets) (*Activation, error) {
	if id.Kind != b.kind {
		return nil, invalidf("%s is not a %s", id, b.kind)
	}
	if err := ValidateKey(id.Key); err != nil {
		return nil, err
	}
	a := &Activation{behavior: b, id: id, state: b.state.New().Interface(), encoder: encoder, buckets: buckets}
	for _, c := range stored.Timers {
		if a.timers == nil {
			a.timers = make(map[string]*messages.Timer, len(stored.Timers))
		}
		a.timers[c.GetName()] = c.GetTimer()
	}
	if err := a.restore(stored); err != nil {
		return nil, unreadable(err)
	}
	return a, nil
}

// restore decodes the stored state and upgrades it to the behavior's version.
func (a *Activation) restore(stored Stored) error {
	if stored.Unreadable != nil {
		a.exists, a.withheld = true, true
		a.unreadable = &unreadableState{bytes.Clone(stored.State), stored.Unreadable}
		return nil
	}
	a.exists, a.withheld = stored.Withheld, stored.Withheld
	if len(stored.State) == 0 && stored.Version == 0 {
		return nil
	}
	a.exists = true
	b := a.behavior
	if err := decodePartial(stored.State, a.state); err != nil {
		return failed(err, "%s: its stored state, %d bytes, is not a %s: %s; was it written by another behavior?",
			a.id, len(stored.State), b.state.Descriptor().FullName(), plainText(err))
	}
	// An older program may have encoded the fields in another order.
	before, err := a.encoder(a.state, stored.State)
	if err != nil {
		return failed(err, "%s: its stored state does not encode again: %s", a.id, plainText(err))
	}
	if len(before) > 0 && len(stored.State) > 0 && &before[0] == &stored.State[0] {
		before = bytes.Clone(before)
	}
	a.last, a.older = before, max(stored.Version, 1) < b.version
	return a.upgrade(stored.Version)
}

// ID is for the engine: it is the actor's ID.
func (a *Activation) ID() ActorID { return a.id }

// Command is for the engine: it runs a command as one turn. An error or a rejection leaves the state unchanged. Errors
// are [*Error]s. If the handler panics, so does Command, and the activation can no longer be used.
func (a *Activation) Command(in Input) (Effects, error) {
	if in.Fired != nil && !a.running {
		if effects, run, err := a.fire(in); !run {
			return effects, err
		}
	}
	if err := a.check(in.Method, false); err != nil {
		return Effects{}, err
	}
	if in.Task != nil && (a.erased || slices.Contains(a.canceled, CanceledTask{in.Task.Name, in.Task.Label})) {
		return Effects{Stale: true}, nil
	}
	effects, err := a.run(in)
	if effects.Rejection != nil && a.host != nil && a.host.Request.Overtakes {
		return Effects{}, invalidf("%s of %s has rejected ahead of an earlier send", in.Method.Name, a.id)
	}
	if err == nil && !effects.Deleted && in.Method.Name != messages.MethodUpgrade && !protocol.IsRelationMethod(in.Method.Name) {
		a.postponeExpiry(&effects, in.Now)
	}
	return effects, err
}

// Query is for the engine: it runs a query, which changes nothing. Errors and panics are as with Command.
func (a *Activation) Query(in Input) (Effects, error) {
	if err := a.check(in.Method, true); err != nil {
		return Effects{}, err
	}
	return a.run(in)
}

func (a *Activation) run(in Input) (Effects, error) {
	if a.unreadable != nil && !protocol.IsRelationMethod(in.Method.Name) {
		return a.runReset(in)
	}
	a.running, a.span, a.method = true, in.Span, in.Method
	a.levelMax, a.answers = in.levelMax, in.Answers
	a.caller, a.claims, a.callerRead = in.Caller, in.Claims, false
	effects, err := in.Method.run(a, in)
	a.running, a.span, a.logger = a.broken, nil, nil
	a.answers = protocol.Answers{}
	a.caller, a.claims, effects.DependsOnCaller = "", nil, a.callerRead
	return effects, err
}

func (a *Activation) check(m *Method, query bool) error {
	switch {
	case a.running:
		return failed(nil, "%s: a turn was left by a panic or is still running; activate the actor again", a.id)
	case m == nil || m.behavior != a.behavior:
		return invalidf("%s: not a method of this behavior", a.id)
	case m.Query && !query:
		return invalidf("%s is a query and cannot run as a command", m)
	case query && !m.Query:
		return invalidf("%s is a command and cannot run as a query", m)
	}
	return nil
}

// finishCommand ends a command: it keeps the handler's changes to the state, or reverts them.
func (a *Activation) finishCommand(m *Method, t *turn, state, rep proto.Message, err error) (Effects, error) {
	if t.failed() { // whatever the handler returned
		if e := t.effects.refused; e == nil || e.Code != CodeRejected {
			return Effects{}, a.rollBack(t.checkEffects(m))
		}
		err = t.effects.refused
	}
	if err == nil {
		t.advanceFiredTimer()
		effects, err := a.commit(m, t, state, rep)
		if err == nil {
			return effects, nil
		}
		return Effects{}, a.rollBack(err)
	}
	if r := RejectionOf(err); r != nil {
		if err := a.rollBack(nil); err != nil {
			return Effects{}, err
		}
		t.effects = nil
		effects := Effects{Rejection: storedRejection(r)}
		t.advanceFiredTimer()
		if t.effects != nil {
			effects.Timers = a.changeTimers(t.effects.timers)
		}
		return effects, nil
	}
	return Effects{}, a.rollBack(failed(err, "%s of %s: %v", m.Name, a.id, err))
}

// commit encodes reply and state. It changes the activation only on success.
func (a *Activation) commit(m *Method, t *turn, state, rep proto.Message) (Effects, error) {
	if err := t.checkEffects(m); err != nil {
		return Effects{}, err
	}
	if err := t.checkForwarded(m, rep); err != nil {
		return Effects{}, err
	}
	reply, err := a.encodeReply(m, rep)
	if err != nil {
		return Effects{}, err
	}
	effects := Effects{Reply: reply, Atomic: t.remainingAtomic()}
	if t.effects != nil && t.effects.deleted {
		if err := t.checkSize(m, 0, &effects); err != nil {
			return Effects{}, err
		}
		t.effects.moveTo(a, &effects)
		a.reset(&effects, t.effects.timers)
		return effects, nil
	}
	next, err := a.encodeState(m, state)
	if err != nil {
		return Effects{}, err
	}
	// A turn that adds buckets, timers or tasks must store the state with the new version, even if
	// it is unchanged. The version keeps older programs away from that data.
	raisesVersion := a.older && t.effects != nil && len(t.effects.writes)+len(t.effects.timers)+len(t.effects.tasks) > 0
	changed := a.dirty || raisesVersion || !protocol.SameMessage(a.behavior.state, next, a.last)
	if !changed && !bytes.Equal(next, a.last) {
		// The handler has packed the same content into an Any again. Later turns must see the bytes that are stored.
		if err := a.rollBack(nil); err != nil {
			return Effects{}, err
		}
		state = a.state
	}
	stateBytes := 0
	if changed {
		stateBytes = len(next)
	}
	if err := t.checkSize(m, stateBytes, &effects); err != nil {
		return Effects{}, err
	}
	if t.effects != nil {
		t.effects.moveTo(a, &effects)
	}
	a.state, a.exists = state, a.exists || changed || len(effects.Buckets)+len(effects.Timers) > 0
	if changed {
		a.last, a.dirty, a.older = next, false, false
		effects.Changed, effects.State = true, next
	}
	return effects, nil
}

func (a *Activation) encodeState(m *Method, state proto.Message) ([]byte, error) {
	if !state.ProtoReflect().IsValid() {
		return nil, misused("%s of %s: the handler set tx.State to nil; use an empty message, or tx.Delete to end the actor",
			m.Name, a.id)
	}
	next, err := a.encoder(state, a.last)
	if err == nil {
		err = cmp.Or(proto.CheckInitialized(state), a.checkStateDepth(state, next))
	}
	if err != nil {
		return nil, failed(err, "%s of %s: the new state does not encode: %s", m.Name, a.id, plainText(err))
	}
	if limit := a.behavior.stateBytesMax; len(next) > limit {
		return nil, failed(nil, "%s of %s: the new state would have %d bytes, "+
			"more than the %d that actors.MaxState allows; keep growing data in buckets (actors.NewBucket)",
			m.Name, a.id, len(next), limit)
	}
	return next, nil
}

// finishQuery ends a query, and fails it if it changed the state.
func (a *Activation) finishQuery(m *Method, rep proto.Message, err error) (Effects, error) {
	if !a.unchanged() {
		return Effects{}, a.rollBack(failed(errors.Join(err, protocol.ErrQueryChangedState),
			"%s of %s: %v; make it a command, or change a copy", m.Name, a.id, protocol.ErrQueryChangedState))
	}
	if err == nil {
		reply, err := a.encodeReply(m, rep)
		if err == nil {
			err = a.checkSize(m, 0, len(reply), nil) // the reply must fit into a message between nodes
		}
		return Effects{Reply: reply}, err
	}
	if r := RejectionOf(err); r != nil {
		return Effects{Rejection: storedRejection(r)}, nil
	}
	return Effects{}, failed(err, "%s of %s: %v", m.Name, a.id, err)
}

// unchanged reports whether state still equals last.
func (a *Activation) unchanged() bool {
	now, err := a.encoder(a.state, a.last)
	return err == nil && bytes.Equal(now, a.last)
}

func (a *Activation) encodeReply(m *Method, rep proto.Message) ([]byte, error) {
	reply, err := a.encode(rep)
	if err != nil && (!errors.Is(err, protocol.ErrTooDeep) || !a.mayShowDeepState()) {
		return nil, failed(err, "%s of %s: the reply does not encode: %s", m.Name, a.id, plainText(err))
	}
	if limit := a.behavior.replyBytesMax; len(reply) > limit {
		return nil, failed(nil, "%s of %s: the reply has %d bytes, more than the %d that actors.MaxReply allows",
			m.Name, a.id, len(reply), limit)
	}
	return reply, nil
}

// rollBack reverts the state and returns err. It decodes into a new message, because the handler may
// have kept references into the old message.
func (a *Activation) rollBack(err error) error {
	state := a.behavior.state.New().Interface()
	if bad := decodePartial(a.last, state); bad != nil {
		a.broken = true
		return failed(bad, "%s: the state does not decode any more: %s; activate the actor again", a.id, plainText(bad))
	}
	a.state = state
	return err
}
