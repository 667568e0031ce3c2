package timers

import (
	"cmp"
	"container/heap"
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Hint is a timer that may be due at a time.
type Hint struct {
	At     int64
	Actor  actors.ActorID
	Name   string
	Offset uint32
}

type hintHeap []Hint

func (h hintHeap) Len() int           { return len(h) }
func (h hintHeap) Less(i, j int) bool { return compareHints(h[i], h[j]) < 0 }
func (h hintHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }

// Push and Pop are for package heap.
func (h *hintHeap) Push(x any) {
	v, ok := x.(Hint)
	shared.Invariant(ok, "a heap of timers gets %T", x)
	*h = append(*h, v)
}

// Pop removes the last hint.
func (h *hintHeap) Pop() any {
	last := (*h)[len(*h)-1]
	(*h)[len(*h)-1], *h = Hint{}, (*h)[:len(*h)-1]
	return last
}

// pop removes the earliest hint.
func (h *hintHeap) pop() Hint {
	first, ok := heap.Pop(h).(Hint)
	shared.Invariant(ok, "a heap of timers holds something else")
	return first
}

func compareHints(a, b Hint) int {
	return cmp.Or(cmp.Compare(a.At, b.At), rows.CompareActors(a.Actor, b.Actor), strings.Compare(a.Name, b.Name))
}

const (
	// horizonSpan is how far ahead hints are loaded, in nanoseconds.
	horizonSpan = int64(60e9)
	// hintsMax is about the most hints that are loaded at a time.
	hintsMax = 4096
	// scanMin is the fewest rows that one load reads from a partition.
	scanMin = 16
	// passedWindows times the throttle's window is how many timers of busy actors and kinds a tick skips in
	// search of other timers.
	passedWindows = 8
	// promptMax limits Queue.prompt.
	promptMax = 1024
	// sweepTicks is how long skipped timers wait at least before they are loaded again: half a minute by default.
	sweepTicks = 600
)

// Committed adds hints for committed timers.
func (q *Queue) Committed(t *messages.Turn) {
	id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	for _, c := range t.GetTimers() {
		if timer := c.GetTimer(); timer != nil {
			q.add(Hint{timer.GetDue(), id, c.GetName(), t.GetOffset()})
		}
		if d := q.due[Hint{c.GetWasDue(), id, c.GetName(), t.GetOffset()}]; d != nil {
			d.Failure.EndPause() // it is canceled or replaced
		}
	}
}

// add keeps the hint of a new timer, unless a later load will find it in time.
func (q *Queue) add(h Hint) {
	switch {
	case q.pauses(h):
	case compareHints(h, q.horizon) < 0:
		// No load returns behind the horizon, so the hint must be kept now.
		heap.Push(&q.near, h)
		q.trim()
	case q.behindSince != 0 && h.At >= q.now && h.At < q.now+horizonSpan && len(q.prompt) < promptMax && q.sets.isFirst(h):
		// A load would reach this timer only after the whole backlog. It may go ahead unless its actor has an earlier one.
		heap.Push(&q.prompt, h)
	}
}

// loadSize is about how many hints are loaded at a time.
func (q *Queue) loadSize() int { return min(q.limit()/4, hintsMax) }

// trim drops the later half of the hints if there are too many. A later load finds them again.
func (q *Queue) trim() {
	if len(q.near) <= q.limit() {
		return
	}
	slices.SortFunc(q.near, compareHints) // a sorted slice is a heap
	keep := len(q.near) / 2
	q.horizon = q.near[keep]
	clear(q.near[keep:])
	q.near = q.near[:keep]
}

// Tick queues the timers that are due, but not many more than can fire until the next tick. Queuing a whole
// backlog would itself block the loop.
func (q *Queue) Tick(now int64) error {
	if q.env.Planted("timer-early") {
		now += int64(2e9)
	}
	q.now = now
	for len(q.prompt) > 0 && q.prompt[0].At <= now && q.queued < q.limit()+promptMax {
		q.becameDue(q.prompt.pop())
	}
	window := q.env.Throttle.Window()
	want := window + 2*q.fired
	limit := min(q.limit(), q.queued+2*q.fired+passedWindows*window)
	for q.ready.count < want && q.queued < limit && len(q.near) > 0 && q.near[0].At <= now {
		q.becameDue(q.near.pop())
	}
	q.fired = 0
	// Skipped timers get another try only without a backlog. Moving the horizon back makes the next load find them.
	if q.skipped != nil && q.behindSince == 0 && q.env.Tick >= q.sweepAt {
		if compareHints(*q.skipped, q.horizon) < 0 {
			q.near = slices.DeleteFunc(q.near, func(h Hint) bool { return compareHints(h, *q.skipped) >= 0 })
			heap.Init(&q.near)
			q.horizon = *q.skipped
		}
		q.skipped = nil
	}
	if len(q.near) < min(2*want, q.loadSize()) && q.horizon.At <= now+horizonSpan/2 {
		if err := q.refill(now); err != nil {
			return err
		}
	}
	if behind := q.horizon.At <= now || (len(q.near) > 0 && q.near[0].At <= now); !behind {
		q.behindSince = 0
	} else if q.behindSince == 0 {
		q.behindSince = q.env.Tick
	}
	return nil
}

// refill loads hints from the horizon on, from the rows and from the sets that are newer than the rows.
func (q *Queue) refill(now int64) error {
	from, to := q.horizon, Hint{At: now + horizonSpan + 1}
	var found []Hint
	for _, pt := range q.state.Partitions() {
		var err error
		found, to, err = q.appendHints(pt, found, from, to)
		if err != nil {
			return err
		}
	}
	found = q.sets.appendNewer(found, from, to)
	before := len(q.near)
	for _, h := range found {
		// A later partition may have lowered the end. The next load finds the hints beyond it again.
		if compareHints(h, to) < 0 && q.state.Serves(h.Offset) && !q.pauses(h) {
			heap.Push(&q.near, h)
		}
	}
	q.horizon = to
	// A backlog may be spread over all partitions or be in one of them.
	if loaded := len(q.near) - before; loaded > 2*q.loadSize() {
		q.scan = max(q.scan/2, scanMin)
	} else if loaded < q.loadSize()/2 && to.Actor.Kind != "" && !q.paused { // a pause reads many more than it loads
		q.scan = min(q.scan*2, hintsMax)
	}
	q.trim()
	q.env.ReachedIf(from == Hint{} && len(q.near) > 0, "a new master found timers")
	return nil
}

// appendHints appends the stored timers in [from, to). If there are too many, it returns an earlier end.
func (q *Queue) appendHints(pt *apply.Partition, list []Hint, from, to Hint) ([]Hint, Hint, error) {
	left, end := q.scan, to
	err := q.env.Cfg.Store.Scan(from.key(pt), to.key(pt), func(key, _ []byte) error {
		h, err := hintOf(key)
		if err != nil {
			return err
		}
		if left == 0 {
			end = h
			return rows.ErrStop
		}
		h.Offset = pt.Offset
		// The rows of an actor with unwritten timers are outdated; refill takes those from memory.
		if !q.sets.hasNewer(h.Actor) {
			list = append(list, h)
		}
		left--
		return nil
	})
	if errors.Is(err, rows.ErrStop) {
		err = nil
	}
	return list, end, err
}

// key returns the key of the hint's row. Keys are in the order of compareHints.
func (h Hint) key(pt *apply.Partition) []byte { return rows.DueKey(pt.Space, h.At, h.Actor, h.Name) }

// hintOf reads the key of a due row.
func hintOf(key []byte) (Hint, error) {
	const head = 1 + 8 + 1 // the prefix of all rows, the key space, and the type of row
	if len(key) < head+8 {
		return Hint{}, rows.Corrupt("due timer", key, errors.New("it is too short"))
	}
	h := Hint{At: int64(binary.BigEndian.Uint64(key[head:]))}
	parts := strings.SplitN(string(key[head+8:]), "\x00", 3)
	if len(parts) != 3 {
		return Hint{}, rows.Corrupt("due timer", key, errors.New("it names no actor and timer"))
	}
	h.Actor, h.Name = actors.ActorID{Kind: parts[0], Key: parts[1]}, parts[2]
	return h, nil
}
