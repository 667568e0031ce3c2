package timers

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
)

// slots limits how many timers of one key fire at a time. The others wait in order.
type slots[K comparable] struct {
	limit int
	users map[K]*slotUsers
}

type slotUsers struct {
	holding int
	waiting []*Due
}

// slotKey returns the actor and the kind whose slots a timer takes. Upkeep has its own, under a name that no kind can have.
func (h Hint) slotKey() actors.ActorID {
	if guard.TimerSlots.OvertakenBy(h.class()) {
		return actors.ActorID{Kind: "~" + h.Actor.Kind, Key: h.Actor.Key}
	}
	return h.Actor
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
	u.holding--
	if u.holding == 0 {
		delete(s.users, key)
	}
	return nil
}

// readyTimers holds the timers that wait only for the node's throttle. Kinds take turns, so that the backlog
// of one kind does not delay the other kinds.
type readyTimers struct {
	byKind map[string][]*Due
	// kinds lists the kinds with ready timers, in the order of their turns.
	kinds []string
	count int
}

func (r *readyTimers) add(d *Due) {
	kind := d.slotKey().Kind
	if r.byKind == nil {
		r.byKind = map[string][]*Due{}
	}
	if len(r.byKind[kind]) == 0 {
		r.kinds = append(r.kinds, kind)
	}
	r.byKind[kind] = append(r.byKind[kind], d)
	r.count++
}

// take removes the next timer. There must be one.
func (r *readyTimers) take() *Due {
	kind := r.kinds[0]
	list := r.byKind[kind]
	d := list[0]
	list[0] = nil
	r.count--
	r.kinds = slices.Delete(r.kinds, 0, 1)
	if len(list) == 1 {
		delete(r.byKind, kind)
	} else {
		r.byKind[kind] = list[1:]
		r.kinds = append(r.kinds, kind)
	}
	return d
}
