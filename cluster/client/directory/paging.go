package directory

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// paging takes the steps of one request for a page: it skips the offset, reads the page, and counts the total. Each step is a
// gathering with its own question.
type paging struct {
	question pageQuestion
	// span is the partitions that may have actors of the list.
	span span
	// after is the position that precedes the page.
	after []byte
	// bound is set if the page starts among tied actors, which all follow after.
	bound index.Bound
	limit int
	// indexID names the index that has answered the page. lag is the largest lag of all answers.
	indexID uint64
	lag     uint32
}

func newPaging(question pageQuestion, partitions uint32) *paging {
	p := &paging{question: question, span: span{1, uint64(partitions)}}
	if find := question.page.GetFind(); find != nil {
		p.after = find.GetAfter()
		p.limit = int(find.GetLimit())
		return p
	}
	list := question.page.GetList()
	p.after = []byte(list.GetAfter())
	p.limit = int(list.GetLimit())
	// All keys with a prefix that has a whole tag have that tag. The keys of subscriptions name their partitions in another way.
	if prefix := list.GetPrefix(); ring.Tag(prefix) != prefix && list.GetKind() != actors.SubscriptionKind {
		only := ring.Partition("", prefix, partitions)
		p.span = span{only, only}
	}
	return p
}

func (p *paging) gathering(page *messages.ReadPage, limit int) *gathering {
	g := &gathering{question: p.question, span: p.span, after: p.after, limit: limit}
	g.question.page = page
	return g
}

// collect runs a gathering. Later steps continue in the index that it has chosen.
func (p *paging) collect(ctx context.Context, g *gathering) ([]*messages.FoundActor, error) {
	found, err := g.collectFromAnyIndex(ctx)
	p.after, p.lag = g.after, max(p.lag, g.lag)
	return found, err
}

// positionsOnly returns the page's question for positions. With states, a group that has few actors still returns them whole.
func (p *paging) positionsOnly(states bool) *messages.ReadPage {
	page := p.question.page
	return &messages.ReadPage{Selection: page.GetSelection(), Descending: page.GetDescending(), States: states, PositionsOnly: true}
}

// skip moves the start of the page past some actors, and returns how many there were. It reads only their positions.
func (p *paging) skip(ctx context.Context, offset int) (skipped int, err error) {
	for skipped < offset {
		limit := min(offset-skipped, protocol.PositionsMax)
		found, err := p.collect(ctx, p.gathering(p.positionsOnly(false), limit))
		if err != nil || len(found) == 0 {
			return skipped, err
		}
		n := min(len(found), limit)
		p.after = found[n-1].GetPosition()
		skipped += n
		if n < limit {
			break
		}
	}
	return skipped, nil
}

// plannedMargin is the number of spare states from one group that cost about as much as a further question to it.
const plannedMargin = 6

// readAt returns the page that follows an offset, and how many actors it has skipped.
func (p *paging) readAt(ctx context.Context, offset int) (list *Listing, skipped int, err error) {
	if p.bound != nil {
		return p.readSorted(ctx, offset)
	}
	start := p.after
	skipped, err = p.skip(ctx, offset)
	if err != nil {
		return nil, 0, err
	}
	list, page, err := p.read(ctx)
	if err != nil {
		return nil, 0, err
	}
	if tied, err := p.hasTies(ctx, page, list.Next != ""); err != nil || !tied {
		return list, skipped, err
	}
	p.after = start
	if len(start) == 0 {
		p.after = index.Prefix(p.indexID)
	}
	return p.readSorted(ctx, offset)
}

// read returns a page in the order of positions, and its actors with their positions.
func (p *paging) read(ctx context.Context) (*Listing, []*messages.FoundActor, error) {
	g := p.gathering(p.question.page, p.limit)
	// The first round of a long page may return only positions. They show how many states to request from each group.
	if p.question.page.GetStates() && g.margin() > plannedMargin {
		g = p.gathering(p.positionsOnly(true), p.limit)
	}
	found, err := p.collect(ctx, g)
	if err == nil && slices.ContainsFunc(found, func(f *messages.FoundActor) bool { return f.GetActor() == nil }) {
		planned := g.plan(found[min(len(found), p.limit)-1].GetPosition())
		g = p.gathering(p.question.page, p.limit)
		g.planned = planned
		found, err = p.collect(ctx, g)
	}
	if err != nil {
		return nil, nil, err
	}
	p.indexID = g.parts[0].found.GetIndex().GetId()
	list := g.listing(found)
	return list, found[:len(list.Actors)], nil
}

// countAll counts the actors of all pages, after the page was read. It uses the page's index.
func (p *paging) countAll(ctx context.Context) (uint64, error) {
	page := &messages.ReadPage{Selection: proto.CloneOf(p.question.page).GetSelection()}
	g := p.gathering(page, p.limit)
	if find := page.GetFind(); find != nil {
		find.Count = true
		g.after = index.Prefix(p.indexID)
	} else {
		page.GetList().Count = true
		g.after = nil
	}
	_, err := p.collect(ctx, g)
	return g.count, err
}
