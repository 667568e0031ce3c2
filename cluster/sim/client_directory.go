package sim

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

var _ actors.Directory = (*Client)(nil)

// pageMax is the maximum number of actors on one page of a list.
const pageMax = 1000

// ListActors returns one page of the actors of a kind; see [actors.List].
func (c *Client) ListActors(_ context.Context, q actors.ListQuery) (*actors.ListPage, error) {
	if q.Limit <= 0 || q.Limit > pageMax {
		q.Limit = pageMax
	}
	page := &actors.ListPage{}
	err := c.listAll(&messages.ListActors{Kind: q.Kind, Prefix: q.Prefix, After: q.After}, func(list *messages.ActorList) {
		page.Actors = append(page.Actors, list.GetActors()...)
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(page.Actors, func(a, b *messages.ListedActor) int { return strings.Compare(a.GetKey(), b.GetKey()) })
	if len(page.Actors) > q.Limit {
		page.Actors, page.Next = page.Actors[:q.Limit], page.Actors[q.Limit-1].GetKey()
	}
	return page, nil
}

// CountActors counts the actors of a kind whose keys start with prefix.
func (c *Client) CountActors(_ context.Context, kind, prefix string) (n uint64, err error) {
	err = c.listAll(&messages.ListActors{Kind: kind, Prefix: prefix, Count: true}, func(list *messages.ActorList) { n += list.GetCount() })
	return n, err
}

// listAll visits all answers of all partitions to a question for a list.
func (c *Client) listAll(first *messages.ListActors, visit func(*messages.ActorList)) error {
	if err := c.env.cfg.knows(first.GetKind()); err != nil {
		return err
	}
	for p := range uint64(c.env.cfg.Partitions) {
		for q, more := proto.CloneOf(first), true; more; {
			list := &messages.ActorList{}
			if err := c.Ask(p+1, &messages.Question{Question: &messages.Question_List{List: q}}, list); err != nil {
				return err
			}
			visit(list)
			q.After, more = list.GetNextAfter(), list.GetMore()
		}
	}
	return nil
}

// ReadActor returns an actor's committed state; see [actors.Inspect].
func (c *Client) ReadActor(_ context.Context, id actors.ActorID) (*messages.ActorState, error) {
	if err := c.env.cfg.validActor(id); err != nil {
		return nil, err
	}
	c.uses(id)
	state := &messages.ActorState{}
	q := &messages.Question{Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: id.Kind, Key: id.Key}}}
	if err := c.Ask(c.env.cfg.partitionOf(id), q, state); err != nil {
		return nil, err
	}
	return state, nil
}

// DeleteActor deletes an actor with its state, buckets and timers.
func (c *Client) DeleteActor(_ context.Context, id actors.ActorID) error {
	if err := c.env.cfg.validActor(id); err != nil {
		return err
	}
	return c.Delete(id)
}

// Outcome returns the outcome of a request; see [actors.Command.Outcome]. Some simulated clients
// send commands without IDs, and their errors have no Request. Call [Client.Typical] first.
func (c *Client) Outcome(_ context.Context, r actors.Request) (*messages.OutcomeOf, error) {
	id := actors.ActorID{Kind: r.Kind, Key: r.Key}
	if err := c.env.cfg.validActor(id); err != nil {
		return nil, err
	}
	age := max(0, time.Unix(0, machine.StartOfTime+c.env.scheduler.Now()).Sub(r.Made))
	q := &messages.Question{Question: &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: r.Number(), AgeMs: uint64(age.Milliseconds())}}}
	out := &messages.OutcomeOf{}
	if err := c.Ask(c.env.cfg.partitionOf(id), q, out); err != nil {
		return nil, err
	}
	return out, nil
}

// errorOf returns the error of an operation's reply, with the request if its outcome is unknown.
func errorOf(op *consistency.Op, call *messages.Call, reply *messages.Reply) error {
	err, id := actors.FromReply(reply), call.GetRequest()
	if e, ok := errors.AsType[*actors.Error](err); ok && e.Code == actors.CodeOutcomeUnknown && id != nil {
		e.Request = &actors.Request{
			Kind: op.Actor.Kind, Key: op.Actor.Key, Method: op.MethodName(),
			Client: id.GetClient(), Sequence: id.GetSequence(), LowWater: id.GetLowWater(), Made: time.Unix(0, machine.StartOfTime+op.CallTime),
		}
	}
	return err
}
