package workflowcmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd/internal/runs"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

func TestStatusAndSummary(t *testing.T) {
	var fanOut []*runs.Step
	for i := range waitingMax {
		fanOut = append(fanOut, &runs.Step{Name: fmt.Sprint(i), Type: "task"})
	}
	const wrapped = `encoding: step "a": corrupt: bad frame`
	for name, test := range map[string]struct {
		info            *runs.Info
		status, summary string
	}{
		"fan-out":       {&runs.Info{Waiting: fanOut}, "there may be more; see: ringmaster workflow steps k/a", `waits for "0", "1", "2", and more`},
		"three steps":   {&runs.Info{Waiting: fanOut[:3]}, `waits for  "2": task`, `waits for "0", "1", "2"`},
		"wrapped error": {&runs.Info{Failure: &runs.Failure{Code: "corrupt", Step: "a", Message: wrapped}}, "failure    " + wrapped, wrapped},
		"cancellation":  {&runs.Info{Failure: &runs.Failure{Code: "canceled", Message: "asked twice"}}, "canceled   asked twice", "asked twice"},
		"mismatch":      {&runs.Info{Parked: &runs.Parked{Code: "mismatch", Step: "a", Reason: "renamed"}}, "Run.NextStepIs", `at step "a": renamed`},
	} {
		p := (&term.Terminal{}).Page()
		(&status{run: runs.Ref{Kind: "k", ID: "a"}, info: test.info}).text(p)
		if !strings.Contains(p.String(), test.status) {
			t.Errorf("%s: the status lacks %q:\n%s", name, test.status, p.String())
		}
		if got := summary(test.info); got != test.summary {
			t.Errorf("%s: got the summary %q, want %q", name, got, test.summary)
		}
	}
}
