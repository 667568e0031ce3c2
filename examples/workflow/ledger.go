package workflow

import "context"

// Ledger is a fake payment service. Repeated calls get the same answer. It is not safe for concurrent
// use, because the functions of a scenario take turns.
type Ledger struct {
	// Paid has the payments that were not refunded, by order.
	Paid map[string]int64
	// Calls counts all calls, including repeated ones.
	Calls int

	limit    int64
	answers  map[string]bool
	canceled map[string]bool
}

// NewLedger returns a ledger that accepts at most limit for an order.
func NewLedger(limit int64) *Ledger {
	return &Ledger{limit: limit, Paid: map[string]int64{}, answers: map[string]bool{}, canceled: map[string]bool{}}
}

// Charge implements [Payments].
func (l *Ledger) Charge(_ context.Context, order string, cents int64) (bool, error) {
	l.Calls++
	if paid, again := l.answers[order]; again {
		return paid, nil
	}
	paid := !l.canceled[order] && cents <= l.limit
	l.answers[order] = paid
	if paid {
		l.Paid[order] = cents
	}
	return paid, nil
}

// Cancel implements [Payments].
func (l *Ledger) Cancel(_ context.Context, order string) error {
	l.Calls++
	l.canceled[order] = true
	delete(l.Paid, order)
	return nil
}
