package query

import (
	"bytes"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// hit is an actor that a list or lookup has found.
type hit struct {
	pt *apply.Partition
	// position is its place in the index, which ends with its key; in a list, only its key. size is that of its entry or key.
	position []byte
	size     int
	// listed is set if the scan has read the actor's row.
	listed *messages.ListedActor
	// These are as in FoundActor. They are set once the actor's state is read.
	tieBytes     int
	longPosition []byte
}

// portion is the first hits of one or several partitions, or their count.
type portion struct {
	hits  []hit
	count uint64
	// next is the position up to which the portion is complete; empty: there are no more actors.
	next []byte
}

// merge combines the portions of consecutive partitions, all at the same log entry.
type merge struct {
	env        *shared.Env
	budget     *shared.Budget
	descending bool
	limit      int
	// read returns up to limit hits of a partition; nil if its index is not ready.
	read    func(pt *apply.Partition, limit int) (*portion, error)
	sources []source
}

// source is a partition with what was read of it.
type source struct {
	*portion
	pt    *apply.Partition
	limit int
}

// following returns a partition and up to others of the next ones in its group.
func following(state *apply.State, pt *apply.Partition, others uint32) []*apply.Partition {
	rest := state.Partitions()[pt.Offset:]
	return rest[:min(uint64(len(rest)), uint64(others)+1)]
}

// coverage describes an answer that covers a number of partitions.
func coverage(state *apply.State, covered int) *messages.MergedPartitions {
	return &messages.MergedPartitions{Others: uint32(covered - 1), GroupEnd: state.Partitions()[state.Count()-1].Number}
}

// run returns one portion for the first covered partitions of a span. The first partition must be readable, and the budget unspent.
func (m *merge) run(span []*apply.Partition) (all portion, covered int, err error) {
	// Keys are hashed, so few partitions have more than this share of a page.
	covered, err = m.readEach(span, min(m.limit, 2*m.limit/len(span)+2))
	if err == nil {
		err = m.deepen()
	}
	if err != nil {
		return portion{}, 0, err
	}
	return m.combine(), covered, nil
}

// readEach reads a share of the first covered partitions of a span.
func (m *merge) readEach(span []*apply.Partition, share int) (covered int, err error) {
	for _, pt := range span {
		if m.budget.Spent() {
			break
		}
		p, err := m.read(pt, share)
		if err != nil {
			return 0, err
		}
		// A partition that exhausts the budget gets its own question: a count can't be cut at another partition's position.
		exhausted := p != nil && len(p.next) > 0 && m.budget.Spent()
		if p == nil || (exhausted && len(m.sources) > 0) {
			break
		}
		m.budget.Rows -= seekRows
		m.sources = append(m.sources, source{p, pt, share})
	}
	return len(m.sources), nil
}

// deepen reads more of the partitions whose share was too small, as far as the budget reaches.
func (m *merge) deepen() error {
	for !m.budget.Spent() {
		s := m.shortest()
		if s == nil || s.limit == m.limit || m.countUpTo(s.next) >= m.limit {
			break
		}
		s.limit = min(4*s.limit, m.limit)
		p, err := m.read(s.pt, s.limit)
		if err != nil {
			return err
		}
		m.budget.Rows -= seekRows
		if len(p.hits) >= len(s.hits) {
			s.portion = p
		}
	}
	return nil
}

// shortest returns the unfinished source that ends first; nil if all are finished.
func (m *merge) shortest() (first *source) {
	for i := range m.sources {
		s := &m.sources[i]
		if len(s.next) > 0 && (first == nil || m.compare(s.next, first.next) < 0) {
			first = s
		}
	}
	return first
}

func (m *merge) countUpTo(position []byte) (n int) {
	for _, s := range m.sources {
		n += len(m.upTo(s.hits, position))
	}
	return n
}

// upTo returns the sorted hits up to a position; without a position, all of them.
func (m *merge) upTo(hits []hit, position []byte) []hit {
	for len(position) > 0 && len(hits) > 0 && m.compare(hits[len(hits)-1].position, position) > 0 {
		hits = hits[:len(hits)-1]
	}
	return hits
}

// combine ends where the shortest source does, because its unread actors may precede later hits of the others.
func (m *merge) combine() (all portion) {
	if s := m.shortest(); s != nil && !m.env.Planted("merge-past-unread") {
		all.next = s.next
	}
	for _, s := range m.sources {
		all.count += s.count
		all.hits = append(all.hits, m.upTo(s.hits, all.next)...)
	}
	slices.SortFunc(all.hits, func(a, b hit) int { return m.compare(a.position, b.position) })
	if len(all.hits) > m.limit {
		all.hits, all.next = all.hits[:m.limit], all.hits[m.limit-1].position
	}
	return all
}

func (m *merge) compare(a, b []byte) int { return comparePositions(a, b, m.descending) }

func comparePositions(a, b []byte, descending bool) int {
	if descending {
		a, b = b, a
	}
	return bytes.Compare(a, b)
}
