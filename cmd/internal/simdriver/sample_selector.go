package simdriver

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/decisions"
	"github.com/ringmaster/ringmaster/messages"
)

// class is a group of actors that run the same code next: each gets an equal share of the sample.
type class struct {
	kind    string
	version uint64
	// work is the method of a pending timer, send or prepared turn, or the name of a task; empty for a state.
	work string
}

// candidate is an actor that may start the sample.
type candidate struct {
	hash uint64
	key  string
	// refers are the texts in its state.
	refers []string
}

// selector keeps the candidates with the lowest hashes in each class.
type selector struct {
	served      served
	size, total int
	classes     map[class][]candidate
	decisions   decisions.Set
}

func newSelector(kinds served, size int) *selector {
	return &selector{served: kinds, size: size, classes: map[class][]candidate{}}
}

func (s *selector) add(_ uint64, row *messages.Row, p *rows.Parsed) {
	s.decisions.Add(p)
	s.decisions.AddReply(row, p)
	kind, key := owner(p)
	if p.Sort == "actor" && !actors.ReservedKind(kind) {
		s.total++
	}
	if !s.served.has(kind, p) {
		return
	}
	c := class{kind: kind}
	var state []byte
	switch v := p.Value.(type) {
	case *messages.ActorRow:
		c.version = v.GetBehaviorVersion()
		state = v.GetState()
	case *messages.TimerChange:
		c.work = v.GetTimer().GetMethod()
	case *messages.Work:
		c.work = v.GetName()
	case *messages.Send:
		c.work = v.GetMethod()
	case *messages.PreparedTurn:
		c.work = v.GetTurn().GetMethod()
	default:
		return
	}
	list := s.classes[c]
	hash := xxhash.Sum64String(key)
	i, known := slices.BinarySearchFunc(list, hash, func(c candidate, hash uint64) int { return cmp.Compare(c.hash, hash) })
	if !known && i < s.size {
		list = slices.Insert(list, i, candidate{hash, key, texts(nil, state)})
		s.classes[c] = list[:min(len(list), s.size)]
	}
}

// startShare is the inverse of the share of a sample that is selected by class. References fill the rest.
const startShare = 4

// keys returns the keys to copy first: all if the backup is small enough. Keys that are only referred to map to false.
func (s *selector) keys() map[string]bool {
	classes := slices.SortedStableFunc(maps.Keys(s.classes), func(a, b class) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.version, b.version), cmp.Compare(a.work, b.work))
	})
	keys, left := map[string]bool{}, max(s.size/startShare, min(len(classes), s.size))
	for rank := range s.size {
		for _, c := range classes {
			if list := s.classes[c]; rank < len(list) && (left > 0 || s.total <= s.size) {
				left--
				keys[list[rank].key] = true
				for _, text := range list[rank].refers {
					if !keys[text] {
						keys[text] = false
					}
				}
			}
		}
	}
	return keys
}
