package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	sleeperArm  = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("sleeper", "Arm")
	sleeperWake = actors.NewCommand[*counterpb.GetRequest, *counterpb.Count]("sleeper", "Wake")
	sleeperNote = actors.NewCommand[*counterpb.GetRequest, *counterpb.Count]("sleeper", "Note")
	sleeperGet  = actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("sleeper", "Get")
)

const (
	// Each of the sleepers has sleeperTimers timers, which may all fire at a time.
	sleepers, sleeperTimers = 128, 16
	// starvedStep is the time of a step on a node with a few percent of a core.
	starvedStep = 500 * time.Microsecond
)

// sleeper sets timers for some milliseconds ahead. Each of them sends a note to another actor, which counts it.
func sleeper() *actors.Behavior {
	type tx = *actors.Tx[*counterpb.Counter]
	return actors.Define("sleeper",
		actors.On(sleeperArm, func(tx tx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			in := actors.In(time.Duration(m.GetDelta()) * time.Millisecond)
			for i := range sleeperTimers {
				sleeperWake.Schedule(tx, &counterpb.GetRequest{}, in, actors.Named(fmt.Sprint(i)))
			}
			return &counterpb.Count{}, nil
		}),
		actors.On(sleeperWake, func(tx tx, m *counterpb.GetRequest) (*counterpb.Count, error) {
			sleeperNote.Send(tx, "notes-"+tx.Actor().Key, m)
			return &counterpb.Count{}, nil
		}),
		actors.On(sleeperNote, func(tx tx, _ *counterpb.GetRequest) (*counterpb.Count, error) {
			tx.State.Value++
			return &counterpb.Count{}, nil
		}),
		actors.Read(sleeperGet, func(v actors.View[*counterpb.Counter], _ *counterpb.GetRequest) (*counterpb.Count, error) {
			return &counterpb.Count{Value: v.State.GetValue()}, nil
		}),
	)
}

// stageBacklog lets thousands of timers become due at once on nodes that are short of CPU time.
func stageBacklog(seed uint64) (Config, func(w *World)) {
	cfg := Config{Seed: seed, SeparateLogs: seed%2 == 0, Behaviors: []*actors.Behavior{sleeper(), counter.Behavior()}, OpsMax: 1 << 30}
	return cfg, func(w *World) {
		w.Sleep(8 * time.Second)
		c := w.Client()
		due := w.Now() + 5*time.Second
		c.Typical()
		for i := range sleepers {
			in := &counterpb.AddRequest{Delta: (due - w.Now()).Milliseconds()}
			if _, err := sleeperArm.Call(c.Context(), c, fmt.Sprint(i), in); err != nil {
				w.Fail("set the timers of sleeper %d: %v", i, err)
			}
		}
		for _, h := range w.fleet.Hosts {
			h.StepTime = starvedStep
		}
		w.Sleep(due - w.Now())
		masterships := len(w.fleet.Ring.Masters.List)
		for done := 0; done < sleepers && w.Now() < due+time.Minute; w.Sleep(100 * time.Millisecond) {
			asked := w.Now()
			addOne(c, fmt.Sprint("bystander", asked%8))
			if w.Now()-asked > 2*time.Second {
				w.Fail("a call to another actor took %v during a backlog", w.Now()-asked)
			}
			for ; done < sleepers; done++ {
				n, _ := sleeperGet.Call(c.Context(), c, fmt.Sprint("notes-", done), &counterpb.GetRequest{})
				if n.GetValue() != sleeperTimers {
					break
				}
			}
			if n := len(w.fleet.Ring.Masters.List) - masterships; n > 0 {
				w.Fail("a backlog gave %d partitions a new master", n)
			}
		}
		if w.Now() >= due+time.Minute {
			w.Fail("the backlog has not drained within a minute")
		}
		for _, h := range w.fleet.Hosts {
			h.StepTime = 0
		}
		w.Settle()
	}
}

func TestBacklogOnStarvedNodes(t *testing.T) {
	for _, seed := range seeds(t, 2) {
		cfg, body := stageBacklog(seed)
		Test(t, cfg, body)
	}
}

// On a starved node the steady clock runs ahead of the wall clock, so every read of a partition's time shows in
// the trace. The defect makes the passes long.
func TestBacklogRepeats(t *testing.T) {
	testkit.Slow(t)
	cfg, body := stageBacklog(4)
	cfg.Plant, cfg.failFast = []string{"backlog-unthrottled"}, true
	first := Run(cfg, body)
	for range 5 {
		if next := Run(cfg, body); next.Trace != first.Trace {
			t.Fatalf("%d events with hash %016x, then %d with %016x", first.Events, first.Trace, next.Events, next.Trace)
		}
	}
}
