package ring

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// loadLimit is the load above which Plan reports a problem, in percent of the mean by weight,
// rounded up. Plan stays within one replica of the mean where it can.
const loadLimit = 110

// PlanInput is the input of Plan.
type PlanInput struct {
	// Members are the nodes that may hold replicas, in any order, without the nodes to be emptied.
	Members []*messages.Member
	// Present is the current placement; empty for a new ring. Replicas on nodes that are
	// not in Members are lost, or will be removed.
	Present []*messages.Assignment
	// Partitions is the number of slices of the ring, without the system partition.
	Partitions uint32
	// Replication is R, the wanted number of replicas of each partition; 0 means 1.
	Replication uint32
	// NextReplicaID is the first replica ID that was never used. New IDs start at
	// max(NextReplicaID, 1, highest present ID + 1).
	NextReplicaID uint64
	// masterZones are the zones where masters belong.
	masterZones protocol.MasterZones
}

// PlanResult is the placement that Plan computed.
type PlanResult struct {
	// Assignments holds one element per partition, the system partition first. A partition
	// that stays where it is, master included, keeps the order of its replicas.
	Assignments []*messages.Assignment
	// NextReplicaID is the first unused replica ID.
	NextReplicaID uint64
	// Added counts new replicas, Dropped the replicas to be removed. A replica that moves from
	// one node to another counts in both.
	Added, Dropped int
	// Problems holds a human-readable description of each rule that these members cannot satisfy. The plan is
	// as close to each rule as they allow.
	Problems []string
}

// Plan places every partition on nodes, by consistent hashing with bounded load:
//
//  1. Every partition has min(R, nodes) replicas, on different nodes.
//  2. They are distributed over the zones as evenly as the zones' sizes allow. Members
//     without a zone form one zone of their own.
//  3. Every node's load is within one of its fair share by weight, hence at most 1.1
//     times the mean, rounded up. Two limits apply: a node holds no partition twice, and
//     rule 2 takes precedence.
//  4. Replicas stay where they are unless a rule above makes them move. Then as few as
//     possible move, to the next suitable node clockwise. In rare cases one or two more
//     move than necessary.
//  5. Masters, the first replicas, are distributed evenly by weight, within one. If the table
//     has zones for masters, each is in the best zone that has a replica.
//
// If the members make rule 1 with R, an even distribution or the load limit impossible,
// the result reports it. The order of the input's lists does not matter.
func Plan(in PlanInput) PlanResult { return planFrom(in, SystemPartition) }

// planFrom is Plan, where only the partitions from first on count as load.
func planFrom(in PlanInput, first int) PlanResult {
	p := newPlanner(in)
	if len(p.nodes) == 0 {
		p.problem("no nodes: nothing can be placed; add a node")
		return p.result()
	}
	if first > 0 {
		p.place(0, first) // the others have the same problems
	}
	p.problems = append(p.problems, p.place(first, len(p.on))...)
	p.chooseMasters()
	return p.result()
}

// place balances the replicas of a range of partitions, and returns the problems.
func (p *planner) place(from, to int) []string {
	part := *p
	part.on, part.positions, part.problems = p.on[from:to], p.positions[from:to], nil
	part.placeZones()
	part.placeNodes()
	part.checkLoads()
	return part.problems
}

// node is one member in a plan.
type node struct {
	id, name string
	zone     int
	// rank orders the nodes as places for masters; see protocol.MasterZones.
	rank   int
	weight uint64
	// fair is the effective weight. A node cannot hold a partition twice, so a very high
	// weight is capped. Only the ratio of these values matters, not their unit.
	fair   uint64
	capped bool
}

// planner computes one plan. Nodes are identified by their index in the order of node IDs, zones by their
// index in the order of zone names, partitions by number.
type planner struct {
	in       PlanInput
	replicas int
	nodes    []node
	index    map[string]int
	zones    []string
	zoneSize []int
	present  []*messages.Assignment
	// on lists the nodes that hold each partition.
	on [][]int
	// zoneReplicas is, for each zone, the number of replicas that it should have of each
	// partition.
	zoneReplicas [][]int
	// positions is the position of each partition on the circle.
	positions []uint64
	nextID    uint64
	problems  []string
}

