package workflow_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

var errGiveUp = errors.New("giving up")

// failAfter returns a function that takes these steps, and then fails.
func failAfter(steps func(r *workflow.Run)) function {
	return func(r *workflow.Run, _ Text) (Text, error) {
		steps(r)
		return nil, errGiveUp
	}
}

func TestCompensationsRunOneByOneInReverseOrderOfStart(t *testing.T) {
	f := started(t, failAfter(func(r *workflow.Run) {
		workflow.All(r, task(r, "a", undoTask("a")), task(r, "b", undoCall("b")), task(r, "plain"))
		receipt, _ := call(r, "c", undoTask("c")).Get()
		r.Compensate("d", undoTask(receipt.GetValue()))
	}))
	f.run("b", "plain", "a")
	f.Settle()
	f.wantStatus(workflow.StatusCompensating)
	if info := f.info(); len(f.Tasks()) != 1 || info.GetEnded() || info.GetFailure().GetMessage() != "giving up" {
		t.Errorf("the run has the tasks %v and the status %v", f.Tasks(), info)
	}
	f.wantEnd(endFailed, "b", "plain", "a", "c", "undo c!", "undo c", "undo b", "undo a")
}

func TestOnlyStepsThatMayHaveHadAnEffectAreCompensated(t *testing.T) {
	f := started(t, failAfter(func(r *workflow.Run) {
		task(r, "failed task", undoTask("failed task")).Get()
		call(r, "rejected call", undoTask("rejected call")).Get()
		task(r, "canceled task", undoTask("canceled task")).Cancel()
		task(r, "open task", undoTask("open task"))
		call(r, "open call", undoTask("open call"))
		call(r, "open rejected call", undoTask("open rejected call"))
	}))
	f.failures = map[string]int{"failed task": 1, "rejected call": 1, "open rejected call": 1}
	f.wantEnd(endFailed, "open call", "undo open call", "undo open task", "undo canceled task", "undo failed task")
}

func TestCommitDropsEarlierCompensations(t *testing.T) {
	f := started(t, failAfter(func(r *workflow.Run) {
		task(r, "a", undoTask("a")).Get()
		r.Compensate("b", undoTask("b"))
		r.Commit("shipped")
		task(r, "c", undoTask("c")).Get()
	}))
	f.wantEnd(endFailed, "a", "c", "undo c")
}

func TestCompensationIsRetriedWithOneIDUntilItSucceeds(t *testing.T) {
	f := started(t, failAfter(func(r *workflow.Run) {
		task(r, "a", undoCall("a")).Get()
		task(r, "b", undoTask("b")).Get()
	}), workflow.Deadline(time.Minute))
	f.failures = map[string]int{"undo b": 80, "undo a": 2}
	f.After(30*time.Second, func() {
		f.Restart()
		step := f.cancel().GetWaiting()[0]
		if step.GetName() != "undo b" || step.GetAttempts() != 5 ||
			step.GetFailure().GetMessage() != "out of order" || step.GetDueTime() == nil {
			t.Errorf("the run waits for %v", step)
		}
	})
	f.wantEnd(endFailed, "a", "b", "undo b", "undo a")
	f.wantElapsed(63*time.Second + 74*time.Minute + 3*time.Second)
	steps := f.timeline().GetSteps()
	if ids := slices.Compact(f.ids["undo b"]); len(ids) != 1 || ids[0] != steps[2].GetId() || ids[0] == f.ids["b"][0] {
		t.Errorf("the attempts had the IDs %v", ids)
	}
	if steps[2].GetAttempts() != 81 || steps[3].GetAttempts() != 3 || steps[2].GetFailure() != nil {
		t.Errorf("the compensations ended as %v", steps[2:])
	}
}

func TestRetryRunsAFailedCompensationAtOnce(t *testing.T) {
	for _, undo := range []workflow.Compensation{undoTask("a"), undoCall("a")} {
		f := started(t, failAfter(func(r *workflow.Run) { r.Compensate("a", undo) }))
		f.failures["undo a"] = 1
		f.RunTasks()
		f.Settle()
		f.must(f.retry(nil))
		f.wantEnd(endFailed, "undo a")
		f.wantElapsed(0)
	}
}

