package sim

import (
	"bytes"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/messages"
)

// ListActors returns one page of the actors of a kind; see [actors.List] and [actors.Find].
func (c *Client) ListActors(_ context.Context, q actors.ListQuery) (*actors.ListPage, error) {
	if err := c.env.cfg.knows(q.Kind); err != nil {
		return nil, err
	}
	ask, err := q.Question()
	if err != nil {
		return nil, err
	}
	ask.StateBytes = actors.TurnBytesMax
	limit := int(max(ask.GetList().GetLimit(), ask.GetFind().GetLimit()))
	page := &actors.ListPage{}
	var found []*messages.FoundActor
	for p := range uint64(c.env.cfg.Partitions) {
		// One actor more than the limit shows that there is another page.
		end, more := len(found)+limit, true
		for next := proto.CloneOf(ask); more && len(found) <= end; {
			answer, err := c.continueList(p+1, next)
			if err != nil {
				return nil, err
			}
			page.Total += answer.GetCount()
			found = append(found, answer.GetActors()...)
			more = len(answer.GetNext()) > 0
		}
	}
	slices.SortFunc(found, func(a, b *messages.FoundActor) int { return bytes.Compare(a.GetPosition(), b.GetPosition()) })
	if q.Descending {
		slices.Reverse(found)
	}
	stateBytes := uint64(0)
	for i, f := range found {
		stateBytes += f.GetActor().GetStateBytes()
		if i == limit || (q.States && i > 0 && stateBytes > actors.PageBytesMax) {
			page.Next = found[i-1].GetActor().GetKey()
			if q.Where != "" {
				page.Next = index.Cursor(found[i-1].GetPosition())
			}
			break
		}
		page.Actors = append(page.Actors, f.GetActor())
	}
	return page, nil
}

// CountActors counts the actors of a kind whose keys start with prefix.
func (c *Client) CountActors(ctx context.Context, kind, prefix string) (uint64, error) {
	page, err := c.ListActors(ctx, actors.ListQuery{Kind: kind, Prefix: prefix, CountOnly: true})
	if err != nil {
		return 0, err
	}
	return page.Total, nil
}

// continueList returns a partition's answer in the form of a lookup's, and moves the question past it.
func (c *Client) continueList(partition uint64, ask *messages.ReadPage) (*messages.FoundActors, error) {
	question := &messages.Question{Question: &messages.Question_Page{Page: proto.CloneOf(ask)}}
	found := &messages.FoundActors{}
	if find := ask.GetFind(); find != nil {
		if err := c.Ask(partition, question, found); err != nil {
			return nil, err
		}
		if x := found.GetIndex(); !x.GetReady() {
			return nil, &actors.Error{
				Code: actors.CodeUnavailable, Partition: partition, Message: "the index on " + x.GetName() + " is not ready; retry later",
			}
		}
		find.After = found.GetNext()
		return found, nil
	}
	list := &messages.ActorList{}
	if err := c.Ask(partition, question, list); err != nil {
		return nil, err
	}
	for _, a := range list.GetActors() {
		found.Actors = append(found.Actors, &messages.FoundActor{Position: []byte(a.GetKey()), Actor: a})
	}
	ask.GetList().After = list.GetNextAfter()
	found.Next = []byte(list.GetNextAfter())
	found.Count = list.GetCount()
	return found, nil
}
