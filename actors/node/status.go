package node

import (
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

type replicasRequest struct {
	reply func([]*messages.ReplicaReport)
}

// Replicas is Status for a caller that needs only Status.Replicas. It does not ask the ring
// owner for the health of the cluster.
func (n *Node) Replicas(reply func([]*messages.ReplicaReport)) {
	n.root.Send(n.pid, &replicasRequest{reply})
}

func (t *root) onReplicas(ctx actor.Context, m *replicasRequest) {
	t.gather(ctx, false, func(reports []*messages.ReplicaReport) { m.reply(t.perPartition(reports)) })
}

func (t *root) onStatus(ctx actor.Context, m *statusRequest) {
	t.withHealth(ctx, func() { t.answerStatus(ctx, m) })
}

func (t *root) answerStatus(ctx actor.Context, m *statusRequest) {
	t.gather(ctx, false, func(reports []*messages.ReplicaReport) {
		s := &Status{
			ClusterID: t.clusterID, Draining: t.avoidsMasterships(), Replicas: t.perPartition(reports), Waiting: t.waiting(),
			Standing: ring.MemberState(t.table, t.self()), Former: t.former,
			Health: t.newestHealth(),
		}
		s.BlockingDisks = t.host.BlockingDisks()
		s.Missing, s.Lacks = t.lacks()
		for _, pid := range *t.n.coordinators.Load() {
			if pid != nil {
				s.Coordinators++
			}
		}
		for _, ms := range t.masters {
			s.Terms = append(s.Terms, ms.term)
		}
		for node, up := range t.up {
			if up {
				s.Reachable = append(s.Reachable, node)
			}
		}
		slices.Sort(s.Reachable)
		m.reply(s)
	})
}

// waiting returns what a node that cannot serve yet is waiting for.
func (t *root) waiting() string {
	switch {
	case t.checking():
		return "other nodes to confirm that its data is current"
	case t.former != "":
		return "shutdown: it was removed from the cluster (" + t.former + ")"
	}
	if t.clusterID != "" {
		return ""
	}
	if t.cfg.Expect == 0 {
		return "a cluster to join: gossip has found no member of one"
	}
	seen := 1
	for id, g := range t.gossip {
		if id != t.self() && !g.Gone && g.ClusterID == "" {
			seen++
		}
	}
	return fmt.Sprintf("%d nodes to form a cluster; gossip has found %d", t.cfg.Expect, seen)
}
