package workflow_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
)

// wantEntries checks the number of entries in the buckets of the run.
func (f *fixture) wantEntries(want int) {
	f.t.Helper()
	stored, err := f.ReadActor(f.t.Context(), top)
	got := 0
	for _, bucket := range stored.GetBuckets() {
		got += int(bucket.GetEntries())
	}
	if err != nil || got != want {
		f.t.Errorf("the run has %d entries (%v), want %d", got, err, want)
	}
}

// counting returns a function of n tasks that adds up the sizes of their results. It counts how often it passes a step.
func counting(n int, passed *int) function {
	return func(r *workflow.Run, _ Text) (Text, error) {
		size := 0
		for i := range n {
			result, _ := task(r, fmt.Sprint(i)).Get()
			size += len(result.GetValue())
			*passed++
		}
		return say(fmt.Sprint(size)), nil
	}
}

func TestLongRunPassesEachStepOnce(t *testing.T) {
	const n = 300
	passed := 0
	f := started(t, counting(n, &passed))
	result := say(strings.Repeat("x", 50_000))
	for i := range n {
		before := passed
		if i == n-10 {
			f.Restart()
			before += i
		}
		f.Finish(f.Tasks()[0], result)
		if i > 10 && passed != before+1 {
			t.Fatalf("the result of step %d made the function pass %d steps", i, passed-before)
		}
	}
	f.wantEnd(fmt.Sprint(n * 50_000))
}

func TestResultsOfAFanOutAreReadOverSeveralTurns(t *testing.T) {
	const n = 100
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		var all []*workflow.Future[Text]
		for i := range n {
			all = append(all, task(r, fmt.Sprint(i)))
		}
		size := 0
		for _, future := range slices.Backward(all) {
			result, _ := future.Get()
			size += len(result.GetValue())
		}
		return task(r, fmt.Sprint("size ", size)).Get()
	})
	for _, k := range f.Tasks() {
		f.Finish(k, say(strings.Repeat("x", 50_000)))
	}
	if len(f.Tasks()) > 0 {
		t.Errorf("one turn has read all results")
	}
	f.wantEnd("size 5000000!", "size 5000000")
	f.wantElapsed(0)
}

func TestSlidingWindowOfTasks(t *testing.T) {
	const n = 600
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		var open []workflow.Pending
		for i := range n {
			if len(open) == 10 {
				first := workflow.First(r, fmt.Sprint("first ", i), open...)
				open = slices.Delete(open, first, first+1)
			}
			open = append(open, workflow.Task(r, fmt.Sprint(i), job, in, undoTask(fmt.Sprint(i))))
		}
		return in, workflow.All(r, open...)
	})
	f.wantEnd("in", slices.Repeat([]string{"in"}, n)...)
}

// lengthened returns a function that first makes the journal long.
func lengthened(run function, steps int) function {
	return func(r *workflow.Run, in Text) (Text, error) {
		for i := range steps {
			r.Commit(fmt.Sprint("padding ", i))
		}
		return run(r, in)
	}
}

func TestLongRunIsParkedAndContinues(t *testing.T) {
	f := started(t, lengthened(tasks("a", "b", "c"), 40))
	f.deploy(lengthened(func(r *workflow.Run, in Text) (Text, error) {
		tasks("a", "b")(r, in)
		task(r, "must not start")
		return broken(r, in)
	}, 40))
	f.run("a", "b")
	f.wantParked("panic", "must not start", "a bug")
	if stack := f.timeline().GetInfo().GetParked().GetStack(); !strings.Contains(stack, "broken") || strings.Contains(stack, "iter.") {
		t.Errorf("the stack is\n%s", stack)
	}
	f.signal(ping, "wake up")
	f.deploy(lengthened(tasks("a", "b", "c"), 40))
	f.wantEnd("c!", "a", "b", "c")
}

func TestParkedLongRunIsNotReplayedForEachInput(t *testing.T) {
	const n = 50
	run := fanOut(n, func(r *workflow.Run, name string) *workflow.Future[Text] {
		return workflow.Task(r, name, job, say("a"))
	})
	f := started(t, run)
	replays := 0
	f.deploy(func(r *workflow.Run, in Text) (Text, error) {
		replays++
		return broken(r, in)
	})
	f.RunTasks()
	f.signal(ping, "wake up")
	f.wantParked("panic", "", "a bug")
	if stack := f.timeline().GetInfo().GetParked().GetStack(); replays != 1 || stack == "" {
		t.Errorf("the function ran %d times, and its stack is %q", replays, stack)
	}
	f.deploy(run)
	f.wantEnd("in", slices.Repeat([]string{"a"}, n)...)
	f.wantElapsed(time.Second)
}

func TestRowsOfALongRoundAreDeletedOverSeveralTurns(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		if r.Round() == 2 {
			return tasks("b")(r, in)
		}
		lengthened(tasks("a"), 4500)(r, in)
		return flow.Continue(r, in)
	})
	f.Advance(0)
	f.run("a")
	f.wantSteps("b open")
	f.Restart()
	f.Advance(0)
	f.wantEntries(1)
	f.wantEnd("b!", "a", "b")
}

func TestSuspendedFunctionEndsWithItsActivation(t *testing.T) {
	ended := make(chan struct{})
	watched := false
	f := started(t, lengthened(func(r *workflow.Run, in Text) (Text, error) {
		if watched {
			defer close(ended)
		}
		r.Sleep("nap", time.Hour)
		return in, nil
	}, 40))
	watched = true
	f.signal(ping, "wake up")
	f.Restart()
	for {
		runtime.GC()
		select {
		case <-ended:
			return
		default:
		}
	}
}
