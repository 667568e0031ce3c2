package actorstest

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Deploy replaces the behaviors of these kinds, or adds them, as an upgrade or a rollback does. All
// actors leave memory. States, buckets, timers, sends, tasks and fakes stay, and declared schedules
// follow the new declarations.
//
// It fails the test if a behavior has a lower [actors.Version] than a stored state, because a cluster
// would refuse to serve that actor.
func (w *World) Deploy(behaviors ...*actors.Behavior) {
	w.t.Helper()
	w.install("Deploy", behaviors)
	w.Restart()
	w.changes++
	w.lastAction = w.now
}

// install sets the behavior of each given kind. caller names the calling function in errors.
func (w *World) install(caller string, behaviors []*actors.Behavior) {
	w.t.Helper()
	for i, b := range behaviors {
		if slices.ContainsFunc(behaviors[:i], func(other *actors.Behavior) bool { return other.Kind() == b.Kind() }) {
			w.t.Fatalf("actorstest.%s: two behaviors have the kind %q", caller, b.Kind())
		}
		w.behaviors[b.Kind()] = b
		schedules := b.Schedules(w.now)
		for key := range schedules {
			w.record(actors.ActorID{Kind: b.Kind(), Key: key})
		}
		for _, s := range w.sorted() {
			if s.id.Kind != b.Kind() {
				continue
			}
			if s.stored.Version > b.Version() {
				w.t.Fatalf("actorstest.%s: version %d has written %s, so a cluster would not serve it with version %d; see actors.Version",
					caller, s.stored.Version, s.id, b.Version())
			}
			s.behavior = b
			s.declare(schedules[s.id.Key])
			w.forgetChangedTimers(s)
		}
	}
}

// declare replaces the timers of the actor's declared schedules. A schedule whose times are unchanged
// keeps its due time.
func (a *actorRecord) declare(schedules []*messages.TimerChange) {
	var changes []*messages.TimerChange
	for _, old := range a.stored.Timers {
		if !protocol.IsScheduleTimer(old.GetName()) {
			continue
		}
		changes = append(changes, &messages.TimerChange{Name: old.GetName()})
		for _, next := range schedules {
			if next.GetName() == old.GetName() && protocol.SameTimes(old.GetTimer(), next.GetTimer()) {
				next.Timer.Due = old.GetTimer().GetDue()
			}
		}
	}
	a.setTimers(append(changes, schedules...))
}
