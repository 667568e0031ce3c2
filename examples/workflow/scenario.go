package workflow

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	pb "github.com/ringmaster/ringmaster/examples/workflow/workflowpb"
)

// Sales is a scenario in which buyers place orders while a supplier restocks.
var Sales = scenario.Scenario{Name: "sales", Kinds: []string{"order", "stock"}, New: newSales}

func newSales(env scenario.Env) scenario.Run {
	s := &sales{prefix: env.Prefix, payments: NewLedger(900)}
	for _, name := range []string{"tea", "coffee", "cocoa"} {
		s.items = append(s.items, &item{key: env.Prefix + name})
	}
	return scenario.Run{
		Fakes: scenario.TasksOf(Order(s.payments)),
		Workloads: []scenario.Workload{
			{Name: "buyers", Clients: 2, Step: s.buy},
			{Name: "supplier", Step: s.supply},
		},
		Invariants: []scenario.Invariant{
			{Name: "every order ends once", Check: s.ordersEnd},
			{Name: "exactly the shipped orders are paid", Check: s.paymentsMatch},
			{Name: "the stock matches the shipped orders", Check: s.stockMatches},
		},
	}
}

// sales is the state of one run.
type sales struct {
	prefix   string
	payments *Ledger
	items    []*item
	// orders has every order that a buyer tried to place.
	orders []order
}

// item has the quantity that was certainly added to a stock, and the most that may have been.
type item struct {
	key             string
	added, addedMax int64
}

type order struct {
	key string
	*pb.PlaceRequest
}

func (o order) blame(format string, args ...any) error {
	return scenario.Involving(fmt.Errorf(format, args...), actors.ActorID{Kind: "order", Key: o.key})
}

func (s *sales) buy(c scenario.Client) error {
	r := c.Rand()
	m := &pb.PlaceRequest{Item: s.items[r.IntN(len(s.items))].key, Quantity: 1 + r.Int64N(5), Cents: r.Int64N(1000)}
	o := order{fmt.Sprint(s.prefix, len(s.orders)), m}
	s.orders = append(s.orders, o) // before the call, which may take effect although it fails
	_, err := Place.Call(c.Context(), c, o.key, m)
	return err
}

func (s *sales) supply(c scenario.Client) error {
	it := s.items[c.Rand().IntN(len(s.items))]
	quantity := 1 + c.Rand().Int64N(6)
	it.addedMax += quantity
	_, err := Restock.Call(c.Context(), c, it.key, &pb.RestockRequest{Quantity: quantity})
	if err == nil {
		it.added += quantity
	}
	return err
}

// eachOrder calls visit with the status of each order, until it returns an error.
func (s *sales) eachOrder(c scenario.Client, visit func(order, *pb.OrderStatus) error) error {
	for _, o := range s.orders {
		status, err := Status.Call(c.Context(), c, o.key, &pb.StatusRequest{})
		if err == nil {
			err = visit(o, status)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *sales) ordersEnd(c scenario.Client) error {
	final := func(stage pb.Stage) bool { return stage == pb.Stage_STAGE_SHIPPED || stage == pb.Stage_STAGE_CANCELED }
	return s.eachOrder(c, func(o order, status *pb.OrderStatus) error {
		// An order whose Place never ran has an empty trail.
		if trail := status.GetTrail(); len(trail) > 0 &&
			(slices.IndexFunc(trail, final) != len(trail)-1 || status.GetStage() != trail[len(trail)-1]) {
			return o.blame("order %s went through %v", o.key, trail)
		}
		return nil
	})
}

func (s *sales) paymentsMatch(c scenario.Client) error {
	return s.eachOrder(c, func(o order, status *pb.OrderStatus) error {
		cents, paid := s.payments.Paid[o.key]
		if paid != (status.GetStage() == pb.Stage_STAGE_SHIPPED) || (paid && cents != o.GetCents()) {
			return o.blame("order %s costs %d, is in %v, and paid %d", o.key, o.GetCents(), status.GetStage(), cents)
		}
		return nil
	})
}

func (s *sales) stockMatches(c scenario.Client) error {
	sold := map[string]int64{}
	err := s.eachOrder(c, func(o order, status *pb.OrderStatus) error {
		if status.GetStage() == pb.Stage_STAGE_SHIPPED {
			sold[o.GetItem()] += o.GetQuantity()
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, it := range s.items {
		got, err := Level.Call(c.Context(), c, it.key, &pb.LevelRequest{})
		if err != nil {
			return err
		}
		sum := got.GetAvailable() + got.GetReserved() + got.GetShipped()
		if got.GetReserved() != 0 || got.GetShipped() != sold[it.key] || sum < it.added || sum > it.addedMax {
			err := fmt.Errorf("stock of %s: %v, but %d were sold and %d to %d added", it.key, got, sold[it.key], it.added, it.addedMax)
			return scenario.Involving(err, actors.ActorID{Kind: "stock", Key: it.key})
		}
	}
	return nil
}
