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
	// instance runs the actor's batches; nil before the first batch, and after Stop.
	instance *instance
	// Started is the tick at which the actor got its newest batch.
	Started uint64
	// turn is the batch's current turn, and waited is how many ticks after Started it began.
	waited uint64
	turn   int
	// begun is set once Ran has seen the batch run.
	begun bool

	idleSince int64 // nanoseconds of the steady clock
	// member is the struct that embeds this Activation; nil while the actor is in no pool.
	member any
	// idle is the actor's list while it is idle, and older and newer are its neighbors there. idleOrder orders
	// the actors of all lists.
	idle         *idleList
	idleOrder    uint64
	older, newer *Activation
}

func (a *Activation) activation() *Activation { return a }

// IdleSince is the steady clock's time at which the actor last became idle.
func (a *Activation) IdleSince() int64 { return a.idleSince }

// Ran returns for how many ticks the current turn of the newest batch has run. If the caller skips ticks, the
// result may be too low, but never too high.
func (a *Activation) Ran(b *Batch, tick uint64) uint64 {
	begun := b.Begun()
	if current := b.Current(); !begun || current != a.turn {
		a.waited, a.turn = tick-a.Started, current
	} else if !a.begun && tick > a.Started {
		a.waited = tick - a.Started - 1 // it may have waited for a worker until the last tick
	}
	a.begun = begun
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
	idle    []*idleList
	// idled counts how often an actor became idle.
	idled uint64
}

// idleList holds the idle actors that stay in memory for the same time, so they expire in its order.
type idleList struct {
	after          time.Duration
	oldest, newest *Activation
}

func (p *Pool[A]) listOf(after time.Duration) *idleList {
	for _, l := range p.idle {
		if l.after == after {
			return l
		}
	}
	p.idle = append(p.idle, &idleList{after: after})
	return p.idle[len(p.idle)-1]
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
		x := a.activation().ID
		y := b.activation().ID
		return cmp.Or(cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.Key, y.Key))
	})
}

// Use marks an actor as not idle: it is about to run.
func (p *Pool[A]) Use(a A) {
	v := a.activation()
	if v.idle == nil {
		return
	}
	if v.older != nil {
		v.older.newer = v.newer
	} else {
		v.idle.oldest = v.newer
	}
	if v.newer != nil {
		v.newer.older = v.older
	} else {
		v.idle.newest = v.older
	}
	v.idle, v.older, v.newer = nil, nil, nil
}

// A cache of costlyCacheBytes takes long to build, so its actor stays in memory for at least costlyIdleAfter.
// Otherwise, each slow step of a long workflow would cost a replay.
const (
	costlyCacheBytes = 64 << 10
	costlyIdleAfter  = 10 * time.Minute
)

// Idle marks an actor as idle. It reports whether that is a change.
func (p *Pool[A]) Idle(a A, now int64) bool {
	v := a.activation()
	if v.idle != nil || v.member == nil {
		return false
	}
	after := v.Behavior.IdleAfter()
	if v.instance != nil && v.instance.runner.cacheBytes >= costlyCacheBytes {
		after = max(after, costlyIdleAfter)
	}
	l := p.listOf(after)
	if l.newest != nil {
		l.newest.newer = v
	} else {
		l.oldest = v
	}
	p.idled++
	v.idle = l
	v.idleOrder = p.idled
	v.idleSince = now
	v.older = l.newest
	l.newest = v
	return true
}

// LeastRecent returns the idle actor that was used least recently.
func (p *Pool[A]) LeastRecent() (a A, ok bool) {
	var oldest *Activation
	for _, l := range p.idle {
		if v := l.oldest; v != nil && (oldest == nil || v.idleOrder < oldest.idleOrder) {
			oldest = v
		}
	}
	if oldest != nil {
		a, ok = oldest.member.(A)
	}
	return a, ok
}

// Expired returns up to limit idle actors that were not used for their behavior's IdleAfter, or for
// idleAfter if it has none.
func (p *Pool[A]) Expired(now int64, idleAfter time.Duration, limit int) []A {
	var expired []A
	for _, l := range p.idle {
		for v := l.oldest; v != nil && len(expired) < limit && now-v.idleSince > int64(cmp.Or(l.after, idleAfter)); v = v.newer {
			if a, ok := v.member.(A); ok {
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
	v.begun = false
	p.running = append(p.running, a)
}

// End notes that an actor's batch came back, or that the replica stopped waiting for it.
func (p *Pool[A]) End(a A) {
	i := slices.Index(p.running, a)
	if i < 0 {
		return
	}
	if i >= len(p.running)/2 {
		p.running = slices.Delete(p.running, i, i+1)
		return
	}
	// Batches mostly return in order, so moving the later ones would take quadratic time.
	copy(p.running[1:], p.running[:i])
	clear(p.running[:1])
	p.running = p.running[1:]
}

// Running returns the actors that run a batch. Start and End change the slice.
func (p *Pool[A]) Running() []A { return p.running }
