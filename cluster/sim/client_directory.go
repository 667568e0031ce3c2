package sim

import (
	"context"
	"errors"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

var _ actors.Directory = (*Client)(nil)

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
	q := &messages.Question{
		Question: &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: r.Number(), AgeMs: uint64(age.Milliseconds())}},
	}
	out := &messages.OutcomeOf{}
	if err := c.Ask(c.env.cfg.partitionOf(id), q, out); err != nil {
		return nil, err
	}
	return out, nil
}

// errorOf returns the error of an operation's reply, with the request if its outcome is unknown.
func errorOf(op *consistency.Op, call *messages.Call, reply *messages.Reply) error {
	err := actors.FromReply(reply)
	id := call.GetRequest()
	if e, ok := errors.AsType[*actors.Error](err); ok && e.Code == actors.CodeOutcomeUnknown && id != nil {
		e.Request = &actors.Request{
			Kind: op.Actor.Kind, Key: op.Actor.Key, Method: op.MethodName(),
			Client: id.GetClient(), Sequence: id.GetSequence(), LowWater: id.GetLowWater(),
			Made: time.Unix(0, machine.StartOfTime+op.CallTime),
		}
	}
	return err
}
