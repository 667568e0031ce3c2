package sim

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/answers"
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
	read := &answers.StaleRead{Client: c.index, Actor: inv.Actor, Method: m, Payload: inv.Payload, Called: c.env.scheduler.Now(), Least: call.GetMinIndex()}
	read.Caller, read.Claims = c.caller.name, c.caller.claims
	c.busySince = c.env.scheduler.Now()
	reply := c.try(&consistency.Op{}, call, partition)
	c.busySince = -1
	read.Returned, read.Reply = c.env.scheduler.Now(), reply
	switch reply.GetCode() {
	case messages.Code_CODE_OK, messages.Code_CODE_REJECTED:
		c.acked++
		c.env.audit.AddStaleRead(read)
		c.newest[partition] = max(c.newest[partition], reply.GetIndex())
		if reply.GetLagMs() > 0 {
			c.env.journal.Probe(probeStale)
		}
		if lag := time.Duration(reply.GetLagMs()) * time.Millisecond; lag > inv.MaxLag+time.Duration(read.Returned-read.Called)+time.Millisecond {
			c.env.journal.Violate("a stale read respects its maximum lag", "%s of %s may be %v old and is %v",
				m.Name, inv.Actor, inv.MaxLag, lag)
		}
		if inv.Info != nil {
			*inv.Info = actors.ReadInfo{Lag: time.Duration(reply.GetLagMs()) * time.Millisecond, Partition: partition, Index: reply.GetIndex()}
		}
	}
	return reply.GetPayload(), actors.FromReply(reply)
}
