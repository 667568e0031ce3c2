package sim

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/messages"
)

// stale runs a query that any replica may answer. It is not part of the history: its answer
// is compared with the actor's earlier states.
func (c *Client) stale(m *actors.Method, inv actors.Invocation) ([]byte, error) {
	partition := c.env.cfg.partitionOf(inv.Actor)
	call := &messages.Call{
		Kind: inv.Actor.Kind, Key: inv.Actor.Key, Method: m.Name, Payload: inv.Payload, Query: true,
		MaxLagMs: uint32(max(1, inv.MaxLag.Milliseconds())), MinIndex: c.newest[partition],
	}
	called := c.env.scheduler.Now()
	c.busySince = called
	reply := c.try(&consistency.Op{}, call, partition)
	c.busySince = -1
	if code := reply.GetCode(); code == messages.Code_CODE_OK || code == messages.Code_CODE_REJECTED {
		c.acked++
		op := c.answeredQuery(m, call, called, reply)
		lag := time.Duration(reply.GetLagMs()) * time.Millisecond
		op.Caller, op.Claims = c.caller.name, c.caller.claims
		limits := committed.Staleness{MaxLag: inv.MaxLag, Lag: lag, MinIndex: call.GetMinIndex()}
		c.env.checkLater(func(a *committed.Answers) { a.StaleRead(op, limits) })
		c.newest[partition] = max(c.newest[partition], reply.GetIndex())
		if lag > 0 {
			c.env.journal.Probe(probeStale)
		}
		if inv.Info != nil {
			*inv.Info = actors.ReadInfo{Lag: lag, Partition: partition, Index: reply.GetIndex()}
		}
	}
	return reply.GetPayload(), actors.FromReply(reply)
}

// answeredQuery returns the operation of a query outside the history, which has just got its reply.
func (c *Client) answeredQuery(m *actors.Method, call *messages.Call, called int64, reply *messages.Reply) *consistency.Op {
	return &consistency.Op{
		Client: c.index, Actor: actors.ActorID{Kind: call.GetKind(), Key: call.GetKey()}, Method: m, Payload: call.GetPayload(),
		Caller: call.GetCaller(), Claims: call.GetClaims(), CallTime: called, ReturnTime: c.env.scheduler.Now(),
		Outcome: consistency.Acked, Reply: reply.GetPayload(), Rejection: reply.GetRejection(), Index: reply.GetIndex(),
	}
}
