package sim

import (
	"errors"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
)

func listenerCommand(kind, name string) actors.Command[deal, purse] {
	return actors.NewCommand[deal, purse](kind, name)
}

// listener returns a kind that counts the rumors that it hears. It fails on those with the effect "fail".
func listener(kind string) *actors.Behavior {
	hear := actors.NewInternalCommand[deal, purse](kind, "Hear")
	return actors.Define(kind,
		actors.On(listenerCommand(kind, "Join"), func(tx purseTx, _ deal) (purse, error) {
			rumors.For("0").Subscribe(tx, hear)
			return nil, nil
		}),
		actors.On(listenerCommand(kind, "Tell"), func(tx purseTx, m deal) (purse, error) {
			for range m.GetAmount() {
				rumors.For("0").Publish(tx, m)
			}
			return tx.State, nil
		}),
		actors.On(hear, func(tx purseTx, m deal) (purse, error) {
			if m.GetEffect() == "fail" {
				return nil, errors.New("it fails")
			}
			tx.State.Deals++
			return nil, rejectSome(m.GetNumber())
		}),
	)
}

// addSnail adds a subscriber to the circle whose turns outlast a recall.
func addSnail(w *World) {
	c := w.Client()
	_, _ = listenerCommand("snail", "Join").Call(c.Context(), c, "a", nil) // the history records the outcome
	w.SlowHandlers("snail", 1500*time.Millisecond)
}

// withListeners runs a body with a hare and a snail that share a stream, whose widest window has 64 sends. tell publishes
// some rumors, and returns how many its kind's actor has heard.
func withListeners(t *testing.T, body func(w *World, tell func(kind string, m deal) uint64)) {
	t.Helper()
	cfg := Config{Seed: 1, Nodes: 1, Partitions: 1, Behaviors: []*actors.Behavior{listener("hare"), listener("snail")}, brief: true}
	cfg.Limits.SendWindow = 4
	Test(t, cfg, func(w *World) {
		w.Sleep(3 * time.Second)
		c := w.Client()
		c.Typical()
		c.Patience(time.Minute)
		call := func(kind, method string, m deal) uint64 {
			state, err := listenerCommand(kind, method).Call(c.Context(), c, "a", m)
			if err != nil {
				t.Errorf("%s of the %s: %v", method, kind, err)
			}
			return state.GetDeals()
		}
		call("hare", "Join", nil)
		call("snail", "Join", nil)
		body(w, func(kind string, m deal) uint64 { return call(kind, "Tell", m) })
	})
}

// Each of the snail's messages is recalled while its handler runs. Without the result of that run, the snail would never advance.
func TestSlowSubscriberAdvancesAndDelaysNoOther(t *testing.T) {
	withListeners(t, func(w *World, tell func(string, deal) uint64) {
		w.SlowHandlers("snail", 8*time.Second)
		const perSecond = 20
		for second := range uint64(32) {
			if heard := tell("hare", &trialpb.Deal{Amount: perSecond}); heard != second*perSecond {
				t.Errorf("after %d s, the hare has heard %d messages", second, heard)
			}
			w.Sleep(time.Second)
		}
		if heard := tell("snail", nil); heard < 4 {
			t.Errorf("the snail has heard only %d messages", heard)
		}
	})
}

// By the deletion, the pause between two attempts is much longer than the time that the test allows.
func TestDeletionEndsTheFailingMessageOfASubscriber(t *testing.T) {
	withListeners(t, func(w *World, tell func(string, deal) uint64) {
		tell("hare", &trialpb.Deal{Amount: 1, Effect: "fail"})
		w.Sleep(2 * time.Minute)
		c := w.Client()
		c.Typical()
		for _, kind := range []string{"hare", "snail"} {
			if err := c.Delete(actors.ActorID{Kind: kind, Key: "a"}); err != nil {
				t.Error(err)
			}
		}
		w.Sleep(2 * time.Second)
		if open := w.committed.OpenWork(); len(open) > 0 {
			t.Errorf("this work is still open: %v", open)
		}
	})
}
