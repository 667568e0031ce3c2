package committed

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/messages"
)

// Committed turns are run again. Their input is known from the client's history, the send
// or the timer. Run on the state that the earlier turns left, each must have the effects
// that the log has. This finds errors that no client sees: effects of a state that was
// never committed, buckets read too early or too late, sends that changed on the way.
//
// A turn that depends on the clock or on random numbers is detected by running it with
// others, and is not compared.

// Replay runs every turn again. It returns the states of each actor.
func (l *Log) Replay() map[actors.ActorID][]TurnState {
	payloads := l.payloads()
	paths := map[actors.ActorID][]TurnState{}
	for _, id := range sortedActors(l.turns) {
		if b := l.behavior(id.Kind); b != nil {
			paths[id] = l.replayActor(b, id, payloads)
		}
	}
	l.findNondeterministic(paths)
	return paths
}

// TurnState is the state of an actor after a committed turn.
type TurnState struct {
	*Turn
	State *consistency.ActorState
}

// payloads returns the requests of clients by their digest in the log.
func (l *Log) payloads() map[uint64][]byte {
	found := map[uint64][]byte{}
	for _, op := range l.History.Ops() {
		found[op.Digest()] = op.Payload
	}
	return found
}

func (l *Log) replayActor(b *actors.Behavior, id actors.ActorID, payloads map[uint64][]byte) []TurnState {
	s := &consistency.ActorState{}
	var path []TurnState
	for _, r := range l.turns[id] {
		l.checkSchedule(b, s, r)
		if l.rerun(b, s, r, payloads) {
			l.replayed++
		}
		if !s.Apply(r.Message) {
			l.World.Violate("state deltas fit", "%s: it does not fit the state before, of %d bytes", r.Place(), len(s.State))
			return path
		}
		path = append(path, TurnState{r, s.Clone()})
	}
	return path
}

