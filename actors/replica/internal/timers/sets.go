package timers

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Sets tracks the timers of each actor as of the master's newest turn, committed or not.
type Sets struct {
	env *shared.Env
	// newer are the sets that are newer than the store's rows.
	newer map[actors.ActorID]*set
	// kinds are the kinds that have or recently had timers in this group. anyKind is set if damage hides some of them.
	kinds   map[string]bool
	anyKind bool
}

// set is all timers of one actor.
type set struct {
	list []*messages.TimerChange // by name
	// offset is the offset of the actor's partition.
	offset uint32
	// index points to the log index of the newest change, which is 0 until the change is proposed.
	index *uint64
}

// NewSets returns the sets of a new master.
func NewSets(env *shared.Env) *Sets {
	return &Sets{env: env, newer: map[actors.ActorID]*set{}, kinds: map[string]bool{}}
}

// Load finds out which kinds have timers.
func (s *Sets) Load(pt *apply.Partition) error {
	start, end := rows.TimerSpan(pt.Space)
	for from := start; ; {
		kind := ""
		err := s.env.Cfg.Store.Scan(from, end, func(key, _ []byte) error {
			kind, _, _ = strings.Cut(string(key[len(start):]), "\x00")
			return rows.ErrStop
		})
		if rows.IsDamage(err) {
			s.anyKind = true
			return nil
		}
		if !errors.Is(err, rows.ErrStop) {
			return err
		}
		s.kinds[kind] = true
		from = rows.PrefixEnd(rows.KindTimerPrefix(pt.Space, kind))
	}
}

// Of returns the timers of an actor. If the kind has no timers, it skips the read, unless sure says
// that the actor has some.
func (s *Sets) Of(pt *apply.Partition, id actors.ActorID, sure bool) ([]*messages.TimerChange, error) {
	if newer := s.newer[id]; newer != nil {
		return newer.list, nil
	}
	if !sure && !s.anyKind && !s.kinds[id.Kind] {
		return nil, nil
	}
	return pt.StoredTimers(id)
}

// All returns the timers of an actor that is expected to have some. Its only error is damage; it panics if the store fails.
func (s *Sets) All(pt *apply.Partition, id actors.ActorID) ([]*messages.TimerChange, error) {
	list, err := s.Of(pt, id, true)
	if err != nil && !rows.IsDamage(err) {
		panic(fmt.Errorf("group %d: read the timers of %s: %w", s.env.Group, id, err))
	}
	return list, err
}

// Replay adds the changes of a turn that is committed and not in the rows.
func (s *Sets) Replay(pt *apply.Partition, t *messages.Turn, index uint64) error {
	if len(t.GetTimers()) == 0 {
		return nil
	}
	id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	list, err := s.Of(pt, id, true)
	if err == nil {
		s.Change(pt, id, list, t.GetTimers(), new(index))
	}
	return err
}

// Change applies changes to the timers of an actor, and returns the result. index points to the
// index of their entry.
func (s *Sets) Change(
	pt *apply.Partition, id actors.ActorID, list, changes []*messages.TimerChange, index *uint64,
) []*messages.TimerChange {
	list = applyTimers(list, changes)
	s.kinds[id.Kind], s.newer[id] = true, &set{list: list, offset: pt.Offset, index: index}
	return list
}

// hasNewer reports whether the rows of an actor's timers are outdated.
func (s *Sets) hasNewer(id actors.ActorID) bool { return s.newer[id] != nil }

// appendNewer appends the timers in [from, to) of all actors whose rows are outdated, in no particular order.
func (s *Sets) appendNewer(list []Hint, from, to Hint) []Hint {
	for id, set := range s.newer {
		for _, c := range set.list {
			if h := (Hint{c.GetTimer().GetDue(), id, c.GetName(), set.offset}); compareHints(h, from) >= 0 && compareHints(h, to) < 0 {
				list = append(list, h)
			}
		}
	}
	return list
}

// isFirst reports whether the actor of a timer that was just committed has no earlier timer.
func (s *Sets) isFirst(h Hint) bool {
	set := s.newer[h.Actor]
	return set != nil && !slices.ContainsFunc(set.list, func(c *messages.TimerChange) bool {
		return compareHints(Hint{c.GetTimer().GetDue(), h.Actor, c.GetName(), h.Offset}, h) < 0
	})
}

// Written forgets the sets that the store has now.
func (s *Sets) Written(index uint64) {
	maps.DeleteFunc(s.newer, func(_ actors.ActorID, set *set) bool { return *set.index != 0 && *set.index <= index })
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

// Find returns the timer that is due; nil if it is no longer set.
func Find(list []*messages.TimerChange, f *messages.Fired) *messages.TimerChange {
	i, found := slices.BinarySearchFunc(list, f.GetName(), compareName)
	if !found || list[i].GetTimer().GetDue() != f.GetDue() {
		return nil
	}
	return list[i]
}

func compareName(t *messages.TimerChange, name string) int { return strings.Compare(t.GetName(), name) }
