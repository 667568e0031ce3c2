package sim

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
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
