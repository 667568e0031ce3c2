package timers

import (
	"iter"
	"maps"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

const (
	// PerKind limits the timers of a kind and partition that fire at a time.
	PerKind = 256
	// PerActor limits those of one actor.
	PerActor = 16
	// dueMax limits the timers of a group that wait for a slot, about 16 MiB.
	dueMax = 64 << 10
)

// Queue takes timers from their rows to the moment that their turn is committed. A timer needs
// a slot of its actor, then one of its kind, so that busy actors and kinds delay no others.
type Queue struct {
	env   *shared.Env
	state *apply.State
	// near has the hints up to the horizon, which is -1 before the first ones are loaded.
	near    hintHeap
	horizon int64
	// due has the timers that are due; queued counts those that are not waiting for a retry.
	due     map[Hint]*Due
	queued  int
	byActor slots[actors.ActorID]
	byKind  slots[string]
	// ready have both slots.
	ready []*Due
}

// Due is a timer that is due.
type Due struct {
	Hint
	Since   uint64          // tick
	Failure *failing.Record // nil until its turn fails
	// again is set if the timer was set for the same time while its turn was pending.
	again bool
}

// NewQueue returns the queue of a new master. The first Tick loads the hints.
func NewQueue(env *shared.Env, state *apply.State) *Queue {
	return &Queue{
		env: env, state: state, horizon: -1, due: map[Hint]*Due{},
		byActor: slots[actors.ActorID]{PerActor, map[actors.ActorID]*slotUsers{}},
		byKind:  slots[string]{min(max(state.ForAll(PerKind), PerKind), hintsMax), map[string]*slotUsers{}},
	}
}

// becameDue takes a hint whose time has come.
func (q *Queue) becameDue(h Hint) {
	if d := q.due[h]; d != nil {
		q.env.Reached("a timer was set again while it fired")
		d.again = !q.env.Planted("timer-hint-dropped")
		return
	}
	d := &Due{Hint: h, Since: q.env.Tick}
	q.due[h] = d
	q.Enqueue(d)
}

// Enqueue makes a timer wait for its slots.
func (q *Queue) Enqueue(d *Due) {
	q.queued++
	if q.byActor.take(d.Actor, d) && q.byKind.take(d.Actor.Kind, d) {
		q.ready = append(q.ready, d)
	}
}

// Dequeue frees the slots of a timer whose turn has ended.
func (q *Queue) Dequeue(d *Due) {
	q.queued--
	if next := q.byKind.free(d.Actor.Kind); next != nil {
		q.ready = append(q.ready, next)
	}
	if next := q.byActor.free(d.Actor); next != nil && q.byKind.take(next.Actor.Kind, next) {
		q.ready = append(q.ready, next)
	}
}

// TakeReady returns the timers that have their slots. The caller fires them.
func (q *Queue) TakeReady() []*Due {
	ready := q.ready
	q.ready = nil
	for _, d := range ready {
		d.again = false
	}
	return ready
}

// Done forgets a timer whose turn is committed.
func (q *Queue) Done(d *Due) {
	if delete(q.due, d.Hint); d.again {
		q.becameDue(d.Hint)
	}
}

// AllDue yields the timers that are due.
func (q *Queue) AllDue() iter.Seq[*Due] { return maps.Values(q.due) }

// IdleFor reports whether no timer is ready, or due within the next window nanoseconds.
func (q *Queue) IdleFor(window int64, now func() int64) bool {
	return len(q.ready) == 0 && (len(q.near) == 0 || q.near[0].At >= now()+window)
}
