package rehearsal

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// scheduleCheck reports the declared schedules that the release starts, changes or ends. Their stored
// timers cannot break, because the cluster replaces them with the program's.
func (r *Rehearsal) scheduleCheck() Check {
	type name struct {
		actor actors.ActorID
		timer string
	}
	var mu sync.Mutex
	unseen := map[name]*messages.Timer{}
	for kind, b := range r.Behaviors {
		for key, timers := range b.Schedules(r.Now) {
			for _, c := range timers {
				unseen[name{actors.ActorID{Kind: kind, Key: key}, c.GetName()}] = c.GetTimer()
			}
		}
	}
	problem := func(n name, text string) Problem {
		return Problem{
			Check: "schedule", Kind: n.actor.Kind,
			Subject: strings.TrimPrefix(n.timer, protocol.ScheduleTimerPrefix), Severity: Note, Text: text,
		}
	}
	return Check{
		Actor: func(a *Actor) {
			for _, c := range a.Timers {
				if !protocol.IsScheduleTimer(c.GetName()) {
					continue
				}
				n := name{a.ID, c.GetName()}
				mu.Lock()
				next := unseen[n]
				delete(unseen, n)
				mu.Unlock()
				if next == nil {
					a.Report(problem(n, "The program does not declare this schedule, so it ends."), scheduleText(c.GetTimer()))
				} else if protocol.ScheduleDigest(next) != protocol.ScheduleDigest(c.GetTimer()) {
					a.Report(problem(n, "The schedule changes."), scheduleChange(c.GetTimer(), next))
				}
			}
		},
		Finish: func(*Report) {
			for n, timer := range unseen {
				if !slices.Contains(r.Manifest.GetLost(),
					ring.Partition(n.actor.Kind, n.actor.Key, r.Manifest.GetTable().GetPartitionCount())) {
					r.Report(problem(n, "The schedule is new, and starts once all nodes run the program."),
						n.actor.Key, scheduleText(timer))
				}
			}
		},
	}
}

func scheduleText(t *messages.Timer) string {
	if t.GetCron() != "" {
		return fmt.Sprintf("%s at %q in %s", t.GetMethod(), t.GetCron(), t.GetZone())
	}
	return fmt.Sprintf("%s every %s", t.GetMethod(), periodText(time.Duration(t.GetEvery())))
}

func scheduleChange(before, after *messages.Timer) string {
	if scheduleText(before) == scheduleText(after) {
		return "another request or downtime policy"
	}
	return scheduleText(before) + " becomes " + scheduleText(after)
}
