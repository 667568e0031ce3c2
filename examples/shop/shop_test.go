package shop_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/shop"
	pb "github.com/ringmaster/ringmaster/examples/shop/shoppb"
)

// buy stands for application code that depends on the client's interface.
func buy(ctx context.Context, carts pb.CartActorClient, product string, quantity int32) (*pb.Order, error) {
	if _, err := carts.AddItem(ctx, &pb.AddItemRequest{Customer: "c1", Product: product, Quantity: quantity}); err != nil {
		return nil, err
	}
	return carts.Checkout(ctx, &pb.CheckoutRequest{Customer: "c1"})
}

func TestCheckoutRecordsSales(t *testing.T) {
	w := actorstest.New(t, shop.Cart(), shop.Product())
	for number := int64(1); number <= 2; number++ {
		order, err := buy(t.Context(), pb.NewCartActorClient(w), "tea", 3)
		if err != nil || order.Number != number || order.Items["tea"] != 3 {
			t.Fatalf("order %d: got %v, %v", number, order, err)
		}
	}
	w.Settle()
	if sales, err := pb.NewProductActorClient(w).GetSales(t.Context(), "tea", &pb.GetSalesRequest{}); sales.GetSold() != 6 {
		t.Errorf("got %v, %v, want 6 sold", sales, err)
	}
	if _, err := pb.ProductRecordSaleCommand.Call(t.Context(), w,
		"tea", &pb.RecordSaleRequest{}); actors.CodeOf(err) != actors.CodeInvalid {
		t.Errorf("a client calls an internal command: %v", err)
	}
}

// The sale reaches the product after the checkout's reply.
func TestLiveClients(t *testing.T) {
	w := actorstest.New(t, shop.Cart(), shop.Product())
	if _, err := buy(t.Context(), pb.NewCartActorClient(w), "tea", 3); err != nil {
		t.Fatal(err)
	}
	sales, err := pb.NewProductActorLiveClient(w).WaitUntilGetSales(t.Context(), "tea", &pb.GetSalesRequest{},
		func(s *pb.Sales) bool { return s.GetSold() > 0 })
	if sales.GetSold() != 3 {
		t.Errorf("got %v, %v, want 3 sold", sales, err)
	}
	for cart, err := range pb.NewCartActorLiveClient(w).LiveGetCart(t.Context(), &pb.GetCartRequest{Customer: "c1"}) {
		if err != nil || len(cart.GetItems()) > 0 {
			t.Errorf("got %v, %v, want the empty cart", cart, err)
		}
		break
	}
}

func TestRejections(t *testing.T) {
	carts := pb.NewCartActorClient(actorstest.New(t, shop.Cart()))
	add := func(product string, quantity int32) error {
		_, err := carts.AddItem(t.Context(), &pb.AddItemRequest{Customer: "c1", Product: product, Quantity: quantity})
		return err
	}
	_, empty := carts.Checkout(t.Context(), &pb.CheckoutRequest{Customer: "c1"})
	for i := range 40 {
		if err := add(fmt.Sprint(i), 1); err != nil {
			t.Fatal(err)
		}
	}
	for want, err := range map[string]error{
		"cart_empty": empty, "bad_product": add("", 1), "bad_quantity": add("0", 1_000_000), "cart_full": add("tea", 1),
	} {
		if actors.RejectionOf(err).GetCode() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestKeyFieldHasTheActorsKey(t *testing.T) {
	w := actorstest.New(t, shop.Cart(), shop.Product())
	if _, err := pb.CartAddItemCommand.Call(t.Context(), w, "c1", &pb.AddItemRequest{Product: "tea", Quantity: 1}); err != nil {
		t.Fatal(err)
	}
	if order, err := pb.CartCheckoutCommand.Call(t.Context(), w, "c1", &pb.CheckoutRequest{Customer: "c2"}); order.GetCustomer() != "c1" {
		t.Errorf("got %v, %v, want an order of c1", order, err)
	}
}

func TestFakeClient(t *testing.T) {
	var added string
	fake := pb.FakeCartActorClient{
		AddItemFunc: func(_ context.Context, m *pb.AddItemRequest, _ ...actors.CommandOption) (*pb.Cart, error) {
			added = m.Product
			return &pb.Cart{}, nil
		},
	}
	_, err := buy(t.Context(), fake, "tea", 1)
	if added != "tea" || err == nil || !strings.Contains(err.Error(), "CheckoutFunc is not set") {
		t.Errorf("added %q, then got %v", added, err)
	}
}
