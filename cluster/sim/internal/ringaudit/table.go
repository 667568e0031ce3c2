package ringaudit

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/messages"
)

// replicaHome is the place of a replica: its node, and its partitions before any split.
type replicaHome struct {
	partition, last uint64
	node            string
}

func (h replicaHome) has(partition uint64, node string) bool {
	return h.partition <= partition && partition <= h.last && h.node == node
}

// groupOnDisk is one group on one disk.
type groupOnDisk struct {
	store     string
	partition uint64
}

// ballot is one term of one group; voter is a replica, or 0.
type ballot struct{ partition, term, voter uint64 }

// Founded receives each new identity of a node. The first one that belongs to a cluster has
// the first table.
func (r *Audit) Founded(id *messages.Identity) {
	if id.GetClusterId() == "" {
		return
	}
	if r.table != nil {
		if id.GetClusterId() != r.table.GetClusterId() {
			r.cfg.Journal.Violate("one cluster", "node %s belongs to cluster %s; there is cluster %s",
				id.GetNodeId(), id.GetClusterId(), r.table.GetClusterId())
		}
		return
	}
	table := id.GetPlan().GetTable()
	if table == nil {
		return
	}
	state, err := proto.MarshalOptions{Deterministic: true}.Marshal(table)
	if err != nil {
		r.cfg.Journal.Violate("the ring's table encodes", "%v", err)
		return
	}
	r.table, r.state.State = table, state
	for _, a := range table.GetAssignments() {
		r.bind(a.GetPartition(), a.GetReplicas())
	}
}

// Changed receives each committed turn of the table's actor.
func (r *Audit) Changed(t *committed.Turn) {
	if t.Message.GetState() == nil || r.table == nil {
		return
	}
	after := &messages.Table{}
	if !r.state.Apply(t.Message) {
		r.cfg.Journal.Violate("the ring's table can be read", "%s does not fit the table before", t.Place())
		return
	}
	if err := proto.Unmarshal(r.state.State, after); err != nil {
		r.cfg.Journal.Violate("the ring's table can be read", "%s: %v", t.Place(), err)
		return
	}
	before := r.table
	r.table = after
	r.cfg.Journal.LogOf(journal.Details, "table %d by %s", after.GetEpoch(), t.Method)
	r.compare(before, after, t)
	r.declaredDead(before, after, t)
	for i, a := range after.GetAssignments() {
		r.assignment(before.GetAssignments()[i], a, t)
	}
}

// compare checks one change of the table as a whole.
func (r *Audit) compare(before, after *messages.Table, t *committed.Turn) {
	const guarantee = "the ring's table changes according to its rules"
	check := func(ok bool, what string) {
		if !ok {
			r.cfg.Journal.Violate(guarantee, "%s, epoch %d: %s", t.Place(), after.GetEpoch(), what)
		}
	}
	check(after.GetEpoch() == before.GetEpoch()+1, "the epoch does not go up by one")
	check(after.GetClusterId() == before.GetClusterId() && after.GetPartitionCount() == before.GetPartitionCount() &&
		len(after.GetAssignments()) == len(before.GetAssignments()), "the cluster ID changed")
	check(after.GetLevel() >= before.GetLevel(), "the level decreased")
	check(after.GetNextReplicaId() >= before.GetNextReplicaId(), "the next replica ID decreased")
	names := map[string]bool{}
	for _, m := range after.GetMembers() {
		check(!isFormer(after, m.GetNodeId()), "a former member is a member: "+m.GetNodeId())
		check(!names[m.GetName()], "two members are called "+m.GetName())
		names[m.GetName()] = true
	}
	for _, m := range before.GetMembers() {
		blank := slices.Contains(before.GetBlank(), m.GetNodeId()) && len(ring.PartitionsOn(after, m.GetNodeId())) == 0
		check(blank || ring.MemberByID(after, m.GetNodeId()) != nil || isFormer(after, m.GetNodeId()),
			"a member vanished: "+m.GetNodeId())
	}
	for _, f := range before.GetFormer() {
		check(isFormer(after, f.GetNodeId()), "a former member is forgotten: "+f.GetNodeId())
	}
	for _, s := range after.GetStandings() {
		check(ring.MemberByID(after, s.GetNodeId()) != nil, "a state without a member: "+s.GetNodeId())
	}
}

