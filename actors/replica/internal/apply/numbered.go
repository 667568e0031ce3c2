package apply

// Numbered maps the request numbers of a session to values. Its zero value is empty.
//
// With many partitions, a session has only a few consecutive numbers at a time, and is rarely in the
// processor's cache. These numbers fit into near, which needs neither a hash nor other memory.
type Numbered[T any] struct {
	Count int
	far   map[uint64]*T
	near  [nearNumbers]struct {
		number uint64
		value  *T
	}
}

// nearNumbers is the size of near. A client rarely has more requests pending in one partition.
const nearNumbers = 8

// Get returns the value of a number; nil if there is none.
func (n *Numbered[T]) Get(number uint64) *T {
	if slot := &n.near[number%nearNumbers]; slot.value != nil && slot.number == number {
		return slot.value
	}
	if n.Count == 0 {
		return nil
	}
	return n.far[number]
}

// Add adds a number that is not present.
func (n *Numbered[T]) Add(number uint64, value *T) {
	n.Count++
	if slot := &n.near[number%nearNumbers]; slot.value == nil {
		slot.number, slot.value = number, value
		return
	}
	if n.far == nil {
		n.far = map[uint64]*T{}
	}
	n.far[number] = value
}

// Remove removes a number and returns its value; nil if there is none.
func (n *Numbered[T]) Remove(number uint64) *T {
	value := n.Get(number)
	if value == nil {
		return nil
	}
	n.Count--
	if slot := &n.near[number%nearNumbers]; slot.value != nil && slot.number == number {
		slot.value = nil
	} else {
		delete(n.far, number)
	}
	return value
}

// All yields the numbers and their values in no particular order. The caller may remove them.
func (n *Numbered[T]) All(yield func(uint64, *T) bool) {
	for _, slot := range n.near {
		if slot.value != nil && !yield(slot.number, slot.value) {
			return
		}
	}
	for number, value := range n.far {
		if !yield(number, value) {
			return
		}
	}
}
