package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// calls serves requests that the coordinators of other nodes forward.
type calls struct {
	gateway  *gateway
	view     *view
	local    *localReplicas
	children *children
	faults   fault.Points
}

// Receive implements actor.Actor.
func (c *calls) Receive(ctx actor.Context) {
	m, ok := ctx.Message().(*messages.Call)
	from := ctx.Sender()
	if !ok || from == nil {
		return
	}
	c.gateway.noteCall()
	c.gateway.setIdle(false)
	root := c.gateway.root
	req := &call.Request{Call: m, Done: func(reply *messages.Reply) { root.Send(from, reply) }}
	p, problem := partitionFor(m, c.view.table.GetPartitionCount())
	if problem != nil && c.view.table != nil {
		req.Answer(problem)
		return
	}
	if m.GetRelay() && c.view.reaches(p) {
		fault.Reached(c.faults, "a call was relayed to a master that its node cannot reach")
		c.gateway.submit(m, req.Done)
		return
	}
	if pid, ok := c.children.PID(replicaName(c.local.groupOf(p))); ok && c.view.table != nil {
		req.Partition = p
		ctx.Send(pid, req)
		return
	}
	hint := c.view.masterOf(p).node
	if hint == c.view.nodeID {
		hint = ""
	}
	req.Answer(&messages.Reply{Code: messages.Code_CODE_NOT_MASTER, Partition: p, MasterNode: hint})
}
