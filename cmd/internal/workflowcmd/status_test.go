package workflowcmd

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

func TestStatusAndSummary(t *testing.T) {
	var fanOut []*nodeapi.RunStep
	for i := range waitingMax {
		fanOut = append(fanOut, &nodeapi.RunStep{Name: fmt.Sprint(i), Type: "task"})
	}
	const wrapped = `encoding: step "a": corrupt: bad frame`
	for name, test := range map[string]struct {
		info            *nodeapi.RunInfo
		status, summary string
	}{
		"fan-out": {
			&nodeapi.RunInfo{Waiting: fanOut}, "there may be more; see: ringmaster workflow steps k/a", `waits for "0", "1", "2", and more`,
		},
		"three steps": {&nodeapi.RunInfo{Waiting: fanOut[:3]}, `waits for  "2": task`, `waits for "0", "1", "2"`},
		"attributes": {
			&nodeapi.RunInfo{Attributes: map[string]string{"region": "eu", "customer": "ann"}},
			"attribute  customer=ann\n  attribute  region=eu", "",
		},
		"wrapped error": {
			&nodeapi.RunInfo{Failure: &nodeapi.RunFailure{Code: "corrupt", Step: "a", Message: wrapped}}, "failure    " + wrapped, wrapped,
		},
		"cancellation": {
			&nodeapi.RunInfo{Failure: &nodeapi.RunFailure{Code: "canceled", Message: "asked twice"}},
			"canceled   asked twice", "asked twice",
		},
		"map": {
			&nodeapi.RunInfo{Waiting: []*nodeapi.RunStep{
				{Name: "m", Type: "map", Items: &nodeapi.RunItems{Total: 100, Started: 80, Done: 70, Failed: 2}},
			}},
			`"m": map; 70 of 100 done, 2 failed, 8 running`, `waits for "m" (70 of 100 done, 2 failed, 8 running)`,
		},
		"stopping": {
			&nodeapi.RunInfo{Waiting: []*nodeapi.RunStep{{Name: "a", Type: "task", CancelSent: true, DueTime: time.Unix(1, 0)}}},
			"task; stopping; the run gives it up now", `waits for "a" (stopping)`,
		},
		"loser": {
			&nodeapi.RunInfo{Status: "running", Waiting: []*nodeapi.RunStep{{Name: "undo a", Compensates: "a"}}},
			"the run has not failed", `waits for "undo a"`,
		},
		"unreceived signals": {&nodeapi.RunInfo{Ended: true, SignalsUnreceived: 2}, "ended with 2 signals that no step has received", ""},
		"mismatch": {
			&nodeapi.RunInfo{Parked: &nodeapi.ParkedRun{Code: "mismatch", Step: "a", Reason: "renamed"}},
			"Run.NextStepIs", `at step "a": renamed`,
		},
	} {
		p := (&term.Terminal{}).Page()
		(&status{run: nodeapi.RunRef{Kind: "k", ID: "a"}, info: test.info}).text(p)
		if !strings.Contains(p.String(), test.status) {
			t.Errorf("%s: the status lacks %q:\n%s", name, test.status, p.String())
		}
		if got := summary(test.info); got != test.summary {
			t.Errorf("%s: got the summary %q, want %q", name, got, test.summary)
		}
	}
}

func TestStatusShowsTheErrorsOfItems(t *testing.T) {
	items := &nodeapi.RunItems{Total: 3, Started: 3, Failed: 1, FirstFailure: &nodeapi.RunFailure{Code: "gone", Message: "item 0: moved"}}
	s := &status{
		info: &nodeapi.RunInfo{Waiting: []*nodeapi.RunStep{{ID: "id", Name: "m", Type: "map", Status: stepOpen, Items: items}}},
		tasks: tasks{
			{Actor: "k/map:id:1", Label: "m[1]"},
			{Actor: "k/map:id:2", Label: "m[2]", Failures: 2, LastError: "status 400"},
			{Actor: "k/a", Label: "other", Failures: 3, LastError: "status 500"},
		},
	}
	p := (&term.Terminal{}).Page()
	s.text(p)
	for _, want := range []string{"item 0: moved", "m[2] fails: status 400"} {
		if !strings.Contains(p.String(), want) {
			t.Errorf("the status lacks %q:\n%s", want, p.String())
		}
	}
}
