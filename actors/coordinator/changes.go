package coordinator

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// onMaster handles news of the partition's master, from a replica or the master itself. Requests in flight at
// other nodes are also sent to the new master: the old master may be cut off, and their numbers make a second
// attempt safe.
func (c *coordinator) onMaster(m *call.MasterChanged) {
	if m.Partition != c.cfg.Partition {
		return
	}
	before := c.route.target
	if !c.route.believe(m.Node, m.Term, c.tick) {
		return
	}
	if c.route.target != before {
		c.reportTarget()
	}
	if target := c.route.target; target != "" {
		c.requeue(func(r *call.Request) bool { return r.Trail.Node != target && !r.Trail.AtReplica })
	}
	c.pausedUntil = 0
	c.sendQueued()
}

// onPeer handles a node that became reachable or unreachable. Requests in flight at a
// lost node are queued again.
func (c *coordinator) onPeer(m *call.PeerChanged) {
	if m.Node == c.cfg.Self {
		return
	}
	delete(c.calls, m.Node) // the link may be a different one
	c.route.peer(m.Node, m.Up, c.tick)
	if !m.Up {
		c.requeue(func(r *call.Request) bool { return r.Trail.Node == m.Node })
	}
	c.sendQueued()
}

// requeue queues requests again that are in flight at other nodes and that pick selects.
func (c *coordinator) requeue(pick func(*call.Request) bool) {
	back := c.inFlight.byNumber(pick)
	if len(back) == 0 {
		return
	}
	c.observe(Event{Kind: TakenBack, Node: back[0].Trail.Node, Count: len(back)})
	fault.Here(c.cfg.Faults, "coordinator.takeBack")
	for _, r := range back {
		c.endAttempt(r, c.enqueue)
	}
}

// endAttempt ends an attempt at another node without knowing its outcome. A request for the
// master is passed to next.
func (c *coordinator) endAttempt(r *call.Request, next func(*call.Request)) {
	c.untrack(r)
	c.markUncertain(r)
	if r.Trail.AtReplica {
		c.tryNextReplica(r)
	} else {
		next(r)
	}
}

// onTable reads from the ring's table which nodes hold the partition.
func (c *coordinator) onTable(table *messages.Table) {
	assignments := table.GetAssignments()
	if c.cfg.Partition >= uint64(len(assignments)) {
		return
	}
	var replicas []string
	for _, at := range assignments[c.cfg.Partition].GetReplicas() {
		replicas = append(replicas, at.GetNodeId())
	}
	c.route.setReplicas(replicas, c.tick)
	c.inZone = inZoneOf(table, c.cfg.Self, replicas)
	c.sendQueued()
}

// onTerminated handles the end of this node's replica. The requests that it was
// processing, or had in its mailbox, are queued again.
func (c *coordinator) onTerminated(m *actor.Terminated) {
	if m.Who.GetId() != c.replica.GetId() || m.Who.GetAddress() != c.replica.GetAddress() {
		return
	}
	c.watching = false
	never := m.Why == actor.TerminatedReason_NotFound
	// After a split, the partition's master may be another replica of this node.
	ended := c.group
	c.findReplica()
	if c.group == ended && c.route.target == c.cfg.Self {
		c.route.clearTarget(c.tick)
		c.reportTarget()
	}
	if c.group == ended && c.route.believed == c.cfg.Self {
		c.route.believed = ""
	}
	count := 0
	c.inFlight.sweepLocal(func(r *call.Request) bool {
		if !never {
			c.markUncertain(r)
		}
		c.enqueue(r)
		count++
		return true
	})
	if count > 0 {
		c.observe(Event{Kind: TakenBack, Node: c.cfg.Self, Count: count})
	}
	c.sendQueued()
}

// onEnd answers every request, because their records end with this incarnation.
func (c *coordinator) onEnd() {
	if r := c.current; r != nil {
		c.fail(r, c.stoppedReply(r)) // the request that made this coordinator fail
	}
	for r := c.backlog.take(); r != nil; r = c.backlog.take() {
		c.fail(r, c.stoppedReply(r))
	}
	for _, r := range c.inFlight.byNumber(func(*call.Request) bool { return true }) {
		c.untrack(r)
		c.fail(r, c.stoppedReply(r))
	}
	c.inFlight.sweepLocal(func(r *call.Request) bool {
		c.fail(r, c.stoppedReply(r))
		return true
	})
}
