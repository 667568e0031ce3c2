// Package ranges keeps parts of large sorted sets in memory. A [Set] knows some ranges of its entries completely, and nothing about
// the gaps between them. Its owner fills gaps from the disk, and passes on each change. The sets of a [Cache] share one order of
// use, so that the owner can free the ranges that were read longest ago.
//
// All ranges include their lower bound, and exclude their upper one. The package copies the bytes that it keeps.
package ranges

import (
	"bytes"
	"container/list"
	"slices"

	"github.com/google/btree"
)

// Entry is an element of a set.
type Entry struct {
	Text []byte
	// Source is a number that the owner keeps with the text.
	Source uint8
}

// Cache is the memory of some sets. The zero value is ready.
type Cache struct {
	// used has the blocks of all sets, starting with the one that was read last.
	used  list.List
	bytes int
}

// Bytes estimates the memory of all sets.
func (c *Cache) Bytes() int { return c.bytes }

// Evict forgets the few entries that were read longest ago. It returns false if there are none.
func (c *Cache) Evict() bool {
	oldest := c.used.Back()
	if oldest == nil {
		return false
	}
	b := oldest.Value.(*block)
	b.set.remove(b)
	return true
}

// Set is the known ranges of one sorted set.
type Set struct {
	cache *Cache
	// blocks don't overlap.
	blocks *btree.BTreeG[node]
}

// node has the lower bound of its block, so that a search reads no other block.
type node struct {
	from  []byte
	block *block
}

// NewSet returns a set that knows nothing.
func (c *Cache) NewSet() *Set {
	const degree = 16
	return &Set{cache: c, blocks: btree.NewG(degree, func(a, b node) bool { return bytes.Compare(a.from, b.from) < 0 })}
}

// Clear forgets all ranges.
func (s *Set) Clear() {
	for s.blocks.Len() > 0 {
		first, _ := s.blocks.Min()
		s.remove(first.block)
	}
}

// Fill records that a range has exactly these entries, which are sorted.
func (s *Set) Fill(from, to []byte, entries []Entry) {
	// A block that crosses a bound knows the same about its part of the range, and stays.
	if b := s.blockAt(from); b != nil && !bytes.Equal(b.from, from) {
		from = b.to
	}
	if b := s.blockAt(to); b != nil {
		to = b.from
	}
	if bytes.Compare(from, to) >= 0 {
		return
	}
	var inside []*block
	s.blocks.AscendRange(node{from: from}, node{from: to}, func(n node) bool {
		inside = append(inside, n.block)
		return true
	})
	for _, b := range inside {
		s.remove(b)
	}
	s.add(from, to, entries[position(entries, from):position(entries, to)])
}

func position(entries []Entry, text []byte) int {
	i, _ := slices.BinarySearchFunc(entries, text, func(e Entry, text []byte) int { return bytes.Compare(e.Text, text) })
	return i
}

// add adds blocks of equal lengths for a gap.
func (s *Set) add(from, to []byte, entries []Entry) {
	from = bytes.Clone(from)
	for count := max((len(entries)+entriesFilled-1)/entriesFilled, 1); count > 0; count-- {
		length, end := len(entries)/count, to
		if count > 1 {
			end = entries[length].Text
		}
		b := newBlock(from, bytes.Clone(end), entries[:length])
		b.set = s
		b.use = s.cache.used.PushFront(b)
		s.cache.bytes += b.bytes()
		s.blocks.ReplaceOrInsert(node{b.from, b})
		from, entries = b.to, entries[length:]
	}
}

// remove leaves the block's entries intact, so that a cursor may finish reading them.
func (s *Set) remove(b *block) {
	s.blocks.Delete(node{from: b.from})
	s.cache.used.Remove(b.use)
	s.cache.bytes -= b.bytes()
}

// Put adds an entry, unless it is in a gap.
func (s *Set) Put(e Entry) {
	b := s.blockAt(e.Text)
	if b == nil {
		return
	}
	at, found := b.search(e.Text)
	if found {
		return
	}
	s.cache.bytes -= b.bytes()
	b.insert(at, e)
	s.cache.bytes += b.bytes()
	if b.length() > entriesMax {
		s.rebuild(b)
	}
}

// Delete removes an entry, if the set has it.
func (s *Set) Delete(text []byte) {
	b := s.blockAt(text)
	if b == nil {
		return
	}
	at, found := b.search(text)
	if !found {
		return
	}
	b.delete(at)
	if b.length() >= entriesMin {
		return
	}
	// The entries of a queue leave in order. Without this, each read of its head would pass all blocks that it ever had.
	if before := s.blockBefore(b.from); before != nil {
		s.rebuild(before, b)
	} else if after := s.blockAt(b.to); after != nil {
		s.rebuild(b, after)
	}
}

// rebuild replaces adjacent blocks with ones of the usual length.
func (s *Set) rebuild(blocks ...*block) {
	var entries []Entry
	for _, b := range blocks {
		for i := range b.length() {
			entries = append(entries, b.entry(nil, i))
		}
		s.remove(b)
	}
	s.add(blocks[0].from, blocks[len(blocks)-1].to, entries)
}

// Count counts the entries of a range. known is false if the range has a gap.
func (s *Set) Count(from, to []byte) (count int, known bool) {
	gap := s.walk(from, to, func(b *block) {
		s.cache.used.MoveToFront(b.use)
		first, end := b.within(from, to)
		count += end - first
	})
	return count, bytes.Compare(gap, to) >= 0
}

// FirstGap returns the start of the first gap in a range. found is false if the set knows the whole range.
func (s *Set) FirstGap(from, to []byte) (gap []byte, found bool) {
	gap = s.walk(from, to, func(*block) {})
	return gap, bytes.Compare(gap, to) < 0
}

// walk visits the blocks of a range up to its first gap, and returns where they end.
func (s *Set) walk(from, to []byte, visit func(*block)) (end []byte) {
	first := s.blockAt(from)
	if first == nil || bytes.Compare(from, to) >= 0 {
		return from
	}
	end = first.from
	s.blocks.AscendRange(node{from: first.from}, node{from: to}, func(n node) bool {
		if !bytes.Equal(n.from, end) {
			return false
		}
		visit(n.block)
		end = n.block.to
		return true
	})
	return end
}

// blockAt returns the block whose range has a text; nil in a gap.
func (s *Set) blockAt(text []byte) (found *block) {
	s.blocks.DescendLessOrEqual(node{from: text}, func(n node) bool {
		if bytes.Compare(text, n.block.to) < 0 {
			found = n.block
		}
		return false
	})
	return found
}

// blockBefore returns the block whose range has what directly precedes a text; nil in a gap.
func (s *Set) blockBefore(text []byte) (found *block) {
	s.blocks.DescendLessOrEqual(node{from: text}, func(n node) bool {
		if bytes.Equal(n.from, text) {
			return true
		}
		if bytes.Compare(text, n.block.to) <= 0 {
			found = n.block
		}
		return false
	})
	return found
}
