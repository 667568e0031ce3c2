package timers

import (
	"cmp"
	"container/heap"
	"encoding/binary"
	"errors"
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
	*h = (*h)[:len(*h)-1]
	return last
}

func compareHints(a, b Hint) int {
	return cmp.Or(cmp.Compare(a.At, b.At), rows.CompareActors(a.Actor, b.Actor), strings.Compare(a.Name, b.Name))
}

const (
	// horizonSpan is how far ahead hints are loaded, in nanoseconds.
	horizonSpan = int64(60e9)
	// hintsMax limits the hints that are loaded at a time.
	hintsMax = 4096
)

// Committed adds hints for committed timers.
func (q *Queue) Committed(t *messages.Turn) {
	id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	for _, c := range t.GetTimers() {
		if timer := c.GetTimer(); timer != nil && timer.GetDue() <= q.horizon {
			heap.Push(&q.near, Hint{timer.GetDue(), id, c.GetName(), t.GetOffset()})
		}
		if d := q.due[Hint{c.GetWasDue(), id, c.GetName(), t.GetOffset()}]; d != nil {
			d.Failure.Hurry() // it is canceled or replaced
		}
	}
}

// Tick queues the timers that are due.
func (q *Queue) Tick(now int64) error {
	if q.env.Planted("timer-early") {
		now += int64(2e9)
	}
	for len(q.near) > 0 && q.near[0].At <= now && q.queued < dueMax {
		h, ok := heap.Pop(&q.near).(Hint)
		shared.Invariant(ok, "a heap of timers holds something else")
		q.becameDue(h)
	}
	if len(q.near) < hintsMax/2 && q.horizon < now+horizonSpan/2 {
		return q.refill(now)
	}
	return nil
}

// refill loads the hints after the horizon, from the rows and from committed entries that
// are not in the rows yet.
func (q *Queue) refill(now int64) error {
	before := q.horizon
	to := max(now+horizonSpan, before)
	var found []Hint
	for _, pt := range q.state.Partitions() {
		var err error
		if found, to, err = q.appendHints(pt, found, before, to); err != nil {
			return err
		}
	}
	for _, h := range found {
		if h.At <= to {
			heap.Push(&q.near, h)
		}
	}
	q.horizon = to
	q.state.EachWaiting(func(e *messages.Entry, _ uint64) {
		for _, t := range e.GetTurns() {
			for _, c := range t.GetTimers() {
				if due := c.GetTimer().GetDue(); c.GetTimer() != nil && due > before && due <= to &&
					q.state.Serves(t.GetOffset()) {
					heap.Push(&q.near, Hint{due, actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}, c.GetName(), t.GetOffset()})
				}
			}
		}
	})
	q.env.ReachedIf(before < 0 && len(q.near) > 0, "a new master found timers")
	return nil
}

// appendHints appends the stored timers that are due after one time and up to another. If there
// are too many, it returns an earlier end.
func (q *Queue) appendHints(pt *apply.Partition, list []Hint, after, to int64) ([]Hint, int64, error) {
	left, last := max(hintsMax/q.state.Count(), PerKind), int64(-1)
	err := q.env.Cfg.Store.Scan(rows.DuePrefix(pt.Space, after+1), rows.DuePrefix(pt.Space, to+1), func(key, _ []byte) error {
		h, err := hintOf(key)
		if err != nil {
			return err
		}
		if left <= 0 && h.At != last {
			return rows.ErrStop
		}
		h.Offset = pt.Offset
		list, left, last = append(list, h), left-1, h.At
		return nil
	})
	if errors.Is(err, rows.ErrStop) {
		return list, last, nil
	}
	return list, to, err
}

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
