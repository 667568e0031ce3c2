package operatecmd

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backups"
)

// backupsShown limits the table of backups, unless the output is wide.
const backupsShown = 10

// scheduleText describes a schedule and its next run.
func scheduleText(p *term.Page, v *backups.View) {
	s := v.Schedule
	when := "every " + duration(s.Every())
	encryption := "none"
	if s.Cron != "" {
		when = fmt.Sprintf("%s (%s)", s.Cron, s.Zone)
	}
	if n := len(s.Recipients); n > 0 {
		encryption = "to " + term.Quantity(n, "recipient")
	}
	var keep []string
	if s.Keep > 0 {
		keep = append(keep, "at most "+term.Quantity(s.Keep, "backup"))
	}
	if s.MaxAgeMillis > 0 {
		keep = append(keep, "for "+duration(s.MaxAge()))
	}
	p.Data("location:    " + s.Location)
	if s.Local {
		p.Wrapped("             ", "             ",
			p.Paint(term.Yellow, "not shared:")+" each backup is only on the node that wrote it, and is lost with that node")
	}
	p.Data("schedule:    " + when)
	if s.LogEvery() > 0 {
		p.Data("archive:     the log, every " + duration(s.LogEvery()))
	}
	p.Data("keeps:       " + strings.Join(keep, ", "))
	p.Data("encryption:  " + encryption)
	switch wait := time.Until(v.NextRun); {
	case v.Role == backups.Displaced:
		p.Data("next backup: none")
		p.Wrapped("problem:     ", "             ", backups.ErrDisplaced.Error()+"; "+backups.DisplacedFix)
	case v.Abandoning:
		p.Data("next backup: within a minute, unless a copy of the cluster uses the location")
	case v.Running != nil:
		p.Data("next backup: now; " + progressText(v.Running))
	case wait < time.Second:
		p.Data("next backup: now")
	default:
		p.Data(fmt.Sprintf("next backup: %s, in %s", v.NextRun.UTC().Format(time.RFC3339), apitypes.FormatDuration(wait)))
	}
}

// duration formats a setting as it may be given to its flag.
func duration(d time.Duration) string {
	if day := 24 * time.Hour; d > day && d%day == 0 {
		return fmt.Sprintf("%dd", d/day)
	}
	return term.ShortDuration(d.String())
}

func progressText(r *backups.Progress) string {
	text := fmt.Sprintf("%s is %s %s", r.Node, cmp.Or(r.Phase, "writing"), r.Name)
	if r.Phase == "checking" {
		text = r.Node + " is checking the location"
	}
	if r.Bytes > 0 {
		text += ", " + term.Size(r.Bytes) + " so far"
	}
	return text
}

func viewText(p *term.Page, v *backups.View) {
	if v.Schedule == nil {
		p.Linef("no backup schedule; see 'ringmaster backup schedule set --help'")
		return
	}
	scheduleText(p, v)
	last := "none"
	if b := v.LastGood; b != nil {
		last = apitypes.FormatDuration(time.Duration(v.AgeMillis)*time.Millisecond) + " ago, " + b.URL
	}
	if v.Overdue {
		last += " " + p.Paint(term.Red, "(overdue)")
	}
	p.Data("last good:   " + last)
	if v.Archive != nil {
		archiveText(p, v.Archive)
	}
	if !v.WentBack.IsZero() {
		p.Wrapped("history:     ", "             ", "began again at "+v.WentBack.Format(time.RFC3339)+
			"; earlier backups and chains do not expire, see 'ringmaster backup list'")
	}
	if v.PruneError != "" {
		p.Wrapped("problem:     ", "             ", "old backups cannot be listed or deleted: "+v.PruneError)
	}
	backupsText(p, v.Backups)
	failuresText(p, v)
}

// archiveText shows the recovery point, and what keeps a restore from reaching other times.
func archiveText(p *term.Page, a *backups.ArchiveView) {
	point := "nothing before the first backup"
	if !a.RecoveryPoint.IsZero() {
		point = fmt.Sprintf("up to %s, %s ago",
			a.RecoveryPoint.Format(time.RFC3339), apitypes.FormatDuration(time.Duration(a.LagMillis)*time.Millisecond))
	}
	if a.Behind {
		point += " " + p.Paint(term.Red, "(behind)")
	}
	p.Data("recovers:    " + point)
	for _, g := range a.Gaps {
		p.Data("gap:         " + gapText(p, g))
	}
	if a.Problem != "" {
		p.Wrapped("problem:     ", "             ", "the last upload failed on "+a.Problem)
	}
}

func gapText(p *term.Page, g backups.Gap) string {
	if g.To.IsZero() {
		return p.Paint(term.Red, "since "+g.From.Format(time.RFC3339)) + ", until the next base backup"
	}
	return fmt.Sprintf("from %s to %s", g.From.Format(time.RFC3339), g.To.Format(time.RFC3339))
}

func backupsText(p *term.Page, all []backups.Backup) {
	if len(all) == 0 {
		return
	}
	shown := all
	if !p.Wide {
		shown = all[:min(len(all), backupsShown)]
	}
	var rows [][]string
	for i := range shown {
		b, state := &shown[i], "good"
		if b.Unavailable != "" {
			state = "unavailable: " + b.Unavailable
		} else if b.Partial {
			state = "partial"
		}
		if b.Held {
			state += ", held"
		}
		rows = append(rows, []string{b.Name, term.Ago(b.Time), b.Node, term.Size(b.Bytes), took(b), state})
	}
	p.Data("")
	p.Table([]string{"BACKUP", "AGE", "NODE", "SIZE", "TOOK", "STATE"}, rows)
	if n := len(all) - len(shown); n > 0 {
		p.Linef("and %d more; list all with -o wide", n)
	}
}

// failuresText shows the newest failure, or all recent ones if the output is wide.
func failuresText(p *term.Page, v *backups.View) {
	if len(v.Failures) == 0 {
		return
	}
	p.Data("")
	if v.FailuresInARow > 1 {
		p.Data(p.Paint(term.Red, fmt.Sprintf("the last %d attempts failed", v.FailuresInARow)))
	}
	for i, f := range v.Failures {
		if i == 0 {
			p.Wrapped("last failure: ", "  ", fmt.Sprintf("%s ago on %s: %s", term.Ago(f.Time), f.Node, f.Cause))
		} else if p.Wide {
			p.Wrapped("earlier: ", "  ", fmt.Sprintf("%s ago on %s: %s", term.Ago(f.Time), f.Node, f.Cause))
		}
	}
}

func took(b *backups.Backup) string {
	d := time.Duration(b.TookMillis) * time.Millisecond
	if d >= time.Second {
		d = d.Round(time.Second)
	}
	return d.String()
}

// backupText describes a backup that has just been made.
func backupText(p *term.Page, b *backups.Backup) {
	p.Data("wrote and verified " + b.URL)
	p.Linef("%s, %s, on %s in %s", term.Quantity(int(b.Rows), "row"), term.Size(b.Bytes), b.Node, took(b))
	if b.Partial {
		p.Linef("%s it lacks lost partitions; the last complete backup stays", p.Paint(term.Red, "partial:"))
	}
}
