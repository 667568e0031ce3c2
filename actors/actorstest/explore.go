package actorstest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

const (
	// faultsMax is the most faults in one trial. Without a limit, a loop that answers each failure
	// with a new step would be explored forever.
	faultsMax = 3
	// timelinesMax limits the runs that a failure prints.
	timelinesMax = 5
)

// Explore tests workflows against faults. It runs the scenario once without faults, and then in one
// subtest for each fault at each step of each run, always on a new World with these behaviors. The
// scenario creates its fakes, waits for its runs, and checks what must hold however they end.
//
//	actorstest.Explore(t, func(t *testing.T, w *actorstest.World) {
//		bank := newFakeBank()
//		actorstest.Fake(w, charge, bank.Charge)
//		actorstest.Fake(w, refund, bank.Refund)
//		_, err := Checkout.Execute(t.Context(), w, "order-7", order)
//		if err == nil && bank.Total != order.Cents || err != nil && bank.Total != 0 {
//			t.Errorf("the customer paid %d, and the run ended with %v", bank.Total, err)
//		}
//	}, Behavior())
//
// The faults, for a step named S:
//
//	repeat S           the task runs, its result is lost, and it runs again
//	fail before S      every attempt of the task fails without running its function
//	fail after S       every attempt runs the function, and then times out
//	crash before S     all actors leave memory, and other running attempts are lost
//	crash after S      the same, once the step has ended
//	cancel before S    the run is canceled before the step has had its effect
//	cancel during S    the run is canceled after the effect, before the result arrives
//	delay S            all steps that can go first do so
//	delay S past T     the result arrives after the sleep or timeout T is due
//	delay S past the deadline
//
// In a map, the first and the last item get the faults of a task, as in "repeat S[0]".
// A task with unlimited attempts fails three times. Steps that only a fault leads to, such as
// compensations, get their faults in nested subtests, up to three faults in a row. Every turn of a run
// is also computed twice, and a difference fails the test: the function is not deterministic.
//
// Explore stops at the first failure. It prints the faults, the timelines, and the command that repeats
// only that subtest. For that command to work, the scenario must start the same runs each time, and
// must not call t.Parallel.
//
// A function that would park its run fails the test, even if a deadline ends that run.
func Explore(t *testing.T, scenario func(t *testing.T, w *World), behaviors ...*actors.Behavior) {
	t.Helper()
	e := &explorer{scenario: scenario, behaviors: behaviors, explored: map[stepCase]bool{}}
	e.explore(t, nil)
}

// explorer is one call of Explore.
type explorer struct {
	scenario  func(t *testing.T, w *World)
	behaviors []*actors.Behavior
	// explored are the steps whose faults have been tried or are scheduled.
	explored map[stepCase]bool
}

// explore runs the scenario with these faults, and then with one more fault at each new step.
func (e *explorer) explore(t *testing.T, faults []fault) {
	t.Helper()
	failedBefore := t.Failed()
	x := e.try(t, faults)
	if (t.Failed() && !failedBefore) || len(faults) == faultsMax {
		return
	}
	if len(x.steps) == 0 {
		t.Fatal("actorstest.Explore: no run of the scenario waited for a step; start a workflow on the World that the scenario is given")
	}
	for _, next := range x.nextFaults(e.explored) {
		ok := t.Run(next.name, func(t *testing.T) {
			t.Helper()
			e.explore(t, append(slices.Clip(faults), next))
		})
		if !ok {
			return
		}
	}
}

// try runs the scenario once.
func (e *explorer) try(t *testing.T, faults []fault) *trial {
	t.Helper()
	w := New(t, e.behaviors...)
	w.trial = newTrial(faults)
	failedBefore := t.Failed()
	returned := false
	defer func() {
		if (t.Failed() && !failedBefore) || (!returned && !t.Skipped()) {
			fmt.Fprintln(t.Output(), w.failureReport(t.Name(), faults))
		}
	}()
	e.scenario(t, w)
	returned = true
	w.requireNoFailingWork()
	for _, f := range faults {
		if w.trial.byID[f.step] == nil && !t.Failed() {
			t.Errorf("actorstest.Explore: this time, %s did not reach step %q; "+
				"the scenario must start the same runs each time, with new fakes and no random IDs", f.step.run, f.step.name)
		}
	}
	for _, id := range w.trial.runs {
		if code := runlist.FunctionFailure(w.runState(id).GetInfo()); code != "" && !t.Failed() {
			t.Errorf("actorstest.Explore: the function of %s failed (%s), and only a deadline ended the run; the log has the reason",
				id, code)
		}
	}
	return w.trial
}

// failureReport describes a trial that has failed.
func (w *World) failureReport(test string, faults []fault) string {
	lines := []string{"actorstest.Explore: the scenario failed without any fault"}
	if len(faults) > 0 {
		lines[0] = "actorstest.Explore: the scenario failed with:"
	}
	for _, f := range faults {
		lines = append(lines, fmt.Sprintf("  %s: %s", f.name, faultTexts[f.kind]))
	}
	for _, id := range w.trial.runs[:min(len(w.trial.runs), timelinesMax)] {
		if timeline := w.timeline(w.subjects[id]); timeline != nil {
			lines = append(lines, timelineText(id, timeline))
		}
	}
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^") + "$"
	return strings.Join(append(lines, "repeat it: go test -run '"+strings.ReplaceAll(pattern, "'", `'\''`)+"'"), "\n")
}
