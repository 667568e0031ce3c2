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

// large exceeds the limit by the five bytes of its field's tag and length. largest just fits, with a shorter length.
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
		"the input has 2097157 bytes, more than the 2097152 that workflow.MessageBytesMax allows; keep large data in")
	f.must(flow.Start(t.Context(), f, "top", say(largest)))
	f.signal(ping, largest)
	f.Finish(f.Tasks()[0], say(largest))
	f.Advance(0) // that turn had no room for another step
	f.Finish(f.Tasks()[0], say(largest))
	f.wantEnd(largest)
	f.wantSteps("a done", "b done", "signal done") // on three pages
}

func TestOversizedResultFailsTheStepAndIsCompensated(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		return workflow.Task(r, "a", job, say(largest), undoCall("a")).Get()
	})
	f.wantEnd("failed a too_large", largest, "undo a")
	_, err := flow.Wait(t.Context(), f, "top")
	wantRejection(t, err, workflow.CodeTooLarge, "the result has 2097153 bytes")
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

func TestOneStepTooManyParksTheRunBeforeItsEffect(t *testing.T) {
	testkit.Slow(t)
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		for i := range workflow.StepsMax - 1 {
			r.Commit(fmt.Sprint(i))
		}
		task(r, "last").Get()
		r.Compensate("still fits", undoTask("last"))
		return task(r, "too many").Get()
	})
	f.Advance(0)
	f.run("last")
	f.wantParked("too_large", "too many", "a round has at most 100000 steps (workflow.StepsMax). Start a new round with Continue")
	f.wantEffects("last")
}

func TestWideFanOutIsCompensated(t *testing.T) {
	const width = 2*actors.SendsMax + 1
	f := started(t, fanOut(width, func(r *workflow.Run, name string) *workflow.Future[Text] { return task(r, name, undoTask(name)) }))
	f.Advance(0)
	if info := f.info(); len(f.Tasks()) != width || len(info.GetWaiting()) != 10 {
		t.Fatalf("%d tasks are open, and the status lists %d", len(f.Tasks()), len(info.GetWaiting()))
	}
	f.cancel()
	var want []string
	for i := range width {
		want = append(want, fmt.Sprint("undo ", width-1-i))
	}
	f.wantEnd(endCanceled, want...)
}

// The requests are more than one turn may have.
func TestLargeRequestsStartOverSeveralTurns(t *testing.T) {
	f := started(t, fanOut(5, func(r *workflow.Run, name string) *workflow.Future[Text] {
		return workflow.Task(r, name, job, say(largest), workflow.UndoTask(job, say(largest)))
	}))
	f.Advance(0)
	for _, k := range f.Tasks() {
		f.Finish(k, say(largest))
	}
	f.wantEnd("in")
	f.wantElapsed(0)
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
	f := backlog(t, 8)
	f.wantEnd("in", "busy")
	f.wantElapsed(0)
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
	for i := range 8 {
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
