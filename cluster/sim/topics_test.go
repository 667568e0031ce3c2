package sim

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/messages"
)

func listenerCommand(kind, name string) actors.Command[deal, purse] {
	return actors.NewCommand[deal, purse](kind, name)
}

// listener returns a kind that counts the rumors that it hears. Until its cure, a snail fails or panics if their effect says so.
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
		actors.On(listenerCommand(kind, "Cure"), func(tx purseTx, _ deal) (purse, error) {
			tx.State.Balance = 1
			return nil, nil
		}),
		actors.On(hear, func(tx purseTx, m deal) (purse, error) {
			sick := kind == "snail" && tx.State.GetBalance() == 0
			if sick && m.GetEffect() == "fail" {
				return nil, errors.New("it fails")
			}
			if sick && m.GetEffect() == "panic" {
				panic("it panics")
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

// withListeners runs a body with a hare and a snail that share a stream with a Limits.SendWindow. tell publishes
// some rumors, and returns how many its kind's actor has heard.
func withListeners(t *testing.T, window int, body func(w *World, tell func(kind string, m deal) uint64)) {
	t.Helper()
	cfg := Config{Seed: 1, Nodes: 1, Partitions: 1, Behaviors: []*actors.Behavior{listener("hare"), listener("snail")}, brief: true}
	cfg.Limits.SendWindow = window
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
	withListeners(t, 4, func(w *World, tell func(string, deal) uint64) {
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
	withListeners(t, 4, func(w *World, tell func(string, deal) uint64) {
		tell("hare", &trialpb.Deal{Amount: 1, Effect: "fail"})
		w.Sleep(2 * time.Minute)
		c := w.Client()
		c.Typical()
		if err := c.Delete(actors.ActorID{Kind: "snail", Key: "a"}); err != nil {
			t.Error(err)
		}
		w.Sleep(2 * time.Second)
		if open := w.committed.OpenWork(); len(open) > 0 {
			t.Errorf("this work is still open: %v", open)
		}
	})
}

func TestCommandDoesNotWaitForTheLagOfItsActor(t *testing.T) {
	withListeners(t, 1024, func(w *World, tell func(string, deal) uint64) {
		w.SlowHandlers("snail", 3*time.Second)
		tell("hare", &trialpb.Deal{Amount: 40})
		w.Sleep(4 * time.Second)
		if heard := tell("snail", nil); heard > 3 {
			t.Errorf("the command ran after %d messages", heard)
		}
	})
}

// The snail's message is taken back and repeated far more often than its pauses would allow. Then the stream is quiet.
func TestSubscriberResumesSoonAfterAShortFailure(t *testing.T) {
	withListeners(t, 4, func(w *World, tell func(string, deal) uint64) {
		const seconds, perSecond = 10, 10
		for range seconds {
			tell("hare", &trialpb.Deal{Amount: perSecond, Effect: "fail"})
			w.Sleep(time.Second)
		}
		w.Sleep(2 * time.Second)
		c := w.Client()
		c.Typical()
		if _, err := listenerCommand("snail", "Cure").Call(c.Context(), c, "a", nil); err != nil {
			t.Error(err)
		}
		w.Sleep(2 * seconds * time.Second)
		if heard := tell("snail", nil); heard != seconds*perSecond {
			t.Errorf("the snail has heard %d messages, want %d", heard, seconds*perSecond)
		}
	})
}

// The hare's messages crowd the stream, so the snail's message is taken back again and again.
func TestFailingMessageStaysListedUntilItsLagIsDiscarded(t *testing.T) {
	for _, effect := range []string{"fail", "panic"} {
		withListeners(t, 4, func(w *World, tell func(string, deal) uint64) {
			c := w.Client()
			c.Typical()
			ids := map[string]int{}
			for range 20 {
				tell("hare", &trialpb.Deal{Amount: 10, Effect: effect})
				w.Sleep(time.Second)
				for _, work := range askFailing(c, 1, messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED) {
					ids[work.GetId()]++
				}
			}
			if counts := slices.Collect(maps.Values(ids)); !slices.Equal(counts, []int{20}) {
				t.Errorf("%s: the lists had %v, want the same ID in all 20", effect, ids)
			}

			askFailing(c, 1, messages.FailingAction_FAILING_ACTION_DISCARD)
			w.Sleep(30 * time.Second)
			if open := w.committed.OpenWork(); len(open) > 0 {
				t.Errorf("%s: this work is still open: %v", effect, open)
			}
		})
	}
}

func TestFailingMessageGoesToTheCurrentCommand(t *testing.T) {
	Test(t, Config{Seed: 1, Nodes: 1, Partitions: 1, Behaviors: []*actors.Behavior{peerBehavior()}, brief: true}, func(w *World) {
		w.Sleep(3 * time.Second)
		d := &relationDisaster{disaster: &disaster{w: w, client: w.Client()}}
		d.client.Typical()
		for _, key := range []string{"stays", "leaves"} {
			d.tellOne(key, "fail")
			d.tellOne(key, "subscribe", "t")
		}
		d.tellOne("publisher", "old1", "t")
		d.tellOne("publisher", "old2", "t")
		w.Sleep(time.Second)
		d.tellOne("stays", "listen", "t")
		d.tellOne("leaves", "unsubscribe", "t")
		w.Sleep(10 * time.Second)
		if counts := d.tellOne("stays", "read"); counts["heard old1 t"] != 1 || counts["heard old2 t"] != 1 {
			w.Fail("the new command did not get each message once: %v", counts)
		}
	})
}
