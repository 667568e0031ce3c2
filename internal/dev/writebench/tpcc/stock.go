package tpcc

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
)

// A row of stock is in a site's bucket in the layout Whole, and otherwise the state of its own actor.

// stockMethods are the methods that both kinds have.
type stockMethods struct {
	// supply creates the stock of a list of items, and take applies withdrawals.
	supply, take actors.Command[row, row]
	// look returns the stock of an item.
	look actors.Query[row, row]
}

func newStockMethods(kind string) *stockMethods {
	return &stockMethods{
		supply: actors.NewCommand[row, row](kind, "Supply"),
		take:   actors.NewCommand[row, row](kind, "Take"),
		look:   actors.NewQuery[row, row](kind, "Look"),
	}
}

const (
	// noItem is the code of the rejection of an invalid item.
	noItem = "no_item"
	// A row whose quantity falls below quantityMin gets refill more pieces.
	quantityMin, refill = 10, 91
)

func newStock(roll dice) row {
	quantity := roll.between(quantityMin, 100)
	price := roll.between(100, 10_000)
	return padded(stockText, quantity, 0, 0, 0, price)
}

// A withdrawal is what one line of an order takes from the stock. remote is 1 if another warehouse orders it, and otherwise 0.
type withdrawal struct{ item, quantity, remote int }

func (w withdrawal) appendTo(numbers []int) []int {
	return append(numbers, w.item, w.quantity, w.remote)
}

func decodeWithdrawals(m row) (all []withdrawal) {
	for n := range slices.Chunk(numbersOf(m), 3) {
		all = append(all, withdrawal{item: n[0], quantity: n[1], remote: n[2]})
	}
	return all
}

func (w withdrawal) apply(stock row) error {
	if len(stock.GetValue()) == 0 {
		return actors.Reject(noItem, "item %d is not valid", w.item)
	}
	add(stock, stockQuantity, -w.quantity)
	if get(stock, stockQuantity) < quantityMin {
		add(stock, stockQuantity, refill)
	}
	add(stock, stockSold, w.quantity)
	add(stock, stockLines, 1)
	add(stock, stockRemoteLines, w.remote)
	return nil
}

// applyInSite changes the stock in a site's bucket, and returns the new row.
func (w withdrawal) applyInSite(tx turn) (row, error) {
	stock, _ := tables.Get(tx, stockTable.key(w.item))
	if err := w.apply(stock); err != nil {
		return nil, err
	}
	tables.Put(tx, stockTable.key(w.item), stock)
	return stock, nil
}

func onSupply(tx turn, _ row) (row, error) {
	tx.State = newStock(tx.Rand().IntN)
	return nil, nil
}

func onTake(tx turn, m row) (row, error) {
	for _, w := range decodeWithdrawals(m) {
		if err := w.apply(tx.State); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func onLook(v view, _ row) (row, error) { return v.State, nil }

func onSupplySite(tx turn, m row) (row, error) {
	for _, item := range numbersOf(m) {
		tables.Put(tx, stockTable.key(item), newStock(tx.Rand().IntN))
	}
	return nil, nil
}

func onTakeFromSite(tx turn, m row) (row, error) {
	for _, w := range decodeWithdrawals(m) {
		if _, err := w.applyInSite(tx); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func onLookAtSite(v view, item row) (row, error) {
	stock, _ := tables.Get(v, stockTable.key(get(item, 0)))
	return stock, nil
}
