package tpcc

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
)

// This file has the two transactions that only read.

// onOrderStatus takes a district and a customerRef. It returns the customer's balance, and the newest order with its lines.
func onOrderStatus(v view, m row) (row, error) {
	district := get(m, 0)
	number, customer := customerRef(get(m, 1)).find(v, district)
	for key := range tables.Backward(v, ordersByCustomer.key(district, number), ordersByCustomer.key(district, number+1)) {
		order := lastPart(key)
		head, _ := tables.Get(v, orderTable.key(district, order))
		reply := list(get(customer, customerBalance), order, get(head, orderCarrier))
		lines := 0
		for _, line := range tables.Prefix(v, lineTable.key(district, order)) {
			reply.Value = append(reply.Value, line.Value...)
			lines++
		}
		if lines == get(head, orderLines) {
			return reply, nil
		}
	}
	return nil, actors.Reject(inconsistent, "customer %d has no complete order", number)
}

// recentOrders is the number of orders whose items StockLevel checks.
const recentOrders = 20

// onStockLevel takes a layout, a district and a threshold, and returns the items of the recent orders. In the layout Whole, it
// returns only those with less stock than the threshold. In the others, the terminal reads their stock.
func onStockLevel(v view, m row) (row, error) {
	n := numbersOf(m)
	district, threshold := n[1], n[2]
	next := get(v.State, nextOrder(district))
	ordered := map[int]bool{}
	for _, line := range tables.Range(v, lineTable.key(district, next-recentOrders), lineTable.key(district, next)) {
		ordered[get(line, lineItem)] = true
	}
	recent := slices.Sorted(maps.Keys(ordered))
	if Layout(n[0]) == Whole {
		recent = slices.DeleteFunc(recent, func(item int) bool {
			stock, _ := tables.Get(v, stockTable.key(item))
			return get(stock, stockQuantity) >= threshold
		})
	}
	return list(recent...), nil
}
