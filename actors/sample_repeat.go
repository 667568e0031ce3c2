package actors

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Repeat is for the engine: it runs a sampled turn on a private activation, without hooks. The result always has the state.
// recorded is the state that the sampled turn left, upgraded to the behavior's version.
//
// An error means that the sample lacks something that the handler needs. If the handler panics, so does Repeat.
func (b *Behavior) Repeat(
	s *messages.TurnSample, among map[string]*Behavior, logger *slog.Logger,
) (result *messages.TurnResult, recorded []byte, err error) {
	store := library.NewSampledStore(s.GetBuckets())
	a, recorded, err := b.loadSample(s, store)
	if err != nil {
		return resultOf(nil, err), nil, nil
	}
	defer func() {
		if cache, ok := a.cache.(library.Closer); ok {
			cache.Close()
		}
	}()
	a.Among(among, true)
	a.Elsewhere(func(kind string) bool { return usesKind(s, kind) })
	a.SetHost(&library.Host{
		Repeats: true, KeepsRelations: !s.GetResult().GetDeleted(), IgnoresWatchers: !reportsFailing(s),
		Reserved: func(topic string) bool { return hadReserved(s, topic) },
		Logger:   logger, Level: s.GetLevel, ActivationBytes: int(s.GetActivationBytes()),
	})
	effects, err := a.commandOrQuery(b.inputOf(s))
	if store.Missed != nil {
		return nil, nil, store.Missed
	}
	if asks := protocol.Unanswered(err); asks != nil {
		return nil, nil, fmt.Errorf("it makes an ask of %s.%s that the recorded turn did not make", asks[0].Kind, asks[0].Method)
	}
	result = resultOf(&effects, err)
	result.State = a.last
	return result, recorded, nil
}

// checkSample returns the error with which a node of this program would refuse a sampled request.
func (b *Behavior) checkSample(s *messages.TurnSample) error {
	byClient := s.From == nil && s.Fired == nil && s.Task == nil
	switch m := b.byName[s.GetMethod()]; {
	case m == nil:
		return failed(nil, "the program has no method %s.%s", b.kind, s.GetMethod())
	case m.Query != s.GetQuery():
		return failed(nil, "%s is a %s in the program, and its callers expect a %s", m, methodType(m.Query), methodType(s.GetQuery()))
	case byClient && m.Internal && !s.GetInternal():
		return failed(nil, "%s is internal in the program, and clients call it", m)
	case s.GetBehaviorVersion() > b.version:
		return failed(nil, "the cluster runs version %d of %s, and the program has version %d", s.GetBehaviorVersion(), b.kind, b.version)
	}
	return nil
}

// loadSample returns the actor before a sampled turn, and its state after the turn.
func (b *Behavior) loadSample(s *messages.TurnSample, store Buckets) (before *Activation, after []byte, err error) {
	if err := b.checkSample(s); err != nil {
		return nil, nil, err
	}
	id := ActorID{s.GetKind(), s.GetKey()}
	stored := Stored{State: s.GetState(), Timers: s.GetTimers()}
	if s.GetExists() {
		stored.Version = s.GetBehaviorVersion()
	}
	before, err = b.load(encodePartial, id, stored, store)
	switch {
	case err != nil || s.GetResult().GetDeleted():
		return before, nil, err
	case s.GetResult().GetState() == nil:
		return before, before.last, nil
	}
	left, err := b.load(encodePartial, id, Stored{State: s.GetResult().GetState(), Version: s.GetBehaviorVersion()}, nil)
	if err != nil {
		return nil, nil, err
	}
	return before, left.last, nil
}

// reportsFailing reports whether a sampled turn told its actor's watchers of a failure.
func reportsFailing(s *messages.TurnSample) bool {
	return slices.ContainsFunc(s.GetResult().GetTimers(), func(c *messages.TimerChange) bool {
		return c.GetName() == protocol.FailingTimer
	})
}

// hadReserved reports whether a sampled turn subscribed to a topic outside its transaction.
func hadReserved(s *messages.TurnSample, topic string) bool {
	return slices.ContainsFunc(s.GetResult().GetSends(), func(send *messages.Send) bool {
		return send.GetKind() == protocol.TopicKind && send.GetKey() == topic && send.GetMethod() == protocol.TopicSubscribe
	})
}

// usesKind reports whether a sampled turn reached a kind, which another program may serve.
func usesKind(s *messages.TurnSample, kind string) bool {
	sends := slices.Concat(s.GetResult().GetSends(), s.GetResult().GetAtomicSends())
	return slices.ContainsFunc(sends, func(send *messages.Send) bool { return send.GetKind() == kind }) ||
		slices.ContainsFunc(s.GetAsks(), func(q *messages.SampledAsk) bool { return q.GetKind() == kind })
}

func (b *Behavior) inputOf(s *messages.TurnSample) Input {
	in := Input{
		Method: b.byName[s.GetMethod()], Payload: s.GetPayload(), Now: time.Unix(0, s.GetTime()), Seed: s.GetSeed(),
		From: ActorID{s.GetFrom().GetKind(), s.GetFrom().GetKey()}, CorrelationID: s.GetCorrelationId(), Atomic: s.GetAtomic(),
		Caller: s.GetCaller(), Claims: s.GetClaims(), Fired: s.GetFired(), Failure: s.GetFailure(),
		Answers: protocol.Answers{Waits: int(s.GetAskWaits())},
	}
	if t := s.GetTask(); t != nil {
		in.Task = &TaskInfo{
			ID: t.GetId(), Actor: ActorID{s.GetKind(), s.GetKey()}, Name: t.GetName(), Label: t.GetLabel(), Attempt: int(t.GetAttempt()),
		}
	}
	if s.GetTrace() != nil {
		in.Span = sampledSpan{s.GetTrace()}
	}
	for _, q := range s.GetAsks() {
		ask := &protocol.Ask{Kind: q.GetKind(), Key: q.GetKey(), Method: q.GetMethod(), Payload: q.GetPayload(), Reply: q.GetReply()}
		in.Answers.Asks = append(in.Answers.Asks, ask)
	}
	return in
}

// sampledSpan records nothing. It has the identity of a sampled turn's span, which a workflow stores.
type sampledSpan struct{ trace *messages.TraceContext }

func (s sampledSpan) Context() *messages.TraceContext        { return proto.CloneOf(s.trace) }
func (s sampledSpan) Child(string) TraceSpan                 { return s }
func (s sampledSpan) Phase(string) TraceSpan                 { return s }
func (sampledSpan) Into(ctx context.Context) context.Context { return ctx }
func (sampledSpan) Set(string, any)                          {}
func (sampledSpan) Fail(string)                              {}
func (sampledSpan) End()                                     {}
