package sim

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/committed"
	"github.com/ringmaster/ringmaster/messages"
)

// ringAudit follows the ring's table as it is committed, and every replica that ever existed: its
// node and disk, whether it was removed, and its votes. It checks each change of the table and of
// a group's replicas.
type ringAudit struct {
	w *World
	splitAudit
	// table is the newest committed one; nil before there is one.
	table *messages.Table
	state *consistency.ActorState
	// homes are the partition and node that each replica ID was assigned to.
	homes map[uint64]replicaHome
	// births are the disks on which replicas were created.
	births map[uint64]string
	// removed are the replicas that left a tombstone, by group and ID.
	removed map[[2]uint64]bool
	// tombstones is the newest tombstone of each group on each disk.
	tombstones map[groupOnDisk]uint64
	// held is the replica of each group on each disk.
	held map[groupOnDisk]uint64
	// groups has the newest configuration that a replica of each group applied.
	groups map[uint64]configuration
	// votes and leaders are read from Raft's messages.
	votes, leaders map[ballot]uint64
	// firstID is the next replica id of the first table.
	firstID uint64
	// moved counts the replicas that the table created.
	moved int
	// reports tracks what each node heard from each member.
	reports map[[2]string]*silence
	// changedAt is when the table changed last.
	changedAt int64
}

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

func newRingAudit(w *World) *ringAudit {
	return &ringAudit{
		w: w, splitAudit: newSplitAudit(), state: &consistency.ActorState{}, homes: map[uint64]replicaHome{}, births: map[uint64]string{}, removed: map[[2]uint64]bool{},
		tombstones: map[groupOnDisk]uint64{}, held: map[groupOnDisk]uint64{}, votes: map[ballot]uint64{}, leaders: map[ballot]uint64{},
		reports: map[[2]string]*silence{}, groups: map[uint64]configuration{},
	}
}

// founded receives each new identity of a node. The first one that belongs to a cluster has
// the first table.
func (r *ringAudit) founded(id *messages.Identity) {
	if id.GetClusterId() == "" {
		return
	}
	if r.table != nil {
		if id.GetClusterId() != r.table.GetClusterId() {
			r.w.violate("one cluster", "node %s belongs to cluster %s; there is cluster %s", id.GetNodeId(), id.GetClusterId(), r.table.GetClusterId())
		}
		return
	}
	table := id.GetPlan().GetTable()
	if table == nil {
		return
	}
	state, err := proto.MarshalOptions{Deterministic: true}.Marshal(table)
	if err != nil {
		r.w.violate("the ring's table encodes", "%v", err)
		return
	}
	r.table, r.state.State, r.firstID = table, state, table.GetNextReplicaId()
	for _, a := range table.GetAssignments() {
		r.bind(a.GetPartition(), a.GetReplicas())
	}
}

// changed receives each committed turn of the table's actor.
func (r *ringAudit) changed(t *committed.Turn) {
	if t.Message.GetState() == nil || r.table == nil {
		return
	}
	after := &messages.Table{}
	if !r.state.Apply(t.Message) {
		r.w.violate("the ring's table can be read", "%s does not fit the table before", t.Place())
		return
	}
	if err := proto.Unmarshal(r.state.State, after); err != nil {
		r.w.violate("the ring's table can be read", "%s: %v", t.Place(), err)
		return
	}
	before := r.table
	r.table, r.changedAt = after, r.w.now
	r.w.logOf(details, "table %d by %s", after.GetEpoch(), t.Method)
	r.compare(before, after, t)
	r.declaredDead(before, after, t)
	for i, a := range after.GetAssignments() {
		r.assignment(before.GetAssignments()[i], a, t)
	}
}

// compare checks one change of the table as a whole.
func (r *ringAudit) compare(before, after *messages.Table, t *committed.Turn) {
	const guarantee = "the ring's table changes according to its rules"
	check := func(ok bool, what string) {
		if !ok {
			r.w.violate(guarantee, "%s, epoch %d: %s", t.Place(), after.GetEpoch(), what)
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
		check(blank || ring.MemberByID(after, m.GetNodeId()) != nil || isFormer(after, m.GetNodeId()), "a member vanished: "+m.GetNodeId())
	}
	for _, f := range before.GetFormer() {
		check(isFormer(after, f.GetNodeId()), "a former member is forgotten: "+f.GetNodeId())
	}
	for _, s := range after.GetStandings() {
		check(ring.MemberByID(after, s.GetNodeId()) != nil, "a state without a member: "+s.GetNodeId())
	}
	for range int(after.GetNextReplicaId()) - int(before.GetNextReplicaId()) {
		r.moved++
	}
}

// assignment checks one change of one partition.
func (r *ringAudit) assignment(before, after *messages.Assignment, t *committed.Turn) {
	const guarantee = "the ring's table changes according to its rules"
	p := after.GetPartition()
	check := func(ok bool, what string) {
		if !ok {
			r.w.violate(guarantee, "%s, epoch %d, partition %d: %s: %v, before %v", t.Place(), r.table.GetEpoch(), p, what, after, before)
		}
	}
	check(p == before.GetPartition(), "the partition number changed")
	first := ring.AssignmentOf(r.table, ring.GroupOf(r.table, p))
	check(sameReplicas(first.GetReplicas(), after.GetReplicas()) && sameReplicas(first.GetTarget(), after.GetTarget()), "it differs from its group")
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
		r.w.probe(probeMoved)
	}
}

// bind records where replicas are assigned: an ID is used once.
func (r *ringAudit) bind(partition uint64, list []*messages.ReplicaAddress) {
	for _, a := range list {
		if before, known := r.homes[a.GetReplicaId()]; !known {
			r.homes[a.GetReplicaId()] = replicaHome{partition, partition + uint64(len(ring.Group(r.table, partition))) - 1, a.GetNodeId()}
		} else if !before.has(partition, a.GetNodeId()) {
			r.w.violate("a replica id is used once", "replica %d: partition %d on %s, and before partition %d on %s",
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

// isFormer reports whether a node is a former member.
func isFormer(table *messages.Table, node string) bool {
	return slices.ContainsFunc(table.GetFormer(), func(f *messages.FormerMember) bool { return f.GetNodeId() == node })
}

// memberState returns the state that the ring owner gave a member.
func memberState(table *messages.Table, node string) messages.StandingState {
	for _, s := range table.GetStandings() {
		if s.GetNodeId() == node {
			return s.GetState()
		}
	}
	return messages.StandingState_STANDING_STATE_UNSPECIFIED
}
