package ringowner

import (
	"fmt"
	"math"
	"slices"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// loads measures the load of each group, and changes preferred masters to even it out.
type loads struct {
	*env
	cluster *clusterState
	planner *planner
	// rate maps each group to its recent turns and queries per second.
	rate map[protocol.GroupID]float64
	seen map[protocol.GroupID]count
	// exchanged is when masterships were last exchanged because of load.
	exchanged int64
}

// count is a master's counter of turns and queries, and when it was reported.
type count struct {
	term, done uint64
	at         int64
}

// smoothing is the weight of a new value. At one report a second, the last ten seconds make up
// about 90 % of the average, so a short burst moves no master.
const smoothing = 0.2

// update updates the rates from a master's report.
func (l *loads) update(r *messages.ReplicaReport) {
	if r.GetMaster() == 0 || r.GetMaster() != r.GetReplicaId() {
		return
	}
	g, c := protocol.GroupOf(r), count{r.GetTerm(), r.GetTurns() + r.GetReads(), l.now}
	before, known := l.seen[g]
	l.seen[g] = c
	if !known || before.term != c.term || c.done < before.done || c.at <= before.at {
		return
	}
	rate := float64(c.done-before.done) / (float64(c.at-before.at) / 1e9)
	l.rate[g] += smoothing * (rate - l.rate[g])
}

const (
	// gainMin is the fraction by which an exchange has to reduce the higher load of the two
	// nodes. Without it, noise would move masters back and forth.
	gainMin = 0.2
	// busyMin is the load in turns and queries per second below which an exchange would cost more
	// than it gains.
	busyMin = 500
)

// exchangeMasters lets the busiest and the least busy node exchange two masterships, if that
// reduces the higher load considerably. Both keep the same number of masterships.
func (l *loads) exchangeMasters() *command {
	if l.cfg.Manual || l.planner.movesBlocked() != "" || l.cluster.unsteady() != "" ||
		l.now-l.exchanged < int64(l.cfg.Limits.LoadInterval) {
		return nil
	}
	node := map[string]float64{}
	for _, m := range l.cluster.table.GetMembers() {
		if l.cluster.memberState(m.GetNodeId()) == messages.StandingState_STANDING_STATE_UNSPECIFIED && l.cluster.reporting(m.GetNodeId()) {
			node[m.GetNodeId()] = 0
		}
	}
	masters := l.cluster.masters()
	for _, a := range l.cluster.groups {
		if len(a.GetTarget()) > 0 {
			return nil
		}
		id := a.GetReplicas()[0].GetNodeId()
		if !l.cluster.reporting(id) {
			id = masters[protocol.GroupOf(a)].node
		}
		if _, counts := node[id]; counts {
			node[id] += l.rate[protocol.GroupOf(a)]
		}
	}
	high, low := l.extremes(node)
	if high == low || node[high] < busyMin {
		return nil
	}
	give, take, top := l.bestExchange(node, high, low)
	if give == nil || top > (1-gainMin)*node[high] {
		return nil
	}
	reason := fmt.Sprintf("%s has %.0f turns and queries per second, %s %.0f",
		l.cluster.name(high), node[high], l.cluster.name(low), node[low])
	request := &messages.MoveRequest{
		Epoch: l.cluster.table.GetEpoch(), NextReplicaId: l.cluster.table.GetNextReplicaId(),
		Assignments: []*messages.Assignment{preferredOn(give, low, reason), preferredOn(take, high, reason)},
	}
	return newCommand(Move.Name(), request, func() {
		l.exchanged = l.now
		for _, a := range request.GetAssignments() {
			l.observe(Event{Kind: MasterChosen, Partition: a.GetPartition(), Node: a.GetReplicas()[0].GetNodeId(), Detail: reason})
			l.planner.keep(a)
		}
	})
}

// extremes returns the busiest and the least busy node.
func (l *loads) extremes(node map[string]float64) (high, low string) {
	for _, m := range l.cluster.table.GetMembers() {
		id := m.GetNodeId()
		if _, counts := node[id]; !counts {
			continue
		}
		if high == "" || node[id] > node[high] {
			high = id
		}
		if low == "" || node[id] < node[low] {
			low = id
		}
	}
	return high, low
}

// bestExchange returns the two groups whose exchange results in the lowest maximum load.
func (l *loads) bestExchange(node map[string]float64, high, low string) (give, take *messages.Assignment, top float64) {
	top = math.Inf(1)
	holds := func(a *messages.Assignment, id string) bool {
		return slices.ContainsFunc(a.GetReplicas(), func(r *messages.ReplicaAddress) bool { return r.GetNodeId() == id })
	}
	for _, p := range l.cluster.groups[1:] {
		if p.GetReplicas()[0].GetNodeId() != high || !holds(p, low) {
			continue
		}
		for _, q := range l.cluster.groups[1:] {
			if q.GetReplicas()[0].GetNodeId() != low || !holds(q, high) {
				continue
			}
			shift := l.rate[protocol.GroupOf(p)] - l.rate[protocol.GroupOf(q)]
			if t := max(node[high]-shift, node[low]+shift); t < top {
				give, take, top = p, q, t
			}
		}
	}
	return give, take, top
}

// preferredOn returns an assignment with the replica on the given node first.
func preferredOn(a *messages.Assignment, node, reason string) *messages.Assignment {
	next := &messages.Assignment{Partition: a.GetPartition(), Reason: reason}
	for _, r := range a.GetReplicas() {
		if r.GetNodeId() == node {
			next.Replicas = append([]*messages.ReplicaAddress{r}, next.Replicas...)
		} else {
			next.Replicas = append(next.Replicas, r)
		}
	}
	return next
}
