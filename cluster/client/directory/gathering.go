package directory

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/messages"
)

// gathering collects the answer to one question from all partitions. An actor's position is its place in the index;
// in a list without a filter, its key.
type gathering struct {
	question pageQuestion
	after    []byte
	limit    int
	span     span
	parts    []*part
	// planned is nil, or has the expected number of the page's actors by the first partition of each answer.
	planned map[uint64]int
	// count is the sum of the answers, lag their largest lag, and answered the time of the newest one.
	count    uint64
	lag      uint32
	answered time.Time
}

// part is the first actors of some partitions after a position.
type part struct {
	portion
	// reply is set from its arrival until it is decoded.
	reply *messages.Reply
	// found is nil until the part is read.
	found *messages.FoundActors
}

// margin returns how many actors a group's share has beyond their expected number.
func (g *gathering) margin() int {
	size := g.question.reader.groups.within(g.span)[0].size()
	return g.share(size) - g.limit*size/g.span.size()
}

// plan returns how many actors each group has up to the last position of the page. That is only a hint, because actors change.
func (g *gathering) plan(last []byte) map[uint64]int {
	planned := map[uint64]int{}
	for _, p := range g.parts {
		planned[p.first] += g.countUpTo(p.found.GetActors(), last)
	}
	return planned
}

// collectFromAnyIndex is collect for a rolling upgrade, during which nodes may prefer different indexes. All may have one of them.
func (g *gathering) collectFromAnyIndex(ctx context.Context) ([]*messages.FoundActor, error) {
	found, err := g.collect(ctx)
	if !errors.Is(err, ErrIndexNotReady) {
		return found, err
	}
	for ids := g.alternatives(); errors.Is(err, ErrIndexNotReady) && len(ids) > 0; ids = ids[1:] {
		g.after = index.Prefix(ids[0])
		found, err = g.collect(ctx)
	}
	return found, err
}

// collect returns at least the actors of the page, in order. Keys are hashed, so a group seldom has much
// more than its share of the actors and their states. A group that may have more is asked again.
func (g *gathering) collect(ctx context.Context) ([]*messages.FoundActor, error) {
	g.parts, g.count = nil, 0
	stateBytes := min(actors.PageBytesMax, 2*actors.PageBytesMax/g.span.size())
	for _, s := range g.question.reader.groups.within(g.span) {
		first := portion{span: s, after: g.after, limit: g.expected(s), each: g.share(1), stateBytes: stateBytes}
		g.parts = append(g.parts, &part{portion: first})
	}
	for {
		if err := g.readAll(ctx); err != nil {
			return nil, err
		}
		found, err := g.merge()
		if err != nil {
			return nil, err
		}
		if open, err := g.widen(found); !open {
			return found, err
		}
	}
}

// expected returns how many actors to request from a group at first.
func (g *gathering) expected(s span) int {
	if g.planned == nil {
		return g.share(s.size())
	}
	count := 1 // shows that the group has no further actor of the page
	for first, planned := range g.planned {
		if s.first <= first && first <= s.last {
			count += planned
		}
	}
	return min(count, g.limit)
}

// share returns how many actors to request from a number of partitions. Each further actor costs the read and the transfer of a
// state, and too few cost another question. So the margin is two standard deviations, and a little more if many groups could exceed it.
func (g *gathering) share(partitions int) int {
	groups := float64(g.span.size()) / float64(partitions)
	expected := float64(g.limit) / groups
	margin := 2*math.Sqrt(expected*(1-1/groups)) + math.Log10(groups)
	return min(g.limit, int(expected+margin)+1)
}

