package sim_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

type bookingValue = *wrapperspb.Int64Value

// A booking pays, sends a mail, and expires after the minutes of its request. Its state counts the
// bookings that have not expired.
var (
	bookingBook   = actors.NewCommand[bookingValue, bookingValue]("booking", "Book")
	bookingOpen   = actors.NewQuery[bookingValue, bookingValue]("booking", "Open")
	bookingExpire = actors.NewInternalCommand[bookingValue, bookingValue]("booking", "Expire")
	bookingDone   = actors.NewInternalCommand[bookingValue, bookingValue]("booking", "Done")
	bookingPay    = actors.NewTask[bookingValue, bookingValue]("booking", "Pay")
	bookingMail   = actors.NewTask[bookingValue, bookingValue]("booking", "Mail")
)

// Requests that make the handlers of a booking fail.
const bookingFails, bookingCrashes = -1, -2

func bookings(task func(context.Context, bookingValue) (bookingValue, error)) *actors.Behavior {
	broken := func(m bookingValue) error {
		return []error{errors.New("out of order")}[-1-m.GetValue()]
	}
	return actors.Define("booking", actors.Do(bookingPay, task), actors.Do(bookingMail, task),
		actors.On(bookingBook, func(tx *actors.Tx[bookingValue], m bookingValue) (bookingValue, error) {
			if m.Value == bookingFails || m.Value == bookingCrashes {
				return nil, broken(m)
			}
			tx.State.Value++
			bookingPay.Go(tx, m, bookingDone)
			bookingMail.Go(tx, m, bookingDone)
			bookingExpire.Schedule(tx, m, actors.In(time.Duration(min(max(m.Value, 1), 600))*time.Minute))
			return tx.State, nil
		}),
		actors.On(bookingExpire, func(tx *actors.Tx[bookingValue], _ bookingValue) (bookingValue, error) {
			tx.State.Value--
			return nil, nil
		}),
		actors.On(bookingDone, func(*actors.Tx[bookingValue], bookingValue) (bookingValue, error) { return nil, nil }),
		actors.Read(bookingOpen, func(v actors.View[bookingValue], m bookingValue) (bookingValue, error) {
			if m.Value == bookingFails {
				return nil, broken(m)
			}
			return v.State, nil
		}))
}

func book(key string, minutes int64) func(scenario.Client) error {
	return func(c scenario.Client) error {
		c.Sleep(time.Second)
		_, err := bookingBook.Call(c.Context(), c, key, wrapperspb.Int64(minutes))
		return err
	}
}

func wantOpen(key string, want int64) func(scenario.Client) error {
	return func(c scenario.Client) error {
		got, err := bookingOpen.Call(c.Context(), c, key, wrapperspb.Int64(min(want, 0)))
		if err == nil && got.Value != want {
			return fmt.Errorf("%d open, want %d", got.Value, want)
		}
		return err
	}
}

// scenarioConfig returns a small cluster without faults. The real tasks fail the test.
func scenarioConfig(t *testing.T, newRun func(scenario.Env) scenario.Run) sim.Config {
	t.Helper()
	b := bookings(func(context.Context, bookingValue) (bookingValue, error) {
		t.Error("a real task ran")
		return nil, nil
	})
	return sim.Config{
		Nodes: 1, Partitions: 1, Duration: time.Second, Behaviors: []*actors.Behavior{b},
		Scenario: &scenario.Scenario{Name: "test", New: newRun},
	}
}

func TestScenarioRunsItsParts(t *testing.T) {
	paid := 0
	cfg := scenarioConfig(t, func(env scenario.Env) scenario.Run {
		return scenario.Run{
			Fakes: []scenario.Fake{scenario.Task(bookingPay, func(ctx context.Context, m bookingValue) (bookingValue, error) {
				paid++
				return m, env.Sleep(ctx, time.Second)
			})},
			Setup: book("distant", 600),
			Workloads: []scenario.Workload{
				{Name: "guests", Clients: 2, Step: book("near", 50)},
				{Name: "stuck", Step: func(scenario.Client) error { return &actors.Error{Code: actors.CodeUnavailable} }},
			},
			Invariants: []scenario.Invariant{
				{Name: "timers within the horizon fire", Check: wantOpen("near", 0)},
				{Name: "later ones don't", Check: wantOpen("distant", 1), Always: true},
			},
		}
	})
	r := sim.Run(cfg, nil)
	c := r.Coverage
	if !r.OK() || paid == 0 || c.MadeUp["booking.Mail"] == 0 || len(c.MadeUp) != 1 || c.Steps["test/guests"] == 0 {
		t.Errorf("%s; %d paid, made up %v, steps %v", r, paid, c.MadeUp, c.Steps)
	}
	if c.Invariants["timers within the horizon fire"] != 1 || c.Invariants["later ones don't"] < 2 {
		t.Errorf("checked %v", c.Invariants)
	}
	if want := []string{"no step of workload test/stuck succeeded"}; !slices.Equal(c.Missing(), want) {
		t.Errorf("missing %q, want %q", c.Missing(), want)
	}
	if again := sim.Run(cfg, nil); again.Trace != r.Trace {
		t.Error("the same seed gave another run")
	}
}

