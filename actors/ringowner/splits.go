package ringowner

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// startSplits splits the groups once all of them are in place, and nothing prevents it. A split
// copies no data, so it needs no approval.
func (mv *mover) startSplits() *command {
	starts, reason := mv.planner.dueSplits()
	if len(starts) == 0 || mv.cluster.table.GetRestoring() != 0 || !feature.SharedLogs.InUse(mv.cluster.table) ||
		slices.ContainsFunc(mv.cluster.groups, changing) || mv.cluster.splitObstacle() != "" {
		return nil
	}
	request := &messages.SplitRequest{Epoch: mv.cluster.table.GetEpoch(), Starts: starts, Reason: reason}
	return newCommand(Split.Name(), request, func() {
		mv.observe(Event{Kind: SplitStarted, Partition: starts[0], Detail: reason})
	})
}

// changing reports whether a group moves or splits.
func changing(a *messages.Assignment) bool { return a.GetSplitting() || len(a.GetTarget()) > 0 }

// splitObstacle returns what prevents a split, apart from groups that move or split; empty: nothing. Each
// group needs a majority, and all its replicas on members that are not away. The replicas on other members
// apply the split when they return.
func (c *clusterState) splitObstacle() string {
	if why := c.unsteady(); why != "" {
		return why
	}
	masters := c.masters()
	for _, a := range c.groups {
		m := masters[protocol.GroupOf(a)]
		switch {
		case changing(a):
			continue
		case !c.hasMajority(a) || !c.reporting(m.node):
			return ring.Describe(c.table, a.GetPartition()) + " has no master"
		case !m.has(a.GetReplicas()):
			return ring.Describe(c.table, a.GetPartition()) + " is changing its replicas"
		}
		for _, r := range a.GetReplicas() {
			if !c.away(r.GetNodeId()) && !slices.Contains(m.GetCurrent(), r.GetReplicaId()) {
				return "a replica on " + c.name(r.GetNodeId()) + " has not caught up"
			}
		}
	}
	return ""
}

// settleSplits ends the splits whose groups have all committed an entry, which proves that a majority has
// their rows. Until then, a move of the old group could delete those rows.
func (mv *mover) settleSplits() *command {
	masters := mv.cluster.masters()
	incomplete := slices.DeleteFunc(slices.Clone(mv.cluster.groups), func(a *messages.Assignment) bool {
		m := masters[protocol.GroupOf(a)]
		return !a.GetSplitting() || (m.GetEstablished() && int(m.GetOthers())+1 == len(ring.Group(mv.cluster.table, a.GetPartition())))
	})
	request := &messages.SplitRequest{Epoch: mv.cluster.table.GetEpoch()}
	for _, a := range mv.cluster.groups {
		related := func(b *messages.Assignment) bool { return sameReplicas(a.GetReplicas(), b.GetReplicas()) }
		if a.GetSplitting() && !slices.ContainsFunc(incomplete, related) {
			request.Complete = append(request.Complete, a.GetPartition())
		}
	}
	if len(request.GetComplete()) == 0 {
		return nil
	}
	return newCommand(Split.Name(), request, func() {
		mv.observe(Event{Kind: SplitSettled, Partition: request.GetComplete()[0]})
	})
}