// rerun runs one turn again and compares its effects. It reports whether that was possible.
func (l *Log) rerun(b *actors.Behavior, before *consistency.ActorState, r *Turn, payloads map[uint64][]byte) bool {
	payload := r.payload
	if !r.known && r.Message.GetCause() == nil {
		payload, r.known = payloads[r.Message.GetDigest()]
	}
	if !r.known || r.Method == "" || r.Message.GetFenced() || r.Message.GetState().GetDeleted() {
		return false
	}
	in := actors.Input{Payload: payload, Now: time.Unix(0, r.time), Seed: 1}
	if d := r.Message.GetCause().GetDelivery(); d != nil {
		in.From, in.CorrelationID = actors.ActorID{Kind: d.GetFromKind(), Key: d.GetFromKey()}, r.request.GetCorrelationId()
	}
	in.Fired = r.Message.GetCause().GetFired()
	later := 1234567 * time.Microsecond
	if t := r.timer.GetTimer(); t.GetPolicy() == messages.TimerPolicy_TIMER_POLICY_SKIP {
		// The timer was not skipped, so it was not late; the entry is a moment younger.
		in.Now, later = time.Unix(0, t.GetDue()), cmp.Or(time.Duration(t.GetEvery()), time.Second)/2
	}
	first, why := r.again(b, before, in)
	if second, _ := r.again(b, before, in); !bytes.Equal(first, second) {
		l.unrepeatable(b, r, first, second)
		return false
	}
	// The turn ran a moment before its entry was made, so its clock may have differed in
	// either direction.
	for _, by := range []time.Duration{later, -later} {
		other := in
		other.Now, other.Seed = in.Now.Add(by), 2
		if second, _ := r.again(b, before, other); !bytes.Equal(first, second) {
			l.markNondeterministic(r.Actor.Kind)
			return false
		}
	}
	if r.readsDue(b, before, first) {
		l.markNondeterministic(r.Actor.Kind)
		return false
	}
	want := outward(r.handled(), r.whole(before))
	if !bytes.Equal(first, want) {
		l.World.Violate("replayed turns have the same effects", "%s: %s", r.Place(), r.explain(b, first, want, why))
	}
	return true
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
func (r *Turn) again(b *actors.Behavior, before *consistency.ActorState, in actors.Input) (effects []byte, why string) {
	defer func() {
		if p := recover(); p != nil {
			effects, why = nil, fmt.Sprint("it panics: ", p)
		}
	}()
	m, ok := b.Method(r.Method)
	if !ok {
		return nil, "there is no method " + r.Method
	}
	in.Method = m
	stored := actors.Stored{State: before.State, Version: r.Message.GetBehaviorVersion(), Timers: before.Timers}
	a, err := b.Activate(r.Actor, stored, before)
	if err != nil {
		return nil, err.Error()
	}
	run := a.Command
	if m.Query {
		run = a.Query // sent by an actor
	}
	e, err := run(in)
	if err != nil {
		return nil, err.Error()
	}
	t := &messages.Turn{
		Reply: e.Reply, Rejection: e.Rejection, Buckets: e.Buckets, Sends: e.Sends, Events: e.Events, Works: e.Works, Timers: e.Timers,
		Cause: r.Message.GetCause(),
	}
	// An actor with buckets or timers has a state, even if it is empty.
	begins := r.Message.GetVersion() == 1 && len(e.Buckets)+len(e.Timers) > 0
	if !e.Changed && !begins {
		return outward(t, nil), ""
	}
	return outward(t, append([]byte{}, e.State...)), ""
}

// outward returns the effects of a turn without what the engine adds, and without the times
// of timers, which depend on the clock.
func outward(t *messages.Turn, state []byte) []byte {
	o := &messages.Turn{Reply: t.GetReply(), Rejection: t.GetRejection(), Buckets: t.GetBuckets(), Events: t.GetEvents()}
	if state != nil {
		o.State = &messages.StateChange{Change: &messages.StateChange_Whole{Whole: state}}
	}
	if t.GetCause().GetDelivery() == nil || t.GetRejection() == nil {
		for _, s := range t.GetSends() {
			o.Sends = append(o.Sends, &messages.Send{Kind: s.GetKind(), Key: s.GetKey(), Method: s.GetMethod(), Payload: s.GetPayload(), IfRejected: s.GetIfRejected(), ReplyTo: s.GetReplyTo(), CorrelationId: s.GetCorrelationId()})
		}
	}
	for _, w := range t.GetWorks() {
		o.Works = append(o.Works, &messages.Work{Name: w.GetName(), Payload: w.GetPayload(), Done: w.GetDone(), IfFailed: w.GetIfFailed()})
	}
	for _, c := range t.GetTimers() {
		change := &messages.TimerChange{Name: c.GetName()}
		if t := c.GetTimer(); t != nil {
			change.Timer = &messages.Timer{Method: t.GetMethod(), Payload: t.GetPayload(), Every: t.GetEvery(), Policy: t.GetPolicy(), Cron: t.GetCron(), Zone: t.GetZone(), MissedMax: t.GetMissedMax()}
		}
		if t.GetCause().GetFired().GetName() != c.GetName() || c.GetTimer() != nil {
			o.Timers = append(o.Timers, change)
		}
	}
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(o)
	if err != nil {
		return []byte(err.Error())
	}
	return b
}

// explain describes how two outcomes of a turn differ.
func (r *Turn) explain(b *actors.Behavior, got, want []byte, why string) string {
	if got == nil {
		return "run again, " + why
	}
	return fmt.Sprintf("run again, %s; in the log, %s", r.effectsText(b, got), r.effectsText(b, want))
}

// effectsText describes effects that outward encoded.
func (r *Turn) effectsText(b *actors.Behavior, encoded []byte) string {
	t := &messages.Turn{}
	m, ok := b.Method(r.Method)
	if !ok || proto.Unmarshal(encoded, t) != nil {
		return fmt.Sprintf("it does %x", encoded)
	}
	said := "it replies {" + consistency.MessageText(m.Reply, t.GetReply()) + "}"
	if t.GetRejection() != nil {
		said = "it rejects with " + t.GetRejection().GetCode()
	}
	if t.GetState() != nil {
		said += " and leaves {" + consistency.MessageText(b.State(), t.GetState().GetWhole()) + "}"
	}
	t.Reply, t.Rejection, t.State = nil, nil, nil
	if proto.Size(t) > 0 {
		said += " and does {" + t.String() + "}"
	}
	return said
}

// result determines the result of a task that always returns the same, by running it twice.
func (l *Log) result(r *Turn, work *messages.Work) {
	if f := work.GetIfFailed(); f != nil && r.Method == f.GetMethod() && r.Method != work.GetDone() {
		r.payload, r.known = f.GetPayload(), true
		return
	}
	b := l.behavior(r.Actor.Kind)
	if b == nil || r.Method != work.GetDone() {
		return
	}
	method, ok := b.Work(work.GetName())
	if !ok {
		return
	}
	first, err := method.Run(context.Background(), work.GetPayload())
	second, again := method.Run(context.Background(), work.GetPayload())
	if err == nil && again == nil && bytes.Equal(first, second) {
		r.payload, r.known = first, true
	}
}
