package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/random"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// A client that continues for a moment after it should stop must not change what the final
// checks see.
func TestFinalStateIsStable(t *testing.T) {
	r := Run(Config{Seed: 1, Behaviors: []*actors.Behavior{counter.Behavior()}}, func(w *World) {
		for range 5 {
			w.Go(func(c *Client) {
				for c.Running() {
					c.Sleep(random.Between(c.Rand(), 0, 3*time.Second))
					_, _ = counter.Add.Call(c.Context(), c, "a", &counterpb.AddRequest{Delta: 1})
				}
			})
		}
		w.Finally("the counter stands still", func(c *Client) error {
			first, err := counter.Get.Call(c.Context(), c, "a", &counterpb.GetRequest{})
			if err != nil {
				return err
			}
			c.Sleep(5 * time.Second)
			last, err := counter.Get.Call(c.Context(), c, "a", &counterpb.GetRequest{})
			if err == nil && last.GetValue() != first.GetValue() {
				err = fmt.Errorf("it counts %d and then %d", first.GetValue(), last.GetValue())
			}
			return err
		})
		w.Sleep(time.Second)
	})
	if !r.OK() {
		t.Error(r)
	}
}
