package actorstest

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages"
)

// failuresMax is how often in a row a World tries the handler of a send, a timer or a task's result; the
// default of replica.Limits.SendFailures.
const failuresMax = 8

// answerKey identifies a command by its idempotency key.
type answerKey struct {
	actor actors.ActorID
	// user is the end user who chose the key, if any.
	key, user string
}

// answer is a command with its reply.
type answer struct {
	method, payload string
	reply           *messages.Reply
	// erased is set if an erasure has replaced the reply. Any request with the key then gets this reply.
	erased bool
}

// Invoke runs one command or query at once; tokens call it. Atomic sends are part of the command. The
// test decides when other sends, timers and tasks take effect, except while the test waits for a live query.
func (w *World) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	if inv.Together != nil {
		return nil, w.readTogether(ctx, inv)
	}
	if inv.Query && inv.Live != nil {
		return w.awaitChange(ctx, inv)
	}
	if inv.Query {
		w.noteRead(inv.Actor)
	}
	reply := w.invoke(ctx, inv)
	if err := actors.FromReply(reply); err != nil {
		return nil, err
	}
	return reply.GetPayload(), nil
}

func (w *World) invoke(ctx context.Context, inv actors.Invocation) *messages.Reply {
	if err := ctx.Err(); err != nil {
		return refusal(messages.Code_CODE_UNAVAILABLE, "%s of %s did not run: %v", inv.Method, inv.Actor, err)
	}
	s, m, refused := w.method(inv.Actor, inv.Method)
	if refused != nil {
		return refused
	}
	if m.Internal {
		return refusal(messages.Code_CODE_INVALID, "%s is internal: only sends, timers and the results of tasks can call it", m)
	}
	in, user := inputOf(ctx, m, inv.Payload)
	if inv.IdempotencyKey == "" || m.Query {
		return w.run(s, in)
	}
	key := answerKey{inv.Actor, inv.IdempotencyKey, user}
	if known, ok := w.answers[key]; ok {
		if !known.erased && (known.method != inv.Method || known.payload != string(inv.Payload)) {
			return refusal(messages.Code_CODE_CONFLICT,
				"the request number or idempotency key was already used for another request; use a new one")
		}
		return known.reply
	}
	w.justErased = nil
	reply := w.run(s, in)
	if isDurable(reply) {
		w.answers[key] = answer{method: inv.Method, payload: string(inv.Payload), reply: reply}
	}
	if len(reply.GetPayload()) > 0 && slices.ContainsFunc(w.justErased, func(id actors.ActorID) bool { return hasDataOf(id, key, reply) }) {
		w.answers[key] = erasedAnswer(reply)
	}
	return reply
}

// isDurable reports whether a command took effect or was rejected.
func isDurable(r *messages.Reply) bool {
	return r.GetCode() == messages.Code_CODE_OK || r.GetCode() == messages.Code_CODE_REJECTED
}

func refusal(code messages.Code, format string, args ...any) *messages.Reply {
	return &messages.Reply{Code: code, Message: fmt.Sprintf(format, args...)}
}

// method returns the actor and its method, or the error reply.
func (w *World) method(id actors.ActorID, name string) (*actorRecord, *actors.Method, *messages.Reply) {
	b := w.behaviors[id.Kind]
	if b == nil {
		return nil, nil, refusal(messages.Code_CODE_NOT_FOUND, "no behavior of kind %q on this node", id.Kind)
	}
	m, ok := b.Method(name)
	if !ok {
		return nil, nil, refusal(messages.Code_CODE_NOT_FOUND, "%s has no method %q", id.Kind, name)
	}
	if err := actors.ValidateKey(id.Key); err != nil {
		return nil, nil, actors.ToReply(err)
	}
	return w.record(id), m, nil
}

// run runs one turn or query of an actor, with its atomic sends, and applies their effects.
func (w *World) run(s *actorRecord, in actors.Input) *messages.Reply { return w.runAs(s, in, false) }

// runAs is run for an input that may be a task's report.
func (w *World) runAs(s *actorRecord, in actors.Input, isReport bool) *messages.Reply {
	if w.running != nil {
		return refusal(messages.Code_CODE_INVALID,
			"%s was called by a handler of %s: a handler must not wait for another actor; use Send with actors.ReplyTo", s.id, w.running.id)
	}
	start, err := w.handleTurn(s, in)
	if err != nil {
		return actors.ToReply(err)
	}
	if isReport && len(start.effects.Atomic) > 0 {
		discard([]handledTurn{start}, nil)
		return refusal(messages.Code_CODE_FAILED, protocol.AtomicInReport)
	}
	turns, failure := w.transact(start)
	if failure != nil {
		return failure
	}
	for _, t := range turns {
		w.apply(t.actor, t.effects)
	}
	effects := turns[len(turns)-1].effects
	reply := &messages.Reply{Code: messages.Code_CODE_OK, Payload: effects.Reply, Version: s.version, DependsOnTime: effects.DependsOnTime}
	reply.Origin = turns[len(turns)-1].origin
	if effects.Rejection != nil {
		reply.Code, reply.Rejection = messages.Code_CODE_REJECTED, effects.Rejection
	}
	if in.Method == nil || !in.Method.Query {
		w.changes++
	}
	if !w.checksAtEnd && w.stuckRun(s.id) != "" {
		w.checkAtEnd()
	}
	for _, t := range turns {
		if w.explores(t) {
			w.trial.observe(t.actor.id, w.timeline(t.actor))
		}
	}
	w.endStopped()
	w.injectFaults()
	return reply
}

