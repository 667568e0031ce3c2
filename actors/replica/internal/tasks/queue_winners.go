package tasks

import "slices"

// Each start of a task looks for the oldest entry of its queue. A pass over all blocks would make draining quadratic, so a
// tournament tree compares them. With n blocks, queue.winners[n+i] stands for block i, and each queue.winners[i] before those has
// the winners of 2i and 2i+1. The tree is empty after the number of blocks has changed, until the next search.

// winners are the positions of two blocks in a range: the one with the oldest ready entry, if there is such an entry, and the
// one with the earliest due time.
type winners struct{ oldest, due int32 }

func (q *queue) play(a, b winners) winners {
	if x, y := &q.blocks[a.oldest], &q.blocks[b.oldest]; y.hasReady && (!x.hasReady || y.oldest.olderThan(&x.oldest)) {
		a.oldest = b.oldest
	}
	if q.blocks[b.due].nextDue < q.blocks[a.due].nextDue {
		a.due = b.due
	}
	return a
}

// replace replaces the blocks in [from, to).
func (q *queue) replace(from, to int, with ...block) {
	q.blocks = slices.Replace(q.blocks, from, to, with...)
	q.winners = q.winners[:0]
}

// changed takes the new summary of a block.
func (q *queue) changed(at int) {
	if len(q.winners) == 0 {
		return
	}
	for i := (len(q.blocks) + at) / 2; i > 0; i /= 2 {
		q.winners[i] = q.play(q.winners[2*i], q.winners[2*i+1])
	}
}

// winnersOf returns the winners of the blocks in [from, to), which must not be empty.
func (q *queue) winnersOf(from, to int) winners {
	n := len(q.blocks)
	if len(q.winners) == 0 {
		q.winners = slices.Grow(q.winners, 2*n)[:2*n]
		for i := range int32(n) {
			q.winners[n+int(i)] = winners{i, i}
		}
		for i := n - 1; i > 0; i-- {
			q.winners[i] = q.play(q.winners[2*i], q.winners[2*i+1])
		}
	}
	if to-from == n {
		return q.winners[1]
	}
	w := q.winners[n+from]
	for from, to = n+from, n+to; from < to; from, to = (from+1)/2, to/2 {
		if from%2 == 1 {
			w = q.play(w, q.winners[from])
		}
		if to%2 == 1 {
			w = q.play(w, q.winners[to-1])
		}
	}
	return w
}
