package ringowner

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// planner computes where the groups should be, and which steps lead there. It sends no commands.
type planner struct {
	*env
	cluster *clusterState
	sizes   *sizes
	// goal is nil until the first plan.
	goal *goal
	// splitBlockedSince is since when something has prevented the splits of the goal; 0: nothing does.
	splitBlockedSince int64
	// newcomersSince is since when stable new members have waited for others that are not stable yet; 0: none do.
	newcomersSince int64
	// changedAt is when a group last moved or split; 0: none has under this owner.
	changedAt int64
}

// goal is the final placement of all groups. It is computed once per set of members
// and followed until it is reached. A new plan after every step could move more
// groups than necessary.
type goal struct {
	// basis identifies the inputs of the plan.
	basis string
	// nodes lists the nodes of each partition, the preferred master first.
	nodes [][]string
	// problems are the placement rules that cannot be met with these members.
	problems []string
	// splits are the partitions that must start new groups first.
	splits  []uint64
	reached bool
}

// replicaHolders returns the members that may have replicas. Dead and leaving members may not,
// nor may new members that are not stable yet. Silent members keep what they have.
func (p *planner) replicaHolders() []*messages.Member { return p.eligible(false) }

// eligible returns the members that may have replicas and, if newcomers is set, the new members that soon may.
func (p *planner) eligible(newcomers bool) []*messages.Member {
	var all []*messages.Member
	for _, m := range p.cluster.table.GetMembers() {
		id := m.GetNodeId()
		state := p.cluster.memberState(id)
		if excluded(state) || (state == messages.StandingState_STANDING_STATE_QUARANTINED && p.cluster.replicasOn(id) == 0) {
			continue
		}
		if p.cluster.replicasOn(id) == 0 && p.cluster.stableIn(id) > 0 && !(newcomers && p.cluster.reporting(id)) {
			continue
		}
		all = append(all, m)
	}
	return all
}

// plan returns the goal. It is computed again if its inputs have changed.
func (p *planner) plan() *goal {
	holders := p.replicaHolders()
	var basis strings.Builder
	for _, m := range holders {
		fmt.Fprintf(&basis, "%s %q %d %d;", m.GetNodeId(), m.GetZone(), m.GetWeight(), m.GetLoops())
	}
	fmt.Fprintf(&basis, "%d %d %q", p.cluster.table.GetReplicationFactor(), len(p.cluster.groups), p.cluster.masterZones)
	if p.goal != nil && p.goal.basis == basis.String() && (!p.goal.reached || p.reaches(p.goal)) {
		return p.goal
	}
	result := p.planFor(holders)
	g := &goal{
		basis: basis.String(), problems: result.Problems, splits: ring.Splits(p.cluster.table, holders),
		nodes: make([][]string, len(result.Assignments)),
	}
	for i, a := range result.Assignments {
		g.nodes[i] = nodesOf(a.GetReplicas())
	}
	g.reached = p.reaches(g)
	p.goal = g
	return g
}

// planFor places the groups on members, starting from their current targets.
func (p *planner) planFor(members []*messages.Member) ring.PlanResult {
	return ring.PlanFrom(p.cluster.table, members, protocol.Destination)
}

// reaches reports whether every group is at the goal.
func (p *planner) reaches(g *goal) bool {
	for i, a := range p.cluster.table.GetAssignments() {
		if i >= len(g.nodes) || (!a.GetShared() && !slices.Equal(g.nodes[i], nodesOf(protocol.Destination(a)))) {
			return false
		}
	}
	return true
}

// keep makes the goal follow a change of a group's preferred master, which it would otherwise
// reverse.
func (p *planner) keep(a *messages.Assignment) {
	if p.goal == nil {
		return
	}
	p.goal.reached = false // until the next table, it differs from the table
	for _, part := range ring.Group(p.cluster.table, a.GetPartition()) {
		p.goal.nodes[part.GetPartition()] = nodesOf(a.GetReplicas())
	}
}

