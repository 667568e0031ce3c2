package workflow_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/workflow"
	pb "github.com/ringmaster/ringmaster/examples/workflow/workflowpb"
)

// shop is a stock, a payment service and orders, in memory.
type shop struct {
	*testing.T
	world    *actorstest.World
	payments *workflow.Ledger
}

func start(t *testing.T, stock int64) shop {
	t.Helper()
	payments := workflow.NewLedger(1000)
	s := shop{t, actorstest.New(t, workflow.Order(payments), workflow.Stock()), payments}
	if _, err := workflow.Restock.Call(t.Context(), s.world, "tea", &pb.RestockRequest{Quantity: stock}); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s shop) places(order string, quantity, cents int64) {
	s.Helper()
	_, err := workflow.Place.Call(s.Context(), s.world, order, &pb.PlaceRequest{Item: "tea", Quantity: quantity, Cents: cents})
	if err != nil {
		s.Fatal(err)
	}
}

// went checks the stages of an order and the reason of its end.
func (s shop) went(order, reason string, stages ...pb.Stage) {
	s.Helper()
	got, err := workflow.Status.Call(s.Context(), s.world, order, &pb.StatusRequest{})
	if err != nil {
		s.Fatal(err)
	}
	if diff := cmp.Diff(stages, got.GetTrail()); diff != "" || got.GetReason() != reason {
		s.Errorf("order %s, %q, want %q; stages (-want +got):\n%s", order, got.GetReason(), reason, diff)
	}
	if end := stages[len(stages)-1]; end == canceled || end == shipped {
		if timers := s.world.Timers(actors.ActorID{Kind: "order", Key: order}); len(timers) != 0 {
			s.Errorf("order %s has ended with timers %v", order, timers)
		}
	}
}

func (s shop) has(available, reserved, shipped int64) {
	s.Helper()
	got, err := workflow.Level.Call(s.Context(), s.world, "tea", &pb.LevelRequest{})
	if err != nil || got.GetAvailable() != available || got.GetReserved() != reserved || got.GetShipped() != shipped {
		s.Errorf("stock: got %v, %v; want %d available, %d reserved, %d shipped", got, err, available, reserved, shipped)
	}
}

// run delivers sends and runs tasks until none are left.
func (s shop) run() {
	s.Helper()
	s.world.Settle()
	for len(s.world.Tasks()) > 0 {
		s.world.RunTasks()
		s.world.Settle()
	}
}

const (
	reserving = pb.Stage_STAGE_RESERVING
	charging  = pb.Stage_STAGE_CHARGING
	refunding = pb.Stage_STAGE_REFUNDING
	shipped   = pb.Stage_STAGE_SHIPPED
	canceled  = pb.Stage_STAGE_CANCELED
)

func TestShips(t *testing.T) {
	s := start(t, 10)
	s.places("1", 3, 900)
	s.went("1", "", reserving)
	s.world.Settle()
	s.went("1", "", reserving, charging)
	s.has(7, 3, 0)
	s.run()
	s.went("1", "", reserving, charging, shipped)
	s.has(7, 0, 3)
	s.world.Advance(time.Hour)
	s.went("1", "", reserving, charging, shipped)
	if got := s.payments.Paid["1"]; got != 900 {
		t.Errorf("paid %d, want 900", got)
	}
}

func TestOutOfStock(t *testing.T) {
	s := start(t, 2)
	s.places("1", 3, 900)
	s.run()
	s.went("1", "out of stock", reserving, canceled)
	s.has(2, 0, 0)
	if s.payments.Calls != 0 {
		t.Errorf("the payment service was asked %d times", s.payments.Calls)
	}
}

func TestDeclined(t *testing.T) {
	s := start(t, 10)
	s.places("1", 3, 1001)
	s.run()
	s.went("1", "payment declined", reserving, charging, canceled)
	s.has(10, 0, 0)
}

// The stock does not reply in time. A later reservation is released.
func TestLateStock(t *testing.T) {
	s := start(t, 10)
	s.places("1", 3, 900)
	s.world.Advance(30 * time.Second)
	s.went("1", "not done in time", reserving, canceled)
	s.run()
	s.went("1", "not done in time", reserving, canceled)
	s.has(10, 0, 0)
}

