package actorstest

import (
	"context"
	"iter"
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// CountActors counts the actors of a kind whose keys start with prefix.
func (w *World) CountActors(_ context.Context, kind, prefix string) (uint64, error) {
	if err := w.knows(kind); err != nil {
		return 0, err
	}
	n := uint64(0)
	for _, s := range w.subjects {
		if s.id.Kind == kind && s.version > 0 && s.listPosition(actors.ListQuery{Prefix: prefix}, nil) != "" {
			n++
		}
	}
	return n, nil
}

// ReadActor returns an actor as it is stored.
func (w *World) ReadActor(_ context.Context, id actors.ActorID) (*messages.ActorState, error) {
	if err := w.knows(id.Kind); err != nil {
		return nil, err
	}
	s := w.subjects[id]
	if s == nil || (s.version == 0 && len(s.stored.Timers) == 0 && len(s.shelf.sizes()) == 0) {
		return nil, actors.FromReply(refusal(messages.Code_CODE_NOT_FOUND,
			"%s does not exist: no command has changed it yet, or it was deleted", id))
	}
	return &messages.ActorState{
		State: slices.Clone(s.stored.State), Version: s.version, BehaviorVersion: s.stored.Version,
		Timers: slices.Clone(s.stored.Timers), Buckets: s.shelf.sizes(),
	}, nil
}

// DeleteActor deletes an actor with its state, buckets and timers. Declared schedules continue.
func (w *World) DeleteActor(_ context.Context, id actors.ActorID) error {
	return w.removeActor(id, false)
}

func (w *World) removeActor(id actors.ActorID, erase bool) error {
	if err := w.knows(id.Kind); err != nil {
		return err
	}
	if err := actors.ValidateKey(id.Key); err != nil {
		return err
	}
	s := w.record(id)
	if w.running != nil {
		return actors.FromReply(refusal(messages.Code_CODE_INVALID,
			"%s cannot be deleted by the handler of another actor, %s; use tx.Delete in a handler of its own", id, w.running.id))
	}
	effects := actors.Effects{Erased: erase}
	if removal := s.behavior.Hints().Removal; removal != nil {
		further := removal(id.Key, w.runState(id), erase)
		effects.Sends = further.Sends
		for _, task := range further.Canceled {
			effects.Canceled = append(effects.Canceled, actors.CanceledTask(task))
		}
	}
	effects.Sends = append(effects.Sends, w.lastSends(s, erase)...)
	s.failures = failures{}
	w.apply(s, effects)
	schedules := slices.DeleteFunc(slices.Clone(s.stored.Timers), func(c *messages.TimerChange) bool {
		return !protocol.IsScheduleTimer(c.GetName())
	})
	s.stored = actors.Stored{Timers: schedules}
	s.version = 0
	s.shelf = memoryBuckets{}
	s.live = nil
	w.forgetChangedTimers(s)
	w.discardFailing(id)
	return nil
}

// Outcome reports every request as fenced: every call to a World gets its answer, so a
// request with an unknown outcome never ran.
func (w *World) Outcome(_ context.Context, r actors.Request) (*messages.OutcomeOf, error) {
	if err := w.knows(r.Kind); err != nil {
		return nil, err
	}
	return &messages.OutcomeOf{State: messages.OutcomeState_OUTCOME_STATE_FENCED}, nil
}

func (w *World) knows(kind string) error {
	if w.behaviors[kind] == nil {
		return actors.FromReply(refusal(messages.Code_CODE_NOT_FOUND, "no behavior of kind %q on this node", kind))
	}
	return nil
}

// Events returns all events that were emitted and not erased, in order.
func (w *World) Events() []actors.Event {
	return slices.DeleteFunc(slices.Clone(w.events), func(e actors.Event) bool { return e.Actor == actors.ActorID{} })
}

// WatchEvents iterates over the events of a kind or an actor that were emitted so far. It does
// not wait for later events.
func (w *World) WatchEvents(ctx context.Context, kind, key string, from actors.Position) iter.Seq2[actors.Event, error] {
	return func(yield func(actors.Event, error) bool) {
		if err := w.knows(kind); err != nil {
			yield(actors.Event{}, err)
			return
		}
		first, err := w.indexAfter(from)
		if err != nil {
			yield(actors.Event{}, err)
			return
		}
		for _, e := range w.events[first:] {
			if ctx.Err() != nil {
				yield(actors.Event{}, ctx.Err())
				return
			}
			if e.Actor.Kind == kind && (key == "" || e.Actor.Key == key) && !yield(e, nil) {
				return
			}
		}
	}
}

// indexAfter returns the index of the first event after a position.
func (w *World) indexAfter(from actors.Position) (int, error) {
	switch from {
	case actors.FromStart, "":
		return 0, nil
	case actors.FromNow:
		return len(w.events), nil
	}
	n, err := strconv.Atoi(string(from))
	if err != nil || n < 0 || n > len(w.events) {
		return 0, actors.FromReply(refusal(messages.Code_CODE_INVALID, "%q is not a position of this stream", from))
	}
	return n, nil
}

func position(n int) actors.Position { return actors.Position(strconv.Itoa(n)) }
