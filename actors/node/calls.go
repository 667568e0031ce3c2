package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/messages"
)

// calls serves requests that the coordinators of other nodes forward.
type calls struct{ t *root }

// Receive implements actor.Actor.
func (c *calls) Receive(ctx actor.Context) {
	m, ok := ctx.Message().(*messages.Call)
	from := ctx.Sender()
	if !ok || from == nil {
		return
	}
	c.t.n.noteCall()
	c.t.n.setIdle(false)
	root := c.t.n.root
	req := &call.Request{Call: m, Done: func(reply *messages.Reply) { root.Send(from, reply) }}
	p, problem := partitionFor(m, c.t.table.GetPartitionCount())
	if problem != nil && c.t.table != nil {
		req.Answer(problem)
		return
	}
	if m.GetRelay() && c.t.reaches(p) {
		fault.Reached(c.t.cfg.Faults, "a call was relayed to a master that its node cannot reach")
		c.t.n.Submit(m, req.Done)
		return
	}
	if pid, ok := c.t.PID(replica.Name(c.t.groupOf(p))); ok && c.t.table != nil {
		req.Partition = p
		ctx.Send(pid, req)
		return
	}
	hint := c.t.masterOf(p).node
	if hint == c.t.self() {
		hint = ""
	}
	req.Answer(&messages.Reply{Code: messages.Code_CODE_NOT_MASTER, Partition: p, MasterNode: hint})
}

// reaches reports whether this node has a link to a partition's master on another node.
func (t *root) reaches(p uint64) bool {
	master := t.masterOf(p).node
	return master != t.self() && t.up[master]
}
