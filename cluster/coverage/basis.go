package coverage

import (
	"fmt"
	"strings"

	"github.com/ringmaster/ringmaster/internal/english"
)

// noInvariants is the text for a run that checked no rule of the application.
const noInvariants = `No invariant of the application was checked, only Ringmaster's guarantees.
To add one, put a scenario into cmd.Program (docs/guides/scenarios.md):
  scenario.Scenario{Name: "sales", New: func(env scenario.Env) scenario.Run {
    rule := scenario.Invariant{Name: "no order pays twice", Check: check}
    return scenario.Run{Invariants: []scenario.Invariant{rule}}
  }}`

// Basis returns the lines that explain what a verdict rests on: the workloads, the tasks with made-up
// results, and the invariants that were checked. Without invariants, they show how to add one.
func (r *Report) Basis() []string {
	var lines []string
	for _, plan := range sorted(r.Plans) {
		lines = append(lines, fmt.Sprintf("deploy     %s (%s)", plan, english.Count(r.Plans[plan], "seed")))
	}
	for _, name := range sorted(r.Steps) {
		lines = append(lines, fmt.Sprintf("workload   %s (%s)", printable(name), english.Count(r.Steps[name], "step")))
	}
	for _, name := range sorted(r.MadeUp) {
		lines = append(lines, fmt.Sprintf("made up    results of task %s, in runs without a fake for it", printable(name)))
	}
	for _, name := range r.Checked() {
		lines = append(lines, fmt.Sprintf("invariant  %s (%s)", printable(name), english.Count(r.Invariants[name], "check")))
	}
	if len(r.Invariants) > 0 {
		return lines
	}
	if len(lines) > 0 {
		lines = append(lines, "")
	}
	return append(lines, strings.Split(noInvariants, "\n")...)
}

// Checked returns the names of the invariants that were checked and held, sorted. It is never nil.
func (r *Report) Checked() []string {
	names := []string{}
	for _, name := range sorted(r.Invariants) {
		if r.Invariants[name] > 0 {
			names = append(names, name)
		}
	}
	return names
}

// Scope returns "no invariants" or their number, for the line of a verdict.
func (r *Report) Scope() string {
	if n := len(r.Checked()); n > 0 {
		return english.Count(n, "invariant")
	}
	return "no invariants"
}