func TestScenarioFaultsFollowTheSetup(t *testing.T) {
	const setup = 20 * time.Second
	cfg := scenarioConfig(t, func(scenario.Env) scenario.Run {
		return scenario.Run{Setup: func(c scenario.Client) error { c.Sleep(setup); return nil }}
	})
	cfg.Clients, cfg.Duration, cfg.Faults.Every = 1, 3*time.Second, map[string]time.Duration{sim.FaultCrash: time.Second}
	cfg.Workload = func(*sim.Client) {}
	if r := sim.Run(cfg, nil); !r.OK() || len(r.Schedule) == 0 || r.Schedule[0].At < setup {
		t.Errorf("%s; faults %v", r, r.Schedule)
	}
}

func TestScenarioViolations(t *testing.T) {
	panics := func(scenario.Client) error { panic("oops") }
	task := func(context.Context, bookingValue) (bookingValue, error) { panic("oops") }
	load := func(step func(scenario.Client) error) []scenario.Workload {
		return []scenario.Workload{{Name: "w", Step: step}}
	}
	rule := func(check func(scenario.Client) error) []scenario.Invariant {
		return []scenario.Invariant{{Name: "rule", Check: check}}
	}
	idle := load(wantOpen("a", 0))
	for name, test := range map[string]struct {
		run  scenario.Run
		want string
	}{
		"invalid":      {scenario.Run{Invariants: rule(nil)}, `scenario test: invariant "rule" has no function`},
		"setup":        {scenario.Run{Setup: wantOpen("a", 1)}, "the setup succeeds: 0 open"},
		"step":         {scenario.Run{Workloads: load(wantOpen("a", 1))}, `workload "w": 0 open`},
		"step panics":  {scenario.Run{Workloads: load(panics)}, "scenario_run_test.go:"},
		"check panics": {scenario.Run{Workloads: idle, Invariants: rule(panics)}, "rule: panic at"},
		"fake panics": {
			scenario.Run{Workloads: idle, Setup: book("b", 1), Fakes: scenario.TasksOf(bookings(task))}, "scenario_run_test.go:",
		},
		"runtime error":   {scenario.Run{Workloads: load(book("a", bookingCrashes))}, "handlers have no runtime errors"},
		"step stays down": {scenario.Run{Workloads: load(book("a", bookingFails))}, "still fails after the faults"},
		"check stays down": {
			scenario.Run{Workloads: idle, Invariants: rule(wantOpen("a", bookingFails))}, "failed 11 times on a healthy cluster",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := sim.Run(scenarioConfig(t, func(scenario.Env) scenario.Run { return test.run }), nil)
			if r.OK() || !strings.Contains(r.Violations[0], test.want) {
				t.Errorf("got %q, want %q", r.Violations, test.want)
			}
		})
	}
}

// A process that still waits when the run ends unwinds by a panic, which is not the scenario's.
func TestScenarioMayWaitBeyondTheEnd(t *testing.T) {
	cfg := scenarioConfig(t, func(scenario.Env) scenario.Run {
		return scenario.Run{
			Workloads: []scenario.Workload{{Name: "w", Step: func(c scenario.Client) error { c.Sleep(time.Hour); return nil }}},
		}
	})
	if r := sim.Run(cfg, nil); !r.OK() {
		t.Error(r)
	}
}

func TestScenarioKeepsRuns(t *testing.T) {
	nap := workflow.New[bookingValue, bookingValue]("nap")
	status := func(id, want string) scenario.Invariant {
		return scenario.Invariant{Name: id, Check: func(c scenario.Client) error {
			info, err := nap.Status(c.Context(), c, id)
			if err == nil && info.GetStatus() != want {
				return errors.New(info.GetStatus())
			}
			return err
		}}
	}
	cfg := scenarioConfig(t, func(scenario.Env) scenario.Run {
		return scenario.Run{
			Setup: func(c scenario.Client) error {
				_, short := nap.Start(c.Context(), c, "short", wrapperspb.Int64(10))
				_, long := nap.Start(c.Context(), c, "long", wrapperspb.Int64(600))
				return errors.Join(short, long)
			},
			Workloads:  []scenario.Workload{{Name: "w", Step: func(scenario.Client) error { return nil }}},
			Invariants: []scenario.Invariant{status("short", workflow.StatusCompleted), status("long", workflow.StatusRunning)},
		}
	})
	cfg.Behaviors = []*actors.Behavior{workflow.Define(nap, func(r *workflow.Run, minutes bookingValue) (bookingValue, error) {
		r.Sleep("nap", time.Duration(minutes.Value)*time.Minute)
		return minutes, nil
	}, workflow.Retention(20*time.Minute))}
	if r := sim.Run(cfg, nil); !r.OK() {
		t.Error(r)
	}
}

func TestScenarioFailuresShrink(t *testing.T) {
	testkit.Slow(t)
	cfg := scenarioConfig(t, func(scenario.Env) scenario.Run {
		paid := map[int64]int{} // a run that shared this would fail without any request
		return scenario.Run{
			Fakes: []scenario.Fake{scenario.Task(bookingPay, func(_ context.Context, m bookingValue) (bookingValue, error) {
				paid[m.Value]++
				return m, nil
			})},
			Workloads: []scenario.Workload{{Name: "guests", Clients: 2, Step: func(c scenario.Client) error {
				if err := wantOpen("other", 0)(c); err != nil {
					return err
				}
				return book("a", 1+c.Rand().Int64N(3))(c)
			}}},
			Invariants: []scenario.Invariant{{Name: "pays once", Check: func(scenario.Client) error {
				if paid[2] > 1 {
					return errors.New("paid twice")
				}
				return nil
			}}},
		}
	})
	if _, r := sim.Shrink(cfg, nil, 60); r.OK() || r.Requests != 4 {
		t.Errorf("%s; %d requests, want two steps of two", r, r.Requests)
	}
}
