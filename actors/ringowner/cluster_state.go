package ringowner

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// clusterState is what an active owner knows: the newest table, the newest report of each node, and
// which nodes are silent. The owner updates it, and the other parts base their decisions on it.
type clusterState struct {
	detector
	// table is nil until it was read for the first time. groups is ring.Groups(table).
	table  *messages.Table
	groups []*messages.Assignment
	// masterZones are the zones where masters belong, by the table.
	masterZones protocol.MasterZones
	// outages maps each zone that was silent as a whole to the last time at which it was.
	outages map[string]int64
	// held counts the partitions with a current or target replica on each node.
	held map[string]int
	// reports maps each node's ID to its newest report.
	reports         map[string]*report
	replicaShortage replicaShortage
	// assessed is the newest verdict, from the time assessedAt. A new table or a restart of a node discards it.
	assessed   *messages.ClusterHealth
	assessedAt int64
}

func newClusterState(e *env) *clusterState {
	return &clusterState{detector: newDetector(e), reports: map[string]*report{}, outages: map[string]int64{}}
}

// report is a node's newest report, and when it arrived.
type report struct {
	*messages.NodeReport
	at int64
}

// addReport stores a report. It returns false if the node has already reported a newer boot.
func (c *clusterState) addReport(m *messages.NodeReport) bool {
	id := m.GetMember().GetNodeId()
	if r := c.reports[id]; r != nil && m.GetMember().GetBoot() < r.GetMember().GetBoot() {
		return false
	}
	if r := c.reports[id]; r == nil || m.GetMember().GetBoot() > r.GetMember().GetBoot() {
		c.assessed = nil
	}
	c.reports[id] = &report{m, c.now}
	c.recordReport(id, m)
	return true
}

func (c *clusterState) setTable(table *messages.Table) {
	c.table = table
	c.groups = ring.Groups(table)
	c.held, c.assessed = map[string]int{}, nil
	c.masterZones = protocol.MasterZonesOf(table.GetMembers())
	for _, a := range table.GetAssignments() {
		for _, id := range slices.Compact(sorted(nodesOf(slices.Concat(a.GetReplicas(), a.GetTarget())))) {
			c.held[id]++
		}
	}
}

// replicasOn counts the partitions with a current or target replica on a node.
func (c *clusterState) replicasOn(id string) int { return c.held[id] }

// limits returns the limits for the present number of members.
func (c *clusterState) limits() Limits { return c.cfg.Limits.forMembers(len(c.table.GetMembers())) }

func (c *clusterState) name(id string) string { return ring.NameOf(c.table, id) }

// memberState returns the state of a member.
func (c *clusterState) memberState(id string) messages.StandingState {
	return ring.MemberState(c.table, id).GetState()
}

// mayMaster reports whether a member in this state may have masterships.
func mayMaster(state messages.StandingState) bool {
	return state == messages.StandingState_STANDING_STATE_UNSPECIFIED || state == messages.StandingState_STANDING_STATE_QUARANTINED
}

// excluded reports whether a member must not have replicas: it is dead or leaves for good.
func excluded(state messages.StandingState) bool {
	return state == messages.StandingState_STANDING_STATE_DEAD || state == messages.StandingState_STANDING_STATE_LEAVING
}

// awaitsReports reports whether this owner can't know yet which members are silent, because it is new or has just stalled.
func (c *clusterState) awaitsReports() bool {
	isNew := c.now-c.activeSince <= int64(c.cfg.Limits.ReportAge)
	return slices.ContainsFunc(c.table.GetMembers(), func(m *messages.Member) bool {
		id := m.GetNodeId()
		if c.reporting(id) || c.memberState(id) == messages.StandingState_STANDING_STATE_DEAD {
			return false
		}
		return isNew || !c.overdue(id)
	})
}

// majorityReports reports whether more than half of the members report. An owner that
// receives fewer reports makes no decision about silent members: it may be isolated
// itself. Members that a recovery has removed do not count.
func (c *clusterState) majorityReports() bool {
	reporting, silent := 0, 0
	for _, m := range c.table.GetMembers() {
		switch id := m.GetNodeId(); {
		case c.reporting(id):
			reporting++
		case !ring.IsFormer(c.table, id):
			silent++
		}
	}
	return reporting > silent
}

func (c *clusterState) allReport() bool {
	return !slices.ContainsFunc(c.table.GetMembers(), func(m *messages.Member) bool { return !c.reporting(m.GetNodeId()) })
}

