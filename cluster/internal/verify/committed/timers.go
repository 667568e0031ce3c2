package committed

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages"
)

// timerSet is one timer that is set.
type timerSet struct {
	change *messages.TimerChange
	by     *Turn
}

// fired checks that a timer fires once, while it is set and due, and that its turn removes
// it or sets it again.
func (l *Log) fired(r *Turn, f *messages.Fired) {
	set := l.timers[r.Actor][f.GetName()]
	if set == nil || set.change.GetTimer().GetDue() != f.GetDue() {
		l.World.Violate("a timer fires once, while it is set", "%s: the timer %q due at %d; set is %v",
			r.Place(), f.GetName(), f.GetDue(), set.describe())
		return
	}
	if r.time < f.GetDue() && l.World.LatestClock() < f.GetDue() {
		l.World.Violate("no timer fires early",
			"%s: the timer %q is due at %d, and no clock has reached that time", r.Place(), f.GetName(), f.GetDue())
	}
	if protocol.IsScheduleTimer(f.GetName()) {
		l.declaredFired(r, f)
	}
	i := slices.IndexFunc(r.Message.GetTimers(), func(t *messages.TimerChange) bool { return t.GetName() == f.GetName() })
	if i < 0 {
		l.World.Violate("a fired timer is removed", "%s: the timer %q fired and is still set", r.Place(), f.GetName())
	} else {
		l.renewed(r, set.change.GetTimer(), r.Message.GetTimers()[i].GetTimer())
	}
	r.Method = set.change.GetTimer().GetMethod()
	r.payload = set.change.GetTimer().GetPayload()
	r.known, r.timer = true, set.change
	r.Origin = set.by
	if f.GetGiveUp() {
		l.World.Reached(ProbeGaveUp)
	}
	if protocol.IsExpiry(set.change) {
		l.markNondeterministic(r.Actor.Kind) // no operation explains the deletion
	}
	if f.GetGiveUp() || r.skipped() || protocol.IsExpiry(set.change) {
		r.Method = ""
	}
	l.internal(r)
	if l.World.MasterSince(r.Partition, set.by.At) {
		l.World.Reached(ProbeFiredLater)
	}
}

// skipped reports whether a late periodic timer only moved to its next time. A handler
// without any effect looks the same, which does not matter.
func (r *Turn) skipped() bool {
	t := r.Message
	return r.timer.GetTimer().GetPolicy() == messages.TimerPolicy_TIMER_POLICY_SKIP && t.GetState() == nil && t.GetRejection() == nil &&
		len(t.GetReply())+len(t.GetBuckets())+len(t.GetSends())+len(t.GetEvents())+len(t.GetWorks()) == 0
}

// renewed checks that a periodic timer continues according to its policy, unless its
// handler changed it.
func (l *Log) renewed(r *Turn, old, renewed *messages.Timer) {
	if old.GetEvery() == 0 || renewed.GetEvery() != old.GetEvery() || renewed.GetMethod() != old.GetMethod() {
		return
	}
	l.World.Reached(ProbePeriodic)
	late := renewed.GetDue() - old.GetDue()
	if late <= 0 {
		l.World.Violate("a periodic timer continues", "%s: the timer was due at %d and is next due at %d",
			r.Place(), old.GetDue(), renewed.GetDue())
	}
	if old.GetPolicy() == messages.TimerPolicy_TIMER_POLICY_ALL &&
		old.GetMissedMax() == 0 && late != old.GetEvery() && late%old.GetEvery() == 0 {
		l.World.Violate("a timer fires for every missed time", "%s: a timer of every %d was due at %d and is next due at %d",
			r.Place(), old.GetEvery(), old.GetDue(), renewed.GetDue())
	}
	if late > old.GetEvery() {
		l.World.Reached(ProbeMissed)
	}
}

func (s *timerSet) describe() string {
	if s == nil {
		return "none"
	}
	return fmt.Sprintf("one due at %d by %s", s.change.GetTimer().GetDue(), s.by.Place())
}

// timerChanged records a change, which must name the time that was set before.
func (l *Log) timerChanged(r *Turn, change *messages.TimerChange) {
	set := l.timers[r.Actor]
	if was := set[change.GetName()]; was.due() != change.GetWasDue() {
		l.World.Violate("a timer change names the previous time", "%s: the timer %q was due at %d, but the change has %d",
			r.Place(), change.GetName(), was.due(), change.GetWasDue())
	}
	if protocol.IsScheduleTimer(change.GetName()) {
		l.declaredChanged(r, set[change.GetName()], change)
	}
	if change.GetTimer() == nil {
		delete(set, change.GetName())
		return
	}
	if set == nil {
		set = map[string]*timerSet{}
		l.timers[r.Actor] = set
	}
	set[change.GetName()] = &timerSet{change: change, by: r}
}

func (s *timerSet) due() int64 {
	if s == nil {
		return 0
	}
	return s.change.GetTimer().GetDue()
}

