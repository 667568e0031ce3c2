package workflow_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/workflow"
)

type attributes = map[string]string

// wantFound checks that the run top is found by these attributes, or that it is not.
func (f *fixture) wantFound(want bool, filter attributes) {
	f.t.Helper()
	found := false
	for info, err := range flow.List(f.t.Context(), f, workflow.Filter{Attributes: filter}) {
		found = f.must(info, err).GetId() == top.Key
	}
	if found != want {
		f.t.Errorf("found by %.80q: %v, want %v", filter, found, want)
	}
}

func (f *fixture) wantAttributes(want attributes) {
	f.t.Helper()
	if got := f.info().GetAttributes(); !maps.Equal(got, want) {
		f.t.Errorf("the attributes are %q, want %q", got, want)
	}
	f.wantFound(true, want)
}

func TestAttributesOutliveRoundsAndTheRun(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		if r.Round() == 1 {
			r.SetAttribute("customer", "ann")
			r.SetAttribute("stage", "new")
			ping.Receive(r, "first", 0)
			r.SetAttribute("stage", "paid")
			return flow.Continue(r, in)
		}
		ping.Receive(r, "second", 0)
		r.SetAttribute("stage", "")
		ping.Receive(r, "third", 0)
		return in, nil
	})
	f.wantAttributes(attributes{"customer": "ann", "stage": "new"})
	f.signal(ping, "1")
	f.wantAttributes(attributes{"customer": "ann", "stage": "paid"})
	f.wantFound(false, attributes{"customer": "ann", "stage": "new"})
	f.signal(ping, "2", "3")
	f.wantEnd("in")
	f.wantAttributes(attributes{"customer": "ann"})
	f.wantFound(false, attributes{"stage": "paid"})
}

// The function stays at the limit, so a replay that started from the current attributes would get others.
func TestAttributesAreTheSameAfterARestart(t *testing.T) {
	const steps, kept = 30, 15
	run := func(r *workflow.Run, in Text) (Text, error) {
		if r.Round() == 1 {
			r.SetAttribute("inherited", "yes")
			return flow.Continue(r, in)
		}
		for i := range steps {
			r.SetAttribute(fmt.Sprint(i-kept), "")
			r.SetAttribute(fmt.Sprint(i), "set")
			_, _ = task(r, fmt.Sprint(i)).Get()
		}
		return in, nil
	}
	for _, restarts := range []bool{false, true} {
		f := started(t, run)
		want := attributes{"inherited": "yes"}
		for i := range steps {
			want[fmt.Sprint(i)] = "set"
			delete(want, fmt.Sprint(i-kept))
			f.wantAttributes(want)
			if restarts {
				f.Restart()
			}
			f.Finish(f.Tasks()[0], say(strings.Repeat("x", 50_000))) // soon, the function is a coroutine
		}
	}
}

func TestReleaseAddsAttributesAndParkingKeepsThem(t *testing.T) {
	release := func(broken bool) function {
		return func(r *workflow.Run, in Text) (Text, error) {
			r.SetAttribute("stage", "early")
			if broken {
				panic("broken")
			}
			_, _ = task(r, "a").Get()
			r.SetAttribute("stage", "late")
			_, _ = task(r, "b").Get()
			return task(r, "c").Get()
		}
	}
	f := started(t, tasks("a", "b", "c"))
	f.deploy(release(false))
	f.run("a")
	f.wantStatus(workflow.StatusRunning)
	f.deploy(release(true))
	f.run("b")
	f.wantStatus(workflow.StatusParked)
	f.wantAttributes(attributes{"stage": "late"})

	f = started(t, release(true))
	f.wantStatus(workflow.StatusParked)
	f.wantAttributes(attributes{"stage": "early"})
}

func TestUnusualAttributesNeverParkARun(t *testing.T) {
	long := strings.Repeat("ü", 1000)
	unusual := attributes{"long": long + "a", "binary": "\xff", "syntax": "a=b \"c\" and ? \x00\n"}
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		for name, value := range unusual {
			r.SetAttribute(name, value)
		}
		for _, name := range []string{"", "a=b", "\xff", "\n", strings.Repeat("n", 65)} {
			r.SetAttribute(name, "ignored")
		}
		for i := range 20 {
			r.SetAttribute(fmt.Sprint(i), "filler")
		}
		r.SetAttribute("0", "changed")
		return in, nil
	})
	f.wantEnd("in")
	stored := f.info().GetAttributes()
	if len(stored) != 16 || stored["12"] == "" || stored["0"] != "changed" || len(stored["long"]) > 256 {
		t.Errorf("the attributes are %q", stored)
	}
	f.wantFound(true, unusual)
	f.wantFound(true, stored)
	f.wantFound(false, attributes{"long": long + "b"})
	f.wantFound(false, attributes{"binary": "\xfe"})
}
