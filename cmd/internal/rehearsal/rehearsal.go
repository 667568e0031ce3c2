// Package rehearsal has the command rehearse, which checks a program against the data in a backup, before the
// program is deployed.
//
// [Run] reads the backup once, and shows each actor and each undelivered send to a list of [Check]s.
// The checks report [Problem]s, which the [Report] groups and counts.
//
// With --live or --replay, the command instead compares sampled turns; see turns.go.
//
// [Run] guarantees:
//
//  1. No task runs, and no effect of a turn leaves the process.
//  2. Memory does not grow with the states, buckets and timers. It grows by about 64 bytes for each
//     task of the partitions that are being read.
//  3. The same program and backup give the same report, unless the program's code hangs or a check
//     has more findings than the report lists.
package rehearsal

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Config describes a rehearsal.
type Config struct {
	Backup    backup.Source
	Behaviors []*actors.Behavior
	// Accept lists the findings that don't fail the rehearsal; see [Finding.Matches].
	Accept []string
	// Progress, if set, is called several times per second, by the goroutine of Run.
	Progress func(Progress)

	// checks lets tests observe the scan.
	checks []Check
}

// Progress is how far a rehearsal has come.
type Progress struct {
	// Actors counts the checked actors, and Percent the share of the backup's bytes that were read.
	Actors, Percent int
}

// Rehearsal is what the checks of one run share. Its methods may be called concurrently.
type Rehearsal struct {
	Manifest *messages.BackupManifest
	// Behaviors maps each kind of the program to its behavior.
	Behaviors map[string]*actors.Behavior
	// Now is the time of the backup, which the program's code sees as the current one.
	Now time.Time

	checks   []Check
	deployed deployed
	findings findings
	tally    tally
}

// Run checks the program against the backup. It returns an error if the backup cannot be read.
func Run(ctx context.Context, cfg Config) (*Report, error) {
	m := cfg.Backup.Manifest()
	r := &Rehearsal{Manifest: m, Behaviors: map[string]*actors.Behavior{}, Now: time.Unix(0, m.GetTime()).UTC(), deployed: deployedOf(m)}
	for _, b := range cfg.Behaviors {
		r.Behaviors[b.Kind()] = b
	}
	r.checks = slices.Concat(r.dataChecks(), r.releaseChecks(), cfg.checks)
	if err := newScan(r, cfg.Backup).run(ctx, cfg.Progress); err != nil {
		return nil, err
	}
	report := newReport(m, cfg.Accept)
	for _, c := range r.checks {
		if c.Finish != nil {
			c.Finish(report)
		}
	}
	report.Add(r.findings.list()...)
	return report, nil
}

// dataChecks returns the checks that the program can use the stored data.
func (r *Rehearsal) dataChecks() []Check {
	return []Check{
		{Actor: r.checkActivation},
		{Actor: func(a *Actor) { r.checkTimers(a, a.Timers) }},
		{Actor: r.checkRelations},
		{Actor: func(a *Actor) { r.checkTasks(a, a.Tasks) }},
		{Actor: r.checkPrepared},
		{Send: r.checkSend},
		{Event: r.checkEvent},
		{Actor: r.checkExpiry},
		r.scheduleCheck(),
		r.indexCheck(),
		{Finish: r.addCounts},
		{Finish: r.noteGaps},
	}
}

// noteGaps reports the circumstances of the backup that limit what a rehearsal can tell.
func (r *Rehearsal) noteGaps(report *Report) {
	if lost := r.Manifest.GetLost(); len(lost) > 0 {
		report.Add(Finding{Problem: Problem{
			Check: "backup", Subject: "partial", Severity: Note,
			Text: fmt.Sprintf("The backup lacks the lost %s, whose actors were not checked.", ring.Ranges(lost)),
		}})
	}
	if classes := r.Manifest.GetTable().GetPausedWork().GetClasses(); len(classes) > 0 {
		report.Add(Finding{Problem: Problem{
			Check: "backup", Subject: "paused", Severity: Note,
			Text: fmt.Sprintf("The cluster had paused its %s. They were checked as if they had resumed.",
				protocol.ListPauseClasses(classes)),
		}})
	}
}

// Report records that an actor of the problem's kind has the problem. It remembers the actor to count
// it once, so use [Actor.Report] where possible.
func (r *Rehearsal) Report(p Problem, key, detail string) {
	r.findings.addOnce(p, Example{Key: key, Detail: detail})
}
