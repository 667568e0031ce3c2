//go:build unix

package cmd_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/chaos"
	"github.com/ringmaster/ringmaster/examples/checkout"
	pb "github.com/ringmaster/ringmaster/examples/checkout/checkoutpb"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Orders arrive while nodes are killed, the workflow gets a new version, that release is rolled
// back, a careless release renames the charge, and a last one repairs both mistakes. Every order
// must end, be charged once or refunded, and leave the stock correct.
func TestTenThousandOrders(t *testing.T) {
	if os.Getenv("LONG") == "" {
		t.Skip("takes minutes: use 'make long'")
	}
	s := startStore(t)

	// Each wave leaves some paid orders open, which wait for the warehouse.
	first := s.wave(2500, 0.5, s.kill)
	early, late := first[:len(first)/2], first[len(first)/2:]

	second := s.wave(2500, 0.3, s.deploy(secondRelease))
	s.each(early, s.pack)
	s.each(early, func(o *order) {
		if info := s.await(o, endedOrParked); !info.GetEnded() || info.GetVersion() != 1 {
			t.Errorf("the second release does not continue order %s with version 1: %v", o.id, info)
		}
	})

	s.wave(2000, 0.1, s.deploy(firstRelease))
	second = slices.DeleteFunc(second, func(o *order) bool { return s.await(o, always).GetVersion() != 2 })
	s.park(second, "unknown_version")

	renamed := s.wave(1500, 0.3, s.deploy(carelessRelease))
	s.park(late, "mismatch")
	if !slices.ContainsFunc(renamed, s.chargedCarelessly) {
		t.Error("the careless release leaves no order open that it has charged")
	}

	// Nobody retries the parked runs. They must continue by themselves.
	s.wave(1500, 0.1, s.deploy(repairRelease))
	s.each(s.orders, s.pack)
	s.each(s.orders, func(o *order) { o.end = s.await(o, (*runpb.Info).GetEnded) })
	s.checkOrders()
	s.checkStock()
}

// An order is what the test asked of a run, and what it saw.
type order struct {
	*pb.Order
	id string
	// held orders are packed in a later phase.
	held, packed, canceled, forced bool
	// parked is the code with which the test made the run park.
	parked string
	end    *runpb.Info
}

// A store is a cluster of processes that take orders.
type store struct {
	*shop
	cards  *cards
	server *httptest.Server
	orders []*order
}

const (
	storeItems = 20
	// storeCallers is the number of orders that the test works on at a time.
	storeCallers = 32
)

func itemKey(i int) string { return fmt.Sprint("item-", i) }

// itemStock is enough for all orders, except for the first item.
func itemStock(i int) int64 { return 500 + 5000*int64(i) }

func startStore(t *testing.T) *store {
	t.Helper()
	s := &store{shop: newShop(t, 20*time.Minute), cards: &cards{accounts: map[string]*cardAccount{}, seen: map[string]int{}}}
	s.server = httptest.NewServer(s.cards)
	t.Cleanup(s.server.Close)
	s.start("ringmaster-orders", chaos.ProcessConfig{Nodes: 3, Prefix: []string{s.install(firstRelease)}})
	for i := range storeItems {
		_, err := checkout.Restock.Call(s.ctx, s.client, itemKey(i), &pb.Goods{Quantity: itemStock(i)})
		s.must(err)
	}
	return s
}

// install sets the release of the nodes that start from now on, and returns the file that names it.
func (s *store) install(release string) string {
	file := filepath.Join(s.dir, "release")
	s.must(os.WriteFile(file, []byte(release+" "+s.server.URL), 0o600))
	return file
}

func (s *store) kill(node string) {
	s.must(s.Kill(node))
	s.restart(node)
}

// deploy returns a function that restarts a node with a release.
func (s *store) deploy(release string) func(node string) {
	return func(node string) {
		s.install(release)
		s.must(s.Stop(s.ctx, node))
		s.restart(node)
	}
}

