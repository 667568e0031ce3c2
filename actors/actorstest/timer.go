package actorstest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Timer is an active timer of an actor.
type Timer struct {
	// Name is empty for a timer without [actors.Named], unless [actors.Schedule] declares it.
	Name   string
	Due    time.Time
	Method string
	// Every is the period; 0 if the timer fires once or follows Cron.
	Every time.Duration
	// Cron and Zone are the arguments of [actors.Cron].
	Cron, Zone string
}

// Timers returns the timers of an actor, in the order in which they are due. It omits the timer behind
// [actors.ExpireAfter].
func (w *World) Timers(id actors.ActorID) []Timer {
	s := w.subjects[id]
	if s == nil {
		return nil
	}
	own := slices.DeleteFunc(slices.Clone(s.stored.Timers), protocol.IsRuntimeTimer)
	timers := make([]Timer, len(own))
	for i, c := range own {
		t := c.GetTimer()
		timers[i] = Timer{
			Name: c.GetName(), Due: time.Unix(0, t.GetDue()).UTC(), Method: t.GetMethod(),
			Every: time.Duration(t.GetEvery()), Cron: t.GetCron(), Zone: t.GetZone(),
		}
		if name, ok := strings.CutPrefix(c.GetName(), protocol.ScheduleTimerPrefix); ok {
			timers[i].Name = name
		} else if strings.HasPrefix(name, "~") {
			timers[i].Name = ""
		}
	}
	slices.SortStableFunc(timers, func(a, b Timer) int { return a.Due.Compare(b.Due) })
	return timers
}

// Advance lets time pass. Timers fire when they are due, including timers that are set meanwhile.
// Advance does not deliver sends or run tasks.
func (w *World) Advance(d time.Duration) {
	w.t.Helper()
	end := w.now.Add(d)
	for w.callbackDue(end) {
		w.advanceTo(w.callbacks[0].due)
		w.runCallback()
		if w.now.After(end) { // the callback has let time pass
			end = w.now
		}
	}
	w.advanceTo(end)
}

// advanceTo lets time pass until then, and fires the timers on the way.
func (w *World) advanceTo(end time.Time) {
	w.t.Helper()
	w.retryTimers()
	w.fireUntil(end, true)
	if w.now.Before(end) {
		w.now = end
		w.retryTimers()
	}
	w.now = end
	w.expireAttempts()
}

// Downtime lets time pass as if the whole cluster were down. Then all due timers fire, late;
// periodic timers follow their [actors.DowntimePolicy].
func (w *World) Downtime(d time.Duration) {
	w.t.Helper()
	w.now = w.now.Add(d)
	w.fireUntil(w.now, false)
	w.retryTimers()
	w.expireAttempts()
	for w.callbackDue(w.now) {
		w.runCallback()
	}
}

// retryTimers tries failing work again. A periodic timer that recovers may have missed times.
func (w *World) retryTimers() {
	w.t.Helper()
	w.changes++
	if w.retryFailing() {
		w.fireUntil(w.now, false)
	}
}

// fireUntil fires the timers that are due by then, the earliest first: each at its own time
// with onTime, else all now.
func (w *World) fireUntil(end time.Time, onTime bool) {
	w.t.Helper()
	for n := 0; ; n++ {
		s, next := w.earliest()
		if s == nil || next.GetTimer().GetDue() > end.UnixNano() {
			return
		}
		if n >= deliveriesMax {
			w.t.Fatalf("actorstest: timers fired %d times, and timer %q of %s is due next; "+
				"advance by less, or check whether it sets itself forever", n, next.GetName(), s.id)
			return
		}
		if due := time.Unix(0, next.GetTimer().GetDue()).UTC(); onTime && due.After(w.now) {
			w.now = due
		}
		w.fire(s, next)
	}
}

// earliest returns the timer that is due next, of all actors. It skips those that keep failing.
func (w *World) earliest() (*actorRecord, *messages.TimerChange) {
	var of *actorRecord
	var next *messages.TimerChange
	for _, s := range w.subjects {
		for _, c := range s.stored.Timers {
			if w.isFailing(c) {
				continue
			}
			if next == nil || cmp.Or(cmp.Compare(c.GetTimer().GetDue(), next.GetTimer().GetDue()), compareActors(s, of)) < 0 {
				of, next = s, c
			}
		}
	}
	return of, next
}

// fire runs a timer's handler.
func (w *World) fire(s *actorRecord, c *messages.TimerChange) {
	fired := &messages.Fired{Name: c.GetName(), Due: c.GetTimer().GetDue()}
	what := fmt.Sprintf("the timer for %s of %s", c.GetTimer().GetMethod(), s.id)
	w.attempt(&failingWork{actor: s.id, timer: c, what: what, try: func() *messages.Reply {
		_, m, reply := w.method(s.id, c.GetTimer().GetMethod())
		if reply == nil || protocol.IsExpiry(c) {
			reply = w.run(s, actors.Input{Method: m, Payload: w.payloadOf(s, c), Fired: fired})
		}
		if isDurable(reply) && c.GetName() == protocol.PresenceTimer {
			w.runDepartures(s.id)
		}
		return reply
	}})
}

// setTimers applies changes to the stored timers, which are sorted by name.
func (a *actorRecord) setTimers(changes []*messages.TimerChange) {
	timers := slices.Clone(a.stored.Timers) // an activation may use the old slice
	for _, c := range changes {
		timers = slices.DeleteFunc(timers, func(old *messages.TimerChange) bool { return old.GetName() == c.GetName() })
		if c.GetTimer() != nil {
			timers = append(timers, c)
		}
	}
	slices.SortFunc(timers, func(a, b *messages.TimerChange) int { return cmp.Compare(a.GetName(), b.GetName()) })
	a.stored.Timers = timers
}
