package workflow_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
)

func TestThousandsOfRoundsDoNotGrow(t *testing.T) {
	const rounds = 2000
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		task(r, "a", undoTask("a")).Get()
		ping.Receive(r, "pause", time.Hour)
		if r.Round() == rounds {
			return in, nil
		}
		return flow.Continue(r, in)
	})
	size := func() (bytes, rows int) {
		stored, err := f.ReadActor(t.Context(), top)
		if err != nil {
			t.Fatal(err)
		}
		for _, bucket := range stored.GetBuckets() {
			rows += int(bucket.GetEntries())
		}
		return len(stored.GetState()), rows + len(stored.GetTimers())
	}
	var bytes, rows int
	f.After(10*time.Hour+time.Minute, func() { bytes, rows = size() })
	f.After((rounds-1)*time.Hour+time.Minute, func() {
		// The counters of rounds, steps and turns take a byte more each.
		if laterBytes, laterRows := size(); laterBytes > bytes+3 || laterRows != rows {
			t.Errorf("the run grew from %d bytes and %d rows to %d and %d", bytes, rows, laterBytes, laterRows)
		}
	})
	f.wantEnd("in", slices.Repeat([]string{"a"}, rounds)...)
	if ids := slices.Compact(slices.Sorted(slices.Values(f.ids["a"]))); len(ids) != rounds {
		t.Errorf("the tasks of %d rounds had %d IDs", rounds, len(ids))
	}
}

func TestShorterRoundLeavesNoOldSteps(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		if r.Round() == 2 {
			return tasks("a")(r, in)
		}
		tasks("x", "y", "z")(r, in)
		return flow.Continue(r, in)
	})
	f.run("x", "y", "z")
	f.Restart()
	f.wantSteps("a open")
	f.cancel()
	f.wantEnd(endCanceled, "x", "y", "z", "undo a")
}

func TestRoundEndsAfterItsOpenWork(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		name := fmt.Sprint("round ", r.Round())
		if r.Round() == 2 {
			return workflow.Call(r, "call", record, "book", say(name)).Get()
		}
		task(r, "unawaited")
		workflow.First(r, "race", workflow.Call(r, "call", record, "book", say(name)), r.Timer("now", 0))
		return flow.Continue(r, in)
	})
	f.wantEnd("round 2!", "round 1", "unawaited", "round 2")
}

func TestRoundsThatNeverWaitEnd(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		if r.Round() == 101 {
			return in, nil
		}
		return flow.Continue(r, in)
	})
	f.wantStatus(workflow.StatusRunning)
	f.wantEnd("in")
	f.wantElapsed(0)
}

func TestRoundsThatNeverWaitCanBeCanceled(t *testing.T) {
	f := started(t, flow.Continue)
	if info := f.cancel(); info.GetStatus() != workflow.StatusCanceled {
		t.Errorf("the run is %s in round %d", info.GetStatus(), info.GetRound())
	}
}

func TestDeadlineCoversAllRounds(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		r.Sleep("nap", 5*time.Hour)
		return flow.Continue(r, in)
	}, workflow.Deadline(day))
	f.wantEnd(endTimedOut)
	f.wantElapsed(day)
}

func TestNextRoundHasTheCurrentVersion(t *testing.T) {
	version := func(name string) function {
		return func(r *workflow.Run, in Text) (Text, error) {
			task(r, name).Get()
			if r.Round() == 3 {
				return in, nil
			}
			return flow.Continue(r, in)
		}
	}
	f := started(t, version("v1"))
	f.deploy(version("v2"), workflow.Version(2), workflow.KeepVersion(1, version("v1")))
	f.run("v1")
	f.deploy(version("v1"), workflow.KeepVersion(2, version("v2")))
	f.wantEnd("in", "v1", "v2", "v1")
}