// assignment checks one change of one partition.
func (r *Audit) assignment(before, after *messages.Assignment, t *committed.Turn) {
	const guarantee = "the ring's table changes according to its rules"
	p := after.GetPartition()
	check := func(ok bool, what string) {
		if !ok {
			r.cfg.Journal.Violate(guarantee, "%s, epoch %d, partition %d: %s: %v, before %v",
				t.Place(), r.table.GetEpoch(), p, what, after, before)
		}
	}
	check(p == before.GetPartition(), "the partition number changed")
	first := ring.AssignmentOf(r.table, ring.GroupOf(r.table, p))
	check(sameReplicas(first.GetReplicas(), after.GetReplicas()) && sameReplicas(first.GetTarget(), after.GetTarget()),
		"it differs from its group")
	check(before.GetShared() || !after.GetShared(), "two groups merged")
	check(!after.GetSplitting() || len(after.GetTarget()) == 0, "it moves during a split")
	check(len(after.GetReplicas()) > 0, "it has no replica")
	for _, list := range [][]*messages.ReplicaAddress{after.GetReplicas(), after.GetTarget()} {
		nodes := map[string]bool{}
		for _, a := range list {
			check(!nodes[a.GetNodeId()], "two replicas on one node")
			nodes[a.GetNodeId()] = true
			check(ring.MemberByID(r.table, a.GetNodeId()) != nil, "a replica on a node that is not a member")
			check(a.GetReplicaId() < r.table.GetNextReplicaId(), "a replica with an id from the future")
		}
		r.bind(p, list)
	}
	same := sameReplicas(before.GetReplicas(), after.GetReplicas())
	check(same || sameReplicas(before.GetTarget(), after.GetReplicas()) || t.Method == "Assign" || t.Method == "Recover",
		"its replicas changed to something other than its target")
	if !same {
		if t.Method == "Settle" {
			r.settled(after, t)
		}
		r.cfg.Journal.Probe(probeMoved)
	}
}

// bind records where replicas are assigned: an ID is used once.
func (r *Audit) bind(partition uint64, list []*messages.ReplicaAddress) {
	for _, a := range list {
		if before, known := r.homes[a.GetReplicaId()]; !known {
			r.homes[a.GetReplicaId()] = replicaHome{partition, partition + uint64(len(ring.Group(r.table, partition))) - 1, a.GetNodeId()}
		} else if !before.has(partition, a.GetNodeId()) {
			r.cfg.Journal.Violate("a replica id is used once", "replica %d: partition %d on %s, and before partition %d on %s",
				a.GetReplicaId(), partition, a.GetNodeId(), before.partition, before.node)
		}
	}
}

// sameReplicas compares two sets of replicas without regard to order.
func sameReplicas(a, b []*messages.ReplicaAddress) bool {
	return slices.Equal(replicaIDs(a), replicaIDs(b))
}

// replicaIDs returns the IDs, sorted.
func replicaIDs(list []*messages.ReplicaAddress) []uint64 {
	var ids []uint64
	for _, a := range list {
		ids = append(ids, a.GetReplicaId())
	}
	slices.Sort(ids)
	return ids
}

// isFormer reports whether a node is a former member. The audit does not rely on the engine's function for that.
func isFormer(table *messages.Table, node string) bool {
	return slices.ContainsFunc(table.GetFormer(), func(f *messages.FormerMember) bool { return f.GetNodeId() == node })
}

// MemberState returns the state that the ring owner gave a member.
func MemberState(table *messages.Table, node string) messages.StandingState {
	for _, s := range table.GetStandings() {
		if s.GetNodeId() == node {
			return s.GetState()
		}
	}
	return messages.StandingState_STANDING_STATE_UNSPECIFIED
}
