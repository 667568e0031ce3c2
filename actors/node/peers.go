package node

import (
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/bootstrap"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
)

// peers is what this node knows of other nodes, by links and gossip.
type peers struct {
	up     map[string]bool
	ending map[string]bool // reachable nodes that are shutting down
	gossip map[string]*Gossip
}

func (r *root) nameOf(node string) string {
	if name := ring.NameOf(r.table, node); name != node {
		return name
	}
	if g := r.gossip[node]; g != nil {
		return g.Member.GetName()
	}
	return node
}

func (r *root) onPeer(ctx actor.Context, m *call.PeerChanged) {
	r.up[m.Node] = m.Up
	delete(r.ending, m.Node)
	r.toReplicas(ctx, m)
	r.toCoordinators(ctx, m)
	if m.Up {
		r.announceTo(ctx, m.Node)
		r.requestRecord(ctx, m.Node)
	}
}

func (r *root) onGossip(ctx actor.Context, g *Gossip) {
	r.gossip[g.Member.GetNodeId()] = g
	if pid, ok := r.PID(bootstrap.Name); ok {
		ctx.Send(pid, &bootstrap.MemberSeen{Member: g.Member, ClusterID: g.ClusterID, Expect: g.Expect, Gone: g.Gone})
	}
}

// others returns the nodes to inform about this one, sorted.
func (r *root) others() []string {
	set := map[string]bool{}
	for _, m := range r.table.GetMembers() {
		set[m.GetNodeId()] = true
	}
	for id, g := range r.gossip {
		if g.ClusterID == r.clusterID && !g.Gone {
			set[id] = true
		}
	}
	delete(set, r.self())
	return slices.Sorted(maps.Keys(set))
}

// unreachable returns the members without a link to this node.
func (r *root) unreachable() []string {
	var list []string
	for _, m := range r.table.GetMembers() {
		if id := m.GetNodeId(); id != r.self() && !r.up[id] {
			list = append(list, id)
		}
	}
	return list
}