// update adapts the planner to the newest table and reports.
func (p *planner) update() {
	holders := p.replicaHolders()
	p.sizes.update(len(holders))
	p.noteNewcomers(holders)
	if slices.ContainsFunc(p.cluster.groups, changing) {
		p.changedAt = p.now
	}
	switch {
	case p.goal == nil || len(p.goal.splits) == 0 || p.cluster.splitObstacle() == "":
		p.splitBlockedSince = 0
	case p.splitBlockedSince == 0:
		p.splitBlockedSince = max(p.now, 1)
	}
}

// noteNewcomers notes whether the nodes of a large cluster are becoming stable one after the other.
func (p *planner) noteNewcomers(holders []*messages.Member) {
	all := len(p.eligible(true))
	isNew := func(m *messages.Member) bool { return isBlank(p.cluster.table, m.GetNodeId()) }
	switch {
	case all < protocol.ManyMembers || all == len(holders) || !slices.ContainsFunc(holders, isNew):
		p.newcomersSince = 0
	case p.newcomersSince == 0:
		p.newcomersSince = max(p.now, 1)
	}
}

// awaitsNewcomers reports whether splits and balancing moves wait for more new members. A plan for each of
// them would split the groups too finely, and move them several times.
func (p *planner) awaitsNewcomers() bool {
	return p.newcomersSince != 0 && p.now-p.newcomersSince < int64(3*p.cfg.Limits.JoinStable)
}

// maySplit reports whether groups may split. An approved plan is applied first, and members that
// are dead or leaving are removed first: others may take their place.
func (p *planner) maySplit() bool {
	return p.cluster.table.GetApproved() == nil &&
		!slices.ContainsFunc(p.cluster.table.GetStandings(), func(s *messages.Standing) bool { return excluded(s.GetState()) })
}

// dueSplits returns the partitions that must start new groups, and why. Splits that balance the
// members come first, because they make the groups smaller too.
func (p *planner) dueSplits() (starts []uint64, reason string) {
	switch {
	case !p.maySplit() || p.awaitsNewcomers():
	case len(p.plan().splits) > 0:
		return p.plan().splits, fmt.Sprintf("%d nodes share the masterships", len(p.replicaHolders()))
	case p.sizes.lasted(1):
		return p.sizes.starts, p.sizes.excess()
	}
	return nil, ""
}

// splitPatience is how long balancing moves wait for a split that something prevents. Then whole
// groups move: a coarse balance is better than none.
const splitPatience = 30 * time.Second

// awaitedSplit describes the split that balancing moves wait for; empty: there is none. Before the split,
// moves would copy partitions that are to stay, or too much at once.
func (p *planner) awaitedSplit() string {
	const first = "the groups of partitions split first"
	switch {
	case slices.ContainsFunc(p.cluster.groups, func(a *messages.Assignment) bool { return a.GetSplitting() && p.cluster.hasMajority(a) }):
		return first
	case !p.maySplit() || slices.ContainsFunc(p.cluster.groups, (*messages.Assignment).GetSplitting):
	case len(p.plan().splits) > 0 && (p.splitBlockedSince == 0 || p.now-p.splitBlockedSince < int64(splitPatience)):
		if obstacle := p.cluster.splitObstacle(); obstacle != "" {
			return first + ", but " + obstacle
		}
		return first
	case p.sizes.delaysMoves():
		return first + ": " + p.sizes.excess()
	}
	return ""
}

// movesLevel is the feature level that moves require: every node must be able to create
// and remove replicas.
const movesLevel = 1

// movesBlocked returns the reason why no balancing moves start; empty: there is none. Single moves
// may still wait; see waitsFor.
func (p *planner) movesBlocked() string {
	if p.cluster.table.GetLevel() < movesLevel {
		return fmt.Sprintf("moves need feature level %[2]d, and the cluster is at level %[1]d; upgrade all nodes",
			p.cluster.table.GetLevel(), movesLevel)
	}
	if p.cluster.table.GetRestoring() != 0 {
		return "a backup is being restored"
	}
	if !p.cluster.majorityReports() {
		return "no majority of members is reporting to the ring owner"
	}
	if p.awaitsNewcomers() {
		return "more new nodes are about to become stable"
	}
	if split := p.awaitedSplit(); split != "" {
		return split
	}
	if p.cfg.Manual && p.cluster.table.GetApproved() == nil {
		return "moves wait for approval: ringmaster rebalance plan"
	}
	return ""
}
