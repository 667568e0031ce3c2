package ring

import (
	"math/bits"

	"github.com/ringmaster/ringmaster/internal/english"
)

// checkZones reports zones whose loss may cost a majority.
func (p *planner) checkZones(most []int) {
	if len(p.zones) < 2 || p.replicas < 2 {
		return
	}
	for z, n := range most {
		if n > p.replicas/2 && p.replicas > 2 {
			p.problem("the loss of zone %q may leave partitions without a majority; add nodes in another zone", p.zones[z])
		}
	}
}

// checkLoads reports weights that had to be capped, and nodes whose load exceeds loadLimit.
func (p *planner) checkLoads() {
	load := p.loads()
	total, weight := 0, uint64(0)
	for _, on := range p.on {
		total += len(on)
	}
	for _, n := range p.nodes {
		weight += n.fair
	}
	for i, n := range p.nodes {
		if n.capped {
			p.problem("node %s: weight %d is worth more than one replica of every partition; raise the weights of other nodes",
				n.name, n.weight)
		}
		if limit := loadBound(total, n.fair, weight); load[i] > limit {
			p.problem("node %s has replicas of %s, above the limit of %d, because of the zones and weights of the %s; "+
				"add nodes in its zone or raise the weights of others", n.name, english.Count(load[i], "group"),
				limit, english.Count(len(p.nodes), "node"))
		}
	}
}

// loadBound is loadLimit percent of a node's mean load by weight, rounded up.
func loadBound(total int, weight, sum uint64) int {
	hi, lo := bits.Mul64(uint64(total)*loadLimit, weight)
	quotient, remainder := bits.Div64(hi, lo, sum*100)
	if remainder > 0 {
		quotient++
	}
	return int(quotient)
}

// checkMasters reports nodes without their fair share of masterships.
func (p *planner) checkMasters(m *matching) {
	if len(p.in.masterZones) > 0 {
		return // the zones take precedence
	}
	for n, s := range m.want {
		if m.load[n] > s.high || m.load[n] < s.low {
			p.problem("node %s masters %s instead of %d, because of the placement of its replicas; "+
				"make zones and weights more similar", p.nodes[n].name, english.Count(m.load[n], "group"), s.low)
		}
	}
}
