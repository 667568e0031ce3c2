package ranges

import (
	"bytes"
	"container/list"
	"slices"
	"sort"
)

// A new block has up to entriesFilled entries. It splits above entriesMax, and joins a neighbor below entriesMin. A change moves
// half of a block's bytes, and each block costs about blockOverhead bytes.
const (
	entriesMin, entriesFilled, entriesMax = 16, 96, 128
	blockOverhead                         = 256
)

// block is one known range with all its entries. It has no pointer for each entry, so the garbage collector skips them.
type block struct {
	from, to []byte
	// shared is the length of the prefix that from and to have in common. Every text between them has it too.
	shared int
	// rests are the texts without that prefix, one after the other.
	rests []byte
	slots []slot

	set *Set
	use *list.Element
}

// slot has the end of an entry in block.rests, and its source in the lowest byte. That leaves 16 MiB for the rests, and a text of a
// list has a few KiB at most.
type slot uint32

func slotOf(end int, source uint8) slot { return slot(end)<<8 | slot(source) }

func (s slot) end() int { return int(s >> 8) }

func newBlock(from, to []byte, entries []Entry) *block {
	b := &block{from: from, to: to, slots: make([]slot, len(entries))}
	for b.shared < min(len(from), len(to)) && from[b.shared] == to[b.shared] {
		b.shared++
	}
	size := 0
	for i, e := range entries {
		size += len(e.Text) - b.shared
		b.slots[i] = slotOf(size, e.Source)
	}
	b.rests = make([]byte, 0, size)
	for _, e := range entries {
		b.rests = append(b.rests, e.Text[b.shared:]...)
	}
	return b
}

func (b *block) length() int { return len(b.slots) }

func (b *block) bytes() int {
	return blockOverhead + len(b.from) + len(b.to) + cap(b.rests) + 4*cap(b.slots)
}

// start returns where the rest of an entry begins.
func (b *block) start(i int) int {
	if i == 0 {
		return 0
	}
	return b.slots[i-1].end()
}

func (b *block) rest(i int) []byte { return b.rests[b.start(i):b.slots[i].end()] }

// entry returns an entry, with its text in buffer.
func (b *block) entry(buffer []byte, i int) Entry {
	rest := b.rest(i)
	buffer = slices.Grow(buffer[:0], b.shared+len(rest))
	return Entry{Text: append(append(buffer, b.from[:b.shared]...), rest...), Source: uint8(b.slots[i])}
}

// search returns the place of a text that is in the block's range.
func (b *block) search(text []byte) (at int, found bool) {
	rest := text[b.shared:]
	return sort.Find(b.length(), func(i int) int { return bytes.Compare(rest, b.rest(i)) })
}

// within returns the places of the entries in a range that overlaps the block's.
func (b *block) within(from, to []byte) (first, end int) {
	end = b.length()
	if bytes.Compare(from, b.from) > 0 {
		first, _ = b.search(from)
	}
	if bytes.Compare(to, b.to) < 0 {
		end, _ = b.search(to)
	}
	return first, end
}

func (b *block) insert(at int, e Entry) {
	start := b.start(at)
	rest := e.Text[b.shared:]
	b.rests = slices.Insert(b.rests, start, rest...)
	b.slots = slices.Insert(b.slots, at, slotOf(start, e.Source))
	for i := at; i < len(b.slots); i++ {
		b.slots[i] += slotOf(len(rest), 0)
	}
}

func (b *block) delete(at int) {
	start := b.start(at)
	end := b.slots[at].end()
	b.rests = slices.Delete(b.rests, start, end)
	b.slots = slices.Delete(b.slots, at, at+1)
	for i := at; i < len(b.slots); i++ {
		b.slots[i] -= slotOf(end-start, 0)
	}
}
