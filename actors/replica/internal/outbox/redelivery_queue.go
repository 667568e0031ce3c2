package outbox

import (
	"cmp"
	"container/heap"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// redeliveryQueue is a heap of redeliveries, by their next checks. An operator can make all of them due at once, and a tick must still
// be short.
type redeliveryQueue []*redelivery

func (q redeliveryQueue) Len() int { return len(q) }

func (q redeliveryQueue) Less(i, j int) bool {
	a, b := q[i], q[j]
	if a.checkAt != b.checkAt {
		return a.checkAt < b.checkAt
	}
	return cmp.Or(rows.CompareActors(a.pair.from, b.pair.from), rows.CompareActors(a.pair.to, b.pair.to)) < 0
}

func (q redeliveryQueue) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].index, q[j].index = i, j
}

// Push is for package heap.
func (q *redeliveryQueue) Push(x any) {
	r, ok := x.(*redelivery)
	shared.Invariant(ok, "a heap of failures gets %T", x)
	r.index = len(*q)
	*q = append(*q, r)
}

// Pop is for package heap.
func (q *redeliveryQueue) Pop() any {
	last := len(*q) - 1
	r := (*q)[last]
	(*q)[last], *q = nil, (*q)[:last]
	return r
}

// move changes the tick of a failure's next check.
func (q *redeliveryQueue) move(r *redelivery, tick uint64) {
	r.checkAt = tick
	heap.Fix(q, r.index)
}
