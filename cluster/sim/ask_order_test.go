package sim

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

type tally = *wrapperspb.Int64Value

// A customer sends commands to the clerk with the same key. On each reply, it asks the clerk, and counts the outdated answers.
var (
	clerkCount       = actors.NewCommand[tally, tally]("clerk", "Count")
	clerkTotal       = actors.NewQuery[tally, tally]("clerk", "Total")
	customerOrder    = actors.NewCommand[tally, tally]("customer", "Order")
	customerCounted  = actors.NewInternalCommand[tally, tally]("customer", "Counted")
	customerOutdated = actors.NewQuery[tally, tally]("customer", "Outdated")
)

func clerksAndCustomers() []*actors.Behavior {
	state := func(v actors.View[tally], _ tally) (tally, error) { return v.State, nil }
	return []*actors.Behavior{
		actors.Define("clerk", actors.Read(clerkTotal, state),
			actors.On(clerkCount, func(tx *actors.Tx[tally], _ tally) (tally, error) {
				tx.State.Value++
				return tx.State, nil
			})),
		actors.Define("customer", actors.Read(customerOutdated, state),
			actors.On(customerOrder, func(tx *actors.Tx[tally], _ tally) (tally, error) {
				for range 3 {
					clerkCount.Send(tx, tx.Actor().Key, nil, actors.ReplyTo(customerCounted))
				}
				return nil, nil
			}),
			actors.On(customerCounted, func(tx *actors.Tx[tally], reply tally) (tally, error) {
				if clerkTotal.Ask(tx, tx.Actor().Key, nil).Get().GetValue() < reply.GetValue() {
					tx.State.Value++
				}
				return nil, nil
			})),
	}
}

// Within a tag, a reply arrives before the clerk's turn has committed, and while the clerk's next slow turn runs.
func TestAskSeesTheTurnThatReplied(t *testing.T) {
	testkit.Slow(t)
	keys := []string{"{a}", "{b}", "untagged"}
	ordering := func(c *Client) {
		for ; c.Running(); c.Sleep(3 * time.Second) {
			_, _ = customerOrder.Call(c.Context(), c, keys[c.rng.IntN(len(keys))], nil) // the history has the outcome
		}
	}
	current := func(c *Client) error {
		for _, key := range keys {
			outdated, err := customerOutdated.Call(c.Context(), c, key, nil)
			if err != nil {
				return err
			}
			if n := outdated.GetValue(); n > 0 {
				return fmt.Errorf("customer/%s got %d answers that were older than the clerk's reply", key, n)
			}
		}
		return nil
	}
	tr := trial{behaviors: clerksAndCustomers, clients: []func(c *Client){ordering}}
	for _, seed := range seeds(t, 8) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			cfg := tr.config(seed)
			cfg.Clients, cfg.Duration = 2, 20*time.Second
			Test(t, cfg, func(w *World) {
				w.SlowHandlers("clerk", 200*time.Millisecond)
				w.Finally("asks see the replies' turns", current)
				tr.body(w)
			})
		})
	}
}
