package checkout_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/checkout"
	pb "github.com/ringmaster/ringmaster/examples/checkout/checkoutpb"
	"github.com/ringmaster/ringmaster/internal/slow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Customers place and cancel orders while nodes crash, links break and clocks jump.
func TestEveryOrderEnds(t *testing.T) {
	slow.Test(t)
	sim.EachSeed(t, 1, func(t *testing.T, cfg sim.Config) {
		s := &sales{bank: newBank()}
		cfg.Behaviors = []*actors.Behavior{checkout.Behavior(s.bank), checkout.Inventory()}
		sim.Test(t, cfg, func(w *sim.World) {
			w.Go(s.sell)
			w.Finally("every order ends, and stock and payments match", s.check)
			w.Sleep(30 * time.Second)
		})
		if s.shipped < 5 {
			t.Errorf("%d shipped orders are too few to prove anything", s.shipped)
		}
	})
}

const stock = 100

// sales records the orders. Each is for one item, and its ID is its index.
type sales struct {
	bank    *bank
	orders  []*pb.Order
	shipped int64
}

// sell ignores errors, which are expected under faults.
func (s *sales) sell(c *sim.Client) {
	_ = restock(c)
	for c.Running() {
		id, order := fmt.Sprint(len(s.orders)), &pb.Order{Item: "tea", Quantity: 1, Cents: 1 + c.Rand().Int64N(1200)}
		s.orders = append(s.orders, order)
		_, _ = checkout.Checkout.Start(c.Context(), c, id, order)
		c.Sleep(time.Duration(c.Rand().Int64N(int64(500 * time.Millisecond))))
		if c.Rand().IntN(5) == 0 {
			_, _ = checkout.Checkout.Cancel(c.Context(), c, id, &runpb.CancelRequest{})
		}
	}
}

func restock(c *sim.Client) error {
	_, err := checkout.Restock.Call(c.Context(), c, "tea", &pb.Goods{Quantity: stock}, actors.Idempotent("restock"))
	return err
}

func (s *sales) check(c *sim.Client) error {
	if err := restock(c); err != nil {
		return err
	}
	s.shipped = 0
	for i, order := range s.orders {
		id := fmt.Sprint(i)
		_, _ = checkout.Checkout.Wait(c.Context(), c, id) // the status tells a failed run from a failed wait
		info, err := checkout.Checkout.Status(c.Context(), c, id)
		if actors.RejectionOf(err).GetCode() == "no_run" {
			continue
		}
		var want int64
		if info.GetStatus() == workflow.StatusCompleted {
			want = order.Cents
			s.shipped++
		}
		if !info.GetEnded() || s.bank.paid[id] != want {
			return fmt.Errorf("order %s paid %d, want %d; status %q, error %w", id, s.bank.paid[id], want, info.GetStatus(), err)
		}
	}
	return wantStock(c.Context(), c, stock-s.shipped, s.shipped)
}