// handleTurn runs a handler at the current time, with a new seed.
func (w *World) handleTurn(s *actorRecord, in actors.Input) (handledTurn, error) {
	in.Now = w.now
	in.Seed = w.rand.Uint64()
	effects, err := w.handleWithAsks(s, &in)
	if err != nil {
		w.turnFailed(s, in, actors.ToReply(err), s.live == nil)
	}
	t := handledTurn{actor: s, in: in, effects: effects}
	if err == nil && w.explores(t) {
		w.checkReplay(s, in, effects)
	}
	return t, err
}

// explores reports whether Explore follows a turn.
func (w *World) explores(t handledTurn) bool {
	return w.trial != nil && runlist.IsWorkflow(t.actor.behavior) && (t.in.Method == nil || !t.in.Method.Query)
}

// handle runs the handler. After a panic, it drops the activation.
func (w *World) handle(s *actorRecord, in actors.Input) (effects actors.Effects, err error) {
	defer func() { s.host.Request = library.Request{} }()
	if s.live == nil {
		stored := s.stored
		if s.version == 0 && len(stored.Timers)+len(s.shelf.sizes()) > 0 {
			stored.Version = s.behavior.Version() // as in a cluster, the actor exists without a state
		}
		s.live, err = s.behavior.Activate(s.id, stored, &s.shelf)
		if errors.Is(err, protocol.ErrUnreadableState) && in.Method != nil {
			defer func() { s.live = nil }()
			stored.Unreadable = err
			s.live, err = s.behavior.Activate(s.id, stored, &s.shelf)
		}
		if err != nil {
			return actors.Effects{}, err
		}
		s.live.Among(w.behaviors, w.complete)
		s.live.SetHost(&s.host)
	}
	returned := false
	w.running = s
	defer func() {
		w.running = nil
		if returned {
			return
		}
		s.live = nil
		// A handler that ended the test with FailNow did not panic.
		if p := recover(); p != nil {
			name := "timer " + in.Fired.GetName()
			if in.Method != nil {
				name = in.Method.Name
			}
			err = actors.FromReply(refusal(messages.Code_CODE_FAILED, "%s of %s panicked: %v; nothing was changed", name, s.id, p))
			w.t.Logf("%v\n%s", err, handlerStack(string(debug.Stack())))
		}
	}()
	if in.Method != nil && in.Method.Query {
		effects, err = s.live.Query(in)
	} else {
		effects, err = s.live.Command(in)
	}
	returned = true
	return effects, err
}

// handlerStack is the handler's part of a panic's stack.
func handlerStack(stack string) string {
	if _, below, ok := strings.Cut(stack, "\npanic("); ok {
		_, below, ok = strings.Cut(below, "\n\t")
		if ok {
			_, stack, _ = strings.Cut(below, "\n")
		}
	}
	stack, _, _ = strings.Cut(stack, "\ngithub.com/ringmaster/ringmaster/actors.(*Activation)")
	return stack
}

// store applies the effects of a turn on its own actor.
func (a *actorRecord) store(e actors.Effects) {
	if e.Deleted {
		a.failures = failures{}
		a.stored, a.version, a.shelf = actors.Stored{Timers: a.stored.Timers}, 0, memoryBuckets{} // e.Timers has those that end
	}
	if e.Changed {
		a.stored.State = e.State
		a.stored.Version = a.behavior.Version()
		a.version++
	}
	a.shelf.write(e.Buckets)
	if a.id.Kind != protocol.TopicKind { // its timer only looks for lost sends
		a.setTimers(e.Timers)
	}
}

// apply applies the effects of a turn.
func (w *World) apply(s *actorRecord, e actors.Effects) {
	s.store(e)
	w.forgetChangedTimers(s)
	if s.live != nil {
		s.live.Taken()
	}
	for _, b := range e.Broadcasts {
		s.broadcast(b)
	}
	for _, m := range e.Sends {
		if m.GetKind() == protocol.LeaseKind { // a World has no nodes
			continue
		}
		w.noteForeign(s.id, m.GetKind())
		s.notePublished(m)
		w.sends = append(w.sends, &Send{
			From: s.id, To: actors.ActorID{Kind: m.GetKind(), Key: m.GetKey()}, Method: m.GetMethod(), Payload: m.GetPayload(),
			CorrelationID: m.GetCorrelationId(), compensation: m.GetIfRejected(), replyTo: m.GetReplyTo(), world: w,
		})
	}
	w.changeTasks(s.id, e)
	if e.Erased {
		w.erase(s)
	}
	for _, m := range e.Events {
		w.events = append(w.events, actors.Event{
			Actor: s.id, Type: m.GetType(), Payload: m.GetPayload(), Time: w.now, Position: position(len(w.events) + 1),
		})
	}
}
