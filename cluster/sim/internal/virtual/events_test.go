package virtual

import (
	"testing"
)

func TestQueueKeepsOrder(t *testing.T) {
	r := Stream(1, "agenda")
	var a eventQueue
	for range 5000 {
		a.push(Event{At: r.Int64N(50), tie: uint64(r.IntN(3))})
		if r.IntN(3) == 0 {
			a.pop()
		}
	}
	last := a.pop()
	for a.len() > 0 {
		next := a.pop()
		if next.before(&last) {
			t.Fatalf("event at %d/%d/%d came after %d/%d/%d", next.At, next.tie, next.order, last.At, last.tie, last.order)
		}
		last = next
	}
}
