package sim

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/ring"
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
	for first, last := uint64(1), uint64(c.env.cfg.Partitions); first <= last; {
		answer, err := c.listFrom(first, proto.CloneOf(ask), &messages.MergePartitions{Others: uint32(last - first), Limit: uint32(limit)})
		if err != nil {
			return nil, err
		}
		page.Total += answer.GetCount()
		found = append(found, answer.GetActors()...)
		first += 1 + uint64(answer.GetMerged().GetOthers())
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

// listFrom returns the first actors of a partition, and of those that answer with it.
func (c *Client) listFrom(partition uint64, ask *messages.ReadPage, merge *messages.MergePartitions) (*messages.FoundActors, error) {
	if find := ask.GetFind(); find != nil {
		find.Merge = merge
	} else {
		ask.GetList().Merge = merge
	}
	all := &messages.FoundActors{}
	for {
		answer, err := c.continueList(partition, ask)
		if err != nil {
			return nil, err
		}
		merge.Others = answer.GetMerged().GetOthers()
		all.Merged = answer.GetMerged()
		all.Count += answer.GetCount()
		// A later answer may cover fewer partitions. The caller reads the others again.
		kind := cmp.Or(ask.GetList().GetKind(), ask.GetFind().GetKind())
		all.Actors = slices.DeleteFunc(append(all.Actors, answer.GetActors()...), func(f *messages.FoundActor) bool {
			return ring.Partition(kind, f.GetActor().GetKey(), uint32(c.env.cfg.Partitions)) > partition+uint64(merge.GetOthers())
		})
		// One actor more than the limit shows that there is another page.
		if len(answer.GetNext()) == 0 || len(all.GetActors()) > int(merge.GetLimit()) {
			return all, nil
		}
	}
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
	found.Merged = list.GetMerged()
	return found, nil
}
