package actorstest

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// handleWithAsks runs a handler until it has the answers that it needs, which it adds to the input.
func (w *World) handleWithAsks(s *actorRecord, in *actors.Input) (actors.Effects, error) {
	for request := s.host.Request; ; s.host.Request = request {
		effects, err := w.handle(s, *in)
		missing := protocol.Unanswered(err)
		if missing == nil {
			return effects, err
		}
		if q := missing[0]; !q.ForRoom() && w.asksDifferLater(s, *in, missing) {
			return effects, actors.FromReply(refusal(messages.Code_CODE_FAILED, "%s of %s: its ask of %s.%s changes with each run of "+
				"the handler, so a cluster could never answer it; keep tx.Now out of requests", in.Method.Name, s.id, q.Kind, q.Method))
		}
		for _, q := range missing {
			q.Reply = w.answerAsk(s.id, q)
		}
		in.Answers = in.Answers.With(missing)
	}
}

// asksDifferLater reports whether a handler asks something else a nanosecond later. On a cluster, time passes between its runs.
func (w *World) asksDifferLater(s *actorRecord, in actors.Input, asks []*protocol.Ask) bool {
	logger := s.host.Logger
	s.host.Logger = nil
	defer func() { s.host.Logger = logger }()
	for range 2 { // one difference may be the end of a period
		in.Now = in.Now.Add(time.Nanosecond)
		_, err := w.handle(s, in)
		later := protocol.Unanswered(err)
		if later == nil {
			s.live = nil // it may show effects
		}
		if later == nil || slices.EqualFunc(asks, later, (*protocol.Ask).Same) {
			return false
		}
		asks = later
	}
	return true
}

func (w *World) answerAsk(asker actors.ActorID, q *protocol.Ask) *messages.Reply {
	if w.behaviors[q.Kind] == nil {
		return refusal(messages.Code_CODE_NOT_FOUND, "an ask needs its receiver; give a behavior of kind %q to actorstest.New", q.Kind)
	}
	to, m, refused := w.method(actors.ActorID{Kind: q.Kind, Key: q.Key}, q.Method)
	if refused != nil {
		return refused
	}
	return w.run(to, actors.Input{Method: m, Payload: q.Payload, From: asker})
}