func newPlanner(in PlanInput) *planner {
	p := &planner{in: in, index: map[string]int{}, nextID: max(in.NextReplicaID, 1)}
	p.addNodes()
	p.replicas = int(min(max(in.Replication, 1), uint32(len(p.nodes))))
	if want := int(max(in.Replication, 1)); len(p.nodes) > 0 && p.replicas < want {
		p.problem("too few nodes for %d replicas: only %s can keep them; add %s", want,
			english.Count(p.replicas, "node"), english.Count(want-p.replicas, "node"))
	}
	p.capWeights()
	p.present = make([]*messages.Assignment, int(in.Partitions)+1)
	p.on = make([][]int, len(p.present))
	for _, a := range in.Present {
		for _, r := range a.GetReplicas() {
			p.nextID = max(p.nextID, r.GetReplicaId()+1)
		}
		if at := a.GetPartition(); at < uint64(len(p.present)) && p.present[at] == nil {
			p.present[at] = a
		}
	}
	for partition, a := range p.present {
		for _, r := range a.GetReplicas() {
			if n, ok := p.index[r.GetNodeId()]; ok && !slices.Contains(p.on[partition], n) {
				p.on[partition] = append(p.on[partition], n)
			}
		}
		from, _ := Slice(uint64(partition), in.Partitions)
		p.positions = append(p.positions, from)
	}
	return p
}

// addNodes sorts members and zones. Of two entries for one node, the first counts.
func (p *planner) addNodes() {
	members := slices.Clone(p.in.Members)
	slices.SortStableFunc(members, func(a, b *messages.Member) int { return cmp.Compare(a.GetNodeId(), b.GetNodeId()) })
	members = slices.CompactFunc(members, func(a, b *messages.Member) bool { return a.GetNodeId() == b.GetNodeId() })
	for _, m := range members {
		p.zones = append(p.zones, m.GetZone())
	}
	slices.Sort(p.zones)
	p.zones = slices.Compact(p.zones)
	p.zoneSize = make([]int, len(p.zones))
	for i, m := range members {
		zone, _ := slices.BinarySearch(p.zones, m.GetZone())
		p.zoneSize[zone]++
		p.index[m.GetNodeId()] = i
		p.nodes = append(p.nodes, node{
			id: m.GetNodeId(), name: cmp.Or(m.GetName(), m.GetNodeId()), zone: zone, weight: uint64(weightOf(m)),
			rank: p.in.masterZones.Rank(m),
		})
	}
}

// capWeights caps the weight of nodes whose share would exceed one replica of each
// partition, to exactly one. Scaling all weights keeps the result exact.
func (p *planner) capWeights() {
	order := make([]int, len(p.nodes))
	rest := uint64(0)
	for i, n := range p.nodes {
		order[i] = i
		rest += n.weight
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(p.nodes[b].weight, p.nodes[a].weight) })
	heavy := 0
	for heavy < p.replicas && p.nodes[order[heavy]].weight*uint64(p.replicas-heavy) > rest {
		rest -= p.nodes[order[heavy]].weight
		p.nodes[order[heavy]].capped = true
		heavy++
	}
	scale := uint64(max(p.replicas-heavy, 1))
	for i := range p.nodes {
		p.nodes[i].fair = p.nodes[i].weight * scale
		if p.nodes[i].capped {
			p.nodes[i].fair = rest
		}
	}
}

// result assigns IDs to the new replicas. A partition's order is its master, the other old replicas in their
// order, then the new replicas.
func (p *planner) result() PlanResult {
	res := PlanResult{Assignments: make([]*messages.Assignment, 0, len(p.on)), Problems: p.problems}
	for partition, on := range p.on {
		old := p.present[partition].GetReplicas()
		ids := make(map[int]uint64, len(old))
		for _, r := range old {
			if n, ok := p.index[r.GetNodeId()]; ok && slices.Contains(on, n) && ids[n] == 0 {
				ids[n] = r.GetReplicaId()
			}
		}
		res.Dropped += len(old) - len(ids)
		a := &messages.Assignment{Partition: uint64(partition)}
		for _, n := range on {
			id := ids[n]
			if id == 0 {
				id = p.nextID
				p.nextID++
				res.Added++
			}
			a.Replicas = append(a.Replicas, &messages.ReplicaAddress{ReplicaId: id, NodeId: p.nodes[n].id})
		}
		res.Assignments = append(res.Assignments, a)
	}
	res.NextReplicaID = p.nextID
	return res
}

func (p *planner) problem(format string, args ...any) {
	p.problems = append(p.problems, fmt.Sprintf(format, args...))
}
