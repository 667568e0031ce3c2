package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

var (
	routineRun   = actors.NewInternalCommand[*trialpb.SetRequest, *trialpb.Nothing]("routine", "Run")
	routineTouch = actors.NewCommand[*trialpb.SetRequest, *trialpb.SetReply]("routine", "Touch")
)

// routine counts the runs of its declared schedules, and the calls of clients.
func routine(schedules ...actors.Option) *actors.Behavior {
	count := func(tx alarmTx, m *trialpb.SetRequest) error {
		tx.State.Generations++
		switch m.GetThen() {
		case "reject":
			return actors.Reject("hush", "not now")
		case "delete":
			tx.Delete()
		}
		return nil
	}
	return actors.Define("routine", append(schedules,
		actors.On(routineRun, func(tx alarmTx, m *trialpb.SetRequest) (*trialpb.Nothing, error) { return nil, count(tx, m) }),
		actors.On(routineTouch, func(tx alarmTx, m *trialpb.SetRequest) (*trialpb.SetReply, error) {
			return &trialpb.SetReply{Generation: tx.State.GetGenerations()}, count(tx, m)
		}),
	)...)
}

// routines is one of two releases. Of the schedules of the first, the second keeps one, changes the
// message of one and the times of another, and moves one to another actor.
func routines(release uint32) []*actors.Behavior {
	all := actors.OnDowntime(actors.All)
	period := time.Duration(1+release) * time.Second
	return []*actors.Behavior{routine(
		actors.Schedule(routineRun, "a0", &trialpb.SetRequest{}, actors.Every(3*time.Second), all),
		actors.Schedule(routineRun, "a0", &trialpb.SetRequest{InMs: release},
			actors.Cron("*/4 * * * * *", "Asia/Kathmandu"), actors.Named("cron")),
		actors.Schedule(routineRun, "a1", &trialpb.SetRequest{Then: "delete"}, actors.Every(period), actors.OnDowntime(actors.AtMost(3))),
		actors.Schedule(routineRun, fmt.Sprint("a", 1+release), &trialpb.SetRequest{Then: "reject"}, actors.Every(2*time.Second)),
	)}
}

// declaredTrial restarts nodes with both releases in turn, while clients call and delete the actors.
// The audit of the log checks the runs.
func declaredTrial() trial {
	return trial{
		name: "declared", behaviors: func() []*actors.Behavior { return routines(1) },
		clientsOf: func(w *World) []func(c *Client) { return []func(c *Client){w.switchingRoutines, touching, touching} },
		then: func(w *World) {
			w.faults.Stop()
			w.restartWith(routines(1))
		},
		states: []string{committed.ProbeRedeclared, committed.ProbeOutlasted, committed.ProbeFiredLater, committed.ProbeMissed},
	}
}

func (w *World) switchingRoutines(c *Client) {
	for release := uint32(2); !w.faults.Over(); release = 3 - release {
		for _, node := range c.rng.Perm(len(w.fleet.Hosts)) {
			c.Sleep(virtual.Between(c.rng, time.Second, 5*time.Second))
			if !w.faults.Over() && w.Running(node) {
				w.deploy(routines(release))
				w.Crash(node)
				w.Start(node)
			}
		}
	}
}

func touching(c *Client) {
	for ; c.Running(); c.Think() {
		m := &trialpb.SetRequest{Then: []string{"", "", "", "delete"}[c.rng.IntN(4)]}
		_, _ = routineTouch.Call(c.Context(), c, c.Pick("routine", 4).Key, m) // the history has the result
	}
}

// declarations returns the changes that masters made to the schedules of an actor: the period after
// each, or 0 for a removal.
func (w *World) declarations(id actors.ActorID) (periods []time.Duration) {
	for _, turn := range w.committed.Turns()[id] {
		if turn.Message.GetMethod() == protocol.ScheduleMethod {
			periods = append(periods, time.Duration(turn.Message.GetTimers()[0].GetTimer().GetEvery()))
		}
	}
	return periods
}

// A release that adds, changes or removes a schedule takes effect once, when the last node of the
// earlier one is gone, however often the mastership moves before.
func TestDeclaredScheduleInRollingUpgrade(t *testing.T) {
	testkit.Slow(t)
	id := actors.ActorID{Kind: "routine", Key: "a0"}
	every := func(period time.Duration) []*actors.Behavior {
		return []*actors.Behavior{alarm(), routine(actors.Schedule(routineRun, id.Key, &trialpb.SetRequest{}, actors.Every(period)))}
	}
	unscheduled := []*actors.Behavior{alarm(), routine()}
	withoutKind := []*actors.Behavior{alarm()}
	Test(t, Config{Seed: 1, Nodes: 3, Partitions: 1, Behaviors: unscheduled}, func(w *World) {
		w.Sleep(5 * time.Second) // all nodes have started
		restart := func(node int, program []*actors.Behavior) {
			w.deploy(program)
			w.Crash(node)
			w.Sleep(3 * time.Second) // another node takes over
			w.Start(node)
			w.Sleep(8 * time.Second)
		}
		var want []time.Duration
		expect := func(when string) {
			if got := w.declarations(id); !slices.Equal(got, want) {
				w.Fail("%s: the schedule had the periods %v, want %v", when, got, want)
			}
		}
		for _, release := range []struct {
			name    string
			program []*actors.Behavior
			period  time.Duration
		}{
			{"added", every(time.Second), time.Second},
			{"changed", every(2 * time.Second), 2 * time.Second},
			{"rolled back", every(time.Second), time.Second},
			{"removed", unscheduled, 0},
			{"added again", every(time.Second), time.Second},
			{"kind removed", withoutKind, 0},
		} {
			for _, node := range []int{0, 1, 0, 1} {
				restart(node, release.program)
			}
			expect(release.name + " on two nodes")
			restart(2, release.program)
			want = append(want, release.period)
			expect(release.name)
		}

		// The only node with the kind becomes the master. Its schedule waits while it is down.
		restart(1, every(time.Second))
		restart(1, every(time.Second))
		want = append(want, time.Second)
		expect("one node has the kind")
		before := len(w.committed.Turns()[id])
		w.Sleep(5 * time.Second)
		if len(w.committed.Turns()[id]) == before {
			w.Fail("the schedule does not run")
		}
		restart(0, every(time.Second))
		restart(2, every(time.Second))
	})
}

// Declared schedules continue in the groups that a split creates.
func TestDeclaredSchedulesInSplit(t *testing.T) {
	testkit.Slow(t)
	cfg, split := stageCalmSplit(1)
	var schedules []actors.Option
	for i := range 12 {
		schedules = append(schedules, actors.Schedule(routineRun, fmt.Sprint("a", i),
			&trialpb.SetRequest{}, actors.Every(time.Second), actors.OnDowntime(actors.All)))
	}
	cfg.Behaviors = append(cfg.Behaviors, routine(schedules...))
	Test(t, cfg, func(w *World) {
		split(w)
		w.Sleep(3 * time.Second)
		for i := range schedules {
			if got := w.declarations(actors.ActorID{Kind: "routine", Key: fmt.Sprint("a", i)}); len(got) != 1 {
				w.Fail("the schedule of routine/a%d was set %d times, want once", i, len(got))
			}
		}
	})
}

// The generated requests and the checks of a simulation need no help with declared schedules.
func TestDeclaredSchedulesWithGeneratedRequests(t *testing.T) {
	testkit.Slow(t)
	r := Test(t, Config{Seed: 1, Behaviors: routines(1), Duration: 15 * time.Second}, nil)
	if r.Probes[committed.ProbePeriodic] == 0 {
		t.Error("no schedule ran")
	}
}
