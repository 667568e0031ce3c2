package actorstest

import (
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
