package coordinator

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// replicasTriedMax is the number of replicas that are tried before the master. If two can't
// answer, the others probably lag as well.
const replicasTriedMax = 2

// acceptsStale reports whether a call may be answered from a slightly old state. The outcome
// of a request is known to the master only.
func acceptsStale(c *messages.Call) bool {
	return c.GetMaxLagMs() > 0 && readOnly(c) && c.GetQuestion().GetOutcome() == nil
}

// sendStaleRead sends a request that accepts an older state to a replica: first to the replica on this node,
// then to the replicas in its zone, then to the other replicas in turn. It returns false if the request has to go to the master.
func (c *coordinator) sendStaleRead(r *call.Request) bool {
	if !acceptsStale(r.Call) || c.now == 0 || r.Trail.ReplicasTried >= replicasTriedMax {
		return false
	}
	node := c.selectReplica(r)
	if node == "" || c.full(node, r) {
		return false
	}
	r.Trail.ReplicasTried++
	r.Trail.AtReplica = true
	c.observe(Event{Kind: Copied, Request: r.Call.GetId(), Node: node})
	c.send(r, node)
	return true
}

// selectReplica selects a replica; empty: there is none.
func (c *coordinator) selectReplica(r *call.Request) string {
	if r.Trail.ReplicasTried == 0 && slices.Contains(c.route.replicas, c.cfg.Self) {
		return c.cfg.Self
	}
	for _, nodes := range [][]string{c.inZone, c.route.replicas} {
		for range nodes {
			node := nodes[c.nextReplica%len(nodes)]
			c.nextReplica++
			if node != c.cfg.Self && node != r.Trail.Node && c.route.reachable(node) {
				return node
			}
		}
	}
	return ""
}

// inZoneOf returns those of some nodes that share a zone with self.
func inZoneOf(table *messages.Table, self string, nodes []string) []string {
	zone := ring.MemberByID(table, self).GetZone()
	if zone == "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
		return node == self || ring.MemberByID(table, node).GetZone() != zone
	})
}

// tryNextReplica retries a request that a replica could not answer: at another replica, or at
// the master.
func (c *coordinator) tryNextReplica(r *call.Request) {
	if c.sendStaleRead(r) {
		return
	}
	r.Trail.AtReplica = false
	c.sendToMaster(r)
}
