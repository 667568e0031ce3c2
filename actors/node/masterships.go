package node

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// onMaster handles news from a replica of this node about its master. It announces this
// node's own masterships to other nodes.
func (r *root) onMaster(ctx actor.Context, m *call.MasterChanged) {
	a := &messages.MasterAnnounce{}
	for p := m.Partition; p <= m.Partition+uint64(m.Others); p++ {
		before := r.masterOf(p)
		if r.learnMaster(ctx, &call.MasterChanged{Partition: p, Node: m.Node, Term: m.Term}) &&
			m.Node == r.nodeID && before.node != r.nodeID {
			a.Masters = append(a.Masters, &messages.Mastership{Partition: p, Term: m.Term})
		}
	}
	if len(a.GetMasters()) > 0 {
		for _, node := range r.others() {
			ctx.Request(actor.NewPID(node, ringowner.NodeName), a)
		}
	}
}

// learnMaster stores news about a master and passes it on.
func (r *root) learnMaster(ctx actor.Context, m *call.MasterChanged) bool {
	if m.Partition >= uint64(len(r.masters)) {
		return false
	}
	now := &r.masters[m.Partition]
	if m.Term < now.term || (m.Term == now.term && m.Node == now.node) {
		return false
	}
	r.shared.change(func() { *now = mastership{m.Node, m.Term} })
	r.routeChanged = true
	r.coordinators.send(ctx, m.Partition, m)
	if m.Partition == ring.SystemPartition {
		if pid, ok := r.PID(ringowner.Name); ok {
			ctx.Send(pid, m)
		}
		r.host.ToInboxes(m)
	}
	return true
}

// onAnnounce handles another node's announcement of its own masterships.
func (r *root) onAnnounce(ctx actor.Context, m *messages.MasterAnnounce) {
	from := ctx.Sender()
	if from == nil || from.GetAddress() == r.nodeID {
		return
	}
	if node := from.GetAddress(); m.GetEnding() && r.up[node] && !r.ending[node] {
		r.ending[node] = true
		r.toReplicas(ctx, &call.PeerEnds{Node: node})
	}
	r.cfg.Crashes.Heard(m.GetCrashes())
	if m.GetPurges() != nil {
		r.purges.Heard(from.GetAddress(), m.GetPurges())
	}
	for _, a := range m.GetMasters() {
		known := r.masterOf(a.GetPartition())
		if a.GetTerm() > known.term || (a.GetTerm() == known.term && known.node == "") {
			r.learnMaster(ctx, &call.MasterChanged{Partition: a.GetPartition(), Node: from.GetAddress(), Term: a.GetTerm()})
		}
	}
}

// announceAll repeats this node's masterships to all nodes, and whether it is shutting
// down.
func (r *root) announceAll(ctx actor.Context) {
	for _, node := range r.others() {
		r.announceTo(ctx, node)
	}
}

// repeatsAtOnce is how many nodes of a large cluster get a repeated announcement each time.
const repeatsAtOnce = 2

// repeatAnnouncements makes up for announcements that were lost although their link stayed up. That is rare, and
// coordinators also find a master by probing.
func (r *root) repeatAnnouncements(ctx actor.Context) {
	members := r.table.GetMembers()
	if len(members) < protocol.ManyMembers || r.draining {
		r.announceAll(ctx)
		return
	}
	if r.owner() == r.nodeID { // nodes can't register until they know the owner
		for _, node := range r.others() {
			if ring.MemberByID(r.table, node) == nil {
				r.announceTo(ctx, node)
			}
		}
	}
	// Each node starts at its own position, so that no node gets the announcements of all others at once.
	own := slices.IndexFunc(members, func(m *messages.Member) bool { return m.GetNodeId() == r.nodeID })
	for range repeatsAtOnce {
		r.repeats++
		if node := members[(own+r.repeats)%len(members)].GetNodeId(); node != r.nodeID {
			r.announceTo(ctx, node)
		}
	}
}

// announceToNewMembers informs the members that a table has added to a large cluster. They had no table when their links
// came up, and so ignored those announcements.
func (r *root) announceToNewMembers(ctx actor.Context, before *messages.Table) {
	if len(r.table.GetMembers()) < protocol.ManyMembers {
		return
	}
	for _, node := range r.otherMembers() {
		if ring.MemberByID(before, node) == nil {
			r.announceTo(ctx, node)
		}
	}
}

func (r *root) announceTo(ctx actor.Context, node string) {
	a := &messages.MasterAnnounce{Ending: r.draining}
	for p, m := range r.masters {
		if m.node == r.nodeID {
			a.Masters = append(a.Masters, &messages.Mastership{Partition: uint64(p), Term: m.term})
		}
	}
	if len(a.GetMasters()) > 0 || a.GetEnding() {
		ctx.Request(actor.NewPID(node, ringowner.NodeName), a)
	}
}

// publish updates the route if it has changed.
func (r *root) publish() {
	if !r.routeChanged {
		return
	}
	r.routeChanged = false
	route := &messages.Route{
		ClusterId: r.clusterID, Epoch: r.table.GetEpoch(), PartitionCount: r.table.GetPartitionCount(),
		Members: r.table.GetMembers(), NodeId: r.nodeID,
	}
	for _, m := range r.masters {
		route.Masters = append(route.Masters, m.node)
	}
	r.gateway.route.Store(route)
}
