package actordata

import (
	"bytes"
	"iter"

	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// Change is what one turn did to its actor.
type Change struct {
	From, To        Actor
	Existed, Exists bool
	entries         []entryPair
}

// changeBy describes the next turn of a snapshot, and applies it.
func (s *Snapshot) changeBy(t *messages.Turn) (Change, error) {
	c := Change{From: s.Actor, Existed: s.Exists}
	before, err := s.find(t.GetBuckets())
	if err != nil {
		return Change{}, err
	}
	for _, w := range t.GetBuckets() {
		pair := entryPair{from: before[positionOf(w)], to: w}
		if pair.from.GetDeleted() {
			pair.from = nil
		}
		if w.GetDeleted() {
			pair.to = nil
		}
		c.entries = append(c.entries, pair)
	}
	err = s.apply(t)
	c.To, c.Exists = s.Actor, s.Exists
	return c, err
}

// find returns the entries that some writes replace, by position. An absent one is nil or marked as deleted.
func (s *Snapshot) find(writes []*Entry) (map[string]*Entry, error) {
	found, last := map[string]*Entry{}, ""
	for _, w := range writes {
		position := positionOf(w)
		found[position] = s.writes[position]
		if found[position] == nil {
			last = max(last, position)
		}
	}
	if s.saved == nil || last == "" {
		return found, nil
	}
	for e, err := range s.saved {
		position := positionOf(e)
		if err != nil || position > last {
			return found, err
		}
		if written, wanted := found[position]; wanted && written == nil {
			found[position] = e
		}
	}
	return found, nil
}

// Differences lists the fields and bucket entries that a change has set.
func (t *Types) Differences(c Change) schema.Differences {
	all := t.StateChanges(c.From.State, c.To.State)
	if all == nil { // a state may not decode
		all = schema.DiffEncoded(t.State, c.From.State, c.To.State)
	}
	for _, pair := range c.entries {
		switch from, to := pair.from, pair.to; {
		case from == nil && to == nil:
		case from == nil:
			all = append(all, schema.Difference{Path: turnview.EntryPath(to), After: t.entryText(to)})
		case to == nil:
			all = append(all, schema.Difference{Path: turnview.EntryPath(from), Before: t.entryText(from)})
		case !bytes.Equal(from.GetValue(), to.GetValue()):
			all = append(all, schema.DiffEncoded(t.entryType(to), from.GetValue(), to.GetValue()).Under(turnview.EntryPath(to))...)
		}
	}
	return all
}

func (t *Types) entryText(e *Entry) string {
	return schema.TextOf(t.entryType(e), e.GetValue())
}

// StateJSON returns the JSON form of a state; nil if it has none.
func (t *Types) StateJSON(state []byte) []byte {
	_, readable := t.readable(t.State, state)
	return readable
}

// ChangeReader reads the selected turns of some actors again, so that a [Damage] need not keep them in memory.
type ChangeReader struct {
	selects func(Turn) bool
	turns   iter.Seq2[actorTurn, error]
	next    func() (actorTurn, error, bool)
	stop    func()
	// visited is the key of the last visit.
	visited string
	// ahead is the first turn that was not used yet, or the zero value.
	ahead actorTurn
}

// NewChangeReader takes the arguments of [FindDamage].
func NewChangeReader(base *KindCopy, turns *TurnSorter, selects func(Turn) bool) *ChangeReader {
	r := &ChangeReader{selects: selects, turns: withActors(base, turns)}
	r.next, r.stop = iter.Pull2(r.turns)
	return r
}

// Close ends the reading.
func (r *ChangeReader) Close() { r.stop() }

// Visit visits the turns that caused a damage. A call that is out of the order of the actors' keys reads from the start again.
func (r *ChangeReader) Visit(d *Damage, visit func(Turn, Change) error) error {
	if d.Before.Key < r.visited {
		r.stop()
		r.next, r.stop = iter.Pull2(r.turns)
		r.ahead = actorTurn{}
	}
	r.visited = d.Before.Key
	for position := 0; ; r.ahead = (actorTurn{}) {
		if r.ahead.actor == nil {
			t, err, more := r.next()
			if err != nil || !more {
				return err
			}
			r.ahead = t
		}
		t := r.ahead
		if t.GetKey() > d.Before.Key {
			return nil
		}
		if t.GetKey() < d.Before.Key {
			continue
		}
		if err := t.visit(position >= d.first && r.selects(t.Turn), visit); err != nil {
			return err
		}
		position++
	}
}

// visit applies the turn, and passes on its change if that is wanted.
func (t actorTurn) visit(wanted bool, visit func(Turn, Change) error) error {
	if !wanted {
		return t.actor.apply(t.Turn.Turn)
	}
	change, err := t.actor.changeBy(t.Turn.Turn)
	if err != nil {
		return err
	}
	return visit(t.Turn, change)
}
