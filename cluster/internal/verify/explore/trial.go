package explore

import (
	"cmp"
	"math"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/workflows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// trial is a candidate for a request, and what it would reach.
type trial struct {
	method  *method
	request protoreflect.Message
	payload []byte
	caller  actors.Caller
	seed    uint64
	// oddity is set if the request has an odd value.
	oddity feature

	accepted, changed bool
	// extends: it adds to the state or a bucket. continues: it has sends or tasks.
	extends, continues bool
	effects            int
	// failure is set if its handler or a receiver panics or fails.
	failure feature
	// targets are the first actors that it asks or sends to.
	targets  []*actor
	features []feature
	// score is higher for rarer features.
	score float64
	// steps is the number of steps of the largest run that it starts.
	steps int
}

func (t *trial) input(e *Explorer, payload []byte) actors.Input {
	return actors.Input{
		Method: t.method.Method, Payload: payload, Now: e.now, Seed: t.seed, Caller: t.caller.Name, Claims: t.method.claims(t.caller),
	}
}

// failsAnew reports whether a trial makes a handler fail in a way that few requests have. One may get lost, or meet another state.
func (e *Explorer) failsAnew(t *trial) bool {
	return t.failure != 0 && e.reached[t.failure] < 2 && !e.Simple
}

const (
	// sendsFollowed limits the sends of a candidate whose receivers run, too.
	sendsFollowed = 4
	// corpusMax limits the corpus of a method.
	corpusMax = 32
	// changeBonus favors requests that change something, because only they lead further.
	changeBonus = 4
)

// try evaluates an ordinary candidate.
func (e *Explorer) try(a *actor, m *method, request protoreflect.Message) *trial {
	t := &trial{method: m, request: request, caller: e.caller(a, m)}
	e.evaluate(a, t)
	return t
}

// evaluate runs a candidate and the receivers of its sends, without changing any actor.
func (e *Explorer) evaluate(a *actor, t *trial) {
	m := t.method
	t.payload = encode(t.request)
	t.seed = e.Rand.Uint64()
	s := e.runAhead(a, t.input(e, t.payload))
	t.accepted = s.accepted()
	t.changed = s.changed()
	t.extends = s.extends(&a.state)
	t.continues = len(s.Sends)+len(s.Works) > 0
	t.effects = s.effects()
	t.failure = s.failure
	t.targets = s.asked[:min(len(s.asked), sendsFollowed)]
	t.features = s.features()
	if m.Name == workflows.Start {
		t.steps = s.ahead.steps
	}
	outcome := t.features[0]
	e.followSends(a, t, s.Sends)
	if s.notifies && !e.Simple {
		t.features = append(t.features, outcome.withText("watched"))
	}
	if t.oddity != 0 && t.accepted { // a later turn may fail for the stored value
		t.features = append(t.features, t.oddity)
	}
	for _, f := range t.features {
		t.score = max(t.score, 1/(0.1+float64(e.reached[f])))
	}
	if t.changed {
		t.score *= changeBonus
	}
	if e.failsAnew(t) {
		t.score = math.Inf(1)
	}
	m.readsCaller = m.readsCaller || s.DependsOnCaller || s.panicked // a panic hides what the handler has read
	if t.oddity != 0 {
		return
	}
	m.trials++
	m.accepted = m.accepted || t.accepted
	// Validations often share a code, and differ in their text.
	reason := cmp.Or(s.Rejection.GetMessage(), s.ahead.reason)
	outcome = outcome.withText(wording(reason))
	if !m.outcomes[outcome] && (len(m.corpus) < corpusMax || t.accepted) {
		m.outcomes[outcome] = true
		m.corpus = append(m.corpus, t.request)
		m.quoted.addWords(e.Rand, reason)
	}
}

// followSends runs the receivers of a trial's first sends.
func (e *Explorer) followSends(a *actor, t *trial, sends []*messages.Send) {
	for _, send := range sends[:min(len(sends), sendsFollowed)] {
		to := e.actor(actors.ActorID{Kind: send.GetKind(), Key: send.GetKey()})
		if handler, ok := e.behaviors[to.id.Kind].Method(send.GetMethod()); ok {
			in := actors.Input{
				Method: handler, Payload: send.GetPayload(), Now: e.now, Seed: t.seed, From: a.id, CorrelationID: send.GetCorrelationId(),
			}
			received := e.run(to.id, &to.state, in)
			t.features = append(t.features, t.features[0].with(uint64(received.outcome())))
			t.failure = cmp.Or(t.failure, received.failure)
			t.targets = append(t.targets, to)
			if handler.Name == workflows.Launch && e.kind(to.id.Kind) != nil && !e.kind(a.id.Kind).workflow {
				t.steps = max(t.steps, e.runAhead(to, in).ahead.steps)
			}
		}
	}
}

// step is one run of a handler.
type step struct {
	actors.Effects
	behavior *actors.Behavior
	method   *actors.Method
	before   []byte
	// failed: it returned an error or panicked.
	failed, panicked bool
	// failure identifies the cause of that.
	failure feature
	asked   []*actor
	// notifies: it tells watchers of its end.
	notifies bool
	// ahead is set if it started or signaled a run.
	ahead course
}

// run runs a handler on a copy of a state.
func (e *Explorer) run(id actors.ActorID, state *consistency.ActorState, in actors.Input) (s step) {
	b := e.behaviors[id.Kind]
	s = step{behavior: b, method: in.Method, before: state.State, failed: true}
	defer func() {
		if cause := recover(); cause != nil {
			s.panicked = true
			s.failure = failureOf(in.Method, cause)
		}
	}()
	a, err := b.Activate(id, state.Stored(b), state)
	if err != nil {
		return s
	}
	a.Among(e.behaviors, true)
	handle := a.Command
	if in.Method.Query {
		handle = a.Query
	}
	s.Effects, err = handle(in)
	for missing := protocol.Unanswered(err); missing != nil; missing = protocol.Unanswered(err) {
		for _, q := range missing {
			q.Reply = e.answerAsk(id, q)
			s.asked = append(s.asked, e.actor(actors.ActorID{Kind: q.Kind, Key: q.Key}))
		}
		in.Answers = in.Answers.With(missing)
		s.Effects, err = handle(in)
	}
	s.failed = err != nil
	if s.failed {
		s.failure = failureOf(in.Method, err)
	}
	s.Timers = slices.DeleteFunc(s.Timers, protocol.IsExpiry)
	s.Sends = append(slices.Clip(s.Sends), s.Atomic...)
	s.notifies = slices.ContainsFunc(s.Sends, protocol.IsNotice)
	s.Sends = slices.DeleteFunc(s.Sends, protocol.IsAboutRelation)
	for _, send := range s.Sends {
		e.Coverage.Expect(coverage.Send(id.Kind, in.Method.Name, send))
	}
	for _, change := range s.Timers {
		if t := change.GetTimer(); t != nil && !protocol.IsRuntimeTimer(change) {
			e.Coverage.Expect(coverage.Timer(id.Kind, t.GetMethod()))
		}
	}
	return s
}

// answerAsk runs the query of an ask.
func (e *Explorer) answerAsk(asker actors.ActorID, q *protocol.Ask) *messages.Reply {
	to := e.actor(actors.ActorID{Kind: q.Kind, Key: q.Key})
	m, _ := e.behaviors[q.Kind].Method(q.Method) // Ask has checked it
	switch s := e.run(to.id, &to.state, actors.Input{Method: m, Payload: q.Payload, From: asker, Now: e.now}); {
	case s.failed:
		return &messages.Reply{Code: actors.CodeFailed}
	case s.Rejection != nil:
		return &messages.Reply{Code: actors.CodeRejected, Rejection: s.Rejection}
	default:
		return &messages.Reply{Code: actors.CodeOK, Payload: s.Reply}
	}
}

func (s step) accepted() bool { return !s.failed && s.Rejection == nil && !s.ahead.refused }

func (s step) changed() bool { return s.Changed || s.Deleted || s.effects() > 0 }

// extends reports whether the handler has made the state longer, or added an entry to a bucket.
func (s step) extends(before *consistency.ActorState) bool {
	return len(s.State) > len(s.before) || slices.ContainsFunc(s.Buckets, func(w *messages.BucketWrite) bool {
		_, found, _ := before.Get(w.GetBucket(), w.GetKey())
		return !found && !w.GetDeleted()
	})
}

func (s step) effects() int {
	return len(s.Buckets) + len(s.Sends) + len(s.Timers) + len(s.Works) + len(s.Events)
}

// size estimates the bytes that the handler produced.
func (s step) size() int {
	const effectBytes = 16
	return max(len(s.State), len(s.before)) + len(s.Reply) + effectBytes*s.effects() + s.ahead.bytes
}
