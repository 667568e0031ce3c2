package operatecmd

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// repartitionedText says what a restore into another number of partitions carries over, and what it can't.
func repartitionedText(p *term.Page, r *operator.Repartitioned) {
	if r == nil {
		return
	}
	p.Linef("from %s to %d, with %s and %s in %s", english.Count(r.From, "partition"), r.To,
		english.Count(r.Sends, "undelivered send"), english.Count(r.Sessions, "request record"), english.Count(r.SessionRows, "row"))
	exact := true
	for _, loss := range []struct {
		count uint64
		what  string
	}{
		{r.RebuiltIndexes, "unfinished index builds that start again"},
		{r.RepeatedEvents, "events that subscriptions deliver again, with the same IDs"},
		{r.ExcessEvents, "events that are deleted, over the default limit of a partition"},
		{r.ClosedSessions, "client sessions whose retries fail as expired"},
	} {
		if loss.count > 0 {
			p.Linef("  %s: %s", loss.what, term.Thousands(int64(loss.count)))
			exact = false
		}
	}
	if exact {
		p.Linef("  nothing is lost or repeated")
	}
}

// restoredTimeText says what happens to a time of actors that is ahead.
func restoredTimeText(p *term.Page, done *operator.Restored, reset bool) {
	lead := apitypes.FormatDuration(done.TimeAhead)
	switch {
	case reset && done.TimeAhead < time.Second:
		p.Linef("the time of actors is not ahead of the backup's date")
	case reset:
		p.Linef("the time of actors goes back by up to %s, to the date of the backup", lead)
		p.Linef("  periodic timers that continue from that date: %s", term.Thousands(int64(done.TimersRestarted)))
		p.Linef("  timers that keep their date, and fire up to %s later: %s", lead, term.Thousands(int64(done.TimersKept)))
	case done.TimeAhead >= time.Minute:
		p.Linef("the time of actors is up to %s ahead of the backup's date; to set it back, restore with --reset-time", lead)
	}
}

// restoredWorkText says what the restored cluster does by itself.
func restoredWorkText(p *term.Page, done *operator.Restored, dryRun bool) {
	var running, held []string
	for _, work := range []struct {
		class, noun string
		count       uint64
	}{
		{protocol.PauseTimers, "timer", done.Timers},
		{protocol.PauseTasks, "task", done.Tasks},
		{protocol.PauseSubscriptions, "subscription", done.Subscriptions},
	} {
		switch text := english.Count(work.count, work.noun); {
		case slices.Contains(done.Paused, work.class):
			held = append(held, text)
		case work.class != protocol.PauseSubscriptions:
			running = append(running, text)
		}
	}
	switch {
	case len(running) == 0:
	case done.Timers+done.Tasks == 0:
		p.Linef("the backup has no timers or tasks")
	case dryRun:
		p.Linef("%s will run; to keep them from it, pass --paused", protocol.ListPauseClasses(running))
	default:
		p.Linef("%s will run; to stop them, run 'ringmaster pause'", protocol.ListPauseClasses(running))
	}
	if len(held) > 0 {
		p.Linef("paused until 'ringmaster resume': %s, and all new ones", protocol.ListPauseClasses(held))
	}
	if done.Subscriptions > 0 {
		p.Linef("restored subscriptions start paused (%d); see 'ringmaster subscription list'", done.Subscriptions)
	}
}
