package health

import (
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// Input is the state of a cluster as the ring owner knows it.
type Input struct {
	Table *messages.Table
	// Reports maps the node ID of each member that still reports to its newest report.
	Reports map[string]*messages.NodeReport
	// Fresh are members that started to report only a moment ago.
	Fresh map[string]bool
	// Plan lists, for each partition, the nodes where its replicas should be.
	Plan [][]string
	// TrustTable injects a defect: it counts the replicas in the table instead of the replicas that answer
	// their master.
	TrustTable bool
}

// listedMax limits the partitions in a result, so that it fits into a message.
const listedMax = 4096

// Judge assesses the health of a cluster.
func Judge(in *Input) *messages.ClusterHealth {
	v := &messages.ClusterHealth{Epoch: in.Table.GetEpoch(), CanLose: int32(len(in.Table.GetMembers()))}
	as := &assessment{Input: in, member: map[string]*messages.MemberHealth{}, replicas: map[string]int{}, links: brokenLinksOf(in)}
	as.zones, as.zoneOf = zonesOf(in.Table)
	v.Zones = as.zones
	for _, m := range in.Table.GetMembers() {
		id := m.GetNodeId()
		h := &messages.MemberHealth{
			NodeId: id, Silent: in.Reports[id] == nil, Fresh: in.Fresh[id], Unreachable: as.links.of(id),
			Replaced: Replaced(in.Table, id), Damage: in.Reports[id].GetDamage(),
		}
		as.member[id] = h
		v.Members = append(v.Members, h)
	}
	for _, a := range in.Table.GetAssignments() {
		for _, r := range a.GetReplicas() {
			as.replicas[r.GetNodeId()]++
		}
	}
	masters := Masters(in.Reports)
	v.Removable = as.removable(masters)
	v.Backlog = backlogOf(in.Table, masters)
	wanted := min(int(in.Table.GetReplicationFactor()), as.capacity())
	takes := as.receivers()
	lost := ring.Lost(in.Table)
	for _, a := range in.Table.GetAssignments() {
		master := masters[a.GetPartition()]
		p := as.partition(a, master, wanted)
		v.CanLose = min(v.CanLose, p.GetCanLose())
		// No member waits for a replica of a lost partition: there is nothing to copy.
		if awaitsReplica(p, master.Report) && !slices.Contains(lost, a.GetPartition()) {
			as.countExpected(a, takes)
		}
		if p.GetCurrent() != p.GetWanted() || p.GetMaster() == "" || len(p.GetLacking()) > 0 || p.GetBlocked() != "" {
			if len(v.GetPartitions()) < listedMax {
				v.Partitions = append(v.Partitions, p)
			}
		}
	}
	return v
}

// assessment computes one result.
type assessment struct {
	*Input
	member map[string]*messages.MemberHealth
	// replicas counts the replicas of each node in the table.
	replicas map[string]int
	links    brokenLinks
	// zones are those of the result, and zoneOf maps each member to its zone.
	zones  []*messages.ZoneHealth
	zoneOf map[string]string
}

// Master is the newest reported master of a partition.
type Master struct {
	Node   string
	Report *messages.ReplicaReport
}

// Masters returns the newest master of each partition.
func Masters(reports map[string]*messages.NodeReport) map[uint64]Master {
	found := map[uint64]Master{}
	for node, report := range reports {
		for _, r := range report.GetReplicas() {
			claims := r.GetMaster() != 0 && r.GetMaster() == r.GetReplicaId()
			for p := r.GetPartition(); claims && p <= r.GetPartition()+uint64(r.GetOthers()); p++ {
				if r.GetTerm() >= found[p].Report.GetTerm() {
					found[p] = Master{node, r}
				}
			}
		}
	}
	return found
}

// receivers returns the members that may receive replicas.
func (as *assessment) receivers() map[string]bool {
	takes := map[string]bool{}
	for _, m := range as.Table.GetMembers() {
		id := m.GetNodeId()
		switch ring.MemberState(as.Table, id).GetState() {
		case messages.StandingState_STANDING_STATE_UNSPECIFIED, messages.StandingState_STANDING_STATE_DRAINED:
			takes[id] = as.Reports[id] != nil
		}
	}
	return takes
}

// capacity counts the members that hold replicas or may receive some.
func (as *assessment) capacity() int {
	n := 0
	takes := as.receivers()
	for _, m := range as.Table.GetMembers() {
		id := m.GetNodeId()
		switch ring.MemberState(as.Table, id).GetState() {
		case messages.StandingState_STANDING_STATE_DEAD, messages.StandingState_STANDING_STATE_LEAVING:
			continue
		}
		if takes[id] || as.replicas[id] > 0 {
			n++
		}
	}
	return n
}

// partition assesses one partition by its master's report.
func (as *assessment) partition(a *messages.Assignment, m Master, wanted int) *messages.PartitionHealth {
	p := &messages.PartitionHealth{
		Partition: a.GetPartition(), Master: m.Node, Wanted: uint32(wanted), CanLose: -1, Blocked: Blocked(m.Report),
	}
	nodes := map[uint64]string{}
	for _, r := range slices.Concat(a.GetTarget(), a.GetReplicas()) {
		nodes[r.GetReplicaId()] = r.GetNodeId()
	}
	if m.Report == nil {
		for _, r := range a.GetReplicas() {
			if as.Reports[r.GetNodeId()] == nil {
				p.Lacking = append(p.Lacking, r.GetNodeId())
			}
		}
		as.countZones(nil, nil, nil)
		as.countMissing(a, nil, nil) // nobody reports the other replicas
		return p
	}
	current := currentOf(m.Report)
	if as.TrustTable {
		current = m.Report.GetVoters()
	}
	current = slices.DeleteFunc(slices.Clone(current), func(id uint64) bool {
		node := nodes[id]
		return !as.TrustTable && node != "" && node != m.Node && (as.Reports[node] == nil || as.links.between(node, m.Node))
	})
	halves := [][]uint64{m.Report.GetVoters()}
	if len(m.Report.GetOutgoing()) > 0 {
		halves = append(halves, m.Report.GetOutgoing())
	}
	as.countZones(halves, current, nodes)
	p.CanLose = int32(len(current))
	for _, half := range halves {
		p.CanLose = min(p.CanLose, int32(common(half, current)-len(half)/2-1))
	}
	if p.GetCanLose() > 0 && len(as.links) > 0 {
		p.CanLose = 0
		if as.survivesAnyLoss(halves, current, nodes) {
			p.CanLose = 1 // higher numbers are not computed
		}
	}
	p.CanLose = max(p.GetCanLose(), -1)
	p.Current = uint32(common(m.Report.GetVoters(), current))
	for _, id := range m.Report.GetVoters() {
		if !slices.Contains(current, id) && nodes[id] != "" {
			p.Lacking = append(p.Lacking, nodes[id])
		}
	}
	as.countMissing(a, m.Report.GetVoters(), current)
	as.countDamage(p, a, m.Report)
	return p
}

// currentOf returns the voters that answer their master and have the log. Masters of
// feature level 1 report them in another field, which is stricter under load.
func currentOf(r *messages.ReplicaReport) []uint64 {
	if len(r.GetCurrent()) > 0 {
		return r.GetCurrent()
	}
	return r.GetCaughtUp()
}

func common(a, b []uint64) int {
	n := 0
	for _, id := range a {
		if slices.Contains(b, id) {
			n++
		}
	}
	return n
}

// survivesAnyLoss reports whether after the loss of any one node another node can be elected.
func (as *assessment) survivesAnyLoss(halves [][]uint64, current []uint64, nodes map[uint64]string) bool {
	for i := range current {
		if !as.canElect(halves, slices.Delete(slices.Clone(current), i, i+1), nodes) {
			return false
		}
	}
	return true
}

// canElect reports whether one of some replicas reaches a majority of each half among them, over its own links.
func (as *assessment) canElect(halves [][]uint64, left []uint64, nodes map[uint64]string) bool {
	return slices.ContainsFunc(left, func(next uint64) bool {
		return !slices.ContainsFunc(halves, func(half []uint64) bool {
			votes := 0
			for _, id := range half {
				if slices.Contains(left, id) && (id == next || !as.links.between(nodes[id], nodes[next])) {
					votes++
				}
			}
			return votes <= len(half)/2
		})
	})
}

// countMissing counts for each member the replicas that it should have and that are not current
// voters. Replicas that it is about to lose or receive do not count.
func (as *assessment) countMissing(a *messages.Assignment, voters, current []uint64) {
	for _, r := range a.GetReplicas() {
		stays := len(a.GetTarget()) == 0 ||
			slices.ContainsFunc(a.GetTarget(), func(t *messages.ReplicaAddress) bool { return t.GetReplicaId() == r.GetReplicaId() })
		has := slices.Contains(voters, r.GetReplicaId()) && slices.Contains(current, r.GetReplicaId())
		if h := as.member[r.GetNodeId()]; h != nil && stays && !has {
			h.Missing++
		}
	}
}

// awaitsReplica reports whether a partition lacks a replica. A new voter replaces a lost one only when the joint configuration
// ends. Until then, the group also needs a majority of its old voters.
func awaitsReplica(p *messages.PartitionHealth, master *messages.ReplicaReport) bool {
	fullTolerance := (int32(p.GetWanted()) - 1) / 2
	return p.GetCurrent() < p.GetWanted() || (len(master.GetOutgoing()) > 0 && p.GetCanLose() < fullTolerance)
}

// countExpected records which members will receive a replica that a partition lacks: the
// destinations of its move, or the nodes of the plan, or any member without replicas.
func (as *assessment) countExpected(a *messages.Assignment, takes map[string]bool) {
	on := func(list []*messages.ReplicaAddress, id string) bool {
		return slices.ContainsFunc(list, func(r *messages.ReplicaAddress) bool { return r.GetNodeId() == id })
	}
	var planned []string
	if a.GetPartition() < uint64(len(as.Plan)) {
		planned = as.Plan[a.GetPartition()]
	}
	for id, may := range takes {
		if !may || on(a.GetReplicas(), id) {
			continue
		}
		if on(a.GetTarget(), id) || (len(a.GetTarget()) == 0 && slices.Contains(planned, id)) || as.replicas[id] == 0 {
			as.member[id].Coming++
		}
	}
}

// removable returns the former members whose data nobody needs. Groups follow the table
// with a delay: while a group has a voter that the table does not list, that voter's node is unknown.
func (as *assessment) removable(masters map[uint64]Master) []string {
	for _, a := range as.Table.GetAssignments() {
		m := masters[a.GetPartition()]
		if m.Report == nil {
			return nil
		}
		for _, id := range slices.Concat(m.Report.GetVoters(), m.Report.GetOutgoing()) {
			if !slices.ContainsFunc(slices.Concat(a.GetReplicas(), a.GetTarget()), func(r *messages.ReplicaAddress) bool {
				return r.GetReplicaId() == id
			}) {
				return nil
			}
		}
	}
	var ids []string
	for _, f := range as.Table.GetFormer() {
		if ring.MemberByID(as.Table, f.GetNodeId()) == nil {
			ids = append(ids, f.GetNodeId())
		}
	}
	return ids
}

// Replaced reports whether a member's disk is lost for good: another node, with an empty
// disk, has taken its name.
func Replaced(table *messages.Table, id string) bool {
	state := ring.MemberState(table, id)
	return state.GetState() == messages.StandingState_STANDING_STATE_DEAD && (state.GetReplacedBy() != "" || renamedBySuccessor(table, id))
}

// renamedBySuccessor recognizes a replaced member in a table without Standing.replaced_by. Older
// programs only append the last six characters of its ID to its name.
func renamedBySuccessor(table *messages.Table, id string) bool {
	name, renamed := strings.CutSuffix(ring.MemberByID(table, id).GetName(), "-"+id[max(0, len(id)-6):])
	return renamed && ring.MemberByName(table, name) != nil
}

// countDamage lowers the failure tolerance of a partition by the current replicas with known damage. Such a replica
// still votes, so it does not count as missing, but it may lack the only other copy of a row.
func (as *assessment) countDamage(p *messages.PartitionHealth, a *messages.Assignment, master *messages.ReplicaReport) {
	for _, r := range a.GetReplicas() {
		_, damaged := slices.BinarySearch(as.Reports[r.GetNodeId()].GetDamage().GetGroups(), master.GetPartition())
		if damaged && p.GetCanLose() > 0 && !slices.Contains(p.GetLacking(), r.GetNodeId()) {
			p.CanLose--
		}
	}
}
