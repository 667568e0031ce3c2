package sched

import "sync/atomic"

// SmallReadBytes is the size of a read of events that needs no budget.
const SmallReadBytes = 16 << 10

// Budget limits the bytes that watches hold for their clients. Nothing waits for it, because
// a stalled client may keep its part for long: without budget, a watch continues in small reads.
// A nil budget has no limit.
type Budget struct{ free atomic.Int64 }

// NewBudget returns a budget of the given size.
func NewBudget(bytes int) *Budget {
	b := new(Budget)
	b.Release(bytes)
	return b
}

// Reserve takes bytes from the budget, unless it has too few.
func (b *Budget) Reserve(bytes int) bool {
	for b != nil {
		free := b.free.Load()
		if free < int64(bytes) {
			return false
		}
		if b.free.CompareAndSwap(free, free-int64(bytes)) {
			break
		}
	}
	return true
}

// Release returns reserved bytes.
func (b *Budget) Release(bytes int) {
	if b != nil {
		b.free.Add(int64(bytes))
	}
}