// HasOneTimeTimer reports whether an actor has a timer that fires once, other than its expiry.
func (l *Log) HasOneTimeTimer(id actors.ActorID) bool {
	for _, set := range l.timers[id] {
		if !repeats(set.change.GetTimer()) && !protocol.IsRuntimeTimer(set.change) {
			return true
		}
	}
	return false
}

// behind reports whether a timer still has to fire for missed times.
func (s *timerSet) behind(now int64) bool {
	t := s.change.GetTimer()
	return t.GetPolicy() == messages.TimerPolicy_TIMER_POLICY_ALL && repeats(t) && stepOf(t)(s.due()) <= now
}

// openTimers describes a timer that is due and did not fire: one that fires once, one that makes
// up for missed times, or any that was due at since.
func (l *Log) openTimers(since int64) string {
	var first *timerSet
	for _, timers := range l.timers {
		for _, set := range timers {
			open := (!repeats(set.change.GetTimer()) && set.due() <= l.World.LatestClock()) ||
				set.behind(l.World.LatestClock()) || set.due() <= since
			if open && !l.stranded(set.work()) && (first == nil ||
				cmp.Or(rows.CompareActors(set.by.Actor, first.by.Actor), cmp.Compare(set.change.GetName(), first.change.GetName())) < 0) {
				first = set
			}
		}
	}
	if first == nil {
		return ""
	}
	return fmt.Sprintf("the timer %q of %s, due at %s, did not fire", first.change.GetName(), first.by.Actor,
		time.Unix(0, first.due()).UTC().Format(time.RFC3339Nano))
}

// NextDue is when the last one-time timer or retry of a task is due; 0: there is none. It ignores the
// timers of runs after the horizon, because every run that has ended has one for its retention. It
// ignores all expiries, which would leave nothing to check.
func (l *Log) NextDue(horizon int64) int64 {
	last := int64(0)
	l.retries(func(at int64) { last = max(last, at) })
	for id, timers := range l.timers {
		if id.Kind == actors.SystemKind || protocol.IsHiddenKind(id.Kind) {
			continue // their timers only age the grants of the limiter, and look for lost sends and nodes
		}
		b := l.behavior(id.Kind)
		isRun := b != nil && runlist.IsWorkflow(b)
		for _, set := range timers {
			if !repeats(set.change.GetTimer()) && !protocol.IsExpiry(set.change) && (!isRun || set.due() <= horizon) {
				last = max(last, set.due())
			}
		}
	}
	return last
}

// Waits returns the times from now until timers and retries are due, sorted. It leaves out those
// beyond the limit, and those in which a timer that fires for each missed time would miss many.
func (l *Log) Waits(now int64, limit time.Duration, periodic bool) []time.Duration {
	waits, most := l.waits(now, limit, func(_ actors.ActorID, set *timerSet) bool { return periodic || !repeats(set.change.GetTimer()) })
	return slices.DeleteFunc(waits, func(d time.Duration) bool { return d > most })
}

// waits returns the times until retries and the wanted timers, up to the limit and sorted, and the
// longest jump in which no timer misses many times.
func (l *Log) waits(
	now int64, limit time.Duration, wanted func(actors.ActorID, *timerSet) bool,
) (waits []time.Duration, most time.Duration) {
	const missedMax = 10
	most = limit
	l.retries(func(at int64) {
		if at > now && time.Duration(at-now) <= limit {
			waits = append(waits, time.Duration(at-now))
		}
	})
	for id, timers := range l.timers {
		for _, set := range timers {
			t := set.change.GetTimer()
			wait := time.Duration(set.due() - now)
			if t.GetPolicy() == messages.TimerPolicy_TIMER_POLICY_ALL {
				period := time.Duration(stepOf(t)(t.GetDue()) - t.GetDue())
				most = min(most, min(limit, wait)+missedMax*min(limit, period))
			}
			if wait > 0 && wait <= limit && !watchesClients(id, set) && wanted(id, set) {
				waits = append(waits, wait)
			}
		}
	}
	slices.Sort(waits)
	return waits, most
}

// watchesClients reports whether a timer ends a lease or a grace period. A jump to it would leave clients no time to act.
func watchesClients(id actors.ActorID, set *timerSet) bool {
	return id.Kind == protocol.LeaseKind || set.change.GetName() == protocol.PresenceTimer
}

// setTimers visits the timers that a partition's rows must hold.
func (l *Log) setTimers(partition uint64, visit func(id actors.ActorID, change *messages.TimerChange)) {
	for _, id := range sortedActors(l.timers) {
		for _, name := range slices.Sorted(maps.Keys(l.timers[id])) {
			if set := l.timers[id][name]; set.by.Partition == partition {
				visit(id, proto.CloneOf(set.change))
			}
		}
	}
}

func sortedActors[V any](m map[actors.ActorID]V) []actors.ActorID {
	return slices.SortedFunc(maps.Keys(m), rows.CompareActors)
}
