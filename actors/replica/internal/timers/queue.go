package timers

import (
	"iter"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

const (
	// PerKind limits the timers of a kind and partition that fire at a time.
	PerKind = 256
	// PerActor limits the timers of one actor that fire at a time.
	PerActor = 16
	// dueMin and dueMax bound Queue.limit. dueMin is more than the timers of one actor.
	dueMin, dueMax = 2 << 10, 64 << 10
	// dueShare is the part of Limits.ActivationBytes that each due timer counts for. A due timer and its hint
	// take about a third of that.
	dueShare = 1 << 10
)

// Queue takes timers from their rows to the moment that their turn is committed. A timer needs a slot of its
// actor, then a slot of its kind, so that busy actors and kinds delay no other timers.
type Queue struct {
	env   *shared.Env
	state *apply.State
	sets  *Sets
	// near holds the hints before horizon. The next load reads the rows from horizon on.
	near    hintHeap
	horizon Hint
	// scan is the most rows that one load reads from a partition.
	scan int
	// now is the time of the newest tick. behindSince is the tick since which due timers have waited
	// outside of due, or 0.
	now         int64
	behindSince uint64
	// prompt holds timers that were set during a backlog, so that they need not wait for the backlog.
	prompt hintHeap
	// skipped is the first timer that Skip has dropped, or nil. It is loaded again from the tick sweepAt.
	skipped *Hint
	sweepAt uint64
	// due holds the timers that are due. queued counts the due timers that are not waiting for a retry.
	due     map[Hint]*Due
	queued  int
	retried int // the sum of Due.retried
	byActor slots[actors.ActorID]
	byKind  slots[string]
	// ready holds the timers that have both slots.
	ready readyTimers
	// fired counts the timers that were taken from ready since the newest tick.
	fired int
	// held has the due timers that wait for the end of a pause.
	paused bool
	held   []*Due
}

// Due is a timer that is due.
type Due struct {
	Hint
	Since   uint64          // tick
	Failure *failing.Record // nil until its turn fails
	// again is set if the timer was set for the same time while its turn was pending.
	again bool
	// retried is 0 until a turn of the timer has changed nothing. Then it is how many timers it counts for.
	retried int
}

// NewQueue returns the queue of a new master. The first Tick loads the hints.
func NewQueue(env *shared.Env, state *apply.State, sets *Sets) *Queue {
	return &Queue{
		env: env, state: state, sets: sets, scan: firstScan(state), due: map[Hint]*Due{},
		byActor: slots[actors.ActorID]{PerActor, map[actors.ActorID]*slotUsers{}},
		byKind:  slots[string]{min(max(state.ForAll(PerKind), PerKind), hintsMax), map[string]*slotUsers{}},
	}
}

func firstScan(state *apply.State) int { return max(hintsMax/max(state.Count(), 1), scanMin) }

// limit is the maximum number of hints, of timers that wait for a slot, and of timers that wait for a retry.
// Further timers stay in their rows.
func (q *Queue) limit() int {
	return min(max(q.env.PerGroup(q.env.Cfg.Limits.ActivationBytes)/dueShare, dueMin), dueMax)
}

// becameDue takes a hint whose time has come.
func (q *Queue) becameDue(h Hint) {
	if d := q.due[h]; d != nil {
		q.env.Reached("a timer was set again while it fired")
		d.again = !q.env.Planted("timer-hint-dropped")
		return
	}
	d := &Due{Hint: h, Since: q.waitsSince(h)}
	q.due[h] = d
	q.Enqueue(d)
}

// waitsSince returns the tick since which a hint that is due has waited at this master.
func (q *Queue) waitsSince(h Hint) uint64 {
	if q.behindSince == 0 {
		return q.env.Tick
	}
	return q.env.Tick - min(q.env.Tick-q.behindSince, uint64(max(q.now-h.At, 0)/int64(q.env.Cfg.Limits.Tick)))
}

// Enqueue makes a timer wait for its slots.
func (q *Queue) Enqueue(d *Due) {
	if q.pauses(d.Hint) {
		q.held = append(q.held, d)
		return
	}
	q.queued++
	if q.byActor.take(d.slotKey(), d) && q.byKind.take(d.slotKey().Kind, d) {
		q.ready.add(d)
	}
}

// Dequeue frees the slots of a timer whose turn has ended.
func (q *Queue) Dequeue(d *Due) {
	q.freeSlots(d)
	if q.pauses(d.Hint) {
		q.holdReady()
	}
}

func (q *Queue) freeSlots(d *Due) {
	q.queued--
	if next := q.byKind.free(d.slotKey().Kind); next != nil {
		q.ready.add(next)
	}
	if next := q.byActor.free(d.slotKey()); next != nil && q.byKind.take(next.slotKey().Kind, next) {
		q.ready.add(next)
	}
}

// HasReady reports whether a timer has its slots.
func (q *Queue) HasReady() bool { return q.ready.count > 0 }

// TakeReady returns the next timer that has its slots. The caller fires it.
func (q *Queue) TakeReady() *Due {
	d := q.ready.take()
	d.again = false
	q.fired++
	return d
}

// Skip forgets a dequeued timer whose first turn changed nothing, if too many timers are being retried. It
// reports whether it forgot the timer. The timer keeps its row, and is loaded again later.
func (q *Queue) Skip(d *Due) bool {
	if d.retried == 0 && q.retried < q.limit() {
		q.weigh(d)
	}
	if d.retried > 0 {
		return false
	}
	delete(q.due, d.Hint)
	if q.skipped == nil {
		q.sweepAt = q.env.Tick + sweepTicks
	}
	if q.skipped == nil || compareHints(d.Hint, *q.skipped) < 0 {
		q.skipped = new(d.Hint)
	}
	return true
}

// SetFailure records that a timer which Skip has kept is failing.
func (q *Queue) SetFailure(d *Due, failure *failing.Record) {
	d.Failure = failure
	q.weigh(d)
}

// weigh counts a retried timer, with its names and with the payload that its failure lists.
func (q *Queue) weigh(d *Due) {
	bytes := len(d.Actor.Key) + len(d.Name)
	if d.Failure != nil {
		bytes += len(d.Failure.Work.GetPayload())
	}
	q.retried -= d.retried
	d.retried = 1 + bytes/(dueShare/2)
	q.retried += d.retried
}

// Done forgets a timer whose turn is committed.
func (q *Queue) Done(d *Due) {
	q.retried -= d.retried
	delete(q.due, d.Hint)
	if d.again {
		q.becameDue(d.Hint)
	}
}

// DueBefore yields the loaded timers that have been due since before a tick.
func (q *Queue) DueBefore(tick uint64) iter.Seq[Hint] {
	return func(yield func(Hint) bool) {
		for _, d := range q.due {
			if d.Since < tick && !yield(d.Hint) {
				return
			}
		}
		if q.behindSince == 0 || q.behindSince >= tick {
			return
		}
		for _, h := range q.near {
			if h.At <= q.now && q.waitsSince(h) < tick && !yield(h) {
				return
			}
		}
	}
}

// IdleFor reports whether no timer is ready, or due within the next window nanoseconds.
func (q *Queue) IdleFor(window int64, now func() int64) bool {
	soon := func(h hintHeap) bool { return len(h) > 0 && h[0].At < now()+window }
	return !q.HasReady() && q.behindSince == 0 && !soon(q.near) && !soon(q.prompt)
}
