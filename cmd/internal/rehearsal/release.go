package rehearsal

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/ringmaster/ringmaster/cmd/internal/compat"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// Release is the part of a [Report] that compares the program with the program that wrote the backup.
type Release struct {
	Fields    FieldCoverage          `json:"fields"`
	Workflows RunCounts              `json:"workflows"`
	Rollback  compat.RollbackVerdict `json:"rollback"`
}

// programs holds the new program and the programs of the backup's cluster.
type programs struct {
	now *schema.Program
	old []*schema.Program
	// undescribed says for each further old program why it is unknown.
	undescribed []string
}

func (r *Rehearsal) programs() (p programs, err error) {
	now, err := schema.Describe(slices.Collect(maps.Values(r.Behaviors)))
	if err == nil {
		p.now, err = schema.Load(now)
	}
	if len(r.Manifest.GetPrograms()) == 0 {
		p.undescribed = []string{"an earlier release of Ringmaster made the backup"}
	}
	for _, d := range r.Manifest.GetPrograms() {
		problem := d.GetProblem()
		if old, err := schema.Load(d); err != nil {
			problem = err.Error()
		} else if problem == "" {
			p.old = append(p.old, old)
			continue
		}
		p.undescribed = append(p.undescribed, fmt.Sprintf("%s: %s", english.Nodes(d.GetNodes()), problem))
	}
	return p, err
}

// releaseChecks returns the checks that make that comparison.
func (r *Rehearsal) releaseChecks() []Check {
	programs, err := r.programs()
	if err != nil {
		return []Check{{Finish: func(report *Report) {
			report.Add(Finding{
				Problem: Problem{
					Check: "field", Severity: Breaks, Text: fmt.Sprintf("The program's messages cannot be compared: %v.", err),
				},
			})
		}}}
	}
	fields := newFieldCheck(programs)
	back := newRollbackCheck(r, programs)
	runs := &runCheck{rehearsal: r, groups: map[runGroupKey]*runGroup{}}
	return []Check{{
		Actor: func(a *Actor) {
			if a.Behavior == nil {
				return
			}
			var run *storedRun
			if runlist.IsWorkflow(a.Behavior) {
				run = runs.read(a)
			}
			fields.actor(a, run)
			back.actor(a, run)
			r.checkWatchers(a, run)
			runs.replay(a, run) // last, because it may not return
		},
		Send: fields.send, Event: fields.event,
		Finish: func(report *Report) {
			fields.finish(report)
			runs.finish(report)
			r.noteRemovals(programs, report)
			back.in.Changed = runs.changed()
			report.Rollback = compat.DecideRollback(back.in)
		},
	}}
}

// rollbackCheck collects what the verdict on a rollback needs from the actors.
type rollbackCheck struct {
	mu sync.Mutex
	in compat.RollbackInput
}

func newRollbackCheck(r *Rehearsal, p programs) *rollbackCheck {
	return &rollbackCheck{in: compat.RollbackInput{
		Old: p.old, Complete: len(p.undescribed) == 0, Manifest: r.Manifest,
		New: p.now, Upgrades: map[string]int{}, RunVersions: map[string]uint32{},
	}}
}

func (c *rollbackCheck) actor(a *Actor, run *storedRun) {
	upgrades := a.older()
	if !upgrades && run == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if kind := a.ID.Kind; upgrades {
		c.in.Upgrades[kind]++
	} else {
		c.in.RunVersions[kind] = max(c.in.RunVersions[kind], run.State.GetInfo().GetVersion())
	}
}

// noteRemovals notes the methods and tasks that a kind loses, unless a finding names them already. The
// backup has only the work that was pending at one moment, so the deploy may still meet work that needs them.
func (r *Rehearsal) noteRemovals(p programs, report *Report) {
	found := slices.Concat(report.Findings, r.findings.list())
	note := func(kind, what string, old, now []*messages.MethodDescription, effect string) {
		for _, m := range old {
			name := m.GetName()
			kept := schema.Method(now, name) != nil
			if kept || slices.ContainsFunc(found, func(f Finding) bool { return f.Kind == kind && f.Subject == name }) {
				continue
			}
			r.findings.addGeneral(Problem{
				Check: "removed", Kind: kind, Subject: name, Severity: Note,
				Text:   fmt.Sprintf("The release removes the %s %s. %s", what, name, effect),
				Advice: "If the deployed program or a client still uses it, keep it for one more release.",
			})
		}
	}
	for _, old := range p.old {
		for _, was := range old.GetKinds() {
			if now := p.now.Kind(was.GetName()); now != nil {
				note(was.GetName(), "method", was.GetMethods(), now.GetMethods(),
					"Calls would fail, and timers, sends and task results for it would get stuck.")
				note(was.GetName(), "task", was.GetTasks(), now.GetTasks(), "One that is pending at the deploy would get stuck.")
			}
		}
	}
}
