package directory

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/messages"
)

// gathering collects one page from all partitions. An actor's position is its place in the index;
// in a list without a filter, its key.
type gathering struct {
	question pageQuestion
	after    []byte
	limit    int
	// parts[i] belongs to partition i+1.
	parts []part
}

// part is the first actors of one partition.
type part struct {
	// found is nil until the partition is read.
	found *messages.FoundActors
	lag   uint32
	// size and stateBytes limit the actors and the states to read.
	size, stateBytes int
}

func (g *gathering) run(ctx context.Context, cancel func()) (*Listing, error) {
	found, err := g.collect(ctx, cancel)
	// During a rolling upgrade, nodes may prefer different indexes. All may have one of them.
	for ids := g.alternatives(); errors.Is(err, ErrIndexNotReady) && len(ids) > 0; ids = ids[1:] {
		g.after = index.Prefix(ids[0])
		found, err = g.collect(ctx, cancel)
	}
	if err != nil {
		return nil, err
	}
	return g.listing(found), nil
}

// collect returns at least the actors of the page, in order. Keys are hashed, so a partition seldom has much
// more than its share of the actors and their states. A partition that may have more is read again.
func (g *gathering) collect(ctx context.Context, cancel func()) (found []*messages.FoundActor, err error) {
	n := len(g.parts)
	for i := range g.parts {
		g.parts[i] = part{size: min(g.limit, 2*g.limit/n+4), stateBytes: min(actors.PageBytesMax, 2*actors.PageBytesMax/n)}
	}
	if g.question.filters() {
		runs := (n + runLength - 1) / runLength
		if err := eachPartition(uint64(runs), func(i uint64) error { return g.readRun(ctx, int(i)*runLength) }, cancel); err != nil {
			return nil, err
		}
	}
	var open []int
	for i, p := range g.parts {
		if p.found == nil {
			open = append(open, i)
		}
	}
	for {
		if err := eachPartition(uint64(len(open)), func(i uint64) error { return g.read(ctx, open[i]) }, cancel); err != nil {
			return nil, err
		}
		found, err = g.merge()
		if err != nil {
			return nil, err
		}
		open, err = g.widen(found)
		if len(open) == 0 {
			return found, err
		}
	}
}

// runLength is the most partitions that answer one question.
const runLength = 32

// readRun reads consecutive parts, with one question for the partitions that share a log. It leaves out
// partitions with logs of their own, which are better asked in parallel, and unfinished answers.
func (g *gathering) readRun(ctx context.Context, i int) error {
	for end := min(i+runLength, len(g.parts)); i < end; {
		size := g.parts[i].size
		answer, lag, err := g.question.ask(ctx, uint64(i+1), portion{g.after, size, g.parts[i].stateBytes, end - i - 1})
		if err != nil {
			return err
		}
		for _, found := range slices.Insert(answer.GetOthers(), 0, answer) {
			if i < end && (len(found.GetNext()) == 0 || len(found.GetActors()) >= size) {
				g.parts[i].found, g.parts[i].lag = found, lag
				found.Index = answer.GetIndex()
			}
			i++
		}
		if len(answer.GetOthers()) == 0 {
			break
		}
	}
	return nil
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

// widen raises the limits of the parts that may lack actors or states of the page, and returns them.
func (g *gathering) widen(found []*messages.FoundActor) (open []int, err error) {
	var last []byte // nil if the page has room for more
	if n, full := g.cut(found); full {
		last = found[n-1].GetPosition()
	}
	for i := range g.parts {
		p := &g.parts[i]
		next := p.found.GetNext()
		before := *p
		if len(next) > 0 && (last == nil || g.compare(next, last) < 0) {
			p.size = g.limit
		}
		if need, missing := g.statesOnPage(p, last); missing {
			if need <= p.stateBytes {
				return nil, bug(uint64(i+1), "omits states that it has room for")
			}
			p.stateBytes = max(need, min(2*need, actors.PageBytesMax)) // they may grow meanwhile
		}
		if *p != before {
			open = append(open, i)
		}
	}
	return open, nil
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

// read replaces a part with the first actors of its partition.
func (g *gathering) read(ctx context.Context, i int) error {
	p, partition := &g.parts[i], uint64(i+1)
	p.found = &messages.FoundActors{}
	for want := (portion{after: g.after, size: p.size, stateBytes: p.stateBytes}); ; want.after = p.found.GetNext() {
		answer, lag, err := g.question.ask(ctx, partition, want)
		if err != nil {
			return err
		}
		p.lag = max(p.lag, lag)
		p.found.Index = answer.GetIndex()
		p.found.Next = answer.GetNext()
		p.found.Count += answer.GetCount()
		p.found.Actors = append(p.found.Actors, answer.GetActors()...)
		for _, f := range answer.GetActors() {
			want.size--
			want.stateBytes -= len(f.GetActor().GetState())
		}
		if len(answer.GetNext()) == 0 || want.size <= 0 {
			return nil
		}
		if bytes.Equal(answer.GetNext(), want.after) {
			return bug(partition, "makes no progress")
		}
	}
}

func bug(partition uint64, what string) error {
	return &actors.Error{
		Code: actors.CodeFailed, Partition: partition,
		Message: fmt.Sprintf("a list in partition %d %s; this is a bug in ringmaster", partition, what),
	}
}

// merge returns the actors of all parts in order. It fails if their index is not ready.
func (g *gathering) merge() ([]*messages.FoundActor, error) {
	var found []*messages.FoundActor
	statuses := make([]*messages.IndexStatus, len(g.parts))
	for i, p := range g.parts {
		found = append(found, p.found.GetActors()...)
		statuses[i] = p.found.GetIndex()
	}
	if g.question.filters() {
		if x := summarize(g.question.page.GetFind().GetKind(), statuses, len(g.parts)); x.State != IndexReady {
			return nil, x.notReady()
		}
	}
	slices.SortFunc(found, func(a, b *messages.FoundActor) int { return g.compare(a.GetPosition(), b.GetPosition()) })
	return found, nil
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
	list := &Listing{Index: g.parts[0].found.GetIndex().GetName()}
	n, _ := g.cut(found)
	more := len(found) > n
	for _, p := range g.parts {
		list.Count += p.found.GetCount()
		list.LagMillis = max(list.LagMillis, p.lag)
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
