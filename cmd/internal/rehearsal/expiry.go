package rehearsal

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// checkExpiry reports what a new, shorter or removed actors.ExpireAfter does to an actor.
func (r *Rehearsal) checkExpiry(a *Actor) {
	if !a.served() || !a.hasData() {
		return
	}
	var timer *messages.Timer
	if i := slices.IndexFunc(a.Timers, protocol.IsExpiry); i >= 0 {
		timer = a.Timers[i].GetTimer()
	}
	period := a.Behavior.ExpireAfter()
	if (period == 0 && timer == nil) || (period > 0 && r.deployed.expires(a.ID.Kind, int64(period))) {
		return
	}
	p := Problem{Check: "expiry", Severity: Note}
	switch before := protocol.ExpiryPeriod(timer); {
	case period == 0:
		p.Subject, p.Text = "removed", "The program has no ExpireAfter, so these actors no longer expire."
		a.Report(p, "")
		return
	case timer == nil:
		p.Subject = "new"
		p.Text = fmt.Sprintf("ExpireAfter is new. It deletes these actors after %s without a command, "+
			"counted from their next one or from 'ringmaster actor upgrade'.", periodText(period))
	case period >= before:
		return
	case time.Unix(0, timer.GetDue()).Add(period - before).Before(r.Now):
		p.Subject = "idle"
		p.Text = fmt.Sprintf("ExpireAfter shrinks to %s, and these actors have had no command for longer. "+
			"'ringmaster actor upgrade' deletes them at once.", periodText(period))
	default:
		p.Subject = "shorter"
		p.Text = fmt.Sprintf("ExpireAfter shrinks to %s. "+
			"That applies to these actors from their next command or from 'ringmaster actor upgrade'.", periodText(period))
	}
	a.Report(p, "")
	if next := a.nextTimer(); next != nil && !protocol.IsScheduleTimer(next.GetName()) &&
		next.GetTimer().GetDue() > r.Now.Add(period).UnixNano() {
		a.Report(Problem{
			Check: "expiry", Subject: next.GetTimer().GetMethod(), Severity: Breaks,
			Text: fmt.Sprintf("With an ExpireAfter of %s, these actors can be deleted before their timer for %s is due.",
				periodText(period), next.GetTimer().GetMethod()),
			Advice: "Choose a period that is longer than the timers.",
		}, fmt.Sprintf("timer %q, due %s", next.GetName(), timeText(next.GetTimer().GetDue())))
	}
}

// nextTimer returns the timer that runs a command first, or nil.
func (a *Actor) nextTimer() (next *messages.TimerChange) {
	for _, c := range a.Timers {
		if !protocol.IsExpiry(c) && (next == nil || c.GetTimer().GetDue() < next.GetTimer().GetDue()) {
			next = c
		}
	}
	return next
}

func periodText(d time.Duration) string {
	const day = 24 * time.Hour
	if d > day && d%day == 0 {
		return fmt.Sprintf("%d days", d/day)
	}
	return d.String()
}
