package ringowner

import (
	"fmt"
	"math"

	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// loads has the recent rate of turns and queries per second of each group.
type loads struct {
	rate map[group.ID]float64
	seen map[group.ID]count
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
func (l *loads) update(r *messages.ReplicaReport, now int64) {
	if r.GetMaster() == 0 || r.GetMaster() != r.GetReplicaId() {
		return
	}
	g, c := group.Of(r), count{r.GetTerm(), r.GetTurns() + r.GetReads(), now}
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
func (o *owner) exchangeMasters(request *messages.MoveRequest) bool {
	if o.cfg.Manual || o.movesBlocked() != "" || !o.canReconfigure() || o.now-o.loads.exchanged < int64(o.cfg.Limits.LoadInterval) {
		return false
	}
	node := map[string]float64{}
	for _, m := range o.table.GetMembers() {
		if o.memberState(m.GetNodeId()) == messages.StandingState_STANDING_STATE_UNSPECIFIED {
			node[m.GetNodeId()] = 0
		}
	}
	for _, a := range o.groups {
		if len(a.GetTarget()) > 0 {
			return false
		}
		if _, counts := node[a.GetReplicas()[0].GetNodeId()]; counts {
			node[a.GetReplicas()[0].GetNodeId()] += o.loads.rate[group.Of(a)]
		}
	}
	high, low := o.extremes(node)
	if high == low || node[high] < busyMin {
		return false
	}
	give, take, top := o.bestExchange(node, high, low)
	if give == nil || top > (1-gainMin)*node[high] {
		return false
	}
	reason := fmt.Sprintf("%s has %.0f turns and queries per second, %s %.0f", o.name(high), node[high], o.name(low), node[low])
	request.Assignments = []*messages.Assignment{preferredOn(give, low, reason), preferredOn(take, high, reason)}
	return o.command(Move.Name(), request, func() {
		o.loads.exchanged = o.now
		for _, a := range request.GetAssignments() {
			o.observe(Event{Kind: MasterChosen, Partition: a.GetPartition(), Node: a.GetReplicas()[0].GetNodeId(), Detail: reason})
		}
		if o.goal != nil { // the goal has to follow, or it would reverse the exchange
			for _, a := range request.GetAssignments() {
				for _, p := range ring.Group(o.table, a.GetPartition()) {
					o.goal.nodes[p.GetPartition()] = nodesOf(a.GetReplicas())
				}
			}
		}
	})
}

// extremes returns the busiest and the least busy node.
func (o *owner) extremes(node map[string]float64) (high, low string) {
	for _, m := range o.table.GetMembers() {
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
func (o *owner) bestExchange(node map[string]float64, high, low string) (give, take *messages.Assignment, top float64) {
	top = math.Inf(1)
	holds := func(a *messages.Assignment, id string) bool {
		for _, r := range a.GetReplicas() {
			if r.GetNodeId() == id {
				return true
			}
		}
		return false
	}
	for _, p := range o.groups[1:] {
		if p.GetReplicas()[0].GetNodeId() != high || !holds(p, low) {
			continue
		}
		for _, q := range o.groups[1:] {
			if q.GetReplicas()[0].GetNodeId() != low || !holds(q, high) {
				continue
			}
			shift := o.loads.rate[group.Of(p)] - o.loads.rate[group.Of(q)]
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
