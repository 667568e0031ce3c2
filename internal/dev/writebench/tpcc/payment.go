package tpcc

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
)

// A customerRef is a customer's number, or a negated last name.
type customerRef int

// find returns the customer's number and row. Of several customers with a last name, it picks the middle one.
func (ref customerRef) find(from actors.Reader, district int) (int, row) {
	number := int(ref)
	if ref < 0 {
		var namesakes []int
		for key := range tables.Prefix(from, customersByName.key(district, int(-ref))) {
			namesakes = append(namesakes, lastPart(key))
		}
		number = namesakes[(len(namesakes)-1)/2]
	}
	customer, _ := tables.Get(from, customerTable.key(district, number))
	return number, customer
}

// A paymentRequest is the input of Payment, which runs at the customer's site.
type paymentRequest struct {
	layout Layout
	// warehouse and district get the money.
	warehouse, district int
	homeDistrict        int
	customer            customerRef
	amount              int
}

func (r paymentRequest) encode() row {
	return list(int(r.layout), r.warehouse, r.district, r.homeDistrict, int(r.customer), r.amount)
}

func decodePayment(m row) paymentRequest {
	n := numbersOf(m)
	return paymentRequest{
		layout: Layout(n[0]), warehouse: n[1], district: n[2], homeDistrict: n[3], customer: customerRef(n[4]), amount: n[5],
	}
}

// customerNotes is the size of C_DATA, at the end of a customer's row. It has the latest payments of a customer with bad credit.
const customerNotes = 500

// onPayment returns the customer's row.
func onPayment(tx turn, m row) (row, error) {
	r := decodePayment(m)
	number, customer := r.customer.find(tx, r.homeDistrict)
	add(customer, customerBalance, -r.amount)
	add(customer, customerPaid, r.amount)
	add(customer, customerPayments, 1)
	if get(customer, customerBadCredit) == 1 {
		notes := customer.Value[len(customer.Value)-customerNotes:]
		copy(notes, slices.Concat(m.Value, notes))
	}
	tables.Put(tx, customerTable.key(r.homeDistrict, number), customer)
	tables.Put(tx, historyTable.key(r.homeDistrict, number, get(customer, customerPayments)),
		padded(historyText, r.amount, r.warehouse, r.district))
	if r.layout == Whole {
		r.credit(tx, r.district, noDistrict)
	} else {
		r.credit(tx, r.district)
		r.credit(tx, noDistrict) // the busiest actor comes last
	}
	return customer, nil
}

// credit adds the amount to the earnings of some districts that one site holds.
func (r paymentRequest) credit(tx turn, payees ...int) {
	owner := r.layout.owner(r.warehouse, payees[0])
	if owner == tx.Actor().Key {
		earn(tx, r.amount, payees...)
		return
	}
	book.Send(tx, owner, list(append([]int{r.amount}, payees...)...), actors.Atomic())
}

// onBook takes an amount, and then the districts that earn it.
func onBook(tx turn, m row) (row, error) {
	n := numbersOf(m)
	earn(tx, n[0], n[1:]...)
	return nil, nil
}

// earn also creates the state of a new site.
func earn(tx turn, amount int, payees ...int) {
	if len(tx.State.GetValue()) == 0 {
		tx.State = padded(siteText, make([]int, siteColumns)...)
	}
	for _, district := range payees {
		add(tx.State, earnings(district), amount)
	}
}
