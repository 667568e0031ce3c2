package directory

import (
	"bytes"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/messages"
)

// This file sorts actors whose index entries are tied, because they have only the start of a long text; see [index.Index.LongPosition].
// Any of them may be the first, so a page reads all of them. That happens here, in ordinary steps: a replica could not do it within
// the budget of one question.

// tieStep is the least number of actors that one step reads.
const tieStep = 200

// sharedPrefix returns the start of all positions that are tied with an actor's; nil if there can be none.
func sharedPrefix(f *messages.FoundActor) []byte {
	if n := int(f.GetTieBytes()); n > 0 && n <= len(f.GetPosition()) {
		return f.GetPosition()[:n]
	}
	return nil
}

func hasPrefix(position, prefix []byte) bool {
	return prefix != nil && bytes.HasPrefix(position, prefix)
}

func longPosition(f *messages.FoundActor) []byte {
	if len(f.GetLongPosition()) > 0 {
		return f.GetLongPosition()
	}
	return f.GetPosition()
}

// hasTies reports whether an actor on a page is tied with any other. more means that the list continues after the page.
func (p *paging) hasTies(ctx context.Context, page []*messages.FoundActor, more bool) (bool, error) {
	previous := p.after
	for _, f := range page {
		if hasPrefix(previous, sharedPrefix(f)) {
			return true, nil
		}
		previous = f.GetPosition()
	}
	if !more || sharedPrefix(page[len(page)-1]) == nil {
		return false, nil
	}
	g := p.gathering(p.positionsOnly(false), 1)
	g.after = previous
	next, err := g.collect(ctx)
	return len(next) > 0 && hasPrefix(next[0].GetPosition(), sharedPrefix(page[len(page)-1])), err
}

// readSorted is skip and read for a list with ties.
func (p *paging) readSorted(ctx context.Context, offset int) (list *Listing, skipped int, err error) {
	for skipped < offset {
		list, err = p.nextSorted(ctx, min(offset-skipped, ListLimitMax), false)
		if err != nil {
			return nil, 0, err
		}
		skipped += len(list.Actors)
		if list.Next == "" {
			list.Actors = nil
			return list, skipped, nil
		}
	}
	list, err = p.nextSorted(ctx, p.limit, p.question.page.GetStates())
	return list, skipped, err
}

// nextSorted reads a page in the order of long positions, and moves the start of the next one past it.
func (p *paging) nextSorted(ctx context.Context, limit int, states bool) (*Listing, error) {
	question := proto.CloneOf(p.question.page)
	question.States = states
	question.GetFind().LongPositions = true
	page := &sortedPage{shape: p.gathering(question, limit), bound: p.bound, last: p.after}
	for more := true; more; {
		g := p.gathering(question, min(max(limit+1, tieStep), ListLimitMax))
		g.after = page.last
		found, err := g.collect(ctx)
		if err != nil {
			return nil, err
		}
		step := g.listing(found)
		p.indexID = g.parts[0].found.GetIndex().GetId()
		p.lag = max(p.lag, g.lag)
		if !bytes.HasPrefix(p.after, index.Prefix(p.indexID)) {
			return nil, &actors.Error{Code: actors.CodeInvalid, Message: index.ErrForeignCursor.Error()}
		}
		page.index = step.Index
		more = page.addAll(found[:len(step.Actors)]) && step.Next != ""
	}
	list := page.listing()
	p.after, p.bound, _ = index.ParseBoundedCursor(list.Next) // it is valid
	return list, nil
}

// sortedPage selects a page from actors that arrive in the order of their positions.
type sortedPage struct {
	// shape has the order and the size of the page.
	shape *gathering
	index string
	bound index.Bound
	// actors are sorted. There is at most one more than fit on the page.
	actors []*messages.FoundActor
	// last is the position of the newest actor. tie starts those that are tied with it, and beforeTie precedes them.
	last, tie, beforeTie []byte
	// ended means that the page is complete, and that the list continues after last.
	ended bool
}

// addAll reports whether later actors may still belong on the page.
func (s *sortedPage) addAll(found []*messages.FoundActor) bool {
	for _, f := range found {
		if !hasPrefix(f.GetPosition(), s.tie) {
			if _, full := s.shape.cut(s.actors); full {
				s.ended = true
				return false
			}
			s.tie = sharedPrefix(f)
			s.beforeTie = s.last
		}
		s.last = f.GetPosition()
		if !s.bound.Precedes(longPosition(f), s.shape.question.page.GetDescending()) {
			continue
		}
		i, _ := slices.BinarySearchFunc(s.actors, f, func(a, b *messages.FoundActor) int {
			return s.shape.compare(longPosition(a), longPosition(b))
		})
		s.actors = slices.Insert(s.actors, i, f)
		n, _ := s.shape.cut(s.actors)
		s.actors = slices.Delete(s.actors, min(n+1, len(s.actors)), len(s.actors))
	}
	return true
}

func (s *sortedPage) listing() *Listing {
	list := &Listing{Index: s.index}
	n, _ := s.shape.cut(s.actors)
	for _, f := range s.actors[:n] {
		list.Actors = append(list.Actors, f.GetActor())
	}
	switch {
	case n < len(s.actors):
		list.Next = index.BoundedCursor(s.beforeTie, index.BoundBetween(longPosition(s.actors[n-1]), longPosition(s.actors[n])))
	case s.ended:
		list.Next = index.Cursor(s.last)
	}
	return list
}
