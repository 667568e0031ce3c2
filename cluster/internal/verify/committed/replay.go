package committed

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages"
)

// Committed turns are run again. Their input is known from the client's history, the send
// or the timer. Run on the state that the earlier turns left, each must have the effects
// that the log has. This finds errors that no client sees: effects of a state that was
// never committed, buckets read too early or too late, sends that changed on the way.

// Replay runs every turn again. It returns the states of each actor.
func (l *Log) Replay() map[actors.ActorID][]TurnState {
	l.FindPayloads()
	paths := map[actors.ActorID][]TurnState{}
	for _, id := range sortedActors(l.turns) {
		if l.behavior(id.Kind) != nil {
			paths[id] = l.replayActor(id)
		}
	}
	l.repeatQueries(paths)
	return paths
}

// TurnState is the state of an actor after a committed turn.
type TurnState struct {
	*Turn
	State *consistency.ActorState
}

// FindPayloads adds the requests of clients to their turns, which have only a digest.
func (l *Log) FindPayloads() {
	found := map[uint64][]byte{}
	for _, op := range l.History.Ops() {
		found[op.Digest()] = op.Payload
	}
	for _, r := range l.ordered {
		if !r.known && r.Message.GetCause() == nil {
			r.payload, r.known = found[r.Message.GetDigest()]
		}
	}
}

func (l *Log) replayActor(id actors.ActorID) []TurnState {
	s := &consistency.ActorState{}
	var path []TurnState
	for _, r := range l.turns[id] {
		if !l.replayTurn(s, r) {
			break
		}
		path = append(path, TurnState{r, s.Clone()})
	}
	return path
}

// replayTurn runs a turn again on a state, and applies it. It reports whether the turn fits the state.
func (l *Log) replayTurn(s *consistency.ActorState, r *Turn) bool {
	l.checkSchedule(l.BehaviorOf(r), s, r)
	l.checkPreparedEffects(s, r)
	if l.rerun(s, r) {
		l.replayed++
	}
	fits := s.Apply(r.Message)
	if !fits {
		l.World.Violate("state deltas fit", "%s: it does not fit the state before, of %d bytes", r.Place(), len(s.State))
	}
	return fits
}

// rerun runs one turn again and compares its effects. It reports whether that was possible.
func (l *Log) rerun(before *consistency.ActorState, r *Turn) bool {
	if l.methodOf(r) == nil || r.Message.GetFenced() || r.discarded() || r.ranBeforeBackup() {
		return false
	}
	after := r.whole(before)
	want := outward(r.handled(), after, r.atomicSends())
	var ran *execution
	var first result
	for x := range l.executionsOf(r, after) {
		got := r.again(x.behavior, before, x.input)
		if ran == nil || bytes.Equal(got.effects, want) {
			ran, first = x, got
		}
		if bytes.Equal(got.effects, want) {
			break
		}
	}
	const guarantee = ReplaysHaveSameEffects
	if ran == nil {
		l.Mistake(guarantee, r.Actor, r.Method, r.At, "%s: no handler had the effects that the log has for this request%s", r.Place(),
			l.differences(r, before.State, result{}, result{effects: want}))
		return false
	}
	l.checkRoute(r, first.atomic)
	b := ran.behavior
	if !r.known { // the result of a task from before level 3
		r.payload = ran.input.Payload
		l.markNondeterministic(b.Kind())
	}
	if !l.repeatable(b, before, r, ran.input, first) {
		return false
	}
	if l.IsSearchable(b.Kind()) {
		// A search for an order runs handlers with other times and random numbers, and without tasks and failures.
		other := ran.input
		other.Now = time.Unix(0, r.At)
		other.Seed, other.Task, other.Failure = 0, nil, nil
		if !bytes.Equal(first.effects, r.again(b, before, other).effects) || r.readsDue(b, before, first.effects) {
			l.markNondeterministic(b.Kind())
		}
	}
	if r.Message.GetState().GetDeleted() {
		return false
	}
	if !bytes.Equal(first.effects, want) {
		cause := "The handler got another state than the log has"
		if bytes.Equal(ran.before, before.State) {
			cause = "The handler may use a variable, a pointer that an earlier turn kept, or a derived value that depends on more " +
				"than its input (docs/guides/turn-rules.md)"
		}
		l.Mistake(guarantee, r.Actor, r.Method, r.At, "%s: run again, it has other effects than in the log. %s. Log -> replay:%s",
			r.Place(), cause,
			l.differences(r, before.State, result{effects: want}, first))
	}
	return true
}

// result is the outcome of a turn that ran again.
type result struct {
	// effects are in the form of outward; nil: the turn failed.
	effects []byte
	failure string
	// dues are the times of the timers that it set.
	dues []int64
	// atomic are the atomic sends that follow the turn, in the order of the handlers.
	atomic []*messages.Send
}

