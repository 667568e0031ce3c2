package tasks

import (
	"cmp"
	"iter"
	"math"
	"slices"
)

// entry is what a master keeps in memory of a task that waits for a slot or for its retry. It has 32 bytes
// and no pointers.
type entry struct {
	// hash combines the hash of the actor's key (upper half) and the hash of the label (lower half).
	hash uint64
	id   uint64
	// due is the time of the retry, by the group's clock; 0: the task is ready. See also keyedDue.
	due int64
	// since is when the task began to wait, in seconds of the wall clock.
	since uint32
	// offset is the partition's offset, and kib the size of the row in KiB.
	offset, kib uint16
}

func compareEntries(a, b entry) int {
	if a.hash != b.hash {
		return cmp.Compare(a.hash, b.hash)
	}
	return cmp.Or(cmp.Compare(a.id, b.id), cmp.Compare(a.offset, b.offset))
}

func (e *entry) olderThan(o *entry) bool {
	return e.since < o.since || (e.since == o.since && e.id < o.id)
}

const (
	// blockMax limits the entries that a change of one block moves and summarizes.
	blockMax = 256
	// blockSpare is the most unused capacity that a block gets. Doubling would waste a third of the memory.
	blockSpare = 16
)

// queue holds the entries of one task name. The entries are sorted by hash, so that a turn finds the tasks of
// its actor. Each block has a summary, so that the oldest ready task needs no second index of the entries.
type queue struct {
	blocks []block
	// winners compares the summaries of the blocks; see queue_winners.go.
	winners []winners
	// len counts all entries, and ready the entries without a due time.
	len, ready int
}

// block is a part of a queue, and is never empty.
type block struct {
	entries []entry
	// oldest is the oldest ready entry, if hasReady is set. nextDue is the earliest due time.
	oldest   entry
	hasReady bool
	nextDue  int64
}

func newBlock(entries []entry) block {
	b := block{entries: append(make([]entry, 0, len(entries)+blockSpare), entries...)}
	b.summarize()
	return b
}

func (b *block) summarize() {
	b.hasReady, b.nextDue = false, math.MaxInt64
	for i := range b.entries {
		b.include(&b.entries[i])
	}
}

func (b *block) include(e *entry) {
	if e.due != 0 {
		b.nextDue = min(b.nextDue, e.due)
	} else if !b.hasReady || e.olderThan(&b.oldest) {
		b.oldest, b.hasReady = *e, true
	}
}

// find returns the position of an entry, or the position at which to insert it. The queue must not be empty.
func (q *queue) find(e entry) (blockAt, at int) {
	blockAt, _ = slices.BinarySearchFunc(q.blocks[:len(q.blocks)-1], e, func(b block, e entry) int {
		return compareEntries(b.entries[len(b.entries)-1], e)
	})
	at, _ = slices.BinarySearchFunc(q.blocks[blockAt].entries, e, compareEntries)
	return blockAt, at
}

func (q *queue) add(e entry) {
	q.len++
	if e.due == 0 {
		q.ready++
	}
	if len(q.blocks) == 0 {
		q.replace(0, 0, newBlock([]entry{e}))
		return
	}
	blockAt, at := q.find(e)
	b := &q.blocks[blockAt]
	if len(b.entries) == cap(b.entries) {
		*b = newBlock(b.entries)
	}
	b.entries = slices.Insert(b.entries, at, e)
	b.include(&e)
	if all := b.entries; len(all) >= blockMax {
		q.replace(blockAt, blockAt+1, newBlock(all[:blockMax/2]), newBlock(all[blockMax/2:]))
	}
	q.changed(blockAt)
}

// remove removes the entry with the hash, ID and offset of e, which must exist, and returns it.
func (q *queue) remove(e entry) entry {
	blockAt, at := q.find(e)
	b := &q.blocks[blockAt]
	q.len--
	removed := b.entries[at]
	if removed.due == 0 {
		q.ready--
	}
	b.entries = slices.Delete(b.entries, at, at+1)
	switch {
	case len(b.entries) == 0:
		q.replace(blockAt, blockAt+1)
	case cap(b.entries)-len(b.entries) > 2*blockSpare:
		*b = newBlock(b.entries)
	default:
		b.summarize()
	}
	q.changed(blockAt)
	return removed
}

// lookUp returns the entry with the hash, ID and offset of e, or nil.
func (q *queue) lookUp(e entry) *entry {
	if q.len == 0 {
		return nil
	}
	blockAt, at := q.find(e)
	if entries := q.blocks[blockAt].entries; at < len(entries) && compareEntries(entries[at], e) == 0 {
		return &entries[at]
	}
	return nil
}

// isReady reports whether the queue has a ready entry with the hash, ID and offset of e.
func (q *queue) isReady(e entry) bool {
	found := q.lookUp(e)
	return found != nil && found.due == 0
}

// someReady returns up to count ready entries.
func (q *queue) someReady(count int) (list []entry) {
	for i := 0; i < len(q.blocks) && len(list) < count; i++ {
		if !q.blocks[i].hasReady {
			continue
		}
		for _, e := range q.blocks[i].entries {
			if e.due == 0 && len(list) < count {
				list = append(list, e)
			}
		}
	}
	return list
}

// advance makes the entries ready whose time has come.
func (q *queue) advance(now int64) {
	for q.len > q.ready {
		at := int(q.winnersOf(0, len(q.blocks)).due)
		b := &q.blocks[at]
		if b.nextDue > now {
			return
		}
		for i := range b.entries {
			if e := &b.entries[i]; e.due != 0 && e.due <= now {
				e.due = 0
				q.ready++
			}
		}
		b.summarize()
		q.changed(at)
	}
}

// oldest returns the ready entry that has waited longest. There must be one.
func (q *queue) oldest() entry { return q.blocks[q.winnersOf(0, len(q.blocks)).oldest].oldest }

// oldestOf returns the ready entry with a hash that has waited longest, if there is one.
func (q *queue) oldestOf(hash uint64) (oldest entry, found bool) {
	if q.len == 0 {
		return oldest, false
	}
	first, _ := q.find(entry{hash: hash})
	last, _ := q.find(entry{hash: hash, id: math.MaxUint64})
	// Only the first and the last block may have other hashes.
	var summary block
	for _, at := range []int{first, last} {
		for i, e := range q.blocks[at].entries {
			if e.hash == hash {
				summary.include(&q.blocks[at].entries[i])
			}
		}
	}
	if first+1 < last {
		if b := &q.blocks[q.winnersOf(first+1, last).oldest]; b.hasReady {
			summary.include(&b.oldest)
		}
	}
	return summary.oldest, summary.hasReady
}

// between yields the entries whose hashes are in [first, last]. The queue must not change meanwhile.
func (q *queue) between(first, last uint64) iter.Seq[entry] {
	return func(yield func(entry) bool) {
		if q.len == 0 {
			return
		}
		for blockAt, at := q.find(entry{hash: first}); blockAt < len(q.blocks); blockAt, at = blockAt+1, 0 {
			for _, e := range q.blocks[blockAt].entries[at:] {
				if e.hash > last || !yield(e) {
					return
				}
			}
		}
	}
}