// The payment does not end in time. It is refunded before the goods are released, even if it
// succeeded.
func TestLatePayment(t *testing.T) {
	s := start(t, 10)
	s.places("1", 3, 900)
	s.world.Settle()
	slow := s.world.Tasks()[0]
	s.world.Advance(30 * time.Second)
	s.went("1", "not done in time", reserving, charging, refunding)
	s.has(7, 3, 0)
	s.world.RunTask(slow)
	s.went("1", "not done in time", reserving, charging, refunding)
	if s.payments.Paid["1"] != 900 {
		t.Errorf("the late payment did not go through")
	}
	s.run()
	s.went("1", "not done in time", reserving, charging, refunding, canceled)
	s.has(10, 0, 0)
	if len(s.payments.Paid) != 0 {
		t.Errorf("still paid: %v", s.payments.Paid)
	}
}

// The outcome of a failed payment is unknown, and the refund fails at first.
func TestPaymentServiceDown(t *testing.T) {
	s := start(t, 10)
	s.places("1", 3, 900)
	s.world.Settle()
	s.world.Fail(s.world.Tasks()[0], errors.New("timeout"))
	for range 3 {
		s.went("1", "payment failed", reserving, charging, refunding)
		s.world.Fail(s.world.Tasks()[0], errors.New("refused"))
		s.has(7, 3, 0)
		s.world.Advance(5 * time.Second)
	}
	s.run()
	s.went("1", "payment failed", reserving, charging, refunding, canceled)
	s.has(10, 0, 0)
	// An earlier run of the payment continues on another node: too late.
	if paid, err := s.payments.Charge(t.Context(), "1", 900); paid || err != nil {
		t.Errorf("a late charge: %t, %v", paid, err)
	}
}

// The deadline passes while the whole cluster is down.
func TestDowntime(t *testing.T) {
	s := start(t, 10)
	s.places("1", 3, 900)
	s.world.Settle()
	s.world.Restart()
	s.world.Downtime(time.Hour)
	s.run()
	s.went("1", "not done in time", reserving, charging, refunding, canceled)
	s.has(10, 0, 0)
}

// Each stage is an event.
func TestEvents(t *testing.T) {
	s := start(t, 10)
	s.places("1", 3, 900)
	s.run()
	var got []pb.Stage
	for _, e := range s.world.Events() {
		var status pb.OrderStatus
		if err := e.Decode(&status); err != nil {
			t.Fatal(err)
		}
		got = append(got, status.GetStage())
	}
	if diff := cmp.Diff([]pb.Stage{reserving, charging, shipped}, got); diff != "" {
		t.Errorf("events (-want +got):\n%s", diff)
	}
}

func TestRejections(t *testing.T) {
	s := start(t, 10)
	for _, m := range []*pb.PlaceRequest{
		{Quantity: 1}, {Item: "tea"}, {Item: "tea", Quantity: -1}, {Item: "tea", Quantity: 1, Cents: -1}, {Item: "tea", Quantity: 1 << 62},
	} {
		if _, err := workflow.Place.Call(t.Context(), s.world, "1", m); actors.RejectionOf(err).GetCode() != "bad_order" {
			t.Errorf("Place %v: got %v, want bad_order", m, err)
		}
	}
	s.places("1", 1, 1)
	if _, err := workflow.Place.Call(t.Context(), s.world,
		"1", &pb.PlaceRequest{Item: "tea", Quantity: 1}); actors.RejectionOf(err).GetCode() != "already_placed" {
		t.Errorf("Place again: got %v, want already_placed", err)
	}
	for _, quantity := range []int64{0, -1, 1 << 62} {
		_, err := workflow.Restock.Call(t.Context(), s.world, "tea", &pb.RestockRequest{Quantity: quantity})
		if actors.RejectionOf(err).GetCode() != "bad_quantity" {
			t.Errorf("Restock %d: got %v, want bad_quantity", quantity, err)
		}
	}
	if _, err := workflow.Reserve.Call(t.Context(), s.world,
		"tea", &pb.ReserveRequest{Quantity: 1}); actors.RejectionOf(err).GetCode() != "not_an_order" {
		t.Errorf("a client's Reserve: got %v, want not_an_order", err)
	}
	for _, c := range []actors.Command[*pb.SettleRequest, *pb.StockLevel]{workflow.Release, workflow.Ship} {
		if _, err := c.Call(t.Context(), s.world, "tea", &pb.SettleRequest{}); err != nil {
			t.Errorf("a client's %s: %v", c, err)
		}
	}
	s.has(10, 0, 0)
}