// wave places orders, and applies change to one node after another, each time in the middle of a
// batch. It returns the orders that it holds, which are about the given share.
func (s *store) wave(count int, hold float64, change func(node string)) (held []*order) {
	wave := make([]*order, count)
	for i := range wave {
		o := &order{
			Order: &pb.Order{Item: itemKey(rand.IntN(storeItems)), Quantity: 1 + rand.Int64N(5), Cents: 1 + rand.Int64N(10_000)},
			id:    fmt.Sprint("order-", len(s.orders)), held: rand.Float64() < hold,
		}
		s.orders = append(s.orders, o)
		wave[i] = o
	}
	for i, node := range s.Nodes() {
		batch := wave[i*count/3 : (i+1)*count/3]
		halfway := make(chan struct{})
		var placing sync.WaitGroup
		placing.Go(func() {
			s.each(batch[:len(batch)/2], s.place)
			close(halfway)
			s.each(batch[len(batch)/2:], s.place)
		})
		func() {
			defer placing.Wait()
			<-halfway
			change(node)
		}()
		s.wait("the cluster to be healthy", func() bool { return s.Whole(s.ctx) })
	}
	s.each(wave, func(o *order) {
		s.await(o, func(info *runpb.Info) bool {
			// After the rollback, the task of "screen" is failing work until the program has it again.
			return endedOrParked(info) || (o.held && waitsFor(info, "packed")) || waitsFor(info, "screen")
		})
	})
	s.t.Logf("%d orders are placed", len(s.orders))
	return slices.DeleteFunc(wave, func(o *order) bool { return !o.held || o.canceled })
}

// each works on orders concurrently.
func (s *store) each(orders []*order, work func(*order)) {
	var next atomic.Int64
	var callers sync.WaitGroup
	for range storeCallers {
		callers.Go(func() {
			for i := next.Add(1); i <= int64(len(orders)) && s.ctx.Err() == nil; i = next.Add(1) {
				work(orders[i-1])
			}
		})
	}
	callers.Wait()
}

// try repeats a call until it has an answer. The only rejection that it expects is that of a run
// that has ended.
func (s *store) try(o *order, call func(context.Context) (*runpb.Info, error)) *runpb.Info {
	for {
		ctx, cancel := context.WithTimeout(s.ctx, 10*time.Second)
		info, err := call(ctx)
		cancel()
		rejection := actors.RejectionOf(err)
		if err == nil || rejection.GetCode() == "ended" {
			return info
		}
		if rejection != nil || sched.Sleep(s.ctx, 50*time.Millisecond) != nil {
			s.t.Errorf("order %s: %v", o.id, err)
			return nil
		}
	}
}

func (s *store) place(o *order) {
	s.try(o, func(ctx context.Context) (*runpb.Info, error) { return purchase.Start(ctx, s.client, o.id, o.Order) })
	if !o.held {
		s.pack(o)
	}
	if rand.IntN(20) == 0 {
		_ = sched.Sleep(s.ctx, rand.N(50*time.Millisecond)) // to hit different steps
		s.cancel(o, false)
	}
}

// pack signals an order once, so a run that loses the signal never ends.
func (s *store) pack(o *order) {
	if !o.packed {
		o.packed = true
		s.try(o, func(ctx context.Context) (*runpb.Info, error) {
			return packed.Call(ctx, s.client, o.id, &emptypb.Empty{}, actors.Idempotent("pack "+o.id))
		})
	}
}

func (s *store) cancel(o *order, force bool) {
	o.canceled, o.forced = true, force
	s.try(o, func(ctx context.Context) (*runpb.Info, error) {
		return purchase.Cancel(ctx, s.client, o.id, &runpb.CancelRequest{Reason: "test", Force: force})
	})
}

func always(*runpb.Info) bool { return true }

func endedOrParked(info *runpb.Info) bool {
	return info.GetEnded() || info.GetStatus() == workflow.StatusParked
}

func waitsFor(info *runpb.Info, step string) bool {
	return slices.ContainsFunc(info.GetWaiting(), func(s *runpb.Step) bool { return s.GetName() == step })
}

// await returns the status of a run once it meets a condition.
func (s *store) await(o *order, holds func(*runpb.Info) bool) *runpb.Info {
	for {
		info := s.try(o, func(ctx context.Context) (*runpb.Info, error) { return purchase.Status(ctx, s.client, o.id) })
		if info == nil || holds(info) {
			return info
		}
		if sched.Sleep(s.ctx, 100*time.Millisecond) != nil {
			s.t.Errorf("order %s is stuck: %v", o.id, info)
			return info
		}
	}
}

