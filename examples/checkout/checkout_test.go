package checkout_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/checkout"
	pb "github.com/ringmaster/ringmaster/examples/checkout/checkoutpb"
)

// buy runs one order against a stock of ten, and returns its error. Whatever happens, the
// customer must pay for exactly what ships.
func buy(t *testing.T, w *actorstest.World, order *pb.Order) error {
	t.Helper()
	bank := checkout.NewBank()
	actorstest.Fake(w, checkout.Charge, bank.Charge)
	actorstest.Fake(w, checkout.Refund, bank.Refund)
	if _, err := checkout.Restock.Call(t.Context(), w, "tea", &pb.Goods{Quantity: 10}); err != nil {
		t.Fatal(err)
	}

	_, failure := checkout.Checkout.Execute(t.Context(), w, "1001", order)

	var shipped, paid int64
	if failure == nil {
		shipped, paid = order.Quantity, order.Cents
	}
	if err := wantStock(t.Context(), w, 10-shipped, shipped); err != nil || bank.Paid["1001"] != paid {
		t.Errorf("the order ended with %v; paid %d, want %d; stock: %v", failure, bank.Paid["1001"], paid, err)
	}
	return failure
}

func wantStock(ctx context.Context, c actors.Client, available, shipped int64) error {
	got, err := checkout.Level.Call(ctx, c, "tea", &emptypb.Empty{})
	if err == nil && (got.Available != available || got.Reserved != 0 || got.Shipped != shipped) {
		return fmt.Errorf("got %v, want %d available and %d shipped", got, available, shipped)
	}
	return err
}

func TestOutcomes(t *testing.T) {
	for code, order := range map[string]*pb.Order{
		"":             {Item: "tea", Quantity: 3, Cents: 900},
		"declined":     {Item: "tea", Quantity: 3, Cents: 1001},
		"out_of_stock": {Item: "tea", Quantity: 11, Cents: 900},
		"bad_order":    {Item: "tea", Quantity: -1, Cents: 900},
	} {
		err := buy(t, actorstest.New(t, checkout.Behavior(checkout.UpTo(0)), checkout.Inventory()), order)
		if actors.RejectionOf(err).GetCode() != code || (err == nil) != (code == "") {
			t.Errorf("%v: got %v, want the code %q", order, err, code)
		}
	}
}

// Explore repeats the order with a crash, a failure, a cancellation or a delay at each step.
func TestFaultsAtEveryStep(t *testing.T) {
	actorstest.Explore(t, func(t *testing.T, w *actorstest.World) {
		_ = buy(t, w, &pb.Order{Item: "tea", Quantity: 3, Cents: 900})
	}, checkout.Behavior(checkout.UpTo(0)), checkout.Inventory())
}

func TestTheSagaHasAtMost50Lines(t *testing.T) {
	source, err := os.ReadFile("checkout.go")
	if lines := bytes.Count(source, []byte("\n")); err != nil || lines > 50 {
		t.Errorf("checkout.go has %d lines: %v", lines, err)
	}
}
