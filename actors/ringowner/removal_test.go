package ringowner

import (
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// stranded returns a cluster in which a move to d was canceled because of a slightly
// outdated report: the group has its only vote on d, and the table lists no replica
// there.
func stranded(t *testing.T) (*cluster, *fakeGroup) {
	c := newCluster(t, 1, ring.NewTable("cluster", nodes("a", "b", "c"), 8, 1), quick)
	c.seconds(3)
	c.join("d")
	var g *fakeGroup
	for g == nil {
		c.seconds(1)
		for _, a := range c.ring.table().Assignments {
			if slices.ContainsFunc(a.Target, func(r *messages.ReplicaAddress) bool { return r.NodeId == "d" }) {
				g = c.groups[a.Partition]
			}
		}
	}
	table := c.ring.table()
	there, request := table.Assignments[g.partition].Target[0], &messages.MoveRequest{
		Epoch: table.Epoch, NextReplicaId: table.NextReplicaId,
	}
	for _, a := range table.Assignments {
		if len(a.Target) > 0 {
			request.Assignments = append(request.Assignments, &messages.Assignment{Partition: a.Partition, Replicas: a.Replicas})
		}
	}
	c.ring.change("Move", request)
	g.on[there.ReplicaId] = there.NodeId
	g.voters = []uint64{there.ReplicaId}
	g.outgoing, g.learners = nil, nil
	g.master = there.ReplicaId
	return c, g
}

// A member that leaves may be stopped for good, so it must not have needed replicas.
func TestNeededMemberIsNotRemoved(t *testing.T) {
	c, g := stranded(t)
	c.ring.change("Stand", &messages.StandRequest{Node: "d", State: messages.StandingState_STANDING_STATE_LEAVING})
	for range 100 {
		c.seconds(1)
		if ring.MemberByID(c.ring.table(), "d") == nil {
			if len(c.reportOf("d").Replicas) > 0 {
				t.Errorf("d was removed with the only replica of partition %d", g.partition)
			}
			return
		}
	}
	t.Error("d is still a member")
}

// A dead member that was removed returns as a new node, without its data.
func TestNeededDeadMemberMayReturn(t *testing.T) {
	c, g := stranded(t)
	c.nodes["d"].down = true
	c.seconds(60)
	if ring.MemberByID(c.ring.table(), "d") == nil {
		t.Fatalf("d was removed with the only replica of partition %d", g.partition)
	}
	c.nodes["d"].down = false
	c.settled(300)
}
