package timers

// slots limits how many timers of one key fire at a time. The others wait in order.
type slots[K comparable] struct {
	limit int
	users map[K]*slotUsers
}

type slotUsers struct {
	holding int
	waiting []*Due
}

// take reports whether a timer got a slot. If not, it waits.
func (s *slots[K]) take(key K, d *Due) bool {
	u := s.users[key]
	if u == nil {
		u = &slotUsers{}
		s.users[key] = u
	}
	if u.holding >= s.limit {
		u.waiting = append(u.waiting, d)
		return false
	}
	u.holding++
	return true
}

// free passes a slot to the next timer and returns it; nil if none waits.
func (s *slots[K]) free(key K) *Due {
	u := s.users[key]
	if len(u.waiting) > 0 {
		next := u.waiting[0]
		u.waiting[0], u.waiting = nil, u.waiting[1:]
		return next
	}
	if u.holding--; u.holding == 0 {
		delete(s.users, key)
	}
	return nil
}