// unsteady returns why the members are not steady; it is empty if each member reports, has the newest table
// and is not shutting down, and no replica failed. Members that are dead or away do not matter, nor do silent
// members without replicas, or members that are drained or leaving.
func (c *clusterState) unsteady() string {
	for _, m := range c.table.GetMembers() {
		id := m.GetNodeId()
		state := c.memberState(id)
		if c.away(id) || state == messages.StandingState_STANDING_STATE_DEAD || (!c.reporting(id) && c.replicasOn(id) == 0) {
			continue
		}
		switch r := c.reports[id]; {
		case r == nil || c.now-r.at > int64(c.cfg.Limits.ReportAge):
			return m.GetName() + " is not reporting"
		case r.GetEpoch() != c.table.GetEpoch():
			return m.GetName() + " does not have the newest table"
		case r.GetDraining() && mayMaster(state):
			return m.GetName() + " is shutting down"
		case slices.ContainsFunc(r.GetReplicas(), func(r *messages.ReplicaReport) bool { return r.GetFailure() != "" }):
			return "a replica on " + m.GetName() + " has failed"
		}
	}
	return ""
}

// silentAmong returns the nodes that do not report.
func (c *clusterState) silentAmong(nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), c.reporting)
}

// hasMajority reports whether most nodes with a replica of a group report.
func (c *clusterState) hasMajority(a *messages.Assignment) bool {
	return 2*len(c.silentAmong(nodesOf(a.GetReplicas()))) < len(a.GetReplicas())
}

// stableIn is how long a member has to keep reporting before it receives replicas.
func (c *clusterState) stableIn(id string) time.Duration { return c.untilStable(id, c.lacksReplicas()) }

// mayReceive reports whether a node may receive a replica now.
func (c *clusterState) mayReceive(id string) bool {
	return c.reporting(id) && c.stableIn(id) == 0 && c.memberState(id) != messages.StandingState_STANDING_STATE_QUARANTINED &&
		!excluded(c.memberState(id))
}

// replicaShortage caches for one table whether partitions lack replicas.
type replicaShortage struct {
	table *messages.Table
	any   bool
}

// lacksReplicas reports whether a partition has too few replicas on nodes that stay. Then
// new members receive replicas earlier.
func (c *clusterState) lacksReplicas() bool {
	if c.replicaShortage.table == c.table {
		return c.replicaShortage.any
	}
	c.replicaShortage = replicaShortage{table: c.table}
	gone := map[string]bool{}
	for _, s := range c.table.GetStandings() {
		gone[s.GetNodeId()] = excluded(s.GetState())
	}
	for _, a := range c.table.GetAssignments() {
		stay := 0
		for _, r := range protocol.Destination(a) {
			if !gone[r.GetNodeId()] {
				stay++
			}
		}
		if stay < int(c.table.GetReplicationFactor()) {
			c.replicaShortage.any = true
			break
		}
	}
	return c.replicaShortage.any
}

// failureOf returns why a replica failed permanently; empty: it did not.
func (c *clusterState) failureOf(a *messages.Assignment, r *messages.ReplicaAddress) string {
	if !c.reporting(r.GetNodeId()) {
		return ""
	}
	for _, rep := range c.reports[r.GetNodeId()].GetReplicas() {
		if protocol.GroupOf(rep) == protocol.GroupOf(a) && rep.GetReplicaId() == r.GetReplicaId() {
			return rep.GetFailure()
		}
	}
	return ""
}

// master is a replica that reports to be the master.
type master struct {
	node string
	*messages.ReplicaReport
}

// has reports whether a group consists of exactly these voters.
func (m master) has(voters []*messages.ReplicaAddress) bool {
	if len(m.GetOutgoing()) > 0 || len(m.GetLearners()) > 0 {
		return false
	}
	var want []uint64
	for _, r := range voters {
		want = append(want, r.GetReplicaId())
	}
	slices.Sort(want)
	return slices.Equal(want, slices.Sorted(slices.Values(m.GetVoters())))
}

// masters returns each group's master by the reports. If several replicas claim the mastership, the newest term wins.
func (c *clusterState) masters() map[protocol.GroupID]master {
	found := map[protocol.GroupID]master{}
	for _, m := range c.table.GetMembers() {
		report := c.reports[m.GetNodeId()]
		if report == nil {
			continue
		}
		for _, r := range report.GetReplicas() {
			claims := r.GetMaster() != 0 && r.GetMaster() == r.GetReplicaId()
			if claims && r.GetTerm() >= found[protocol.GroupOf(r)].GetTerm() {
				found[protocol.GroupOf(r)] = master{m.GetNodeId(), r}
			}
		}
	}
	return found
}
