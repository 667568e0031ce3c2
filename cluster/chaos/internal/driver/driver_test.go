package driver

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// cluster answers each call after a moment. The actor "down" is unavailable.
type cluster struct{ actors.Directory }

func (cluster) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	if err := sched.Sleep(ctx, 10*time.Millisecond); err != nil || inv.Actor.Key == "down" {
		return nil, &actors.Error{Code: actors.CodeUnavailable}
	}
	return nil, nil
}

func call(c actors.Client, key string) error {
	_, err := c.Invoke(context.Background(), actors.Invocation{Actor: actors.ActorID{Kind: "order", Key: key}})
	return err
}

// play runs a scenario in virtual time, and describes its outcome.
func play(t *testing.T, run scenario.Run, settled bool) (outcome string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		d, err := New(Config{
			Scenario: &scenario.Scenario{Name: "s", New: func(scenario.Env) scenario.Run { return run }}, Clock: &Clock{},
			Actors:    func() []actors.ActorID { return nil },
			Directory: func(int) actors.Directory { return cluster{} }, Thinking: 100 * time.Millisecond, Patience: time.Second,
		})
		if err != nil {
			t.Fatal(err)
		}
		wait := func() { _ = sched.Sleep(t.Context(), 5*time.Second) }
		d.SetUp()
		wait()
		steps := d.Start()
		wait()
		d.Recovering(time.Second)
		wait()
		d.Stop()
		steps.Dismiss()
		wait()
		if !steps.Done() {
			t.Error("a step has not ended")
		}
		d.Check(settled, "")
		wait()
		d.Close()
		r := coverage.New()
		failures, noVerdict := d.Outcome(r)
		outcome = fmt.Sprint(failures, r.Checked(), " ", noVerdict)
	})
	return outcome
}

func TestOutcomes(t *testing.T) {
	type check = func(scenario.Client) error
	step := func(f check) scenario.Run {
		return scenario.Run{Workloads: []scenario.Workload{{Name: "w", Clients: 3, Step: f}}}
	}
	final := func(f check) scenario.Run {
		return scenario.Run{Invariants: []scenario.Invariant{{Name: "i", Check: f}}}
	}
	// first fails n times with err.
	first := func(n int, err error) check {
		return func(scenario.Client) error {
			n--
			if n >= 0 {
				return err
			}
			return nil
		}
	}
	down := func(c scenario.Client) error { return call(c, "down") }
	unavailable := &actors.Error{Code: actors.CodeUnavailable}
	wrong := errors.New("o1 is wrong")
	for name, test := range map[string]struct {
		run       scenario.Run
		unsettled bool
		want      string
	}{
		"steps recover": {run: step(first(5, unavailable)), want: "[] [] "},
		"steps never do": {
			run: step(down), want: `[{workload "w" a call still fails after the faults have ended: unavailable [order/down]}]`,
		},
		"a step panics": {run: step(func(scenario.Client) error { panic("oh") }), want: "driver_test.go:"},
		"a step never ends": {want: "[] [] ", run: step(func(c scenario.Client) error {
			for {
				c.Sleep(time.Hour)
			}
		})},
		"the setup fails":       {run: scenario.Run{Setup: first(1, wrong)}, want: "{the setup o1 is wrong []}"},
		"the setup times out":   {run: scenario.Run{Setup: down}, want: "[] [] the cluster did not answer during the setup"},
		"a check is retried":    {run: final(first(2, unavailable)), want: "[] [i] "},
		"a check never answers": {run: final(down), want: `[{invariant "i" a call still fails`},
		"an error names an actor": {want: "o1 is wrong [order/o1]}] []", run: final(func(c scenario.Client) error {
			return errors.Join(call(c, "o1"), call(c, "o"), call(c, "o2"), wrong)
		})},
		"an error involves one": {run: final(first(1, scenario.Involving(wrong, actors.ActorID{Kind: "a", Key: "b"}))), want: "[a/b]"},
		"work may be pending":   {run: final(first(1000, wrong)), unsettled: true, want: `[] [] invariant "i" fails (o1 is wrong), but`},
		"a rule breaks briefly": {
			run:  scenario.Run{Invariants: []scenario.Invariant{{Name: "i", Always: true, Check: first(1, wrong)}}},
			want: `[{invariant "i" o1 is wrong []}] [] `,
		},
		"nodes refuse callers": {
			run: step(func(c scenario.Client) error { return call(c.As(actors.Caller{Name: "ann"}), "o1") }), want: "[] [] Client.As needs",
		},
	} {
		if got := play(t, test.run, !test.unsettled); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// The race detector checks that the steps take turns.
func TestStepsOverlapOnlyInWaits(t *testing.T) {
	waiting, most := 0, 0
	play(t, scenario.Run{Workloads: []scenario.Workload{{Name: "w", Clients: 3, Step: func(c scenario.Client) error {
		waiting++
		defer func() { waiting-- }()
		most = max(most, waiting)
		return call(c, "o1")
	}}}}, true)
	if most != 3 {
		t.Errorf("at most %d of 3 steps were under way", most)
	}
}

func TestSleepEndsAfterTheNodesHaveFollowedAJump(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Clock{}
		began := time.Now()
		time.AfterFunc(time.Second, func() { c.Advance(time.Hour, 2*time.Second) })
		_ = c.Sleep(t.Context(), time.Hour)
		if time.Since(began) != 3*time.Second {
			t.Errorf("the sleep took %v of virtual time, want 3s", time.Since(began))
		}
	})
}
