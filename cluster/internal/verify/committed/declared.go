package committed

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// States of declared schedules.
const (
	// ProbeRedeclared: a release changed a schedule.
	ProbeRedeclared = "a declared schedule was changed"
	// ProbeOutlasted: an actor with a schedule was deleted.
	ProbeOutlasted = "a declared schedule outlasted its actor"
)

// declaredTimer identifies the timer of a declared schedule, whichever release set it.
type declaredTimer struct {
	actor actors.ActorID
	name  string
}

// declaredFired checks that a declared schedule never runs twice for a time, even if it was removed
// and started again.
func (l *Log) declaredFired(r *Turn, f *messages.Fired) {
	id := declaredTimer{r.Actor, f.GetName()}
	if last := l.lastRuns[id]; f.GetDue() <= last {
		l.World.Violate("a declared schedule runs once for each time",
			"%s: %q runs for %d after it ran for %d", r.Place(), id.name, f.GetDue(), last)
	}
	l.lastRuns[id] = f.GetDue()
}

// declaredChanged checks that only its runs and its declaration change the timer of a declared
// schedule, and that it keeps its next run while its times stay the same.
func (l *Log) declaredChanged(r *Turn, old *timerSet, change *messages.TimerChange) {
	const guarantee = "a declared schedule continues"
	next := change.GetTimer()
	switch {
	case r.Message.GetMethod() != protocol.ScheduleMethod:
		if next == nil || change.GetName() != r.Message.GetCause().GetFired().GetName() {
			l.World.Violate(guarantee, "%s: a turn changes %q to {%v}", r.Place(), change.GetName(), next)
		}
	case old != nil && next != nil:
		l.World.Reached(ProbeRedeclared)
		if protocol.SameTimes(old.change.GetTimer(), next) && next.GetDue() != old.due() {
			l.World.Violate(guarantee, "%s: %q was due at %d, and starts again at %d",
				r.Place(), change.GetName(), old.due(), next.GetDue())
		}
	}
}

// deleted checks that the deletion of an actor removes all its timers but those of declared schedules.
func (l *Log) deleted(r *Turn) {
	for name := range l.timers[r.Actor] {
		if !protocol.IsScheduleTimer(name) {
			l.World.Violate("a deleted actor has no timers", "%s removes only %d of them", r.Place(), len(r.Message.GetTimers()))
			return
		}
	}
	if len(l.timers[r.Actor]) > 0 {
		l.World.Reached(ProbeOutlasted)
	}
}

// CheckDeclared checks that a healed cluster has the schedules that its program declares.
func (l *Log) CheckDeclared(program []*actors.Behavior) {
	for _, s := range protocol.DeclaredSchedules(program) {
		id := actors.ActorID{Kind: s.GetKind(), Key: s.GetKey()}
		if set := l.timers[id][s.GetTimer()]; set == nil || protocol.ScheduleDigest(set.change.GetTimer()) != s.GetDigest() {
			l.World.Violate("a declared schedule exists",
				"%s lacks the timer %q as it is declared; set is %s", id, s.GetTimer(), set.describe())
		}
	}
}
