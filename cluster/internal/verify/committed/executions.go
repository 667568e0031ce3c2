package committed

import (
	"bytes"
	"iter"
	"slices"
	"sort"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// The log has neither the time nor the random numbers that a handler saw. The simulation
// therefore records the input of every execution, so that it can be repeated exactly.

// execution is one run of a handler on a node.
type execution struct {
	// at is the virtual time.
	at int64
	// behavior is that of the node's program, and has the input's method.
	behavior             *actors.Behavior
	input                actors.Input
	before, after, reply []byte
	rejection            string
}

type executionKey struct {
	actor  actors.ActorID
	method string
}

// Executed records a run of a handler of b. If it has failed, call [Log.Failed] too.
func (l *Log) Executed(b *actors.Behavior, x *actors.Execution) {
	l.noteAsks(x, l.History.Tick)
	l.addExecution(b, x)
}

func (l *Log) addExecution(b *actors.Behavior, x *actors.Execution) {
	l.checkCaller(x)
	if x.Err != nil || x.Panic != nil {
		return
	}
	l.noteOutcome(x.Actor, x.Input).succeeded = l.World.Now()
	if m := x.Input.Method; m.Query && x.Input.From.Kind == "" { // the others count when they commit
		l.Coverage.Method(m.String()).Answer(x.Effects.Rejection)
	}
	e := &execution{l.World.Now(), b, x.Input, x.Before, x.Effects.State, x.Effects.Reply, x.Effects.Rejection.GetCode()}
	e.input.Payload = bytes.Clone(e.input.Payload)
	e.input.Span = nil
	key := executionKey{x.Actor, x.Input.Method.Name}
	l.executions[key] = append(l.executions[key], e)
}

// executed returns the executions of a method between two moments.
func (l *Log) executed(actor actors.ActorID, method string, from, to int64) []*execution {
	list := l.executions[executionKey{actor, method}]
	list = list[:sort.Search(len(list), func(i int) bool { return list[i].at > to })]
	return list[sort.Search(len(list), func(i int) bool { return list[i].at >= from }):]
}

// executionsOf iterates over the executions that may have produced a turn, newest first.
func (l *Log) executionsOf(r *Turn, after []byte) iter.Seq[*execution] {
	t := r.handled()
	d := t.GetCause().GetDelivery()
	fired := t.GetCause().GetFired()
	from := actors.ActorID{Kind: d.GetFromKind(), Key: d.GetFromKey()}
	if a := t.GetCause().GetAtomic(); a != nil {
		from = actors.ActorID{Kind: a.GetFromKind(), Key: a.GetFromKey()}
	}
	return func(yield func(*execution) bool) {
		for _, x := range slices.Backward(l.executed(r.Actor, r.Method, 0, r.At)) {
			in := x.input
			if bytes.Equal(x.after, after) && (r.hidesReply() || bytes.Equal(x.reply, t.GetReply())) &&
				x.rejection == t.GetRejection().GetCode() &&
				(!r.known || bytes.Equal(in.Payload, r.payload)) && in.From == from && r.correlatesWith(in) &&
				(t.GetCaller() == "" || in.Caller == t.GetCaller()) &&
				in.Fired.GetName() == fired.GetName() && in.Fired.GetDue() == fired.GetDue() && r.aboutTask(in) && !yield(x) {
				return
			}
		}
	}
}

// InputOf returns what the handler of a turn got. before is the actor before the turn.
func (l *Log) InputOf(r *Turn, before *consistency.ActorState) (in actors.Input, found bool) {
	for x := range l.executionsOf(r, r.whole(before)) {
		return x.input, true
	}
	return in, false
}

// AcceptedInput returns an input that a method has accepted, from the first of these actors that has one.
func (l *Log) AcceptedInput(m *actors.Method, ids []actors.ActorID) (in actors.Input, found bool) {
	for _, id := range ids {
		for _, x := range l.executions[executionKey{id, m.Name}] {
			if x.input.Method == m && x.rejection == "" {
				return x.input, true
			}
		}
	}
	return in, false
}

// correlatesWith reports whether a handler got the correlation ID of a turn, or that of the recalled message which the turn repeats.
func (r *Turn) correlatesWith(in actors.Input) bool {
	id := r.request.GetCorrelationId()
	if in.CorrelationID == id {
		return true
	}
	h := protocol.ParseTopicHeader(id)
	return in.From.Kind == protocol.TopicKind && h.Repeats(protocol.ParseTopicHeader(in.CorrelationID))
}

// Explains reports whether a query gives its answer on a state, at a time at which it ran.
func (l *Log) Explains(state *consistency.ActorState, q *consistency.Op) bool {
	b := l.behavior(q.Actor.Kind)
	if q.Matches(state.Clone().Run(b, q.Actor, q)) {
		return true
	}
	for _, x := range l.executed(q.Actor, q.Method.Name, q.CallTime, q.ReturnTime) {
		if bytes.Equal(x.input.Payload, q.Payload) && x.input.Caller == q.Caller && q.Matches(answer(x.behavior, q.Actor, state, x.input)) {
			l.markNondeterministic(b.Kind())
			return true
		}
	}
	return false
}

// answer runs a query on a state.
func answer(b *actors.Behavior, id actors.ActorID, state *consistency.ActorState, in actors.Input) (s consistency.Step) {
	s.Failed = true
	defer func() { _ = recover() }()
	a, err := b.Activate(id, state.Stored(b), state)
	if err != nil {
		return s
	}
	e, err := a.Query(in)
	return consistency.Step{Reply: e.Reply, Rejected: e.Rejection.GetCode(), Failed: err != nil}
}
