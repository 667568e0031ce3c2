package tpcc

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
)

// A Layout divides the tables among actors. A warehouse or district is an actor of the kind site.
type Layout int

const (
	// Whole has one site for each warehouse, with all its rows in a bucket.
	Whole Layout = iota
	// Tag is like Rows, with a tag for each warehouse.
	Tag
	// Rows has an actor for each warehouse, district and row of stock. A district has its customers and orders in a bucket.
	Rows
)

// Layouts lists all layouts.
var Layouts = []Layout{Whole, Tag, Rows}

func (l Layout) String() string { return [...]string{Whole: "whole", Tag: "tag", Rows: "rows"}[l] }

// noDistrict stands for the warehouse itself where a district is expected.
const noDistrict = 0

// prefix starts the keys of all actors of a warehouse, except in the layout Whole.
func (l Layout) prefix(warehouse int) string {
	if l == Tag {
		return fmt.Sprintf("{%d}/", warehouse)
	}
	return fmt.Sprintf("rows/%d/", warehouse)
}

// owner returns the key of the actor that holds a district or the stock of an item.
func (l Layout) owner(warehouse, districtOrItem int) string {
	if l == Whole {
		return fmt.Sprintf("whole/%d", warehouse)
	}
	return fmt.Sprint(l.prefix(warehouse), districtOrItem)
}

// stock returns the methods of the kind that holds the stock.
func (l Layout) stock() *stockMethods {
	if l == Whole {
		return siteStock
	}
	return ownStock
}

const siteKind, stockKind = "site", "stock"

type (
	turn = *actors.Tx[row]
	view = actors.View[row]
)

var (
	newOrder    = actors.NewCommand[row, row](siteKind, "NewOrder")
	payment     = actors.NewCommand[row, row](siteKind, "Payment")
	book        = actors.NewCommand[row, row](siteKind, "Book")
	delivery    = actors.NewCommand[row, row](siteKind, "Delivery")
	orderStatus = actors.NewQuery[row, row](siteKind, "OrderStatus")
	stockLevel  = actors.NewQuery[row, row](siteKind, "StockLevel")
	fill        = actors.NewCommand[row, row](siteKind, "Fill")
	audit       = actors.NewQuery[row, row](siteKind, "Audit")
	stockSum    = actors.NewQuery[row, row](siteKind, "StockSum")

	siteStock = newStockMethods(siteKind)
	ownStock  = newStockMethods(stockKind)
)

// Behaviors returns the kinds that serve all layouts.
func Behaviors() []*actors.Behavior {
	return []*actors.Behavior{
		actors.Define(siteKind,
			actors.On(newOrder, onNewOrder), actors.On(payment, onPayment), actors.On(book, onBook), actors.On(delivery, onDelivery),
			actors.Read(orderStatus, onOrderStatus), actors.Read(stockLevel, onStockLevel),
			actors.On(fill, onFill), actors.Read(audit, onAudit), actors.Read(stockSum, onStockSum),
			actors.On(siteStock.supply, onSupplySite), actors.On(siteStock.take, onTakeFromSite), actors.Read(siteStock.look, onLookAtSite),
		),
		actors.Define(stockKind,
			actors.On(ownStock.supply, onSupply), actors.On(ownStock.take, onTake), actors.Read(ownStock.look, onLook),
		),
	}
}
