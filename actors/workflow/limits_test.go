package workflow_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// large exceeds the limit by the four bytes of its field's tag and length, and largest just fits.
var (
	large   = strings.Repeat("x", workflow.MessageBytesMax)
	largest = large[4:]
)

func TestLargestMessagesFitEverywhere(t *testing.T) {
	f := newFixture(t, func(r *workflow.Run, in Text) (Text, error) {
		workflow.Task(r, "a", job, in, workflow.UndoTask(job, in)).Get()
		workflow.Task(r, "b", job, in, workflow.UndoTask(job, in)).Get()
		return ping.Next(r, "signal").Get()
	})
	_, err := flow.Start(t.Context(), f, "top", say(large))
	wantRejection(t, err, workflow.CodeTooLarge,
		"the input has 262148 bytes, more than the 262144 that workflow.MessageBytesMax allows; keep large data in")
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
	f := started(t,
		fanOut(workflow.StepsMax, func(r *workflow.Run, name string) *workflow.Future[Text] { return task(r, name, undoTask(name)) }))
	if info := f.info(); len(f.Tasks()) != workflow.StepsMax || len(info.GetWaiting()) != 10 {
		t.Fatalf("%d tasks are open, and the status lists %d", len(f.Tasks()), len(info.GetWaiting()))
	}
	f.cancel()
	var want []string
	for i := range workflow.StepsMax {
		want = append(want, fmt.Sprint("undo ", workflow.StepsMax-1-i))
	}
	f.wantEnd(endCanceled, want...)
}

func TestJournalOfTooManyBytesParksTheRun(t *testing.T) {
	f := started(t, fanOut(8, func(r *workflow.Run, name string) *workflow.Future[Text] {
		return workflow.Task(r, name, job, say(largest))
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

// backlog returns a run that gets large signals during a task, and then receives all at once.
func backlog(t *testing.T, signals int) *fixture {
	t.Helper()
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		task(r, "busy").Get()
		return fanOut(signals, ping.Next)(r, in)
	})
	for range signals {
		f.signal(ping, largest)
	}
	f.run("busy")
	f.Advance(0)
	return f
}

func TestBacklogOfLargeSignalsTakesSeveralTurns(t *testing.T) {
	f := backlog(t, 40)
	f.wantEnd("in", "busy")
	f.wantElapsed(0)
}

func TestSignalsOfAFanOutAreLimited(t *testing.T) {
	testkit.Slow(t)
	f := backlog(t, 70)
	f.wantParked("too_large", "63", "with this signal, the journal would have more than 16777216 bytes")
	if info, queued := f.info(), f.timeline().GetQueuedCount(); info.GetWaiting()[0].GetName() != fmt.Sprint(70-queued) {
		t.Errorf("%d signals are queued, and the first open step is %v", queued, info.GetWaiting()[0])
	}
}

// The starts and the cancellations are more than one turn may send.
func TestManyChildrenAreStartedAndCanceledAtOnce(t *testing.T) {
	testkit.Slow(t)
	const children = 501
	for want, after := range map[string]func(r *workflow.Run, all []*workflow.Future[Text]) error{
		endFailed: func(*workflow.Run, []*workflow.Future[Text]) error { return errors.New("no") },
		"in": func(r *workflow.Run, all []*workflow.Future[Text]) error {
			for _, child := range all[1:] {
				child.Cancel()
			}
			task(r, "between").Cancel()
			all[0].Cancel()
			return nil
		},
	} {
		f := started(t, family(func(r *workflow.Run, in Text) (Text, error) {
			var all []*workflow.Future[Text]
			for i := range children {
				all = append(all, workflow.Child(r, fmt.Sprint(i), flow, fmt.Sprint(i), nil))
			}
			return in, after(r, all)
		}, steps(func(r *workflow.Run) { r.Sleep("nap", day) })))
		f.wantEnd(want)
		f.wantElapsed(0)
	}
}

func TestLargeResultReachesManyWatchers(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) { return ping.Next(r, "result").Get() })
	var want []string
	for i := range 40 {
		f.in(fmt.Sprint(i), func(tx *actors.Tx[Text]) { flow.SendAndNotify(tx, "top", say("in"), notified) })
		want = append(want, fmt.Sprint(i, " learns ", largest))
	}
	f.Settle()
	f.signal(ping, largest)
	f.Advance(0)
	f.Settle()
	f.wantEnd(largest, want...)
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
