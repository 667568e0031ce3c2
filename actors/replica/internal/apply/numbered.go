package apply

// Numbered maps the request numbers of a session to values. Its zero value is empty.
//
// With many partitions, a session has only a few consecutive numbers at a time, and is rarely in the
// processor's cache. These numbers need no hash. The session of a stream or of an idempotency key
// mostly has one number, which needs no further memory either.
type Numbered[T any] struct {
	Count int
	first numberedSlot[T]
	// more is nil until there are two numbers at a time.
	more *moreNumbers[T]
}

// numberedSlot is empty if its value is nil.
type numberedSlot[T any] struct {
	number uint64
	value  *T
}

func (s *numberedSlot[T]) has(number uint64) bool { return s.value != nil && s.number == number }

type moreNumbers[T any] struct {
	near [nearNumbers]numberedSlot[T]
	far  map[uint64]*T
}

// nearNumbers is the size of near. A client rarely has more requests pending in one partition.
const nearNumbers = 8

// slotOf returns the slot that has a number; nil if the number is in far, or not present.
func (n *Numbered[T]) slotOf(number uint64) *numberedSlot[T] {
	if n.first.has(number) {
		return &n.first
	}
	if n.hasMore() && n.more.near[number%nearNumbers].has(number) {
		return &n.more.near[number%nearNumbers]
	}
	return nil
}

// hasMore reports whether any number is not in first.
func (n *Numbered[T]) hasMore() bool {
	return n.more != nil && (n.Count > 1 || (n.Count == 1 && n.first.value == nil))
}

// Get returns the value of a number; nil if there is none.
func (n *Numbered[T]) Get(number uint64) *T {
	if slot := n.slotOf(number); slot != nil {
		return slot.value
	}
	if !n.hasMore() {
		return nil
	}
	return n.more.far[number]
}

// Add adds a number that is not present.
func (n *Numbered[T]) Add(number uint64, value *T) {
	n.Count++
	if n.first.value == nil {
		n.first = numberedSlot[T]{number, value}
		return
	}
	if n.more == nil {
		n.more = &moreNumbers[T]{}
	}
	if slot := &n.more.near[number%nearNumbers]; slot.value == nil {
		slot.number, slot.value = number, value
		return
	}
	if n.more.far == nil {
		n.more.far = map[uint64]*T{}
	}
	n.more.far[number] = value
}

// Remove removes a number and returns its value; nil if there is none.
func (n *Numbered[T]) Remove(number uint64) (value *T) {
	if slot := n.slotOf(number); slot != nil {
		value, slot.value = slot.value, nil
	} else if n.hasMore() {
		value = n.more.far[number]
		delete(n.more.far, number)
	}
	if value != nil {
		n.Count--
	}
	return value
}

// All yields the numbers and their values in no particular order. The caller may remove them.
func (n *Numbered[T]) All(yield func(uint64, *T) bool) {
	if (n.first.value != nil && !yield(n.first.number, n.first.value)) || !n.hasMore() {
		return
	}
	for _, slot := range n.more.near {
		if slot.value != nil && !yield(slot.number, slot.value) {
			return
		}
	}
	for number, value := range n.more.far {
		if !yield(number, value) {
			return
		}
	}
}
