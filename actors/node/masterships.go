package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// routing has the last known master of each partition.
type routing struct {
	masters []mastership
	// changed is set if masters or table differ from the published route.
	changed bool
}

// onMaster handles news from a replica of this node about its master. It announces this
// node's own masterships to other nodes.
func (t *root) onMaster(ctx actor.Context, m *call.MasterChanged) {
	a := &messages.MasterAnnounce{}
	for p := m.Partition; p <= m.Partition+uint64(m.Others); p++ {
		before := t.masterOf(p)
		if t.learnMaster(ctx, &call.MasterChanged{Partition: p, Node: m.Node, Term: m.Term}) && m.Node == t.self() && before.node != t.self() {
			a.Masters = append(a.Masters, &messages.Mastership{Partition: p, Term: m.Term})
		}
	}
	if len(a.GetMasters()) > 0 {
		for _, node := range t.others() {
			ctx.Request(actor.NewPID(node, ringowner.NodeName), a)
		}
	}
}

func (t *root) masterOf(p uint64) mastership {
	if p < uint64(len(t.masters)) {
		return t.masters[p]
	}
	return mastership{}
}

// learnMaster stores news about a master and passes it on.
func (t *root) learnMaster(ctx actor.Context, m *call.MasterChanged) bool {
	if m.Partition >= uint64(len(t.masters)) {
		return false
	}
	now := &t.masters[m.Partition]
	if m.Term < now.term || (m.Term == now.term && m.Node == now.node) {
		return false
	}
	*now = mastership{m.Node, m.Term}
	t.changed = true
	if pids := *t.n.coordinators.Load(); m.Partition < uint64(len(pids)) && pids[m.Partition] != nil {
		ctx.Send(pids[m.Partition], m)
	}
	if m.Partition == ring.SystemPartition {
		if pid, ok := t.PID(ringowner.Name); ok {
			ctx.Send(pid, m)
		}
	}
	return true
}

// onAnnounce handles another node's announcement of its own masterships.
func (t *root) onAnnounce(ctx actor.Context, m *messages.MasterAnnounce) {
	from := ctx.Sender()
	if from == nil || from.GetAddress() == t.self() {
		return
	}
	if node := from.GetAddress(); m.GetEnding() && t.up[node] && !t.ending[node] {
		t.ending[node] = true
		t.toReplicas(ctx, &call.PeerEnds{Node: node})
	}
	for _, a := range m.GetMasters() {
		known := t.masterOf(a.GetPartition())
		if a.GetTerm() > known.term || (a.GetTerm() == known.term && known.node == "") {
			t.learnMaster(ctx, &call.MasterChanged{Partition: a.GetPartition(), Node: from.GetAddress(), Term: a.GetTerm()})
		}
	}
}

// announceAll repeats this node's masterships to all nodes, and whether it is shutting
// down.
func (t *root) announceAll(ctx actor.Context) {
	for _, node := range t.others() {
		t.announceTo(ctx, node)
	}
}

func (t *root) announceTo(ctx actor.Context, node string) {
	a := &messages.MasterAnnounce{Ending: t.draining}
	for p, m := range t.masters {
		if m.node == t.self() {
			a.Masters = append(a.Masters, &messages.Mastership{Partition: uint64(p), Term: m.term})
		}
	}
	if len(a.GetMasters()) > 0 || a.GetEnding() {
		ctx.Request(actor.NewPID(node, ringowner.NodeName), a)
	}
}

// publish updates the route if it has changed.
func (t *root) publish() {
	if !t.changed {
		return
	}
	t.changed = false
	route := &messages.Route{
		ClusterId: t.clusterID, Epoch: t.table.GetEpoch(), PartitionCount: t.table.GetPartitionCount(),
		Members: t.table.GetMembers(), NodeId: t.self(),
	}
	for _, m := range t.masters {
		route.Masters = append(route.Masters, m.node)
	}
	t.n.route.Store(route)
}

// mastership is the last known master of a partition.
type mastership struct {
	node string
	term uint64
}
