package tpcc

// noCarrier is the carrier of an undelivered order.
const noCarrier = 0

// onDelivery takes a carrier, and then some districts. It delivers the oldest open order of each, and returns these orders.
func onDelivery(tx turn, m row) (row, error) {
	n := numbersOf(m)
	carrier := n[0]
	var delivered []int
	for _, district := range n[1:] {
		for key := range tables.Prefix(tx, undeliveredTable.key(district)) {
			tables.Delete(tx, key)
			deliver(tx, district, lastPart(key), carrier)
			delivered = append(delivered, lastPart(key))
			break
		}
	}
	return list(delivered...), nil
}

func deliver(tx turn, district, order, carrier int) {
	head, _ := tables.Get(tx, orderTable.key(district, order))
	set(head, orderCarrier, carrier)
	tables.Put(tx, orderTable.key(district, order), head)
	total := 0
	for key, line := range tables.Prefix(tx, lineTable.key(district, order)) {
		set(line, lineDelivered, int(tx.Now().Unix()))
		tables.Put(tx, key, line)
		total += get(line, lineAmount)
	}
	key := customerTable.key(district, get(head, orderCustomer))
	customer, _ := tables.Get(tx, key)
	add(customer, customerBalance, total)
	add(customer, customerDeliveries, 1)
	tables.Put(tx, key, customer)
}
