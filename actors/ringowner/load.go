package ringowner

import (
	"cmp"
	"fmt"
	"maps"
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
	g := protocol.GroupOf(r)
	c := count{r.GetTerm(), r.GetTurns() + r.GetReads(), l.now}
	before, known := l.seen[g]
	l.seen[g] = c
	// Counters start again with each mastership, so only two reports of one term give a rate.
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

// exchange moves the mastership of give to another of its replicas, and that of take in the other direction. take
// is nil if the two nodes have no such group, which is usual in a large cluster.
type exchange struct {
	give, take *messages.Assignment
	to         string
	// top is the higher load of the two nodes afterwards.
	top float64
}

// exchangeMasters lets the busiest nodes exchange masterships with the other nodes of their groups, if that
// reduces their load considerably. Each node takes part in one exchange at most.
func (l *loads) exchangeMasters() *command {
	// While members or groups change, the measured loads say little about the loads afterwards.
	if l.cfg.Manual || l.planner.movesBlocked() != "" || l.cluster.unsteady() != "" ||
		l.now-l.exchanged < int64(l.cfg.Limits.LoadInterval) || slices.ContainsFunc(l.cluster.groups, changing) {
		return nil
	}
	load := l.ofNodes()
	request := &messages.MoveRequest{Epoch: l.cluster.table.GetEpoch(), NextReplicaId: l.cluster.table.GetNextReplicaId()}
	busiestFirst := func(a, b string) int { return cmp.Or(cmp.Compare(load[b], load[a]), cmp.Compare(a, b)) }
	for _, high := range slices.SortedFunc(maps.Keys(load), busiestFirst) {
		if load[high] < busyMin || len(request.GetAssignments()) >= l.cluster.limits().TransfersMax {
			continue
		}
		e := l.bestExchange(load, high)
		if e.top > (1-gainMin)*load[high] {
			continue
		}
		reason := fmt.Sprintf("%s has %.0f turns and queries per second, %s %.0f",
			l.cluster.name(high), load[high], l.cluster.name(e.to), load[e.to])
		request.Assignments = append(request.Assignments, preferredOn(e.give, e.to, reason))
		if e.take != nil {
			request.Assignments = append(request.Assignments, preferredOn(e.take, high, reason))
		}
		delete(load, high)
		delete(load, e.to)
	}
	if len(request.GetAssignments()) == 0 {
		return nil
	}
	return newCommand(Move.Name(), request, func() {
		l.exchanged = l.now
		for _, a := range request.GetAssignments() {
			l.observe(Event{Kind: MasterChosen, Partition: a.GetPartition(), Node: a.GetReplicas()[0].GetNodeId(), Detail: a.GetReason()})
			l.planner.keep(a)
		}
	})
}

// ofNodes returns the load of each member that may have masterships and reports.
func (l *loads) ofNodes() map[string]float64 {
	load := map[string]float64{}
	for _, m := range l.cluster.table.GetMembers() {
		if l.cluster.memberState(m.GetNodeId()) == messages.StandingState_STANDING_STATE_UNSPECIFIED && l.cluster.reporting(m.GetNodeId()) {
			load[m.GetNodeId()] = 0
		}
	}
	masters := l.cluster.masters()
	for _, a := range l.cluster.groups {
		id := a.GetReplicas()[0].GetNodeId()
		if !l.cluster.reporting(id) {
			id = masters[protocol.GroupOf(a)].node
		}
		if _, counts := load[id]; counts {
			load[id] += l.rate[protocol.GroupOf(a)]
		}
	}
	return load
}

// bestExchange returns the exchange between a node and one of the others in load that results in the lowest maximum load.
func (l *loads) bestExchange(load map[string]float64, high string) exchange {
	best := exchange{top: math.Inf(1)}
	for _, give := range l.preferredAt(high) {
		for _, to := range nodesOf(give.GetReplicas())[1:] {
			if _, free := load[to]; !free || l.cluster.rank(to) != l.cluster.rank(high) {
				continue
			}
			takes := slices.DeleteFunc(l.preferredAt(to), func(a *messages.Assignment) bool {
				return !slices.Contains(nodesOf(a.GetReplicas()), high)
			})
			if len(takes) == 0 {
				takes = append(takes, nil)
			}
			for _, take := range takes {
				shift := l.rate[protocol.GroupOf(give)]
				if take != nil {
					shift -= l.rate[protocol.GroupOf(take)]
				}
				if top := max(load[high]-shift, load[to]+shift); top < best.top {
					best = exchange{give, take, to, top}
				}
			}
		}
	}
	return best
}

// preferredAt returns the groups whose preferred master is on a node, without the system partition.
func (l *loads) preferredAt(node string) []*messages.Assignment {
	return slices.DeleteFunc(slices.Clone(l.cluster.groups[1:]), func(a *messages.Assignment) bool {
		return a.GetReplicas()[0].GetNodeId() != node
	})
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
