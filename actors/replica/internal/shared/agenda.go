package shared

// Agenda has items that are due at later ticks. A tick costs only as much as its own items. The zero value is empty.
type Agenda[T any] struct {
	at map[uint64][]T // by tick
	// done is the tick up to which the items were taken.
	done uint64
}

// Add adds an item for a tick after now.
func (a *Agenda[T]) Add(now, tick uint64, item T) {
	if a.Empty() {
		a.at, a.done = map[uint64][]T{}, now
	}
	a.at[tick] = append(a.at[tick], item)
}

// Empty reports whether no item waits.
func (a *Agenda[T]) Empty() bool { return len(a.at) == 0 }

// TakeDue removes the items up to the tick now, and visits each with its tick. visit may add items.
func (a *Agenda[T]) TakeDue(now uint64, visit func(tick uint64, item T)) {
	for !a.Empty() && a.done < now {
		a.done++
		tick := a.done
		due := a.at[tick]
		delete(a.at, tick)
		for _, item := range due {
			visit(tick, item)
		}
	}
}
