package replica

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// The committed state is the rows in the store and, over them, the effects of the committed
// entries that are not written yet. The store may already have some of those: their write
// is done, but the replica has not been notified. So all functions here return the same
// result whether the store has an entry or not.

// eachWaiting visits the effects of the waiting entries, oldest first.
func (w *rowWriter) eachWaiting(visit func(e *messages.Entry, index uint64)) {
	for i := range w.waiting {
		if e := w.waiting[i].effects(); e != nil {
			visit(e, w.waiting[i].entry.GetIndex())
		}
	}
}

// recency indexes the waiting turns by actor, so that a question about one actor need not
// read those of all others.
type recency struct {
	// from and to are the first and last index in it.
	from, to uint64
	turns    map[actors.ActorID][]recentTurn
}

type recentTurn struct {
	turn  *messages.Turn
	index uint64
}

// eachTurn visits the waiting turns of an actor, oldest first.
func (pt *partition) eachTurn(id actors.ActorID, visit func(t *messages.Turn, index uint64)) {
	c, waiting := &pt.r.rows.recent, pt.r.rows.waiting
	if len(waiting) == 0 {
		return
	}
	if first := waiting[0].entry.GetIndex(); c.turns == nil || first != c.from || c.to > pt.r.applied {
		*c = recency{from: first, turns: map[actors.ActorID][]recentTurn{}}
	}
	seen, _ := slices.BinarySearchFunc(waiting, c.to+1, func(w committed, index uint64) int {
		return cmp.Compare(w.entry.GetIndex(), index)
	})
	for i := range waiting[seen:] {
		w := &waiting[seen+i]
		c.to = w.entry.GetIndex()
		for _, t := range w.effects().GetTurns() {
			of := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
			c.turns[of] = append(c.turns[of], recentTurn{t, c.to})
		}
	}
	for _, t := range c.turns[id] {
		visit(t.turn, t.index)
	}
}

// actor is the committed state of an actor; nil if there is none.
func (pt *partition) actor(id actors.ActorID) (*messages.ActorRow, error) {
	var turns []*messages.Turn
	pt.eachTurn(id, func(t *messages.Turn, _ uint64) {
		if change := t.GetState(); change != nil {
			if change.GetDelta() == nil {
				turns = turns[:0] // earlier changes do not count
			}
			turns = append(turns, t)
		}
	})
	var row *messages.ActorRow
	if len(turns) == 0 || turns[0].GetState().GetDelta() != nil {
		var err error
		if row, err = pt.storedActor(id); err != nil {
			return nil, err
		}
		turns = slices.DeleteFunc(turns, func(t *messages.Turn) bool { return t.GetVersion() <= row.GetVersion() })
	}
	for _, t := range turns {
		change := t.GetState()
		if change.GetDeleted() {
			row = nil
			continue
		}
		state := change.GetWhole()
		if d := change.GetDelta(); d != nil {
			state = pt.r.changed(id, row, d, t.GetVersion())
		}
		row = &messages.ActorRow{State: state, BehaviorVersion: t.GetBehaviorVersion(), Version: t.GetVersion()}
	}
	return row, nil
}

// timers are the timers of an actor that are set, by name.
func (pt *partition) timers(id actors.ActorID) ([]*messages.TimerChange, error) {
	r := pt.r
	timers := map[string]*messages.TimerChange{}
	from := rows.TimerPrefix(pt.space(), id)
	err := r.env.Cfg.Store.Scan(from, rows.PrefixEnd(from), func(key, value []byte) error {
		timer := &messages.TimerChange{}
		if err := proto.Unmarshal(value, timer); err != nil {
			return rows.Corrupt("timer", key, err)
		}
		timers[timer.GetName()] = timer
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("partition %d: read the timers of %s: %w", pt.number, id, err)
	}
	pt.eachTurn(id, func(t *messages.Turn, _ uint64) {
		if t.GetState().GetDeleted() {
			clear(timers)
		}
		for _, change := range t.GetTimers() {
			timers[change.GetName()] = change
			if change.GetTimer() == nil {
				delete(timers, change.GetName())
			}
		}
	})
	list := make([]*messages.TimerChange, 0, len(timers))
	for _, name := range slices.Sorted(maps.Keys(timers)) {
		list = append(list, timers[name])
	}
	return list, nil
}

// buckets are the buckets of an actor as they are now. Later commits do not show until they
// are in the store.
func (pt *partition) buckets(id actors.ActorID) *rows.Buckets {
	over := &rows.Overlay{}
	pt.eachTurn(id, func(t *messages.Turn, index uint64) {
		if t.GetState().GetDeleted() {
			over.Clear(&index)
		}
		over.Add(t.GetBuckets(), &index)
	})
	return rows.NewBuckets(pt.r.env.Cfg.Store, pt.space(), id, over)
}
