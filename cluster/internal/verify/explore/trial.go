package explore

import (
	"cmp"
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
	seed    uint64

	accepted, changed bool
	features          []feature
	// score is higher for rarer features.
	score float64
	// steps is the number of steps of the largest run that it starts.
	steps int
}

func (t *trial) input(e *Explorer, payload []byte) actors.Input {
	return actors.Input{Method: t.method.Method, Payload: payload, Now: e.now, Seed: t.seed}
}

const (
	// sendsFollowed limits the sends of a candidate whose receivers run, too.
	sendsFollowed = 4
	// corpusMax limits the corpus of a method.
	corpusMax = 32
	// changeBonus favors requests that change something, because only they lead further.
	changeBonus = 4
)

// try runs a candidate and the receivers of its sends, without changing any actor.
func (e *Explorer) try(a *actor, m *method, request protoreflect.Message) *trial {
	t := &trial{method: m, request: request, payload: encode(request), seed: e.Rand.Uint64()}
	s := e.runAhead(a, t.input(e, t.payload))
	t.accepted = s.accepted()
	t.changed = s.changed()
	t.features = s.features()
	if m.Name == workflows.Start {
		t.steps = s.ahead.steps
	}
	outcome := t.features[0]
	for _, send := range s.Sends[:min(len(s.Sends), sendsFollowed)] {
		to := e.actor(actors.ActorID{Kind: send.GetKind(), Key: send.GetKey()})
		if handler, ok := e.behaviors[to.id.Kind].Method(send.GetMethod()); ok {
			in := actors.Input{
				Method: handler, Payload: send.GetPayload(), Now: e.now, Seed: t.seed, From: a.id, CorrelationID: send.GetCorrelationId(),
			}
			t.features = append(t.features, outcome.with(uint64(e.run(to.id, &to.state, in).outcome())))
			if handler.Name == workflows.Launch && e.kind(to.id.Kind) != nil && !e.kind(m.Kind).workflow {
				t.steps = max(t.steps, e.runAhead(to, in).ahead.steps)
			}
		}
	}
	for _, f := range t.features {
		t.score = max(t.score, 1/(0.1+float64(e.reached[f])))
	}
	if t.changed {
		t.score *= changeBonus
	}
	m.trials++
	m.accepted = m.accepted || t.accepted
	// Validations often share a code, and differ in their text.
	reason := cmp.Or(s.Rejection.GetMessage(), s.ahead.reason)
	outcome = outcome.withText(wording(reason))
	if !m.outcomes[outcome] && (len(m.corpus) < corpusMax || t.accepted) {
		m.outcomes[outcome] = true
		m.corpus = append(m.corpus, request)
		m.quoted.addWords(e.Rand, reason)
	}
	return t
}

// step is one run of a handler.
type step struct {
	actors.Effects
	behavior *actors.Behavior
	method   *actors.Method
	before   []byte
	// failed: it returned an error or panicked.
	failed, panicked bool
	// ahead is set if it started or signaled a run.
	ahead course
}

// run runs a handler on a copy of a state.
func (e *Explorer) run(id actors.ActorID, state *consistency.ActorState, in actors.Input) (s step) {
	b := e.behaviors[id.Kind]
	s = step{behavior: b, method: in.Method, before: state.State, failed: true}
	defer func() { s.panicked = recover() != nil }()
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
			q.Reply = e.answerAsk(q)
		}
		in.Answers = in.Answers.With(missing)
		s.Effects, err = handle(in)
	}
	s.failed = err != nil
	s.Timers = slices.DeleteFunc(s.Timers, protocol.IsExpiry)
	s.Sends = append(slices.Clip(s.Sends), s.Atomic...)
	s.Sends = slices.DeleteFunc(s.Sends, protocol.IsAboutRelation)
	for _, send := range s.Sends {
		e.Coverage.Expect(coverage.Send(id.Kind, in.Method.Name, send))
	}
	for _, change := range s.Timers {
		if t := change.GetTimer(); t != nil {
			e.Coverage.Expect(coverage.Timer(id.Kind, t.GetMethod()))
		}
	}
	return s
}

// answerAsk runs the query of an ask.
func (e *Explorer) answerAsk(q *protocol.Ask) *messages.Reply {
	to := e.actor(actors.ActorID{Kind: q.Kind, Key: q.Key})
	m, _ := e.behaviors[q.Kind].Method(q.Method) // Ask has checked it
	switch s := e.run(to.id, &to.state, actors.Input{Method: m, Payload: q.Payload, Now: e.now}); {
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

func (s step) effects() int {
	return len(s.Buckets) + len(s.Sends) + len(s.Timers) + len(s.Works) + len(s.Events)
}

// size estimates the bytes that the handler produced.
func (s step) size() int {
	const effectBytes = 16
	return max(len(s.State), len(s.before)) + len(s.Reply) + effectBytes*s.effects() + s.ahead.bytes
}
