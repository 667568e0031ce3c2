package tpcc

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
)

// inconsistent is the code of the rejection of a query that finds wrong rows.
const inconsistent = "inconsistent"

// These are the columns of the reply of Audit. The last three leave out the initial orders.
const (
	auditEarned column = iota
	auditPaid
	auditLogged
	auditOrders
	auditPieces
	auditLines
	auditColumns
)

// sales are counted twice: in the lines of the orders, and in the stock.
type sales struct{ pieces, lines int }

func (s *sales) addStock(stock row) {
	s.pieces += get(stock, stockSold)
	s.lines += get(stock, stockLines)
}

// Verify checks the consistency conditions 1 to 4. It also checks that exactly the acknowledged orders exist, and that the stock and
// the payments agree across all actors. Every call of [Database.Transact] must have succeeded.
func (db *Database) Verify(ctx context.Context) error {
	totals := list(make([]int, auditColumns)...)
	var sold sales
	for warehouse := 1; warehouse <= Warehouses; warehouse++ {
		if err := db.auditWarehouse(ctx, warehouse, totals); err != nil {
			return fmt.Errorf("warehouse %d: %w", warehouse, err)
		}
		if err := db.countSales(ctx, warehouse, &sold); err != nil {
			return fmt.Errorf("the stock of warehouse %d: %w", warehouse, err)
		}
	}
	ordered := sales{pieces: get(totals, auditPieces), lines: get(totals, auditLines)}
	switch earned := get(totals, auditEarned); {
	case int64(get(totals, auditOrders)) != db.placed.Load():
		return fmt.Errorf("%d new orders exist, but %d were acknowledged", get(totals, auditOrders), db.placed.Load())
	case ordered != sold:
		return fmt.Errorf("the orders have %+v, but the stock has sold %+v", ordered, sold)
	case get(totals, auditPaid) != earned || get(totals, auditLogged) != earned:
		return fmt.Errorf("the districts earned %d, the customers paid %d, and the history has %d",
			earned, get(totals, auditPaid), get(totals, auditLogged))
	}
	return nil
}

// auditWarehouse checks condition 1, and adds the audits of the districts to totals.
func (db *Database) auditWarehouse(ctx context.Context, warehouse int, totals row) error {
	earned := 0
	for district := 1; district <= districts; district++ {
		sums, err := db.read(ctx, audit, warehouse, district, list(district))
		if err != nil {
			return fmt.Errorf("district %d: %w", district, err)
		}
		earned += get(sums, auditEarned)
		for c := range auditColumns {
			add(totals, c, get(sums, c))
		}
	}
	own, err := db.read(ctx, audit, warehouse, noDistrict, list(noDistrict))
	if err == nil && get(own, auditEarned) != earned {
		return fmt.Errorf("condition 1: it earned %d, but its districts earned %d", get(own, auditEarned), earned)
	}
	return err
}

func (db *Database) countSales(ctx context.Context, warehouse int, sold *sales) error {
	if db.Layout == Whole {
		sum, err := db.read(ctx, stockSum, warehouse, noDistrict, nil)
		if err == nil {
			sold.addStock(sum)
		}
		return err
	}
	query := actors.ListQuery{Kind: stockKind, Prefix: db.Layout.prefix(warehouse)}
	for {
		page, err := actors.ListStates[row](ctx, db.Client, query)
		if err != nil {
			return err
		}
		for _, stock := range page.Actors {
			sold.addStock(stock.State)
		}
		if page.Next == "" {
			return nil
		}
		query.After = page.Next
	}
}

// onStockSum returns a row of stock with the sales of all rows in a site's bucket.
func onStockSum(v view, _ row) (row, error) {
	var sold sales
	for _, stock := range tables.Prefix(v, stockTable.key()) {
		sold.addStock(stock)
	}
	return list(0, sold.pieces, sold.lines), nil
}

// onAudit takes a district, checks its orders, and returns its sums. For noDistrict, it returns only the warehouse's earnings.
func onAudit(v view, m row) (row, error) {
	district := get(m, 0)
	sums := list(make([]int, auditColumns)...)
	set(sums, auditEarned, get(v.State, earnings(district)))
	if district == noDistrict {
		return sums, nil
	}
	for _, customer := range tables.Prefix(v, customerTable.key(district)) {
		add(sums, auditPaid, get(customer, customerPaid))
	}
	for _, entry := range tables.Prefix(v, historyTable.key(district)) {
		add(sums, auditLogged, get(entry, historyAmount))
	}
	set(sums, auditOrders, get(v.State, nextOrder(district))-1-customers)
	for _, line := range tables.Range(v, lineTable.key(district, customers+1), lineTable.key(district+1)) {
		add(sums, auditPieces, get(line, lineQuantity))
		add(sums, auditLines, 1)
	}
	if err := checkOrders(v, district); err != nil {
		return nil, err
	}
	return sums, nil
}

// checkOrders checks the conditions 2 to 4.
func checkOrders(v view, district int) error {
	var last, wantLines, lines int
	for key, order := range tables.Prefix(v, orderTable.key(district)) {
		last = lastPart(key)
		wantLines += get(order, orderLines)
	}
	for range tables.Prefix(v, lineTable.key(district)) {
		lines++
	}
	var open []int
	for key := range tables.Prefix(v, undeliveredTable.key(district)) {
		open = append(open, lastPart(key))
	}
	switch next := get(v.State, nextOrder(district)); {
	case next-1 != last:
		return actors.Reject(inconsistent, "condition 2: the next order is %d, but the last is %d", next, last)
	case len(open) > 0 && open[len(open)-1] != last:
		return actors.Reject(inconsistent, "condition 2: the last order is %d, but the last undelivered one is %d", last, open[len(open)-1])
	case len(open) > 0 && last-open[0]+1 != len(open):
		return actors.Reject(inconsistent, "condition 3: %d of the orders from %d to %d are undelivered", len(open), open[0], last)
	case lines != wantLines:
		return actors.Reject(inconsistent, "condition 4: %d lines exist instead of %d", lines, wantLines)
	}
	return nil
}
