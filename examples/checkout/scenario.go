package checkout

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/actors/workflow"
	pb "github.com/ringmaster/ringmaster/examples/checkout/checkoutpb"
)

// Orders is a scenario in which a customer places orders and cancels some of them.
var Orders = scenario.Scenario{Name: "orders", Kinds: []string{"checkout", "inventory"}, New: newShop}

func newShop(env scenario.Env) scenario.Run {
	s := &shop{prefix: env.Prefix, item: env.Prefix + "tea", bank: NewBank()}
	return scenario.Run{
		Fakes:     []scenario.Fake{scenario.Task(Charge, s.bank.Charge), scenario.Task(Refund, s.bank.Refund)},
		Setup:     s.restock,
		Workloads: []scenario.Workload{{Name: "customers", Step: s.buy}},
		Invariants: []scenario.Invariant{
			{Name: "no order pays twice", Check: s.paidOnce, Always: true},
			{Name: "every order ends, and stock and payments match", Check: s.settled},
		},
	}
}

// initialStock is small enough to run out.
const initialStock = 100

// shop is the state of one run.
type shop struct {
	prefix, item string
	bank         *Bank
	// prices has the price of each order that the customer tried to start. Each is for one item.
	prices []int64
}

func (s *shop) order(i int) actors.ActorID {
	return actors.ActorID{Kind: "checkout", Key: fmt.Sprint(s.prefix, i)}
}

func (s *shop) restock(c scenario.Client) error {
	_, err := Restock.Call(c.Context(), c, s.item, &pb.Goods{Quantity: initialStock})
	return err
}

func (s *shop) buy(c scenario.Client) error {
	id := s.order(len(s.prices)).Key
	cents := 1 + c.Rand().Int64N(1200)
	s.prices = append(s.prices, cents) // before the call, which may take effect although it fails
	_, err := Checkout.Start(c.Context(), c, id, &pb.Order{Item: s.item, Quantity: 1, Cents: cents})
	if err == nil && c.Rand().IntN(5) == 0 {
		c.Sleep(time.Duration(c.Rand().IntN(500)) * time.Millisecond)
		_, err = Checkout.Cancel(c.Context(), c, id, nil)
	}
	return err
}

func (s *shop) paidOnce(scenario.Client) error {
	for i, cents := range s.prices {
		if order := s.order(i); s.bank.Paid[order.Key] > cents {
			return scenario.Involving(fmt.Errorf("paid %d for %d", s.bank.Paid[order.Key], cents), order)
		}
	}
	return nil
}

func (s *shop) settled(c scenario.Client) error {
	var shipped int64
	for i, cents := range s.prices {
		order := s.order(i)
		info, err := Checkout.Status(c.Context(), c, order.Key)
		if actors.RejectionOf(err).GetCode() == workflow.CodeNoRun {
			continue
		} else if err != nil {
			return err
		}
		var want int64
		if info.GetStatus() == workflow.StatusCompleted {
			want = cents
			shipped++
		}
		if paid := s.bank.Paid[order.Key]; !info.GetEnded() || paid != want {
			return scenario.Involving(fmt.Errorf("the order is %s and paid %d, want %d", info.GetStatus(), paid, want), order)
		}
	}
	got, err := Level.Call(c.Context(), c, s.item, &emptypb.Empty{})
	if err == nil && (got.Available != initialStock-shipped || got.Reserved != 0 || got.Shipped != shipped) {
		return scenario.Involving(fmt.Errorf("%d orders shipped, but the stock is %v", shipped, got),
			actors.ActorID{Kind: "inventory", Key: s.item})
	}
	return err
}
