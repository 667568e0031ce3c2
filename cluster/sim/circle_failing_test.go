package sim

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// failingKind returns a kind whose messages and sends fail until its cure.
func failingKind() *actors.Behavior {
	hear := actors.NewInternalCommand[deal, purse]("patient", "Hear")
	return actors.Define("patient",
		actors.On(listenerCommand("patient", "Join"), func(tx purseTx, _ deal) (purse, error) {
			rumors.For("0").Subscribe(tx, hear)
			hear.Send(tx, "a", nil)
			return nil, nil
		}),
		actors.On(listenerCommand("patient", "Cure"), func(tx purseTx, _ deal) (purse, error) {
			tx.State.Balance = 1
			return nil, nil
		}),
		actors.On(hear, func(tx purseTx, _ deal) (purse, error) {
			if tx.State.GetBalance() == 0 {
				return nil, errors.New("it fails")
			}
			tx.State.Deals++
			return nil, nil
		}),
	)
}

// Subscribers back off in their topic, and the circle's erasures remove rows behind failing sends.
func TestCircleBesideFailingWork(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 12) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			cfg, body := stageCircle(seed)
			cfg.Behaviors = append(cfg.Behaviors, failingKind())
			cfg.Limits.SendWindow = 16
			Test(t, cfg, func(w *World) {
				callAll := func(c *Client, method string) {
					for _, key := range []string{"a", "b", "c"} {
						for range 100 {
							if _, err := listenerCommand("patient", method).Call(c.Context(), c, key, nil); err == nil {
								break
							}
							c.Sleep(100 * time.Millisecond)
						}
					}
				}
				callAll(w.Client(), "Join")
				body(w)
				callAll(w.Client(), "Cure")
			})
		})
	}
}
