package ring

import "slices"

// placeZones decides how many replicas of each partition each zone has.
//
// With the zones filled evenly to some level, a zone of n nodes has between min(level-1,
// n) and min(level, n) replicas of a partition. The replicas above the minimum are distributed over
// the zones by weight.
func (p *planner) placeZones() {
	least, most := p.zoneBounds()
	partitions := len(p.on)
	slots := p.replicas
	lower := make([]int, len(p.zones))
	upper := make([]int, len(p.zones))
	for z := range p.zones {
		slots -= least[z]
		lower[z], upper[z] = least[z]*partitions, most[z]*partitions
	}
	weights := make([]uint64, len(p.zones))
	for _, n := range p.nodes {
		weights[n.zone] += n.fair
	}
	m := &matching{want: make([]share, len(p.zones)), on: make([][]int, partitions), slots: make([]int, partitions)}
	zones := fairShares(p.replicas*partitions, weights, lower, upper)
	for z, s := range zones {
		m.want[z] = share{s.low - lower[z], s.high - lower[z]}
		p.zoneReplicas = append(p.zoneReplicas, slices.Repeat([]int{least[z]}, partitions))
	}
	for partition, on := range p.on {
		m.slots[partition] = slots
		for z := range p.zones {
			if most[z] > least[z] && p.countIn(on, z) > least[z] {
				m.on[partition] = append(m.on[partition], z)
			}
		}
	}
	m.walker = newWalker(newCircle(p.zones, weights), len(p.zones))
	m.position = p.positions
	m.fillNeediest = true
	p.shedFromFullNodes(m, zones)
	m.run()
	for partition, zones := range m.on {
		for _, z := range zones {
			p.zoneReplicas[z][partition]++
		}
	}
	p.checkZones(most)
}

// zoneBounds returns the fewest and the most replicas of a partition in each zone, when
// they are distributed as evenly as the zones' sizes allow.
func (p *planner) zoneBounds() (least, most []int) {
	for level := 1; ; level++ {
		least, most = nil, nil
		room := 0
		for _, size := range p.zoneSize {
			least = append(least, min(level-1, size))
			most = append(most, min(level, size))
			room += min(level, size)
		}
		if room >= p.replicas {
			return least, most
		}
	}
}

// countIn returns how many of the nodes are in a zone.
func (p *planner) countIn(nodes []int, zone int) int {
	count := 0
	for _, n := range nodes {
		if p.nodes[n].zone == zone {
			count++
		}
	}
	return count
}

// shedFromFullNodes makes a zone give away replicas of its fullest nodes first, down to
// each node's part of the zone's share. So one move improves the balance of both zones
// and nodes.
func (p *planner) shedFromFullNodes(m *matching, zones []share) {
	keeps := make([]int, len(p.nodes))
	for z := range p.zones {
		members, _ := p.nodesOf(z)
		weights, lower, upper := p.nodeBounds(members)
		for i, s := range fairShares(zones[z].low, weights, lower, upper) {
			keeps[members[i]] = s.low
		}
	}
	load := p.loads()
	fullest := func(partition, zone int) int {
		best := -1
		for _, n := range p.on[partition] {
			if p.nodes[n].zone == zone && (best < 0 || load[n]-keeps[n] > load[best]-keeps[best]) {
				best = n
			}
		}
		return best
	}
	m.shed = func(partition, zone, spare int) bool {
		n := fullest(partition, zone)
		return n >= 0 && load[n] > keeps[n]+spare
	}
	m.moved = func(partition, zone int) {
		if n := fullest(partition, zone); n >= 0 {
			load[n]--
		}
	}
}

// nodeBounds returns the weights of some nodes (all if nil), and the bounds of each node's load: from
// no partition to all partitions.
func (p *planner) nodeBounds(nodes []int) (weights []uint64, lower, upper []int) {
	for i, n := range p.nodes {
		if nodes == nil || slices.Contains(nodes, i) {
			weights = append(weights, n.fair)
			lower = append(lower, 0)
			upper = append(upper, len(p.on))
		}
	}
	return weights, lower, upper
}

// placeNodes chooses the nodes within each zone.
func (p *planner) placeNodes() {
	chosen := make([][]int, len(p.on))
	for z := range p.zones {
		members, ids := p.nodesOf(z)
		m := p.matchZone(z, members, ids)
		m.run()
		for partition, bins := range m.on {
			for _, bin := range bins {
				chosen[partition] = append(chosen[partition], members[bin])
			}
		}
	}
	for partition, nodes := range chosen {
		kept := slices.DeleteFunc(p.on[partition], func(n int) bool { return !slices.Contains(nodes, n) })
		added := slices.DeleteFunc(nodes, func(n int) bool { return slices.Contains(kept, n) })
		p.on[partition] = append(kept, added...)
	}
}

// nodesOf returns the nodes of a zone, and their IDs.
func (p *planner) nodesOf(zone int) (members []int, ids []string) {
	for i, n := range p.nodes {
		if n.zone == zone {
			members = append(members, i)
			ids = append(ids, n.id)
		}
	}
	return members, ids
}

// matchZone returns the matching of partitions with the nodes of one zone.
func (p *planner) matchZone(zone int, members []int, ids []string) *matching {
	weights, lower, upper := p.nodeBounds(members)
	total := 0
	for _, n := range p.zoneReplicas[zone] {
		total += n
	}
	m := &matching{
		walker:   newWalker(newCircle(ids, weights), len(members)),
		want:     fairShares(total, weights, lower, upper),
		position: p.positions,
		slots:    p.zoneReplicas[zone],
		on:       make([][]int, len(p.on)),
	}
	local := make(map[int]int, len(members))
	for bin, n := range members {
		local[n] = bin
	}
	for partition, on := range p.on {
		for _, n := range on {
			if bin, ok := local[n]; ok {
				m.on[partition] = append(m.on[partition], bin)
			}
		}
	}
	return m
}

// loads returns the number of replicas on each node.
func (p *planner) loads() []int {
	load := make([]int, len(p.nodes))
	for _, on := range p.on {
		for _, n := range on {
			load[n]++
		}
	}
	return load
}
