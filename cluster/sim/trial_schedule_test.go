package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	calendarSet = actors.NewCommand[*trialpb.SetRequest, *trialpb.SetReply]("calendar", "Set")
	calendarRun = actors.NewCommand[*trialpb.SetRequest, *trialpb.Nothing]("calendar", "Run")
)

func schedulesTrial() trial {
	return trial{
		name: "schedules", behaviors: func() []*actors.Behavior { return []*actors.Behavior{calendar()} },
		clients: []func(c *Client){scheduling}, states: []string{committed.ProbeFiredLater, committed.ProbeMissed},
	}
}

// calendar sets schedules. The audit of the log checks their runs. Its state is the time of the
// last run, which the model of histories must recognize as a reading of the clock.
func calendar() *actors.Behavior {
	set := func(tx alarmTx, m *trialpb.SetRequest) {
		when := actors.Cron(m.GetName(), "Asia/Kathmandu")
		if m.GetEveryMs() > 0 {
			when = actors.Every(time.Duration(m.GetEveryMs()) * time.Millisecond)
		}
		policy := []actors.DowntimePolicy{actors.FireOnce, actors.Skip, actors.All, actors.AtMost(1), actors.AtMost(3)}[m.GetPolicy()%5]
		calendarRun.Schedule(tx, m, when, actors.OnDowntime(policy), actors.Named("run"))
	}
	return actors.Define("calendar",
		actors.On(calendarSet, func(tx alarmTx, m *trialpb.SetRequest) (*trialpb.SetReply, error) {
			set(tx, m)
			return &trialpb.SetReply{Generation: tx.State.GetGenerations()}, nil
		}),
		actors.On(calendarRun, func(tx alarmTx, m *trialpb.SetRequest) (*trialpb.Nothing, error) {
			tx.State.Generations = uint64(tx.Due().Unix())
			switch m.GetThen() {
			case "reject":
				return nil, actors.Reject("hush", "not now")
			case "again":
				set(tx, m)
			case "cancel":
				tx.Cancel("run")
			}
			return &trialpb.Nothing{}, nil
		}),
	)
}

// scheduling is a client that sets and replaces schedules.
func scheduling(c *Client) {
	for c.Running() {
		m := &trialpb.SetRequest{Name: fmt.Sprintf("*/%d * * * * *", 2+c.rng.IntN(6)), Policy: c.rng.Uint32N(5)}
		switch c.rng.IntN(4) {
		case 0:
			m.EveryMs = 2000 + c.rng.Uint32N(2000)
		case 1:
			m.Then = []string{"reject", "again", "cancel"}[c.rng.IntN(3)]
		}
		_, _ = calendarSet.Call(c.Context(), c, c.Pick("calendar", 16).Key, m) // the history has the result
		c.Sleep(4 * time.Second)
	}
}

// Each turn of a sweeper sets the same schedule. Its state lists the runs that did not follow the previous one.
func TestScheduleThatIsSetAgainLosesNoRun(t *testing.T) {
	testkit.Slow(t)
	const period = 5 * time.Second
	touch := actors.NewCommand[*trialpb.Nothing, *trialpb.Nothing]("sweeper", "Touch")
	sweep := actors.NewInternalCommand[*trialpb.Nothing, *trialpb.Nothing]("sweeper", "Sweep")
	runs := actors.NewQuery[*trialpb.Nothing, *trialpb.Alarm]("sweeper", "Runs")
	ensure := func(tx alarmTx, _ *trialpb.Nothing) (*trialpb.Nothing, error) {
		if due := tx.Due(); !due.IsZero() {
			last := time.Unix(0, int64(tx.State.GetGenerations()))
			if tx.State.GetGenerations() != 0 && due.Sub(last) != period {
				tx.State.Faults = append(tx.State.Faults, fmt.Sprintf("%v follows %v", due, last))
			}
			tx.State.Generations = uint64(due.UnixNano())
		}
		next := actors.At(tx.Now().Truncate(period).Add(period))
		options := []actors.SendOption{actors.Cron("*/5 * * * * *", "UTC")}
		if tx.Actor().Key == "every" {
			options = []actors.SendOption{actors.Every(period), next}
		}
		sweep.Schedule(tx, nil, append(options, actors.Named("sweep"), actors.OnDowntime(actors.All))...)
		return nil, nil
	}
	keys := []string{"cron", "every"}
	sweepers := trial{
		behaviors: func() []*actors.Behavior {
			return []*actors.Behavior{actors.Define("sweeper", actors.On(touch, ensure), actors.On(sweep, ensure),
				actors.Read(runs, func(v actors.View[*trialpb.Alarm], _ *trialpb.Nothing) (*trialpb.Alarm, error) { return v.State, nil }))}
		},
		clients: []func(*Client){func(c *Client) {
			for ; c.Running(); c.Sleep(500 * time.Millisecond) {
				_, _ = touch.Call(c.Context(), c, keys[c.rng.IntN(len(keys))], nil) // the history has the result
			}
		}},
		finally: finals{"no run is lost": func(*World) func(*Client) error {
			return func(c *Client) error {
				for _, key := range keys {
					s, err := runs.Call(c.Context(), c, key, nil)
					if err != nil {
						return err
					}
					if s.GetGenerations() == 0 || len(s.GetFaults()) > 0 {
						return fmt.Errorf("%s has never run, or has lost runs: %q", key, s.GetFaults())
					}
				}
				return nil
			}
		}},
	}
	for _, seed := range seeds(t, 1) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) { Test(t, sweepers.config(seed), sweepers.body) })
	}
}
