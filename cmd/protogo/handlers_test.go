package protogo_test

import (
	"slices"
	"testing"

	protobuf "google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
)

// cart passes each checkout on to the cart "shared".
type cart struct{}

func (cart) AddItem(tx *actors.Tx[*shoppb.Cart], _ *shoppb.AddItemRequest) (*shoppb.Cart, error) {
	return tx.State, nil
}

func (cart) GetCart(v actors.View[*shoppb.Cart], _ *shoppb.GetCartRequest) (*shoppb.Cart, error) {
	return v.State, nil
}

func (cart) Checkout(tx *actors.Tx[*shoppb.Cart], req *shoppb.CheckoutRequest) (*shoppb.Order, error) {
	if tx.Actor().Key != "shared" {
		return shoppb.CartCheckoutCommand.Forward(tx, "shared", req)
	}
	tx.State.Orders++
	return &shoppb.Order{Customer: req.GetCustomer(), Number: tx.State.GetOrders()}, nil
}

// product counts its sales at the product "all".
type product struct{}

func (product) RecordSale(tx *actors.Tx[*shoppb.Sales], req *shoppb.RecordSaleRequest) (*shoppb.Sales, error) {
	tx.State.Sold += int64(req.GetQuantity())
	if tx.Actor().Key != "all" {
		return shoppb.ProductRecordSaleCommand.Forward(tx, "all", req)
	}
	return tx.State, nil
}

func (product) GetSales(v actors.View[*shoppb.Sales], _ *shoppb.GetSalesRequest) (*shoppb.Sales, error) {
	return v.State, nil
}

func TestGeneratedServiceForwards(t *testing.T) {
	client := shoppb.NewCartActorClient(actorstest.New(t, shoppb.DefineCart(cart{})))
	for i, customer := range []string{"ann", "bob"} {
		got, err := client.Checkout(t.Context(), &shoppb.CheckoutRequest{Customer: customer})
		// As in any send, the key field has the receiver's key.
		if want := (&shoppb.Order{Customer: "shared", Number: int64(i + 1)}); err != nil || !protobuf.Equal(got, want) {
			t.Errorf("got %v, %v; want %v", got, err, want)
		}
	}
}

func TestAroundWrapsAGeneratedServiceWithInternalForwards(t *testing.T) {
	var seen []string
	around := actors.Around(func(c *actors.Call[*shoppb.Sales], next actors.Next) (protobuf.Message, error) {
		seen = append(seen, c.Actor().Key+" "+c.Method)
		if c.Actor().Key == "banned" {
			return nil, actors.Reject("banned", "this product is not for sale")
		}
		return next()
	})
	sell := actors.NewCommand[*shoppb.AddItemRequest, *shoppb.Sales]("till", "Sell")
	till := actors.Define("till", actors.On(sell, func(tx *actors.Tx[*shoppb.Sales], req *shoppb.AddItemRequest) (*shoppb.Sales, error) {
		return shoppb.ProductRecordSaleCommand.Forward(tx, req.GetProduct(), &shoppb.RecordSaleRequest{Quantity: req.GetQuantity()})
	}))
	w := actorstest.New(t, till, shoppb.DefineProduct(product{}, around))
	for i, name := range []string{"tea", "jam"} {
		got, err := sell.Call(t.Context(), w, "t", &shoppb.AddItemRequest{Product: name, Quantity: 2})
		if want := int64(2 * (i + 1)); err != nil || got.GetSold() != want {
			t.Errorf("%s: got %v, %v; want the total %d", name, got, err, want)
		}
	}
	_, err := shoppb.NewProductActorClient(w).GetSales(t.Context(), "banned", &shoppb.GetSalesRequest{})
	if actors.RejectionOf(err).GetCode() != "banned" {
		t.Errorf("got %v, want the rejection of Around", err)
	}
	want := []string{"tea RecordSale", "all RecordSale", "jam RecordSale", "all RecordSale", "banned GetSales"}
	if got := slices.Compact(seen); !slices.Equal(got, want) {
		t.Errorf("Around saw %q, want %q", got, want)
	}
}
