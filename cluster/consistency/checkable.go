package consistency

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

// NotCheckable returns why a [Checker] cannot check histories that hold only the requests of
// clients; empty if it can. It runs the same random requests on two actors with different
// clocks and random numbers. If their answers differ, the behavior depends on the clock or on
// random numbers; if it sends messages, sets timers or starts tasks, more than its clients'
// requests change it.
func NotCheckable(b *actors.Behavior, seed uint64) (reason string) {
	if runlist.IsWorkflow(b) {
		return "it is a workflow, whose runs change without requests of clients"
	}
	if len(b.Schedules(time.Time{})) > 0 {
		return "it declares schedules, so that not only clients change it"
	}
	const runs, requests = 20, 40
	for run := range uint64(runs) {
		rng := rand.New(rand.NewPCG(seed, run))
		one := &testActor{behavior: b, state: &ActorState{}, now: time.Unix(1_000_000_000, 1), seed: 1}
		other := &testActor{behavior: b, state: &ActorState{}, now: time.Unix(2_000_000_000, 999_999_999), seed: 2}
		for range requests {
			methods := b.Methods()
			m := methods[rng.IntN(len(methods))]
			payload, err := RandomMessage(rng, m.Request)
			if err != nil {
				return err.Error()
			}
			first, sideEffect := one.run(m, payload)
			second, _ := other.run(m, payload)
			switch {
			case sideEffect != "":
				return fmt.Sprintf("its %s %s, so that not only clients change it", m.Name, sideEffect)
			case !protocol.SameUntyped(first, second) && !protocol.SameUntyped(one.state.State, other.state.State):
				return fmt.Sprintf("its %s reads the clock or draws random numbers", m.Name)
			case !protocol.SameUntyped(first, second):
				return fmt.Sprintf("the reply of its %s depends on the clock or on random numbers", m.Name)
			}
		}
	}
	return ""
}

// testActor is one actor without a cluster.
type testActor struct {
	behavior *actors.Behavior
	state    *ActorState
	now      time.Time
	seed     uint64
}

// run runs one method and returns its outcome, and what it does besides changing the state.
func (a *testActor) run(m *actors.Method, payload []byte) (outcome []byte, sideEffect string) {
	defer func() {
		if recover() != nil {
			outcome, sideEffect = []byte("panic"), ""
		}
	}()
	a.now = a.now.Add(time.Duration(a.seed) * time.Second)
	a.seed = a.seed * 3
	id := actors.ActorID{Kind: a.behavior.Kind(), Key: "test"}
	activation, err := a.behavior.Activate(id, actors.Stored{State: a.state.State, Version: a.behavior.Version()}, a.state)
	if err != nil {
		return []byte(err.Error()), ""
	}
	run := activation.Command
	if m.Query {
		run = activation.Query
	}
	e, err := run(actors.Input{Method: m, Payload: payload, Now: a.now, Seed: a.seed})
	if protocol.Unanswered(err) != nil {
		return nil, "asks other actors"
	}
	if err != nil {
		return []byte("failed"), ""
	}
	switch {
	case len(e.Sends)+len(e.Atomic) > 0:
		return nil, "sends messages"
	case len(e.Timers) > 0:
		return nil, "sets timers"
	case len(e.Works) > 0:
		return nil, "starts tasks"
	}
	a.state.apply(e)
	outcome = append(outcome, e.Reply...)
	if e.Rejection != nil {
		outcome = append(outcome, e.Rejection.GetCode()...)
	}
	return outcome, ""
}
