package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/bootstrap"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

func (r *root) onPeer(ctx actor.Context, m *call.PeerChanged) {
	r.shared.change(func() { r.up[m.Node] = m.Up })
	r.cfg.Crashes.LinkChanged(m.Node, !m.Up && !r.ending[m.Node])
	delete(r.ending, m.Node)
	r.toReplicas(ctx, m)
	r.coordinators.sendAll(ctx, m)
	if m.Up {
		r.announceCrashes(ctx, r.cfg.Crashes.News(), func() []string { return []string{m.Node} })
		r.announceTo(ctx, m.Node)
		r.requestRecord(ctx, m.Node)
		r.notifyRemoved(ctx, m.Node)
	}
}

func (r *root) onGossip(ctx actor.Context, g *Gossip) {
	r.shared.change(func() { r.gossip[g.Member.GetNodeId()] = g })
	if pid, ok := r.PID(bootstrap.Name); ok {
		ctx.Send(pid, &bootstrap.MemberSeen{Member: g.Member, ClusterID: g.ClusterID, Expect: g.Expect, Gone: g.Gone})
	}
}

// announceCrashes sends crash records to some nodes, unless there are none. Programs before level 4
// ignore them.
func (r *root) announceCrashes(ctx actor.Context, records *messages.CrashRecords, nodes func() []string) {
	if records == nil {
		return
	}
	for _, node := range nodes() {
		ctx.Request(actor.NewPID(node, ringowner.NodeName), &messages.MasterAnnounce{Crashes: records})
	}
}
