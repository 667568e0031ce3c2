package audit

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// arrange returns the groups that have data, in order, and decides which partitions each one
// has. Nodes may have stopped during a split: a partition belongs to a new group once any
// replica of it exists.
func arrange(groups map[uint64]*group) []*group {
	var all []*group
	for _, p := range slices.Sorted(maps.Keys(groups)) {
		g := groups[p]
		g.choose()
		if len(g.replicas) == 0 {
			continue
		}
		g.count = math.MaxInt
		for _, c := range g.replicas {
			g.count = min(g.count, rows.Count(c.Applied))
		}
		for _, before := range all {
			before.count = min(before.count, int(p-before.partition))
			for _, c := range before.replicas {
				if c.Partition+uint64(rows.Count(c.Applied)) > p {
					g.unsplit = append(g.unsplit, c.ReplicaID)
				}
			}
		}
		all = append(all, g)
	}
	return all
}

// newest returns the replica that has applied the most.
func (g *group) newest() *storedReplica {
	return slices.MaxFunc(g.replicas, func(a, b *storedReplica) int { return cmp.Compare(a.Applied.GetIndex(), b.Applied.GetIndex()) })
}

func (g *group) covers(partition uint64) bool {
	return g.partition <= partition && partition < g.partition+uint64(g.count)
}

// ledger holds what the audit of a group passes on to the groups that were split off from it.
type ledger struct {
	// receipts maps a partition to its receipts that no group has checked yet.
	receipts map[uint64][]*Receipt
	// requests are the entries of all requests with an ID.
	requests map[request]place
}

// takeReceipts takes the receipts of the group's partitions, and of former partitions whose entries are still
// in the group's log.
func (g *group) takeReceipts() {
	applied := g.newest().Applied
	for _, p := range slices.Sorted(maps.Keys(g.ledger.receipts)) {
		split := rows.SplitOf(applied, p)
		if split == nil && !g.covers(p) {
			continue
		}
		g.ledger.receipts[p] = slices.DeleteFunc(g.ledger.receipts[p], func(r *Receipt) bool {
			own := g.covers(p) || (r.Index <= split.GetIndex() && g.log.at(r.Index) != nil)
			if own {
				g.receipts = append(g.receipts, r)
			}
			return own
		})
	}
}
