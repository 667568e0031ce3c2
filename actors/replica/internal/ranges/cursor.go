package ranges

import "bytes"

// Cursor reads the entries of a range in order. Its set may be filled meanwhile, but must not change otherwise.
type Cursor struct {
	set        *Set
	descending bool
	// The entries from first to end in block come next. from and to bound the rest of the range.
	block      *block
	first, end int
	from, to   []byte
}

// Read returns a cursor at the start of a range or, if it descends, at the end.
func (s *Set) Read(from, to []byte, descending bool) Cursor {
	return Cursor{set: s, descending: descending, from: from, to: to}
}

// Next returns the next entry, with its text in buffer. It returns false at the end of the range, and at a gap.
func (c *Cursor) Next(buffer []byte) (Entry, bool) {
	for c.first == c.end {
		if !c.enterBlock() {
			return Entry{}, false
		}
	}
	if c.descending {
		c.end--
		return c.block.entry(buffer, c.end), true
	}
	c.first++
	return c.block.entry(buffer, c.first-1), true
}

// Rest returns the unread part of the range, after Next has returned false. If there is one, the cursor is at a gap, and continues
// once that is filled.
func (c *Cursor) Rest() (from, to []byte, atGap bool) {
	return c.from, c.to, bytes.Compare(c.from, c.to) < 0
}

func (c *Cursor) enterBlock() bool {
	if _, _, hasRest := c.Rest(); !hasRest {
		return false
	}
	if c.descending {
		c.block = c.set.blockBefore(c.to)
	} else {
		c.block = c.set.blockAt(c.from)
	}
	if c.block == nil {
		return false
	}
	c.set.cache.used.MoveToFront(c.block.use)
	c.first, c.end = c.block.within(c.from, c.to)
	if c.descending {
		c.to = c.block.from
	} else {
		c.from = c.block.to
	}
	return true
}
