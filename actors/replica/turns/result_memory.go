package turns

import (
	"sync"
	"sync/atomic"
)

// A small request can produce a large reply, state or effect, and nothing knows its size before the handler returns. One pass of
// the loop runs thousands of handlers before any master sees a result. So the runner itself counts each large result:
//
//  1. While the results fill the limit, a method whose results were recently large does not run.
//  2. A result that arrives at twice the limit is discarded, and its turn runs again. That takes many handlers that return together.
//
// The memory returns when the results are committed or confirmed, which never depends on a turn that waits.

// largeResult is the size from which a result counts. The limits of requests bound the smaller ones.
const largeResult = 4 << 10

// resultDecay is about the number of small results after which a large one counts for a third.
const resultDecay = 8

// ResultMemory is the memory of a node's large results, from a handler's return until its answer. Any goroutine may use it.
type ResultMemory struct {
	// Limit returns the current limit in bytes.
	Limit func() int
	total atomic.Int64
}

// ResultAccount is one owner's part of a ResultMemory. Any goroutine may use it.
type ResultAccount struct {
	memory *ResultMemory
	mu     sync.Mutex
	bytes  int
	closed bool
}

// Open returns a new account.
func (m *ResultMemory) Open() *ResultAccount { return &ResultAccount{memory: m} }

// Add changes the account's bytes.
func (a *ResultAccount) Add(bytes int) {
	if bytes == 0 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.closed {
		a.bytes += bytes
		a.memory.total.Add(int64(bytes))
	}
}

// Close returns all of the account's memory. Results that are still on their way no longer count.
func (a *ResultAccount) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.memory.total.Add(-int64(a.bytes))
	a.bytes, a.closed = 0, true
}

// Room returns how many bytes of results may start now. It is not positive if the memory is full.
func (a *ResultAccount) Room() int {
	limit := a.memory.Limit()
	total := int(a.memory.total.Load())
	if total < limit || total >= 2*limit {
		return limit - total
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.bytes == 0 {
		return 1 // other owners take back what they free before this one sees it
	}
	return 0
}

// Return frees the results of a batch that no request has taken over.
func (a *ResultAccount) Return(b *Batch) {
	for i := range b.Turns {
		a.Add(-b.Turns[i].ResultBytes)
		b.Turns[i].ResultBytes = 0
	}
}

// lacksMemory applies rule 1 to the next turn of a batch.
func (b *Batch) lacksMemory(cost *Cost) bool {
	if cost == nil || b.Results == nil {
		return false
	}
	if recent := int(cost.resultBytes.Load()); recent >= largeResult && b.Results.Room() <= 0 {
		b.NeedsBytes = recent
	}
	return b.NeedsBytes > 0
}

// keepResult counts the result of a turn, or returns false if rule 2 discards it.
func (b *Batch) keepResult(t *Turn, cost *Cost) bool {
	if cost == nil || b.Results == nil {
		return true
	}
	bytes := t.Bytes()
	recent := cost.resultBytes.Load()
	if bytes >= largeResult || recent >= largeResult {
		cost.resultBytes.Store(max(int64(bytes), recent-recent/resultDecay))
	}
	if bytes < largeResult {
		return true
	}
	if m := b.Results.memory; int(m.total.Load()) >= 2*m.Limit() {
		b.NeedsBytes = bytes
		return false
	}
	t.ResultBytes = bytes
	b.Results.Add(bytes)
	return true
}
