package sim

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

var (
	agendaFill = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("agenda", "Fill")
	agendaNext = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("agenda", "Next")
	agendaLeft = actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("agenda", "Left")
)

type countTx = *actors.Tx[*counterpb.Count]

func readCount(v actors.View[*counterpb.Count], _ *counterpb.GetRequest) (*counterpb.Count, error) {
	return v.State, nil
}

// agenda has several entries for the same moment and one timer, which its own turn sets again for
// that moment. Only that turn can set the timer while entries are left, so a lost timer stays lost.
func agenda() *actors.Behavior {
	return actors.Define("agenda",
		actors.On(agendaFill, func(tx countTx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			if tx.State.GetValue() == 0 {
				tx.State.Value = m.GetDelta()
				agendaNext.Schedule(tx, m, actors.In(100*time.Millisecond), actors.Named("first"))
			}
			return tx.State, nil
		}),
		actors.On(agendaNext, func(tx countTx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value--
			if tx.State.GetValue() > 0 {
				agendaNext.Schedule(tx, m, actors.At(tx.Due()), actors.Named("first"))
			}
			return nil, nil
		}),
		actors.Read(agendaLeft, readCount),
	)
}

func agendasTrial() trial {
	return trial{
		name: "agendas", behaviors: func() []*actors.Behavior { return []*actors.Behavior{agenda()} },
		clients: []func(c *Client){filling}, finally: finals{"agendas are empty": agendasEmpty},
	}
}

func filling(c *Client) {
	for ; c.Running(); c.Sleep(virtual.Between(c.rng, 0, time.Second)) {
		// The history records the outcome.
		_, _ = agendaFill.Call(c.Context(), c, c.Pick("agenda", 12).Key, &counterpb.AddRequest{Delta: 1 + c.rng.Int64N(10)})
	}
}

func agendasEmpty(w *World) func(c *Client) error {
	return func(c *Client) error {
		for _, key := range w.actorsOf("agenda") {
			left, err := agendaLeft.Call(c.Context(), c, key, &counterpb.GetRequest{})
			if err != nil {
				return fmt.Errorf("agenda %s: %w", key, err)
			}
			if left.GetValue() != 0 {
				return fmt.Errorf("agenda %s has %d entries left", key, left.GetValue())
			}
		}
		return nil
	}
}

// stageAgendas works through agendas on nodes so slow that commits and ticks arrive together. No
// master changes, because a new one would find the timers in the rows.
func stageAgendas(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: []*actors.Behavior{agenda()}}, func(w *World) {
		w.Finally("agendas are empty", agendasEmpty(w))
		w.Sleep(5 * time.Second)
		for i := range w.Nodes() {
			w.Slow(i, 200, 5)
		}
		c := w.Client()
		c.Typical()
		for i := range 12 {
			if _, err := agendaFill.Call(c.Context(), c, fmt.Sprint(i), &counterpb.AddRequest{Delta: 30}); err != nil {
				w.Fail("fill agenda %d: %v", i, err)
			}
		}
		w.Settle()
	}
}
