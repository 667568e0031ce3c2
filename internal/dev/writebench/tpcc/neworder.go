package tpcc

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
)

// An orderRequest is the input of NewOrder, which runs at the district's site.
type orderRequest struct {
	layout                        Layout
	warehouse, district, customer int
	lines                         []orderLine
}

type orderLine struct{ item, supplier, quantity int }

func (r orderRequest) encode() row {
	numbers := []int{int(r.layout), r.warehouse, r.district, r.customer}
	for _, l := range r.lines {
		numbers = append(numbers, l.item, l.supplier, l.quantity)
	}
	return list(numbers...)
}

func decodeOrder(m row) orderRequest {
	n := numbersOf(m)
	r := orderRequest{layout: Layout(n[0]), warehouse: n[1], district: n[2], customer: n[3]}
	for l := range slices.Chunk(n[4:], 3) {
		r.lines = append(r.lines, orderLine{item: l[0], supplier: l[1], quantity: l[2]})
	}
	return r
}

// onNewOrder returns the order's number, its total, and the remaining stock of each line.
func onNewOrder(tx turn, m row) (row, error) {
	r := decodeOrder(m)
	copies := r.askForStock(tx)
	tables.Get(tx, customerTable.key(r.district, r.customer)) // the specification reads the discount, which is filler here
	order := get(tx.State, nextOrder(r.district))
	add(tx.State, nextOrder(r.district), 1)
	tables.Put(tx, orderTable.key(r.district, order), padded(orderText, r.customer, noCarrier, len(r.lines)))
	tables.Put(tx, ordersByCustomer.key(r.district, r.customer, order), nil)
	tables.Put(tx, undeliveredTable.key(r.district, order), nil)

	var total int
	var remaining []int
	withdrawals := map[string][]int{} // by owner: a transaction may name an actor only once, but an order may name an item twice
	for i, l := range r.lines {
		w := withdrawal{item: l.item, quantity: l.quantity}
		if l.supplier != r.warehouse {
			w.remote = 1
		}
		stock, elsewhere := copies[i]
		if elsewhere {
			owner := r.layout.owner(l.supplier, l.item)
			withdrawals[owner] = w.appendTo(withdrawals[owner])
			if w.apply(stock) != nil {
				continue // the owner rejects it too, which rolls the transaction back
			}
		} else {
			var err error
			stock, err = w.applyInSite(tx)
			if err != nil {
				return nil, err
			}
		}
		amount := l.quantity * get(stock, stockPrice)
		tables.Put(tx, lineTable.key(r.district, order, i), padded(lineText, l.item, l.supplier, l.quantity, amount, 0))
		total += amount
		remaining = append(remaining, get(stock, stockQuantity))
	}
	for _, owner := range slices.Sorted(maps.Keys(withdrawals)) {
		r.layout.stock().take.Send(tx, owner, list(withdrawals[owner]...), actors.Atomic())
	}
	return list(append([]int{order, total}, remaining...)...), nil
}

// askForStock returns, by line, a copy of each row of stock that another actor holds. An atomic send could not return the price.
func (r orderRequest) askForStock(tx turn) map[int]row {
	answers := map[int]actors.Answer[row]{}
	for i, l := range r.lines {
		if r.layout != Whole || l.supplier != r.warehouse {
			answers[i] = r.layout.stock().look.Ask(tx, r.layout.owner(l.supplier, l.item), list(l.item))
		}
	}
	copies := map[int]row{}
	for i := range r.lines {
		if answer, asked := answers[i]; asked {
			copies[i] = answer.Get()
		}
	}
	return copies
}
