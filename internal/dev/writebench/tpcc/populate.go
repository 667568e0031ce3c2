package tpcc

import "context"

const (
	// Each customer starts with one payment of firstPayment, and one order whose lines each have firstQuantity.
	firstPayment, firstQuantity = 1000, 5
	// deliveredOrders is how many of a district's first orders start as delivered.
	deliveredOrders = customers * 7 / 10
	// One turn creates at most this many rows of stock, or customers. Both divide their totals.
	itemsPerTurn, customersPerTurn = 100, 50
)

// Populate creates the initial rows.
func (db *Database) Populate(ctx context.Context) error {
	for warehouse := 1; warehouse <= Warehouses; warehouse++ {
		if err := db.supply(ctx, warehouse); err != nil {
			return err
		}
		if err := forEach(districts, func(district int) error { return db.fillDistrict(ctx, warehouse, district) }); err != nil {
			return err
		}
		if err := db.call(ctx, book, warehouse, noDistrict, list(firstPayment*customers*districts, noDistrict)); err != nil {
			return err
		}
	}
	return nil
}

func (db *Database) supply(ctx context.Context, warehouse int) error {
	perTurn := 1
	if db.Layout == Whole {
		perTurn = itemsPerTurn
	}
	return forEach(items/perTurn, func(batch int) error {
		var some []int
		for i := range perTurn {
			some = append(some, (batch-1)*perTurn+i+1)
		}
		return db.call(ctx, db.Layout.stock().supply, warehouse, some[0], list(some...))
	})
}

func (db *Database) fillDistrict(ctx context.Context, warehouse, district int) error {
	for first := 1; first <= customers; first += customersPerTurn {
		if err := db.call(ctx, fill, warehouse, district, list(warehouse, district, first)); err != nil {
			return err
		}
	}
	return nil
}

// onFill takes a warehouse, a district, and the first of the customers to create.
func onFill(tx turn, m row) (row, error) {
	n := numbersOf(m)
	warehouse, district, first := n[0], n[1], n[2]
	for customer := first; customer < first+customersPerTurn; customer++ {
		createCustomer(tx, warehouse, district, customer)
		createFirstOrder(tx, warehouse, district, customer)
	}
	set(tx.State, nextOrder(district), customers+1)
	return nil, nil
}

func createCustomer(tx turn, warehouse, district, customer int) {
	roll := dice(tx.Rand().IntN)
	name := customer // so that every last name occurs
	if customer > lastNames {
		name = roll.lastName()
	}
	r := padded(customerText, -firstPayment, firstPayment, 1, 0, 0)
	if roll.chance(10) {
		set(r, customerBadCredit, 1)
	}
	earn(tx, firstPayment, district)
	tables.Put(tx, customerTable.key(district, customer), r)
	tables.Put(tx, customersByName.key(district, name, customer), nil)
	tables.Put(tx, historyTable.key(district, customer, 1), padded(historyText, firstPayment, warehouse, district))
}

func createFirstOrder(tx turn, warehouse, district, customer int) {
	roll := dice(tx.Rand().IntN)
	order := customer
	carrier := roll.between(1, carriers)
	if order > deliveredOrders {
		carrier = noCarrier
		tables.Put(tx, undeliveredTable.key(district, order), nil)
	}
	lines := roll.between(linesMin, linesMax)
	tables.Put(tx, orderTable.key(district, order), padded(orderText, customer, carrier, lines))
	tables.Put(tx, ordersByCustomer.key(district, customer, order), nil)
	delivered := carrier // any time other than 0 will do
	for i := range lines {
		tables.Put(tx, lineTable.key(district, order, i), padded(lineText, roll.between(1, items), warehouse, firstQuantity, 0, delivered))
	}
}
