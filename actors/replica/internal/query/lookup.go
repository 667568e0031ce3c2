package query

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/messages"
)

// lookup is one question that finds actors by an index.
type lookup struct {
	reader   *Reader
	page     *messages.ReadPage
	behavior *actors.Behavior
	matching *index.Selection
	left     *scanBudget
	// summary may be nil.
	summary *summary
}

// findActors lists or counts the actors that match a filter. If the index is not ready, the
// answer has only its status.
func (r *Reader) findActors(pt *apply.Partition, page *messages.ReadPage, left *scanBudget) (*messages.FoundActors, error) {
	ask := page.GetFind()
	b := r.env.Cfg.Behaviors[ask.GetKind()]
	if b == nil {
		return nil, noBehavior(pt, ask.GetKind())
	}
	matching, err := b.Select(ask, page.GetDescending())
	if err != nil {
		return nil, err
	}
	l := &lookup{reader: r, page: page, behavior: b, matching: matching, left: left}
	if ask.GetMerge() == nil {
		return l.findInEach(following(r.state, pt, ask.GetOthers()))
	}
	span := following(r.state, pt, ask.GetMerge().GetOthers())
	if len(span) > 1 {
		l.summary = r.summaries.prepare(ask.GetKind(), matching)
	}
	found, covered, err := l.findIn(span, ask.GetMerge().GetLimit())
	if err != nil {
		return nil, err
	}
	found.Merged = coverage(r.state, covered)
	return found, nil
}

// findInEach returns a separate answer for each partition, as far as the budget reaches.
func (l *lookup) findInEach(span []*apply.Partition) (*messages.FoundActors, error) {
	limit := l.page.GetFind().GetLimit()
	found, _, err := l.findIn(span[:1], limit)
	if err != nil || !found.GetIndex().GetReady() {
		return found, err
	}
	for i := 1; i < len(span); i++ {
		if l.left.entries.Spent() || l.left.states.Spent() || l.left.bytes < 0 {
			break
		}
		more, _, err := l.findIn(span[i:i+1], limit)
		if err != nil || !more.GetIndex().GetReady() {
			return found, err
		}
		more.Index = nil
		found.Others = append(found.Others, more)
	}
	return found, nil
}

// findIn returns one answer for the first covered partitions of a span.
func (l *lookup) findIn(span []*apply.Partition, limit uint32) (found *messages.FoundActors, covered int, err error) {
	status, err := l.status(span[0])
	if err != nil || !status.GetReady() {
		return &messages.FoundActors{Index: status}, 1, err
	}
	m := merge{env: l.reader.env, budget: l.left.entries, descending: l.page.GetDescending(), limit: pageSize(limit)}
	m.read = func(pt *apply.Partition, limit int) (*portion, error) {
		if pt != span[0] {
			if other, err := l.status(pt); err != nil || !other.GetReady() {
				return nil, err
			}
		}
		return l.read(pt, limit)
	}
	all, covered, err := m.run(span, l.summary.candidates(span, l.matching))
	if err != nil {
		return nil, 0, err
	}
	found = &messages.FoundActors{Index: status, Count: all.count, Next: all.next}
	return found, covered, l.addActors(found, all.hits, covered)
}

// status returns the status of the lookup's index in a partition.
func (l *lookup) status(pt *apply.Partition) (*messages.IndexStatus, error) {
	if l.summary != nil && l.summary.parts[pt.Offset].status != nil {
		return l.summary.parts[pt.Offset].status, nil
	}
	return l.reader.declaredIndex(pt, l.page.GetFind().GetKind(), l.matching.Index)
}

// read returns the first matches in a partition, or their count.
func (l *lookup) read(pt *apply.Partition, limit int) (p *portion, err error) {
	ask := l.page.GetFind()
	scan := newEntryScan(pt, ask.GetKind(), l.matching, l.page.GetDescending(), l.left.entries)
	p = &portion{}
	if ask.GetCount() {
		p.count, p.next, err = scan.count()
	} else {
		p.hits, p.next, err = scan.first(limit)
	}
	return p, err
}

// addActors reads the rows of the hits. It follows the scans, because a store need not allow reads during one.
func (l *lookup) addActors(found *messages.FoundActors, hits []hit, covered int) error {
	states := newPageStates(l.page, l.behavior, covered)
	for i, h := range hits {
		if i > 0 && (l.left.states.Spent() || l.left.bytes < 0) {
			found.Next = hits[i-1].position
			break
		}
		row, err := h.pt.Actor(actors.ActorID{Kind: l.page.GetFind().GetKind(), Key: h.key})
		if err != nil && (l.page.GetStates() || !h.pt.Unrepaired(err)) {
			return err
		}
		a := &messages.ListedActor{
			Key: h.key, Version: row.GetVersion(), StateBytes: uint64(len(row.GetState())), BehaviorVersion: row.GetBehaviorVersion(),
		}
		if err == nil {
			a.Values = l.matching.Index.Values(row.GetState())
		}
		if states.fits(a) {
			states.add(a, row)
		}
		l.left.states.Spend(len(row.GetState()))
		l.left.bytes -= 2*h.size + len(a.GetState())
		found.Actors = append(found.Actors, &messages.FoundActor{Position: h.position, Actor: a})
	}
	return nil
}
