package replica

import (
	"cmp"
	"container/heap"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/cron"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// timers fires the timers of a group's actors.
//
// A timer is a row. Only those due soon are in memory, as hints: whether a timer is still
// set is decided in the turn that would handle it, whose entry also removes the timer. So
// an extra hint, a crash, or a cancellation just before cannot fire it twice.
type timers struct {
	m *master
	// near holds the hints up to the horizon.
	near    hintHeap
	horizon int64
	firing
	// sets are the timers of actors that are newer than the store's rows.
	sets map[actors.ActorID]*timerSet
	// kinds are the kinds that have or recently had timers in this group.
	kinds map[string]bool
}

// hint is a timer that may be due.
type hint struct {
	due    int64
	id     actors.ActorID
	name   string
	offset uint32
}

// timerSet is all timers of one actor.
type timerSet struct {
	list  []*messages.TimerChange // by name
	batch *batch                  // the newest entry with a change; nil: committed at index
	index uint64
}

type hintHeap []hint

func (h hintHeap) Len() int           { return len(h) }
func (h hintHeap) Less(i, j int) bool { return compareHints(h[i], h[j]) < 0 }
func (h hintHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }

// Push and Pop are for package heap.
func (h *hintHeap) Push(x any) {
	v, ok := x.(hint)
	shared.Invariant(ok, "a heap of timers gets %T", x)
	*h = append(*h, v)
}

// Pop removes the last hint.
func (h *hintHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

func compareHints(a, b hint) int {
	return cmp.Or(cmp.Compare(a.due, b.due), rows.CompareActors(a.id, b.id), strings.Compare(a.name, b.name))
}

const (
	// horizonSpan is how far ahead hints are loaded, in nanoseconds.
	horizonSpan = int64(60e9)
	// hintsMax limits the hints that are loaded at a time.
	hintsMax = 4096
)

func newTimers(m *master) timers {
	return timers{m: m, firing: newFiring(m), sets: map[actors.ActorID]*timerSet{}, kinds: map[string]bool{}}
}

// load finds out which kinds have timers. The hints come with the next tick.
func (ts *timers) load(pt *apply.Partition) error {
	ts.horizon = -1
	start, end := rows.TimerSpan(pt.Space)
	for from := start; ; {
		kind := ""
		err := ts.m.r.env.Cfg.Store.Scan(from, end, func(key, _ []byte) error {
			kind, _, _ = strings.Cut(string(key[len(start):]), "\x00")
			return rows.ErrStop
		})
		if !errors.Is(err, rows.ErrStop) {
			return err
		}
		ts.kinds[kind] = true
		from = rows.PrefixEnd(rows.KindTimerPrefix(pt.Space, kind))
	}
}

// recall adds the changes of a turn that is committed and not in the rows.
func (ts *timers) recall(pt *apply.Partition, t *messages.Turn, index uint64) error {
	if len(t.GetTimers()) == 0 {
		return nil
	}
	id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	list, err := ts.of(pt, id, true)
	if err != nil {
		return err
	}
	ts.kinds[id.Kind] = true
	ts.sets[id] = &timerSet{list: applyTimers(list, t.GetTimers()), index: index}
	return nil
}

// of returns the timers of an actor.
func (ts *timers) of(pt *apply.Partition, id actors.ActorID, sure bool) ([]*messages.TimerChange, error) {
	if s := ts.sets[id]; s != nil {
		return s.list, nil
	}
	if !sure && !ts.kinds[id.Kind] {
		return nil, nil
	}
	r := ts.m.r
	var list []*messages.TimerChange
	from := rows.TimerPrefix(pt.Space, id)
	err := r.env.Cfg.Store.Scan(from, rows.PrefixEnd(from), func(key, value []byte) error {
		c := &messages.TimerChange{}
		if err := proto.Unmarshal(value, c); err != nil {
			return rows.Corrupt("timer", key, err)
		}
		list = append(list, c)
		return nil
	})
	return list, err
}

// applyTimers returns the timers after changes; list is not changed.
func applyTimers(list, changes []*messages.TimerChange) []*messages.TimerChange {
	list = slices.Clone(list)
	for _, c := range changes {
		i, found := slices.BinarySearchFunc(list, c.GetName(), compareName)
		switch {
		case c.GetTimer() == nil && found:
			list = slices.Delete(list, i, i+1)
		case c.GetTimer() == nil:
		case found:
			list[i] = c
		default:
			list = slices.Insert(list, i, c)
		}
	}
	return list
}

// changed applies a turn's changes to the timers of its actor, before the commit.
func (ts *timers) changed(a *activation, changes []*messages.TimerChange, b *batch) {
	a.timers = applyTimers(a.timers, changes)
	ts.kinds[a.ID.Kind] = true
	ts.sets[a.ID] = &timerSet{list: a.timers, batch: b}
}

// plantDefects spoils the renewal of a schedule, if a simulation asks for that.
func (ts *timers) plantDefects(fired *messages.Fired, changes []*messages.TimerChange) {
	for _, c := range changes {
		timer, faults := c.GetTimer(), ts.m.r.env.Cfg.Faults
		if timer.GetCron() == "" || c.GetName() != fired.GetName() {
			continue
		}
		if fault.Planted(faults, "schedule-zone-lost") {
			timer.Zone = "UTC"
		}
		if fault.Planted(faults, "missed-runs-dropped") {
			if schedule, err := cron.Parse(timer.GetCron(), timer.GetZone()); err == nil {
				timer.Due = schedule.Next(time.Unix(0, ts.m.clock.now())).UnixNano()
			}
		}
	}
}

// committed adds hints for committed timers.
func (ts *timers) committed(t *messages.Turn) {
	id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	for _, c := range t.GetTimers() {
		if timer := c.GetTimer(); timer != nil && timer.GetDue() <= ts.horizon {
			heap.Push(&ts.near, hint{timer.GetDue(), id, c.GetName(), t.GetOffset()})
		}
		if d := ts.due[hint{c.GetWasDue(), id, c.GetName(), t.GetOffset()}]; d != nil {
			d.failure.hurry() // it is canceled or replaced
		}
	}
}

// written forgets the sets that are in the store.
func (ts *timers) written(index uint64) {
	for id, s := range ts.sets {
		if b := s.batch; b != nil && b.index != 0 && b.index <= index || b == nil && s.index <= index {
			delete(ts.sets, id)
		}
	}
}

// ticked queues the timers that are due.
func (ts *timers) ticked() error {
	now := ts.m.clock.now()
	if ts.m.r.env.Planted("timer-early") {
		now += int64(2e9)
	}
	for len(ts.near) > 0 && ts.near[0].due <= now && ts.queued < dueMax {
		h, ok := heap.Pop(&ts.near).(hint)
		shared.Invariant(ok, "a heap of timers holds something else")
		ts.becameDue(h)
	}
	if len(ts.near) < hintsMax/2 && ts.horizon < now+horizonSpan/2 {
		return ts.refill(now)
	}
	return nil
}

// refill loads the hints after the horizon, from the rows and from committed entries that
// are not in the rows yet.
func (ts *timers) refill(now int64) error {
	r := ts.m.r
	before := ts.horizon
	to := max(now+horizonSpan, before)
	var found []hint
	for _, pt := range r.rows.Partitions() {
		var err error
		if found, to, err = r.appendHints(pt, found, before, to); err != nil {
			return err
		}
	}
	for _, h := range found {
		if h.due <= to {
			heap.Push(&ts.near, h)
		}
	}
	ts.horizon = to
	r.rows.EachWaiting(func(e *messages.Entry, _ uint64) {
		for _, t := range e.GetTurns() {
			for _, c := range t.GetTimers() {
				if due := c.GetTimer().GetDue(); c.GetTimer() != nil && due > before && due <= to && r.rows.Serves(t.GetOffset()) {
					heap.Push(&ts.near, hint{due, actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}, c.GetName(), t.GetOffset()})
				}
			}
		}
	})
	r.env.ReachedIf(before < 0 && len(ts.near) > 0, "a new master found timers")
	return nil
}

// appendHints appends the stored timers that are due after one time and up to another. If there
// are too many, it returns an earlier end.
func (r *Replica) appendHints(pt *apply.Partition, list []hint, after, to int64) ([]hint, int64, error) {
	left, last := max(hintsMax/r.rows.Count(), firingMax), int64(-1)
	err := r.env.Cfg.Store.Scan(rows.DuePrefix(pt.Space, after+1), rows.DuePrefix(pt.Space, to+1), func(key, _ []byte) error {
		h, err := hintOf(key)
		if err != nil {
			return err
		}
		if left <= 0 && h.due != last {
			return rows.ErrStop
		}
		h.offset = pt.Offset
		list, left, last = append(list, h), left-1, h.due
		return nil
	})
	if errors.Is(err, rows.ErrStop) {
		return list, last, nil
	}
	return list, to, err
}

// hintOf reads the key of a due row.
func hintOf(key []byte) (hint, error) {
	const head = 1 + 8 + 1
	if len(key) < head+8 {
		return hint{}, rows.Corrupt("due timer", key, errors.New("it is too short"))
	}
	h := hint{due: int64(binary.BigEndian.Uint64(key[head:]))}
	parts := strings.SplitN(string(key[head+8:]), "\x00", 3)
	if len(parts) != 3 {
		return hint{}, rows.Corrupt("due timer", key, errors.New("it names no actor and timer"))
	}
	h.id, h.name = actors.ActorID{Kind: parts[0], Key: parts[1]}, parts[2]
	return h, nil
}

// findTimer returns the timer that is due; nil if it is no longer set.
func findTimer(list []*messages.TimerChange, f *messages.Fired) *messages.TimerChange {
	i, found := slices.BinarySearchFunc(list, f.GetName(), compareName)
	if !found || list[i].GetTimer().GetDue() != f.GetDue() {
		return nil
	}
	return list[i]
}

func compareName(t *messages.TimerChange, name string) int { return strings.Compare(t.GetName(), name) }
