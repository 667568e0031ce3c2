package ringowner

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// traffic sums the cost of the moves in progress, in the cluster and per node.
type traffic struct {
	moves int
	nodes map[string]int
	// sending counts the large moves by the node of their master, which sends the data.
	sending map[string]int
}

const (
	// moveWhole is the cost of moving a group of moveBytes or more. Smaller groups cost less,
	// down to 1, so up to 32 of them share one slot of Limits.MovesMax.
	moveWhole = 32
	// moveBytes is the size from which copying the data dominates a move. Below it, a
	// move is a few messages and writes with little impact on disks and links.
	moveBytes = 8 << 20
)

// moveCost returns the cost of moving a group, by its size: at least 1.
func moveCost(m master) int {
	return min(moveWhole, 1+int(min(m.GetBytes(), moveBytes)*moveWhole/moveBytes))
}

func newTraffic(groups []*messages.Assignment, masters map[protocol.GroupID]master) *traffic {
	t := &traffic{nodes: map[string]int{}, sending: map[string]int{}}
	for _, a := range groups {
		if len(a.GetTarget()) > 0 {
			m := masters[protocol.GroupOf(a)]
			t.count(nodesOf(a.GetReplicas()), nodesOf(a.GetTarget()), moveCost(m))
			if moveCost(m) == moveWhole {
				t.sending[m.node]++
			}
		}
	}
	return t
}

// spread orders equally urgent steps so that large moves alternate between senders. The rate
// limit for moves applies per sender, and neighboring groups usually have the same master.
func (t *traffic) spread(steps []step, masters map[protocol.GroupID]master) []step {
	queued, ahead := map[string]int{}, map[protocol.GroupID]int{}
	for _, s := range steps {
		if m := masters[s.group]; !s.reorder && moveCost(m) == moveWhole {
			ahead[s.group] = t.sending[m.node] + queued[m.node]
			queued[m.node]++
		}
	}
	slices.SortStableFunc(steps, func(a, b step) int {
		return cmp.Or(cmp.Compare(a.urgency, b.urgency), cmp.Compare(ahead[a.group], ahead[b.group]))
	})
	return steps
}

func (t *traffic) count(from, to []string, cost int) {
	t.moves += cost
	for _, id := range changed(from, to) {
		t.nodes[id] += cost
	}
}

// changed returns the nodes that are in only one of the lists.
func changed(a, b []string) []string {
	var all []string
	for _, id := range a {
		if !slices.Contains(b, id) {
			all = append(all, id)
		}
	}
	for _, id := range b {
		if !slices.Contains(a, id) {
			all = append(all, id)
		}
	}
	return all
}

// admit reports whether a step fits the limits, and adds its cost if so.
func (t *traffic) admit(a *messages.Assignment, s step, cost int, l Limits) bool {
	from := nodesOf(a.GetReplicas())
	if t.moves+cost > l.MovesMax*moveWhole {
		return false
	}
	for _, id := range changed(from, s.nodes) {
		if t.nodes[id]+cost > l.MovesPerNode*moveWhole {
			return false
		}
	}
	t.count(from, s.nodes, cost)
	return true
}
