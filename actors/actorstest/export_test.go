package actorstest

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Load sets the time, and stores the actors, tasks and sends of the turns. Those actors see the given feature level.
func (w *World) Load(entry *messages.Entry, level func() uint32) {
	w.now = time.Unix(0, entry.GetTime()).UTC()
	for _, t := range entry.GetTurns() {
		s := w.record(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()})
		s.host.Level = level
		w.timeline(s) // apply needs an activation
		w.apply(s, actors.Effects{
			Changed: true, State: t.GetState().GetWhole(), Buckets: t.GetBuckets(),
			Timers: t.GetTimers(), Works: t.GetWorks(), Sends: t.GetSends(),
		})
	}
	w.Restart()
}

// Snapshot returns a function that sets one actor back to its present data, as a recovery can.
func (w *World) Snapshot(id actors.ActorID) (goBack func()) {
	s := w.record(id)
	stored, version := s.stored, s.version
	stored.Timers = slices.Clone(stored.Timers)
	shelf := s.shelf.clone()
	return func() {
		s.stored = stored
		s.version = version
		s.shelf = shelf
		s.live = nil
	}
}

// Inject queues a copy of a send.
func (w *World) Inject(s Send) {
	s.world = w
	w.sends = append(w.sends, &s)
}