// alternatives returns the indexes that the partitions chose for a first page, if they differ.
func (g *gathering) alternatives() []uint64 {
	var ids []uint64
	for _, p := range g.parts {
		if id := p.found.GetIndex().GetId(); !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	if len(ids) == 1 || len(g.after) > 0 {
		return nil
	}
	return ids
}

// widen plans further reads where parts may lack actors or states of the page, and reports whether there are any.
func (g *gathering) widen(found []*messages.FoundActor) (open bool, err error) {
	// last is the position of the page's last actor. Each part must be read up to end. Both are nil if the page has room for more.
	var last, end []byte
	if n, full := g.cut(found); full {
		last = found[n-1].GetPosition()
		// If a large state has ended the page, an actor before it may still fit.
		end = found[min(n, g.limit-1)].GetPosition()
	}
	for _, p := range g.parts {
		next := p.found.GetNext()
		switch need, missing := g.statesOnPage(p, last); {
		case missing && need <= p.stateBytes:
			return false, bug(p.first, "omits states that it has room for")
		case missing:
			p.stateBytes = max(need, min(2*need, actors.PageBytesMax)) // they may grow meanwhile
			p.found, open = nil, true
		case len(next) > 0 && (end == nil || g.compare(next, end) < 0):
			left := g.limit - g.countUpTo(found, next)
			rest := portion{span: p.span, after: next, limit: left, each: left, stateBytes: p.stateBytes}
			g.parts = append(g.parts, &part{portion: rest})
			p.found.Next, open = nil, true
		}
	}
	return open, nil
}

// countUpTo counts the sorted actors up to a position.
func (g *gathering) countUpTo(found []*messages.FoundActor, position []byte) int {
	return sort.Search(len(found), func(i int) bool { return g.compare(found[i].GetPosition(), position) > 0 })
}

// statesOnPage returns the size of a part's states up to a position, and whether it lacks any.
func (g *gathering) statesOnPage(p *part, last []byte) (size int, missing bool) {
	for _, f := range p.found.GetActors() {
		if !g.question.page.GetStates() || (last != nil && g.compare(f.GetPosition(), last) > 0) {
			break
		}
		a := f.GetActor()
		size += int(a.GetStateBytes())
		missing = missing || uint64(len(a.GetState())) != a.GetStateBytes()
	}
	return size, missing
}

func bug(partition uint64, what string) error {
	return &actors.Error{
		Code: actors.CodeFailed, Partition: partition,
		Message: fmt.Sprintf("a list in partition %d %s; this is a bug in ringmaster", partition, what),
	}
}

// merge returns the actors of all parts in order. It fails if their index is not ready.
func (g *gathering) merge() ([]*messages.FoundActor, error) {
	statuses := make([]*messages.IndexStatus, len(g.parts))
	for i, p := range g.parts {
		statuses[i] = p.found.GetIndex()
	}
	if g.question.filters() {
		if x := summarize(g.question.page.GetFind().GetKind(), statuses, len(g.parts)); x.State != IndexReady {
			return nil, g.notReady()
		}
	}
	return g.mergeSorted(g.parts), nil
}

// mergeSorted merges the actors of some parts. An offset merges thousands, and a sort would not use their order.
func (g *gathering) mergeSorted(parts []*part) []*messages.FoundActor {
	if len(parts) == 1 {
		return parts[0].found.GetActors()
	}
	a := g.mergeSorted(parts[:len(parts)/2])
	b := g.mergeSorted(parts[len(parts)/2:])
	merged := make([]*messages.FoundActor, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		if g.compare(a[0].GetPosition(), b[0].GetPosition()) > 0 {
			a, b = b, a
		}
		merged = append(merged, a[0])
		a = a[1:]
	}
	return append(append(merged, a...), b...)
}

// notReady returns the error for an index that is not ready. For the progress of a build, the first partition of an
// answer stands for all of them.
func (g *gathering) notReady() error {
	var statuses []*messages.IndexStatus
	for _, p := range g.parts {
		for range p.size() {
			statuses = append(statuses, p.found.GetIndex())
		}
	}
	x := summarize(g.question.page.GetFind().GetKind(), statuses, len(statuses))
	return x.notReady()
}

func (g *gathering) compare(a, b []byte) int {
	if g.question.page.GetDescending() {
		a, b = b, a
	}
	return bytes.Compare(a, b)
}

// cut returns how many of the merged actors are on the page, and whether they fill it.
func (g *gathering) cut(found []*messages.FoundActor) (n int, full bool) {
	size := uint64(0)
	for i, f := range found[:min(len(found), g.limit)] {
		size += f.GetActor().GetStateBytes()
		if g.question.page.GetStates() && i > 0 && size > actors.PageBytesMax {
			return i, true
		}
	}
	return min(len(found), g.limit), len(found) >= g.limit
}

func (g *gathering) listing(found []*messages.FoundActor) *Listing {
	list := &Listing{Index: g.parts[0].found.GetIndex().GetName(), Count: g.count}
	n, _ := g.cut(found)
	more := len(found) > n
	for _, p := range g.parts {
		more = more || len(p.found.GetNext()) > 0
	}
	list.Total = list.Count
	for _, f := range found[:n] {
		list.Actors = append(list.Actors, f.GetActor())
	}
	switch {
	case more && g.question.filters():
		list.Next = index.Cursor(found[n-1].GetPosition())
	case more:
		list.Next = found[n-1].GetActor().GetKey()
	}
	return list
}
