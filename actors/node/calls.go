package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// calls serves requests that the coordinators of other nodes forward. It runs on the goroutine of the link, so
// that no loop is on the way to another one.
type calls struct {
	gateway *gateway
	view    *sharedView
	system  *actor.ActorSystem
	faults  fault.Points
}

// SendUserMessage implements actor.Process.
func (c *calls) SendUserMessage(_ *actor.PID, envelope any) {
	_, message, from := actor.UnwrapEnvelope(envelope)
	if m, ok := message.(*messages.Call); ok && from != nil {
		c.serve(&call.Request{Call: m, Done: func(reply *messages.Reply) { c.system.Root.Send(from, reply) }})
	}
}

// SendSystemMessage implements actor.Process. Nothing watches or supervises calls.
func (*calls) SendSystemMessage(*actor.PID, any) {}

// Stop implements actor.Process.
func (*calls) Stop(*actor.PID) {}

func (c *calls) serve(req *call.Request) {
	c.gateway.noteCall()
	c.gateway.setIdle(false)
	table := c.gateway.table.Load()
	p, problem := partitionFor(req.Call, table.GetPartitionCount())
	if problem != nil && table != nil {
		req.Answer(problem)
		return
	}
	master, linked := c.view.masterOf(p)
	if req.Call.GetRelay() && linked {
		fault.Reached(c.faults, "a call was relayed to a master that its node cannot reach")
		c.gateway.submit(req.Call, req.Done)
		return
	}
	registry := c.system.ProcessRegistry
	if running, ok := registry.GetLocal(coordinator.ReplicaName(c.view.groupOf(p))); ok && table != nil {
		req.Partition = p
		running.SendUserMessage(nil, req)
		return
	}
	if master == registry.Address {
		master = ""
	}
	req.Answer(&messages.Reply{Code: messages.Code_CODE_NOT_MASTER, Partition: p, MasterNode: master})
}
