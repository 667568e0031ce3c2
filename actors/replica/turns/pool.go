package turns

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
)

// Activation is a replica's record of one active actor. Replicas embed it in a struct with
// fields of their own.
type Activation struct {
	ID       actors.ActorID
	Behavior *actors.Behavior
	// instance runs its batches; nil before the first one, and after Stop.
	instance *instance
	// Started is the tick at which it got its newest batch.
	Started uint64
	// turn is the batch's current turn, and waited is how many ticks after Started it began.
	waited uint64
	turn   int

	idleSince int64 // nanoseconds of the steady clock
	// member is the struct that embeds this one; nil while it is in no pool.
	member any
	// older and newer are its neighbors while it is idle.
	idle         bool
	older, newer *Activation
}

func (a *Activation) activation() *Activation { return a }

// Ran returns for how many ticks the current turn of the newest batch has run. It must be
// called at each tick.
func (a *Activation) Ran(b *Batch, tick uint64) uint64 {
	if current := b.Current(); !b.Begun() || current != a.turn {
		a.waited, a.turn = tick-a.Started, current
	}
	return tick - a.Started - a.waited
}

// Member is a pointer to a struct that embeds Activation.
type Member interface {
	comparable
	activation() *Activation
}

// Pool holds the active actors of a replica. An actor is running, idle, or about to run.
type Pool[A Member] struct {
	active  map[actors.ActorID]A
	running []A
	// oldest and newest are the ends of the list of idle actors.
	oldest, newest *Activation
}

// Len is the number of active actors.
func (p *Pool[A]) Len() int { return len(p.active) }

// Get finds an active actor. The result is the zero value if there is none.
func (p *Pool[A]) Get(id actors.ActorID) A { return p.active[id] }

// Add adds an actor that is about to run. Its ID must not be in the pool.
func (p *Pool[A]) Add(a A) {
	if p.active == nil {
		p.active = map[actors.ActorID]A{}
	}
	v := a.activation()
	p.active[v.ID], v.member = a, a
}

// Remove removes an actor, which may still be running.
func (p *Pool[A]) Remove(a A) {
	p.Use(a)
	if v := a.activation(); p.active[v.ID] == a {
		delete(p.active, v.ID)
		v.member = nil
	}
}

// Sorted returns the active actors by kind and key.
func (p *Pool[A]) Sorted() []A {
	return slices.SortedFunc(maps.Values(p.active), func(a, b A) int {
		x, y := a.activation().ID, b.activation().ID
		return cmp.Or(cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.Key, y.Key))
	})
}

// Use marks an actor as not idle: it is about to run.
func (p *Pool[A]) Use(a A) {
	v := a.activation()
	if !v.idle {
		return
	}
	if v.older != nil {
		v.older.newer = v.newer
	} else {
		p.oldest = v.newer
	}
	if v.newer != nil {
		v.newer.older = v.older
	} else {
		p.newest = v.older
	}
	v.idle, v.older, v.newer = false, nil, nil
}

// Idle marks an actor as idle. It reports whether that is a change.
func (p *Pool[A]) Idle(a A, now int64) bool {
	v := a.activation()
	if v.idle || p.active[v.ID] != a {
		return false
	}
	if p.newest != nil {
		p.newest.newer = v
	} else {
		p.oldest = v
	}
	v.idle, v.idleSince, v.older, p.newest = true, now, p.newest, v
	return true
}

// LeastRecent returns the idle actor that was used least recently.
func (p *Pool[A]) LeastRecent() (a A, ok bool) {
	if p.oldest != nil {
		a, ok = p.oldest.member.(A)
	}
	return a, ok
}

// Expired returns idle actors that were not used for their behavior's IdleAfter, or for idleAfter
// if it has none. It examines at most limit actors, the least recently used first.
func (p *Pool[A]) Expired(now int64, idleAfter time.Duration, limit int) []A {
	var expired []A
	for v := p.oldest; v != nil && limit > 0; v, limit = v.newer, limit-1 {
		if a, ok := v.member.(A); ok {
			after := idleAfter
			if own := v.Behavior.IdleAfter(); own > 0 {
				after = own
			}
			if now-v.idleSince > int64(after) {
				expired = append(expired, a)
			}
		}
	}
	return expired
}

// Start notes that an actor gets a batch.
func (p *Pool[A]) Start(a A, tick uint64) {
	v := a.activation()
	v.Started, v.waited, v.turn = tick, 0, 0
	p.running = append(p.running, a)
}

// End notes that an actor's batch came back, or that the replica stopped waiting for it.
func (p *Pool[A]) End(a A) {
	if i := slices.Index(p.running, a); i >= 0 {
		p.running = slices.Delete(p.running, i, i+1)
	}
}

// Running returns the actors that run a batch. Start and End change the slice.
func (p *Pool[A]) Running() []A { return p.running }
