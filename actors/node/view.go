package node

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// view is what this node knows of its cluster. The root changes it, and its parts read it, all on
// the first loop; see sharedView.
type view struct {
	nodeID string
	// clusterID is empty, and table nil, until the node belongs to a cluster.
	clusterID string
	table     *messages.Table
	// masters holds the last known master of each partition.
	masters []mastership

	up     map[string]bool // nodes with a working link
	ending map[string]bool // reachable nodes that are shutting down
	gossip map[string]*Gossip
}

// mastership is the last known master of a partition.
type mastership struct {
	node string
	term uint64
}

func newView(nodeID string) *view {
	return &view{nodeID: nodeID, up: map[string]bool{}, ending: map[string]bool{}, gossip: map[string]*Gossip{}}
}

// owner returns the node of the ring owner; empty: none is known.
func (v *view) owner() string { return v.masterOf(ring.SystemPartition).node }

func (v *view) masterOf(p uint64) mastership {
	if p < uint64(len(v.masters)) {
		return v.masters[p]
	}
	return mastership{}
}

func (v *view) nameOf(node string) string {
	if name := ring.NameOf(v.table, node); name != node {
		return name
	}
	if g := v.gossip[node]; g != nil {
		return g.Member.GetName()
	}
	return node
}

// others returns the nodes to inform about this node, sorted.
func (v *view) others() []string {
	set := map[string]bool{}
	for _, m := range v.table.GetMembers() {
		set[m.GetNodeId()] = true
	}
	for id, g := range v.gossip {
		if g.ClusterID == v.clusterID && !g.Gone {
			set[id] = true
		}
	}
	delete(set, v.nodeID)
	return slices.Sorted(maps.Keys(set))
}

// otherMembers returns the members of the table, without this node.
func (v *view) otherMembers() []string {
	var list []string
	for _, m := range v.table.GetMembers() {
		if m.GetNodeId() != v.nodeID {
			list = append(list, m.GetNodeId())
		}
	}
	return list
}

// unreachable returns the members without a link to this node.
func (v *view) unreachable() []string {
	var list []string
	for _, m := range v.table.GetMembers() {
		if id := m.GetNodeId(); id != v.nodeID && !v.up[id] {
			list = append(list, id)
		}
	}
	return list
}

// missing returns the names of a partition's unreachable nodes.
func (v *view) missing(p uint64) []string {
	var names []string
	for _, listed := range ring.ReplicasOf(v.table, p) {
		if node := listed.GetNodeId(); node != v.nodeID && !v.up[node] {
			names = append(names, v.nameOf(node))
		}
	}
	return names
}

// reaches reports whether this node has a link to a partition's master on another node.
func (v *view) reaches(p uint64) bool {
	master := v.masterOf(p).node
	return master != v.nodeID && v.up[master]
}

// transferable reports whether another node could take a group's mastership: it has a replica, it
// is not shutting down, and a majority is reachable to elect it.
func (v *view) transferable(g protocol.GroupID) bool {
	a := ring.AssignmentOf(v.table, g.First())
	reached := 0
	for _, listed := range a.GetReplicas() {
		if node := listed.GetNodeId(); node == v.nodeID || v.up[node] {
			reached++
		}
	}
	return reached > len(a.GetReplicas())/2 && slices.ContainsFunc(nodesOf(a), func(node string) bool {
		return node != v.nodeID && v.up[node] && !v.ending[node]
	})
}

// perPartition returns a report for each partition of the reported groups.
func (v *view) perPartition(reports []*messages.ReplicaReport) []*messages.ReplicaReport {
	var all []*messages.ReplicaReport
	for _, report := range reports {
		if report.GetOthers() == 0 {
			all = append(all, report)
			continue
		}
		common := proto.CloneOf(report)
		common.Others = 0
		common.Figures, common.Troubled, common.Backlog = nil, nil, nil
		common.Contended, common.Transactions = nil, nil
		for i := range int(report.GetOthers()) + 1 {
			part := proto.CloneOf(common)
			part.Partition += uint64(i)
			if i == 0 {
				part.Backlog = report.GetBacklog()
				part.Contended = report.GetContended()
				part.Transactions = report.GetTransactions()
			}
			if i < len(report.GetFigures()) {
				f := report.GetFigures()[i]
				part.LiveActors = f.GetLiveActors()
				part.SendsWaiting = f.GetSendsWaiting()
				part.WorksOpen = f.GetWorksOpen()
				part.Turns = f.GetTurns()
				part.Reads = f.GetReads()
				part.Bytes = f.GetBytes()
			}
			for _, a := range report.GetTroubled() {
				if ring.Partition(a.GetKind(), a.GetKey(), v.table.GetPartitionCount()) == part.GetPartition() {
					part.Troubled = append(part.Troubled, a)
				}
			}
			all = append(all, part)
		}
	}
	return all
}

// assignedID returns the ID of the replica that the table assigns to this node. If the table lists two
// replicas here, the newer replica replaces the older.
func (v *view) assignedID(a *messages.Assignment) (id uint64) {
	for _, list := range [][]*messages.ReplicaAddress{a.GetReplicas(), a.GetTarget()} {
		for _, listed := range list {
			if listed.GetNodeId() == v.nodeID {
				id = max(id, listed.GetReplicaId())
			}
		}
	}
	return id
}

// isListed reports whether the table lists a replica of this node.
func (v *view) isListed(g protocol.GroupID, id uint64) bool {
	return replica.Wanted(ring.AssignmentOf(v.table, g.First()), id)
}