// park packs paid orders that the program can't continue, and checks that they park. It cancels
// some of them. By force, that must take effect at once, and otherwise after the repair.
func (s *store) park(orders []*order, code string) {
	s.each(orders, func(o *order) {
		if !waitsFor(s.await(o, always), "packed") { // out of stock, or not paid
			return
		}
		s.pack(o)
		if info := s.await(o, endedOrParked); info.GetParked().GetCode() != code {
			s.t.Errorf("order %s is not parked with %s: %v", o.id, code, info)
		}
		o.parked = code
		switch rand.IntN(20) {
		case 0:
			s.cancel(o, false)
		case 1:
			s.cancel(o, true)
			s.await(o, (*runpb.Info).GetEnded)
		}
	})
}

func (s *store) chargedCarelessly(o *order) bool {
	timeline, err := purchase.Timeline(s.ctx, s.client, o.id)
	s.must(err)
	return !timeline.GetInfo().GetEnded() &&
		slices.ContainsFunc(timeline.GetSteps(), func(step *runpb.Step) bool { return step.GetName() == carelessStep })
}

// outcome describes how an order ended.
func (o *order) outcome() string {
	switch status := o.end.GetStatus(); {
	case status == workflow.StatusFailed:
		return status + ": " + o.end.GetFailure().GetCode()
	case status == workflow.StatusCanceled && o.forced:
		return status + " by force"
	case status == workflow.StatusCompleted:
		return fmt.Sprint(status, " with version ", o.end.GetVersion())
	default:
		return status
	}
}

// check compares the end of an order with its payments.
func (o *order) check(a cardAccount) error {
	switch status := o.end.GetStatus(); {
	case !o.end.GetEnded():
		return errors.New("it has not ended")
	case len(a.charges) > 1:
		return errors.New("it was charged more than once")
	case status == workflow.StatusCompleted:
		if receipt, err := purchase.Result(o.end); err != nil || a.refunded || a.charges[receipt.GetPayment()] != o.Cents {
			return errors.New("it shipped without the payment of its receipt")
		}
	case len(a.charges) == 1 && !a.refunded:
		return errors.New("it was charged, but neither shipped nor refunded")
	case status == workflow.StatusCanceled && !o.canceled:
		return errors.New("nobody canceled it")
	case status != workflow.StatusCanceled &&
		!slices.Contains([]string{"reserve", "charge", "capture", carelessStep}, o.end.GetFailure().GetStep()):
		return errors.New("neither the stock nor the payment made it fail")
	}
	return nil
}

func (s *store) checkOrders() {
	s.server.Close() // waits for late charges
	counts := s.cards.seen
	for _, o := range s.orders {
		var account cardAccount
		if a := s.cards.accounts[o.id]; a != nil {
			account = *a
		}
		if err := o.check(account); err != nil {
			s.t.Errorf("order %s: %v\nstatus: %v\npayments: %+v", o.id, err, o.end, account)
		}
		counts[o.outcome()]++
		if o.parked != "" {
			counts["parked with "+o.parked+", then "+o.end.GetStatus()]++
		}
		if len(account.charges) > 0 && account.refunded {
			counts["charged and refunded"]++
		}
	}
	for _, what := range slices.Sorted(maps.Keys(counts)) {
		s.t.Logf("%6d %s", counts[what], what)
	}
	for _, what := range []string{
		"completed with version 1", "completed with version 2", "canceled", "canceled by force", "charged and refunded",
		"failed: out_of_stock", "failed: declined", "failed: failed", "repeated charges",
		"parked with unknown_version, then completed", "parked with unknown_version, then canceled",
		"parked with mismatch, then completed", "parked with mismatch, then canceled",
	} {
		if counts[what] == 0 {
			s.t.Errorf("the test did not cover %q", what)
		}
	}
}

func (s *store) checkStock() {
	sold := map[string]int64{}
	for _, o := range s.orders {
		if o.end.GetStatus() == workflow.StatusCompleted {
			sold[o.Item] += o.Quantity
		}
	}
	for i := range storeItems {
		item := itemKey(i)
		stock, err := checkout.Level.Call(s.ctx, s.client, item, &emptypb.Empty{})
		s.must(err)
		if stock.Reserved != 0 || stock.Shipped != sold[item] || stock.Available != itemStock(i)-sold[item] {
			s.t.Errorf("%s has %v, after %d of %d were sold", item, stock, sold[item], itemStock(i))
		}
	}
}
