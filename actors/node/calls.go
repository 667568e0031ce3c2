package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/messages"
)

// calls serves requests that the coordinators of other nodes forward.
type calls struct{ root *root }

// Receive implements actor.Actor.
func (c *calls) Receive(ctx actor.Context) {
	m, ok := ctx.Message().(*messages.Call)
	from := ctx.Sender()
	if !ok || from == nil {
		return
	}
	c.root.n.noteCall()
	c.root.n.setIdle(false)
	root := c.root.n.root
	req := &call.Request{Call: m, Done: func(reply *messages.Reply) { root.Send(from, reply) }}
	p, problem := partitionFor(m, c.root.table.GetPartitionCount())
	if problem != nil && c.root.table != nil {
		req.Answer(problem)
		return
	}
	if m.GetRelay() && c.root.reaches(p) {
		fault.Reached(c.root.cfg.Faults, "a call was relayed to a master that its node cannot reach")
		c.root.n.Submit(m, req.Done)
		return
	}
	if pid, ok := c.root.PID(replica.Name(c.root.groupOf(p))); ok && c.root.table != nil {
		req.Partition = p
		ctx.Send(pid, req)
		return
	}
	hint := c.root.masterOf(p).node
	if hint == c.root.self() {
		hint = ""
	}
	req.Answer(&messages.Reply{Code: messages.Code_CODE_NOT_MASTER, Partition: p, MasterNode: hint})
}

// reaches reports whether this node has a link to a partition's master on another node.
func (r *root) reaches(p uint64) bool {
	master := r.masterOf(p).node
	return master != r.self() && r.up[master]
}
