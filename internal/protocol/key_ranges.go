package protocol

// KeyRange is the keys with From <= key < To, and what is known about them.
type KeyRange[V any] struct {
	From, To string
	Value    V
}

// KeyRanges is an ordered set of ranges that do not overlap. Its zero value is empty. Lookups and changes take
// logarithmic time for each range that they touch, and a snapshot takes constant time.
//
// It is a treap. A change copies the nodes that it shares with a snapshot, so snapshots need no lock.
type KeyRanges[V any] struct {
	KeyRangesView[V]
	// snapshots counts the calls of Snapshot, and added the ranges that were ever added.
	snapshots uint64
	added     uint32
	bytes     int
}

// KeyRangesView reads a [KeyRanges]. The ranges that it returns must not be changed.
type KeyRangesView[V any] struct{ root *rangeNode[V] }

type rangeNode[V any] struct {
	KeyRange[V]
	left, right *rangeNode[V]
	priority    uint32
	// snapshots is that of the set when the node was made. If it is lower now, a snapshot may have the node.
	snapshots uint64
}

// Empty reports whether there is no range.
func (v KeyRangesView[V]) Empty() bool { return v.root == nil }

// After returns the first range that has key or a greater key, or nil.
func (v KeyRangesView[V]) After(key string) (first *KeyRange[V]) {
	for n := v.root; n != nil; {
		if n.To > key {
			first, n = &n.KeyRange, n.left
		} else {
			n = n.right
		}
	}
	return first
}

// Before returns the last range that has a key less than key, or nil.
func (v KeyRangesView[V]) Before(key string) (last *KeyRange[V]) {
	for n := v.root; n != nil; {
		if n.From < key {
			last, n = &n.KeyRange, n.right
		} else {
			n = n.left
		}
	}
	return last
}

// First returns the first range that a scan of from <= key < to meets, or nil.
func (v KeyRangesView[V]) First(from, to string, reverse bool) *KeyRange[V] {
	var r *KeyRange[V]
	if reverse {
		r = v.Before(to)
	} else {
		r = v.After(from)
	}
	if r == nil || max(from, r.From) >= min(to, r.To) {
		return nil
	}
	return r
}

// Snapshot returns a view that later changes do not affect.
func (s *KeyRanges[V]) Snapshot() KeyRangesView[V] {
	s.snapshots++
	return s.KeyRangesView
}

// Bytes estimates the memory of the ranges.
func (s *KeyRanges[V]) Bytes() int { return s.bytes }

func (r *KeyRange[V]) bytes() int {
	const nodeBytes = 96
	return nodeBytes + len(r.From) + len(r.To)
}

// Set adds a range, which takes its keys from the others. It ignores an empty range.
func (s *KeyRanges[V]) Set(from, to string, value V) {
	s.Remove(from, to)
	s.add(KeyRange[V]{from, to, value})
}

// Remove takes the keys with from <= key < to out of all ranges.
func (s *KeyRanges[V]) Remove(from, to string) {
	for r := s.First(from, to, false); r != nil; r = s.First(from, to, false) {
		old := *r
		s.bytes -= old.bytes()
		s.root = s.without(s.root, old.From)
		s.add(KeyRange[V]{old.From, from, old.Value})
		s.add(KeyRange[V]{to, old.To, old.Value})
	}
}

func (s *KeyRanges[V]) add(r KeyRange[V]) {
	if r.From >= r.To {
		return
	}
	s.bytes += r.bytes()
	s.added++
	// The priority is a hash of a counter, so no choice of keys can unbalance the tree.
	priority := (s.added ^ s.added>>16) * 0x85ebca6b
	priority = (priority ^ priority>>13) * 0xc2b2ae35
	s.root = s.with(s.root, &rangeNode[V]{KeyRange: r, priority: priority ^ priority>>16, snapshots: s.snapshots})
}

// own returns a node that may be changed.
func (s *KeyRanges[V]) own(n *rangeNode[V]) *rangeNode[V] {
	if n.snapshots != s.snapshots {
		n = new(*n)
		n.snapshots = s.snapshots
	}
	return n
}

func (s *KeyRanges[V]) with(n, added *rangeNode[V]) *rangeNode[V] {
	if n == nil || added.priority > n.priority {
		added.left, added.right = s.split(n, added.From)
		return added
	}
	n = s.own(n)
	if added.From < n.From {
		n.left = s.with(n.left, added)
	} else {
		n.right = s.with(n.right, added)
	}
	return n
}

func (s *KeyRanges[V]) without(n *rangeNode[V], from string) *rangeNode[V] {
	if n.From == from {
		return s.join(n.left, n.right)
	}
	n = s.own(n)
	if from < n.From {
		n.left = s.without(n.left, from)
	} else {
		n.right = s.without(n.right, from)
	}
	return n
}

func (s *KeyRanges[V]) split(n *rangeNode[V], key string) (less, greater *rangeNode[V]) {
	if n == nil {
		return nil, nil
	}
	n = s.own(n)
	if n.From < key {
		n.right, greater = s.split(n.right, key)
		return n, greater
	}
	less, n.left = s.split(n.left, key)
	return less, n
}

func (s *KeyRanges[V]) join(less, greater *rangeNode[V]) *rangeNode[V] {
	switch {
	case less == nil:
		return greater
	case greater == nil:
		return less
	case less.priority > greater.priority:
		less = s.own(less)
		less.right = s.join(less.right, greater)
		return less
	}
	greater = s.own(greater)
	greater.left = s.join(less, greater.left)
	return greater
}
