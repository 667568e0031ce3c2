package sim

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/launch"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

var (
	clerkWork  = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("clerk", "Work")
	clerkPlan  = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("clerk", "Plan")
	clerkOrder = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("clerk", "Order")
	clerkDone  = actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("clerk", "Done")
)

// A turn of a clerk takes at most a fifth of its time limit, and a burst at least twice the limit.
const (
	clerkTurn  = 200 * time.Millisecond
	clerkLimit = time.Second
	clerkBurst = 20
)

// clerk counts its turns of Work. Plan causes many at once with timers, Order with sends to another
// clerk.
func clerk() *actors.Behavior {
	return actors.Define("clerk", actors.TurnLimit(clerkLimit),
		actors.On(clerkWork, func(tx countTx, _ *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value++
			return tx.State, nil
		}),
		actors.On(clerkPlan, func(tx countTx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			for range m.GetDelta() {
				clerkWork.Schedule(tx, m, actors.In(time.Second))
			}
			return nil, nil
		}),
		actors.On(clerkOrder, func(tx countTx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			for range m.GetDelta() {
				clerkWork.Send(tx, "for-"+tx.Actor().Key, m)
			}
			return nil, nil
		}),
		actors.Read(clerkDone, readCount),
	)
}

func queuesTrial() trial {
	return trial{
		name: "queues", behaviors: func() []*actors.Behavior { return []*actors.Behavior{clerk()} },
		clientsOf: func(w *World) []func(c *Client) {
			return []func(c *Client){w.burdening}
		},
		states: []string{launch.ProbeSlowTurn},
	}
}

// burdening is a client that gives slow clerks single turns and bursts of them.
func (w *World) burdening(c *Client) {
	if !w.faults.Over() {
		w.SlowHandlers("clerk", clerkTurn)
	}
	for ; c.Running(); c.Sleep(virtual.Between(c.rng, 0, 500*time.Millisecond)) {
		// The history records the outcomes.
		key := c.Pick("clerk", 6).Key
		burst := &counterpb.AddRequest{Delta: clerkBurst}
		switch n := c.rng.IntN(30); {
		case n == 0:
			_, _ = clerkPlan.Call(c.Context(), c, key, burst)
		case n == 1:
			_, _ = clerkOrder.Call(c.Context(), c, key, burst)
		case n < 10:
			_, _ = clerkDone.Call(c.Context(), c, key, &counterpb.GetRequest{})
		default:
			_, _ = clerkWork.Call(c.Context(), c, key, burst)
		}
	}
}

// stageQueues queues slow turns at three actors, by timers, sends and calls. Each queue must drain at
// the speed of its handler, its first callers must not wait for its last ones, and other actors
// must not wait at all.
func stageQueues(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Partitions: 1, Behaviors: []*actors.Behavior{clerk(), counter.Behavior()}}, func(w *World) {
		w.Sleep(5 * time.Second)
		w.SlowHandlers("clerk", clerkTurn)
		c := w.Client()
		burst := &counterpb.AddRequest{Delta: clerkBurst}
		began := w.Now()
		c.Typical()
		var answered []time.Duration
		for range clerkBurst {
			w.Go(func(c *Client) {
				c.Typical()
				if _, err := clerkWork.Call(c.Context(), c, "called", burst); err != nil {
					w.Fail("a call in a long queue: %v", err)
				}
				answered = append(answered, w.Now()-began)
			})
		}
		// The counts below show the outcomes.
		_, _ = clerkPlan.Call(c.Context(), c, "planned", burst)
		_, _ = clerkOrder.Call(c.Context(), c, "boss", burst)
		for deadline := began + 2*clerkBurst*clerkTurn; w.Now() < deadline; w.Sleep(clerkTurn) {
			asked := w.Now()
			addOne(c, "bystander")
			if w.Now()-asked > clerkTurn/2 {
				w.Fail("a call to another actor took %v", w.Now()-asked)
			}
		}
		for _, key := range []string{"called", "planned", "for-boss"} {
			if done, err := clerkDone.Call(c.Context(), c, key, &counterpb.GetRequest{}); done.GetValue() != clerkBurst {
				w.Fail("clerk/%s has run %d of %d turns: %v", key, done.GetValue(), clerkBurst, err)
			}
		}
		if len(answered) < clerkBurst || answered[2] > 4*clerkTurn {
			w.Fail("the callers got their replies after %v", answered)
		}
	}
}
