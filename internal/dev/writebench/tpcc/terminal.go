package tpcc

import (
	"context"
	"errors"
	"math/rand/v2"

	"github.com/ringmaster/ringmaster/actors"
)

// A Transaction is one of the five that terminals run.
type Transaction struct {
	// Procedure is its function in [Schema], which takes the terminal's warehouse and district.
	Procedure string
	// Percent is its share of all transactions.
	Percent int
	run     func(terminal, context.Context) error
}

// Mix lists the transactions.
var Mix = []Transaction{
	{"new_order", 45, terminal.newOrder},
	{"payment", 43, terminal.payment},
	{"order_status", 4, terminal.orderStatus},
	{"delivery", 4, terminal.delivery},
	{"stock_level", 4, terminal.stockLevel},
}

// The specification fixes these shares, in percent.
const (
	remoteLines    = 1
	invalidOrders  = 1
	remotePayments = 15
	customersNamed = 60
)

// A terminal belongs to a warehouse. Only StockLevel uses its district; the other transactions draw one.
type terminal struct {
	*Database
	warehouse, district int
	roll                dice
}

// Transact runs a random transaction at a terminal, from 0 to [Terminals]-1. The expected rollback of an order with an invalid item
// is a success.
func (db *Database) Transact(ctx context.Context, number int) error {
	t := terminal{Database: db, warehouse: 1 + number%Warehouses, district: 1 + number/Warehouses, roll: rand.IntN}
	i := 0
	for left := t.roll(100); left >= Mix[i].Percent; i++ {
		left -= Mix[i].Percent
	}
	return Mix[i].run(t, ctx)
}

func (t terminal) anyDistrict() int { return t.roll.between(1, districts) }

func (t terminal) anyCustomer() customerRef {
	if t.roll.chance(customersNamed) {
		return customerRef(-t.roll.lastName())
	}
	return customerRef(t.roll.customer())
}

// anyWarehouse returns another warehouse in some percent of the cases, and otherwise the terminal's own.
func (t terminal) anyWarehouse(percent int) int {
	if t.roll.chance(percent) {
		return (t.warehouse+t.roll(Warehouses-1))%Warehouses + 1
	}
	return t.warehouse
}

func (t terminal) newOrder(ctx context.Context) error {
	r := orderRequest{layout: t.Layout, warehouse: t.warehouse, district: t.anyDistrict(), customer: t.roll.customer()}
	for range t.roll.between(linesMin, linesMax) {
		r.lines = append(r.lines, orderLine{item: t.roll.item(), supplier: t.anyWarehouse(remoteLines), quantity: t.roll.between(1, 10)})
	}
	invalid := t.roll.chance(invalidOrders)
	if invalid {
		r.lines[len(r.lines)-1].item = items + 1
	}
	err := t.call(ctx, newOrder, t.warehouse, r.district, r.encode())
	switch {
	case invalid && err == nil:
		return errors.New("an order of an invalid item succeeded")
	case invalid && actors.RejectionOf(err).GetCode() == noItem:
		return nil
	case err == nil:
		t.placed.Add(1)
	}
	return err
}

func (t terminal) payment(ctx context.Context) error {
	r := paymentRequest{
		layout: t.Layout, warehouse: t.warehouse, district: t.anyDistrict(),
		customer: t.anyCustomer(), amount: t.roll.between(100, 500_000),
	}
	home := t.anyWarehouse(remotePayments)
	r.homeDistrict = r.district
	if home != t.warehouse {
		r.homeDistrict = t.anyDistrict()
	}
	return t.call(ctx, payment, home, r.homeDistrict, r.encode())
}

func (t terminal) orderStatus(ctx context.Context) error {
	district := t.anyDistrict()
	_, err := t.read(ctx, orderStatus, t.warehouse, district, list(district, int(t.anyCustomer())))
	return err
}

// delivery makes one call for each site that has districts.
func (t terminal) delivery(ctx context.Context) error {
	carrier := t.roll.between(1, carriers)
	if t.Layout != Whole {
		return forEach(districts, func(district int) error { return t.call(ctx, delivery, t.warehouse, district, list(carrier, district)) })
	}
	request := []int{carrier}
	for district := 1; district <= districts; district++ {
		request = append(request, district)
	}
	return t.call(ctx, delivery, t.warehouse, noDistrict, list(request...))
}

func (t terminal) stockLevel(ctx context.Context) error {
	threshold := t.roll.between(10, 20)
	reply, err := t.read(ctx, stockLevel, t.warehouse, t.district, list(int(t.Layout), t.district, threshold))
	if err != nil || t.Layout == Whole {
		return err
	}
	recent := numbersOf(reply)
	return forEach(len(recent), func(i int) error {
		_, err := t.read(ctx, ownStock.look, t.warehouse, recent[i-1], nil)
		return err
	})
}
