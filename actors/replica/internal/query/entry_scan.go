package query

import (
	"bytes"
	"errors"
	"slices"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// seekRows is the budget that each further range of a lookup uses: to start a scan costs as much
// as to read several rows.
const seekRows = 8

// entryScan reads the index entries that a filter selects in one partition.
type entryScan struct {
	pt         *apply.Partition
	kind       string
	branches   []index.Branch
	descending bool
	span       *apply.IndexSpan
	budget     *shared.Budget
	started    bool
}

func newEntryScan(pt *apply.Partition, kind string, branches []index.Branch, descending bool, budget *shared.Budget) *entryScan {
	var from, to []byte
	for _, b := range branches {
		for _, r := range b.Ranges {
			if from == nil || bytes.Compare(r.From, from) < 0 {
				from = r.From
			}
			if bytes.Compare(r.To, to) > 0 {
				to = r.To
			}
		}
	}
	span := pt.IndexSpan(rows.IndexEntryKey(kind, from), rows.IndexEntryKey(kind, to))
	return &entryScan{pt: pt, kind: kind, branches: branches, descending: descending, span: span, budget: budget}
}

// count counts entries as far as the budget reaches. If there are more entries, the portion's next is the last counted one.
func (s *entryScan) count() (*portion, error) {
	p := &portion{}
	stopped, err := s.each(&s.branches[0], func(entry []byte, size int) bool {
		if p.count > 0 && s.budget.Spent() {
			return false
		}
		s.budget.Spend(size)
		p.count++
		p.next = append(p.next[:0], entry...)
		return true
	})
	if !stopped {
		p.next = nil
	}
	return p, err
}

// first merges the branches, and returns up to limit hits in order. If there are more, the portion's next is the position of
// the last hit. Each branch yields a hit even without budget, so a lookup always advances.
func (s *entryScan) first(limit int) (*portion, error) {
	var hits []hit
	var next []byte
	beyond := func(position []byte) bool { return next != nil && s.compare(position, next) > 0 }
	for i := range s.branches {
		b, taken, share := &s.branches[i], 0, min(limit, s.budget.Rows/(len(s.branches)-i))
		_, err := s.each(b, func(entry []byte, size int) bool {
			position := b.Position(entry)
			if beyond(position) {
				return false
			}
			if taken > 0 && (taken >= share || s.budget.Spent()) {
				next = hits[len(hits)-1].position // what follows is unknown
				return false
			}
			s.budget.Spend(size)
			hits = append(hits, hit{pt: s.pt, position: position, size: size})
			taken++
			return true
		})
		if err != nil {
			return nil, err
		}
		if i == 0 || taken == 0 {
			continue // the hits are still in order, so there is nothing to merge
		}
		hits = slices.DeleteFunc(hits, func(h hit) bool { return beyond(h.position) })
		slices.SortFunc(hits, func(a, b hit) int { return s.compare(a.position, b.position) })
		if len(hits) > limit {
			hits, next = hits[:limit], hits[limit-1].position
		}
	}
	return &portion{hits: hits, next: next}, nil
}

func (s *entryScan) compare(a, b []byte) int { return comparePositions(a, b, s.descending) }

// each visits the entries of a branch, with the sizes of their rows, until visit returns false.
func (s *entryScan) each(b *index.Branch, visit func(entry []byte, size int) bool) (stopped bool, err error) {
	head := len(rows.IndexEntryKey(s.kind, nil))
	for _, r := range b.Ranges {
		if s.started {
			s.budget.Rows -= seekRows
		}
		s.started = true
		err := s.span.Scan(rows.IndexEntryKey(s.kind, r.From), rows.IndexEntryKey(s.kind, r.To), s.descending, func(key, _ []byte) error {
			if !visit(key[head:], len(key)) {
				return rows.ErrStop
			}
			return nil
		})
		if errors.Is(err, rows.ErrStop) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
	}
	return false, nil
}
