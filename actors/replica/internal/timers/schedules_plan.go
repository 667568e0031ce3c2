package timers

import (
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Plan returns the changes that the timers of an actor need now, by name. own are the timers that this node's
// program declares, if they began now. waiting is why a declared timer can't start, or empty.
func (c *ScheduleCensus) Plan(
	actor actors.ActorID, stored, own []*messages.TimerChange, now int64,
) (changes []*messages.TimerChange, waiting string) {
	if c.unplaced {
		return nil, ""
	}
	for _, old := range stored {
		if !protocol.IsScheduleTimer(old.GetName()) || c.Declares(actor, old) {
			continue
		}
		switch next := named(own, old.GetName()); {
		case next != nil && c.hasMajority():
			changes = append(changes, &messages.TimerChange{
				Name: old.GetName(), Timer: succeeding(old.GetTimer(), next.GetTimer(), now), WasDue: old.GetTimer().GetDue(),
			})
		case c.linked == c.members && c.digests[timerID{actor, old.GetName()}] == nil:
			changes = append(changes, removal(old))
		}
	}
	for _, next := range own {
		switch {
		case named(stored, next.GetName()) != nil:
		case c.closed != "":
			waiting = c.closed
		case c.declaring(actor, next) < c.kinds[actor.Kind]:
			waiting = "other nodes don't declare the same schedule; run the same program on every node"
		case c.hasMajority():
			changes = append(changes, start(stored, next, now)...)
		}
	}
	slices.SortFunc(changes, func(a, b *messages.TimerChange) int { return strings.Compare(a.GetName(), b.GetName()) })
	return changes, waiting
}

// start returns the changes that start a schedule. It takes the place of a timer with its name and
// command, which an earlier release set in a first call. Otherwise both would fire.
func start(stored []*messages.TimerChange, next *messages.TimerChange, now int64) []*messages.TimerChange {
	old := named(stored, strings.TrimPrefix(next.GetName(), protocol.ScheduleTimerPrefix))
	if old.GetTimer().GetMethod() != next.GetTimer().GetMethod() {
		return []*messages.TimerChange{next}
	}
	return []*messages.TimerChange{removal(old), {Name: next.GetName(), Timer: succeeding(old.GetTimer(), next.GetTimer(), now)}}
}

// succeeding gives next the due time of old, if both schedules have the same times, or if old is already due.
func succeeding(old, next *messages.Timer, now int64) *messages.Timer {
	if protocol.SameTimes(old, next) || old.GetDue() <= now {
		next.Due = old.GetDue()
	}
	return next
}

func removal(old *messages.TimerChange) *messages.TimerChange {
	return &messages.TimerChange{Name: old.GetName(), WasDue: old.GetTimer().GetDue()}
}

func named(list []*messages.TimerChange, name string) *messages.TimerChange {
	if i := slices.IndexFunc(list, func(c *messages.TimerChange) bool { return c.GetName() == name }); i >= 0 {
		return list[i]
	}
	return nil
}
