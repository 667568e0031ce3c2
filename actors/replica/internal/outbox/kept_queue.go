package outbox

import (
	"cmp"
	"container/heap"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// keptQueue is a heap of kept failures, by their next checks. An operator can make all of them due at once, and a tick must still
// be short.
type keptQueue []*keptFailure

func (q keptQueue) Len() int { return len(q) }

func (q keptQueue) Less(i, j int) bool {
	a, b := q[i], q[j]
	if a.checkAt != b.checkAt {
		return a.checkAt < b.checkAt
	}
	return cmp.Or(rows.CompareActors(a.pair.from, b.pair.from), rows.CompareActors(a.pair.to, b.pair.to)) < 0
}

func (q keptQueue) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].index, q[j].index = i, j
}

// Push is for package heap.
func (q *keptQueue) Push(x any) {
	k, ok := x.(*keptFailure)
	shared.Invariant(ok, "a heap of failures gets %T", x)
	k.index = len(*q)
	*q = append(*q, k)
}

// Pop is for package heap.
func (q *keptQueue) Pop() any {
	last := len(*q) - 1
	k := (*q)[last]
	(*q)[last], *q = nil, (*q)[:last]
	return k
}

// move changes the tick of a failure's next check.
func (q *keptQueue) move(k *keptFailure, tick uint64) {
	k.checkAt = tick
	heap.Fix(q, k.index)
}
