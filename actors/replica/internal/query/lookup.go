package query

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/messages"
)

// findActors lists or counts the actors that match a filter, in the order of an index. If the index is not ready, the answer has
// only its status.
func (r *Reader) findActors(pt *apply.Partition, s *search) (*messages.FoundActors, error) {
	ask := s.page.GetFind()
	s.kind = ask.GetKind()
	s.counts = ask.GetCount()
	s.behavior = r.env.Cfg.Behaviors[s.kind]
	if s.behavior == nil {
		return nil, noBehavior(pt, s.kind)
	}
	matching, err := s.behavior.Select(ask, s.descending)
	if err != nil {
		return nil, err
	}
	s.index, s.branches = matching.Index, matching.Branches
	s.setLimit(ask.GetLimit(), ask.GetMerge())
	if ask.GetMerge() == nil {
		return r.findInEach(following(r.state, pt, ask.GetOthers()), s)
	}
	found, covered, err := r.findIn(following(r.state, pt, ask.GetMerge().GetOthers()), s)
	if err != nil {
		return nil, err
	}
	found.Merged = coverage(r.state, covered)
	return found, nil
}

// findInEach returns a separate answer for each partition, as far as the budget reaches.
func (r *Reader) findInEach(span []*apply.Partition, s *search) (*messages.FoundActors, error) {
	found, _, err := r.findIn(span[:1], s)
	if err != nil || !found.GetIndex().GetReady() {
		return found, err
	}
	for i := 1; i < len(span); i++ {
		if s.left.entries.Spent() || s.left.states.Spent() || s.left.bytes < 0 {
			break
		}
		more, _, err := r.findIn(span[i:i+1], s)
		if err != nil || !more.GetIndex().GetReady() {
			return found, err
		}
		more.Index = nil
		found.Others = append(found.Others, more)
	}
	return found, nil
}

// findIn returns one answer for the first covered partitions of a span.
func (r *Reader) findIn(span []*apply.Partition, s *search) (found *messages.FoundActors, covered int, err error) {
	found = &messages.FoundActors{Ordered: true}
	var all portion
	ok := false
	if cached := r.lists.open(span, s.behavior, s.index); cached != nil {
		all, ok = r.lists.read(cached, s)
		found.Index, covered = cached.ready, len(span)
	} else if len(s.branches) > 1 && len(span) < r.state.Count() {
		r.lists.fillBeside(s)
	}
	if !ok {
		found.Index, _, err = r.declaredIndex(span[0], s.kind, s.index)
		if err != nil || !found.GetIndex().GetReady() {
			return found, 1, err
		}
		all, covered, err = r.mergeEntries(span, s)
		if err != nil {
			return nil, 0, err
		}
	}
	if s.answersPositions(&all) {
		found.Positions = s.positions(&all)
	} else {
		listed, err := s.actors(&all, covered)
		if err != nil {
			return nil, 0, err
		}
		for i, a := range listed {
			h := &all.hits[i]
			found.Actors = append(found.Actors,
				&messages.FoundActor{Position: h.position, Actor: a, TieBytes: uint32(h.tieBytes), LongPosition: h.longPosition})
		}
	}
	found.Count, found.Next = all.count, all.next
	return found, covered, nil
}

// mergeEntries reads the index of each partition, up to the first one in which it is not ready. It is ready in span[0].
func (r *Reader) mergeEntries(span []*apply.Partition, s *search) (all portion, covered int, err error) {
	m := merge{env: r.env, budget: &s.left.entries, descending: s.descending, limit: s.limit}
	m.read = func(pt *apply.Partition, limit int) (*portion, error) {
		if pt != span[0] {
			if status, _, err := r.declaredIndex(pt, s.kind, s.index); err != nil || !status.GetReady() {
				return nil, err
			}
		}
		scan := newEntryScan(pt, s.kind, s.branches, s.descending, m.budget)
		if s.counts {
			return scan.count()
		}
		return scan.first(limit)
	}
	return m.run(span)
}
