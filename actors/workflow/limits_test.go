package workflow_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/workflow"
)

// large exceeds the limit by the four bytes of its field's tag and length, and largest just fits.
var (
	large   = strings.Repeat("x", workflow.MessageBytesMax)
	largest = large[4:]
)

func TestLargestMessagesFitEverywhere(t *testing.T) {
	f := newFixture(t, func(r *workflow.Run, in Text) (Text, error) {
		workflow.Task(r, "a", work, in, workflow.UndoTask(work, in)).Get()
		workflow.Task(r, "b", work, in, workflow.UndoTask(work, in)).Get()
		return ping.Next(r, "signal").Get()
	})
	_, err := flow.Start(t.Context(), f, "top", say(large))
	wantRejection(t, err, workflow.CodeTooLarge, "the input has 262148 bytes, more than the 262144 that workflow.MessageBytesMax allows; keep large data in")
	f.must(flow.Start(t.Context(), f, "top", say(largest)))
	f.signal(ping, largest)
	f.Finish(f.Tasks()[0], say(largest))
	f.Finish(f.Tasks()[0], say(largest))
	f.wantEnd(largest)
	f.wantSteps("a done", "b done", "signal done") // on three pages
}

func TestOversizedResultFailsTheStepAndIsCompensated(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		return workflow.Call(r, "a", record, "book", say(largest), undoCall("a")).Get()
	})
	f.wantEnd("failed a too_large", largest, "undo a")
	_, err := flow.Wait(t.Context(), f, "top")
	wantRejection(t, err, workflow.CodeTooLarge, "the result has 262145 bytes")
}

// fanOut returns a function that starts n steps, and waits for all.
func fanOut(n int, start func(r *workflow.Run, name string) *workflow.Future[Text]) function {
	return func(r *workflow.Run, in Text) (Text, error) {
		futures := make([]workflow.Pending, n)
		for i := range futures {
			futures[i] = start(r, fmt.Sprint(i))
		}
		return in, workflow.All(r, futures...)
	}
}

func TestOneStepTooManyParksTheRun(t *testing.T) {
	f := started(t, fanOut(workflow.StepsMax+1, func(r *workflow.Run, name string) *workflow.Future[Text] { return task(r, name) }))
	f.wantParked("too_large", "1000", "a round has at most 1000 steps (workflow.StepsMax). Start a new round with Continue")
}

func TestFullJournalIsCompensated(t *testing.T) {
	f := started(t, fanOut(workflow.StepsMax, func(r *workflow.Run, name string) *workflow.Future[Text] { return task(r, name, undoTask(name)) }))
	if info := f.info(); len(f.Tasks()) != workflow.StepsMax || len(info.GetWaiting()) != 10 {
		t.Fatalf("%d tasks are open, and the status lists %d", len(f.Tasks()), len(info.GetWaiting()))
	}
	f.cancel()
	var want []string
	for i := range workflow.StepsMax {
		want = append(want, fmt.Sprint("undo ", workflow.StepsMax-1-i))
	}
	f.wantEnd("canceled canceled", want...)
}

func TestJournalOfTooManyBytesParksTheRun(t *testing.T) {
	f := started(t, fanOut(8, func(r *workflow.Run, name string) *workflow.Future[Text] {
		return workflow.Task(r, name, work, say(largest))
	}))
	f.wantParked("too_large", "7", "the journal would have 2099200 bytes, more than the 2097152 that workflow.JournalBytesMax allows")
}

func TestResultsOfAFanOutAreLimited(t *testing.T) {
	f := started(t, fanOut(70, func(r *workflow.Run, name string) *workflow.Future[Text] { return task(r, name) }))
	for _, k := range f.Tasks() {
		f.Finish(k, say(largest))
	}
	_, err := flow.Wait(t.Context(), f, "top")
	wantRejection(t, err, workflow.CodeTooLarge, "with this result, the journal would have more than 16777216 bytes")
}

// If such a turn failed, the engine would drop the task's result in the end.
func TestBacklogOfLargeSignalsLosesNoInput(t *testing.T) {
	const signals = 40
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		task(r, "busy").Get()
		return fanOut(signals, ping.Next)(r, in)
	})
	for range signals {
		f.signal(ping, largest)
	}
	f.run("busy")
	f.wantParked("invalid", "", "actors.MaxEffects")
	f.wantSteps("busy done")
}

func TestLongErrorsAreCut(t *testing.T) {
	long := strings.Repeat("ü", 1<<20)
	f := started(t, func(*workflow.Run, Text) (Text, error) { return nil, errors.New(long) })
	if got := f.info().GetFailure().GetMessage(); len(got) > 1100 || !strings.HasPrefix(got, "üü") {
		t.Errorf("the failure has %d bytes", len(got))
	}
	f = started(t, func(*workflow.Run, Text) (Text, error) { panic(long) })
	if got := f.info().GetParked().GetReason(); len(got) > 1100 || !strings.Contains(got, "üü") {
		t.Errorf("the reason has %d bytes", len(got))
	}
}
