package chaos

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/approval"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/limiter"
)

func TestSkippedKindsMakeARunIncomplete(t *testing.T) {
	behaviors := []*actors.Behavior{counter.Behavior(), limiter.Behavior(), approval.Behavior(approval.Discard)}
	c := expectedCoverage(Config{Behaviors: behaviors, Workloads: possibleWorkloads(Config{Behaviors: behaviors}), allKinds: true})
	r := &Result{Sound: true, Coverage: c, Missing: c.Missing()}
	got := r.Verdict() + "\n" + c.String()
	for _, want := range []string{
		"incomplete: ", "counter.Add never ran", "histories of limiter were not checked", "the clock",
		"histories of approval were not checked: it is a workflow",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in:\n%s", want, got)
		}
	}
}

func TestRunWithoutWorkloadsIsRefused(t *testing.T) {
	_, err := Run(t.Context(), Config{Target: &Processes{}, Behaviors: []*actors.Behavior{limiter.Behavior()}, Duration: time.Second})
	if err == nil || !strings.Contains(err.Error(), "no workload can check") || !strings.Contains(err.Error(), "limiter: ") {
		t.Errorf("got %v", err)
	}
}

func TestVerdictNamesTheMistakeOfAHandler(t *testing.T) {
	const random, lost = "handlers are deterministic: Add of counter/a: ...", "counter/a: an acknowledged command is missing"
	for want, violations := range map[string][]string{
		"1 violation: a handler is not deterministic":          {random},
		"1 violation: the data contradicts acknowledged calls": {lost},
		"2 violations: a handler is not deterministic; fix that first, because it may be why the data contradicts acknowledged calls": {
			lost, random,
		},
	} {
		if got := (&Result{Violations: violations}).Verdict(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
