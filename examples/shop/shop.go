// Package shop implements the services of shop.proto: carts, and products that count their
// sales.
package shop

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/shop/shoppb"
)

// These limits keep a cart small, because each command stores it as its reply.
const (
	productsMax     = 40
	productBytesMax = 64
	quantityMax     = 1_000_000
)

// Cart is the behavior of carts.
func Cart() *actors.Behavior { return pb.DefineCart(cart{}) }

// Product is the behavior of products.
func Product() *actors.Behavior { return pb.DefineProduct(product{}) }

type cart struct{}

func (cart) AddItem(tx *actors.Tx[*pb.Cart], m *pb.AddItemRequest) (*pb.Cart, error) {
	have := tx.State.Items[m.Product]
	switch {
	case len(m.Product) > productBytesMax || actors.ValidateKey(m.Product) != nil:
		return nil, actors.Reject("bad_product", "a product's name has 1 to %d bytes of printable text", productBytesMax)
	case m.Quantity <= 0 || m.Quantity > quantityMax-have:
		return nil, actors.Reject("bad_quantity", "the quantity must be positive, and at most %d in total", quantityMax)
	case have == 0 && len(tx.State.Items) >= productsMax:
		return nil, actors.Reject("cart_full", "a cart holds at most %d products", productsMax)
	}
	if tx.State.Items == nil {
		tx.State.Items = map[string]int32{}
	}
	tx.State.Items[m.Product] += m.Quantity
	return tx.State, nil
}

func (cart) Checkout(tx *actors.Tx[*pb.Cart], m *pb.CheckoutRequest) (*pb.Order, error) {
	items := tx.State.Items
	if len(items) == 0 {
		return nil, actors.Reject("cart_empty", "the cart is empty")
	}
	for _, name := range slices.Sorted(maps.Keys(items)) {
		pb.ProductRecordSaleCommand.Send(tx, name, &pb.RecordSaleRequest{Quantity: items[name]})
	}
	tx.State.Items = nil
	tx.State.Orders++
	return &pb.Order{Customer: m.Customer, Number: tx.State.Orders, Items: items}, nil
}

func (cart) GetCart(v actors.View[*pb.Cart], _ *pb.GetCartRequest) (*pb.Cart, error) {
	return v.State, nil
}

type product struct{}

func (product) RecordSale(tx *actors.Tx[*pb.Sales], m *pb.RecordSaleRequest) (*pb.Sales, error) {
	tx.State.Sold += int64(m.Quantity)
	return tx.State, nil
}

func (product) GetSales(v actors.View[*pb.Sales], _ *pb.GetSalesRequest) (*pb.Sales, error) {
	return v.State, nil
}
