package node

import (
	"fmt"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

type replicasRequest struct {
	reply func([]*messages.ReplicaReport)
}

// Replicas is Status for a caller that needs only Status.Replicas. It does not ask the ring
// owner for the health of the cluster.
func (n *Node) Replicas(reply func([]*messages.ReplicaReport)) {
	n.send(&replicasRequest{reply})
}

func (r *root) onReplicas(ctx actor.Context, m *replicasRequest) {
	r.reports.gather(ctx, false, func(reports []*messages.ReplicaReport) { m.reply(r.perPartition(reports)) })
}

func (r *root) onStatus(ctx actor.Context, m *statusRequest) {
	r.withHealth(ctx, func() { r.answerStatus(ctx, m) })
}

func (r *root) answerStatus(ctx actor.Context, m *statusRequest) {
	r.reports.gather(ctx, false, func(reports []*messages.ReplicaReport) {
		s := &Status{
			ClusterID: r.clusterID, Draining: r.avoidsMasterships(), Replicas: r.perPartition(reports), Waiting: r.waiting(),
			Standing: ring.MemberState(r.table, r.nodeID), Former: r.former,
			Health: r.health.current(), Conflicts: r.records.conflicts(),
		}
		s.BlockingDisks = r.host.BlockingDisks()
		s.Damage = r.host.DamageReport()
		s.Missing, s.Lacks = r.health.lacks()
		s.Coordinators = r.coordinators.count()
		for _, ms := range r.masters {
			s.Terms = append(s.Terms, ms.term)
		}
		for node, up := range r.up {
			if up {
				s.Reachable = append(s.Reachable, node)
			}
		}
		slices.Sort(s.Reachable)
		m.reply(s)
	})
}

// waiting returns what a node that cannot serve yet is waiting for.
func (r *root) waiting() string {
	switch {
	case r.checking():
		return "other nodes to confirm that its data is current"
	case r.former != "":
		return "shutdown: it was removed from the cluster (" + r.former + ")"
	}
	if r.clusterID != "" {
		return ""
	}
	if r.cfg.Expect == 0 {
		return "a cluster to join: gossip has found no member of one"
	}
	return r.waitingForFounders()
}

// waitingForFounders counts the nodes that can form a cluster, and names those whose flags can keep it from forming.
func (r *root) waitingForFounders() string {
	seen, differing := 1, []string{}
	for id, g := range r.gossip {
		if id == r.nodeID || g.Gone || g.ClusterID != "" {
			continue
		}
		if g.Expect == 0 {
			differing = append(differing, fmt.Sprintf("; %s has no --expect", g.Member.GetName()))
			continue
		}
		seen++
		if g.Expect != r.cfg.Expect {
			differing = append(differing, fmt.Sprintf("; %s has --expect %d", g.Member.GetName(), g.Expect))
		}
	}
	slices.Sort(differing)
	return fmt.Sprintf("%d nodes to form a cluster; gossip has found %d%s", r.cfg.Expect, seen, strings.Join(differing, ""))
}

// withHealth calls then, on the loop, when the newest health is available. If the owner
// does not answer in time, the last result is used.
func (r *root) withHealth(ctx actor.Context, then func()) {
	owner := r.owner()
	if r.health.fresh() || owner == "" || r.table == nil || r.stopped != nil {
		then()
		return
	}
	if !r.health.await(then) {
		return
	}
	if !r.health.complete {
		r.startReport(ctx) // the owner needs the newest report
	}
	ctx.Request(actor.NewPID(owner, ringowner.Name), &messages.OwnerAsk{Health: true})
}