// whole returns the state after the turn if the turn changed it.
func (r *Turn) whole(before *consistency.ActorState) []byte {
	after := &consistency.ActorState{State: before.State}
	if r.Message.GetState() == nil || !after.Apply(&messages.Turn{State: r.Message.GetState()}) {
		return nil
	}
	return append([]byte{}, after.State...) // an empty state is one
}

// again runs the turn on a state and returns its effects in a comparable form.
func (r *Turn) again(b *actors.Behavior, before *consistency.ActorState, in actors.Input) result {
	got, endCoroutine := r.run(b, before, in)
	if endCoroutine != nil {
		endCoroutine()
	}
	return got
}

// run is again, but leaves the function of a long run suspended; see record.LeakedGoroutine.
func (r *Turn) run(b *actors.Behavior, before *consistency.ActorState, in actors.Input) (got result, endCoroutine func()) {
	defer func() {
		if p := recover(); p != nil {
			got = result{failure: fmt.Sprint("it panics: ", p)}
		}
	}()
	a, err := b.Activate(r.Actor, before.Stored(b), before)
	if err != nil {
		return result{failure: err.Error()}, nil
	}
	if runlist.IsWorkflow(b) {
		a.Among(r.receivers, true) // a call of an unknown kind parks the run, and so commits
		endCoroutine = func() { a.Delete() }
	}
	run := a.Command
	if in.Method.Query {
		run = a.Query // sent by an actor
	}
	e, err := run(in)
	if err != nil {
		return result{failure: err.Error()}, endCoroutine
	}
	e.Timers = slices.DeleteFunc(e.Timers, protocol.IsExpiry)
	t := &messages.Turn{
		Reply: e.Reply, Rejection: e.Rejection, Buckets: e.Buckets, Sends: e.Sends, Events: e.Events, Works: e.Works, Timers: e.Timers,
		Cause: r.Message.GetCause(), CanceledTasks: r.labels.canceledIDs(e.Canceled), StoppedTasks: r.labels.stoppedIDs(&e),
	}
	// An actor with buckets or timers has a state, even if it is empty.
	begins := r.Message.GetVersion() == 1 && len(e.Buckets)+len(e.Timers) > 0
	var state []byte
	if e.Changed || begins {
		state = append([]byte{}, e.State...)
	}
	for _, c := range e.Timers {
		got.dues = append(got.dues, c.GetTimer().GetDue())
	}
	if r.hidesReply() {
		t.Reply = nil
	}
	got.effects = outward(t, state, e.Atomic)
	got.atomic = e.Atomic
	return got, endCoroutine
}

// outward returns the effects of a turn without what the engine adds, and without the times
// of timers, which depend on the clock. The atomic sends follow the others, in the order of their receivers.
func outward(t *messages.Turn, state []byte, atomic []*messages.Send) []byte {
	o := &messages.Turn{
		Reply: t.GetReply(), Rejection: t.GetRejection(), Buckets: t.GetBuckets(),
		Events: t.GetEvents(), CanceledTasks: t.GetCanceledTasks(), StoppedTasks: t.GetStoppedTasks(),
	}
	if state != nil {
		o.State = &messages.StateChange{Change: &messages.StateChange_Whole{Whole: state}}
	}
	if t.GetCause().GetDelivery() == nil || t.GetRejection() == nil {
		for _, s := range t.GetSends() {
			if protocol.IsPastMaps(s.GetKey()) {
				continue
			}
			o.Sends = append(o.Sends, &messages.Send{
				Kind: s.GetKind(), Key: s.GetKey(), Method: s.GetMethod(), Payload: s.GetPayload(),
				IfRejected: s.GetIfRejected(), ReplyTo: s.GetReplyTo(), CorrelationId: s.GetCorrelationId(),
			})
		}
	}
	for _, s := range slices.SortedFunc(slices.Values(atomic), compareReceivers) {
		o.Sends = append(o.Sends, unmarked(s))
	}
	for _, w := range t.GetWorks() {
		o.Works = append(o.Works, &messages.Work{
			Name: w.GetName(), Payload: w.GetPayload(), Done: w.GetDone(),
			IfFailed: w.GetIfFailed(), Label: w.GetLabel(), OnProgress: w.GetOnProgress(),
			Stopped: w.GetStopped(), AwaitReturn: w.GetAwaitReturn(),
		})
	}
	for _, c := range t.GetTimers() {
		change := &messages.TimerChange{Name: c.GetName()}
		if t := c.GetTimer(); t != nil {
			change.Timer = &messages.Timer{
				Method: t.GetMethod(), Payload: t.GetPayload(), Every: t.GetEvery(), Policy: t.GetPolicy(),
				Cron: t.GetCron(), Zone: t.GetZone(), MissedMax: t.GetMissedMax(),
			}
		}
		if !protocol.IsExpiry(c) && (t.GetCause().GetFired().GetName() != c.GetName() || c.GetTimer() != nil) {
			o.Timers = append(o.Timers, change)
		}
	}
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(o)
	if err != nil {
		return []byte(err.Error())
	}
	return protocol.CanonicalUntyped(b)
}