func TestRetryCannotRepeatACallThatIsUnderWay(t *testing.T) {
	f := started(t, failAfter(func(r *workflow.Run) { r.Compensate("a", undoCall("a")) }))
	_, err := f.retry(nil)
	wantRejection(t, err, workflow.CodeNothingToRetry, `step "undo a" is an open call`)
	f.wantEnd(endFailed, "undo a")
}

func TestSkipGivesUpOneCompensation(t *testing.T) {
	f := started(t, failAfter(func(r *workflow.Run) {
		r.Compensate("a", undoTask("a"))
		r.Compensate("b", undoCall("b"))
		r.Compensate("c", undoTask("c"))
	}))
	f.must(f.retry(&runpb.RetryRequest{Skip: true}))
	f.must(f.retry(&runpb.RetryRequest{Skip: true, Step: "undo b"}))
	_, err := f.retry(&runpb.RetryRequest{Skip: true, Step: "undo b"})
	wantRejection(t, err, workflow.CodeNothingToRetry, `no open step "undo b"`)
	f.failures["undo b"] = 1 // its rejection arrives during the next compensation
	f.wantEnd(endFailed, "undo a")
	f.wantSteps("a done", "b done", "c done", "undo c skipped", "undo b skipped", "undo a done")
}

func TestRejectedRetries(t *testing.T) {
	f := newFixture(t, func(r *workflow.Run, _ Text) (Text, error) { return nil, workflow.All(r, task(r, "a"), call(r, "b")) })
	_, err := f.retry(nil)
	wantRejection(t, err, workflow.CodeNoRun, "")
	f.start()
	for want, request := range map[string]*runpb.RetryRequest{
		"is not parked and has no open compensation": nil,
		"has no open compensation":                   {Skip: true},
		`step "a" is not a compensation`:             {Skip: true, Step: "a"},
		`step "b" is an open call`:                   {Step: "b"},
		`has no open step "c"`:                       {Step: "c"},
	} {
		_, err := f.retry(request)
		wantRejection(t, err, workflow.CodeNothingToRetry, want)
	}
	f.wantEnd("", "b", "a")
	_, err = f.retry(nil)
	wantRejection(t, err, workflow.CodeNothingToRetry, "has ended as completed")
}

func TestCompensationsNeedNoFunction(t *testing.T) {
	f := started(t, tasks("a", "b"))
	f.run("a")
	f.cancel()
	f.deploy(broken, workflow.Version(2))
	f.wantEnd(endCanceled, "a", "undo b", "undo a")
}

func TestCompensationOfAStepWithTheLongestName(t *testing.T) {
	name := strings.Repeat("n", workflow.NameBytesMax)
	f := started(t, tasks(name))
	f.cancel()
	f.wantEnd(endCanceled, "undo "+name)
}

// An operator must be able to end a run whose compensations the program has lost.
func TestCompensationThatCannotStartFailsLikeAnyOther(t *testing.T) {
	for _, skip := range []bool{false, true} {
		run := failAfter(func(r *workflow.Run) {
			r.Compensate("a", undoCall("a"))
			r.Compensate("b", undoTask("b"))
			r.Sleep("nap", day)
		})
		f := started(t, run)
		f.Deploy(workflow.Define(flow, run), f.emptyLedger())
		f.Advance(day + time.Second)
		wantFailure := func(info *runpb.Info, attempts uint32, message string) {
			t.Helper()
			step := info.GetWaiting()[0]
			if info.GetStatus() != workflow.StatusCompensating || step.GetAttempts() != attempts ||
				!strings.Contains(step.GetFailure().GetMessage(), message) {
				t.Errorf("got %v, want %d attempts that failed with %q", info, attempts, message)
			}
		}
		wantFailure(f.must(f.retry(nil)), 3, "flow.Work is not a task")
		if skip {
			wantFailure(f.must(f.retry(&runpb.RetryRequest{Skip: true})), 1, "Record")
			f.must(f.retry(&runpb.RetryRequest{Skip: true}))
			f.wantEnd(endFailed)
			continue
		}
		f.Deploy(f.define(run), f.ledger())
		f.wantEnd(endFailed, "undo b", "undo a")
	}
}
