package operator

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// stateVerbs describe the states of members whose names don't fit after "is".
var stateVerbs = map[string]string{"left": "is stopped", "failed": "has failed"}

// setVerdict counts partitions and sets the verdict.
func (c *ClusterStatus) setVerdict(first *apitypes.Status) {
	if c.Epoch == 0 {
		c.Word, c.CanLose = apitypes.Forming, -1
		c.Reasons = append(c.Reasons, first.Reasons...)
		c.FailureTolerance = c.toleranceText()
		return
	}
	lost, short := c.count()
	c.Missing = c.findMissing(min(c.ReplicationFactor, c.Nodes))
	c.Hot = c.findHot()
	c.CanLose = max(c.tolerance(), -1)
	c.FailureTolerance = c.toleranceText()
	c.Zones = c.zoneTolerance()
	cuts := c.Cuts()
	switch {
	case lost > 0:
		c.Word = apitypes.Unavailable
		if c.WithMaster > 0 {
			c.Word = apitypes.Degraded
		}
		reason := "the system partition has no master: members and the placement of replicas cannot change"
		if without := c.PartitionCount - c.WithMaster; without > 0 {
			reason = fmt.Sprintf("%d of %d partitions have no master: calls to their actors fail", without, c.PartitionCount)
		}
		c.Reasons = append(c.Reasons, reason)
	case c.NodesUp < c.Nodes || short || len(cuts) > 0:
		c.Word = apitypes.Degraded
	default:
		c.Word = apitypes.Healthy
	}
	for _, m := range c.Members {
		if m.State != "alive" {
			c.Reasons = append(c.Reasons, fmt.Sprintf("%s (%s) %s", m.Name, m.APIAddress, cmp.Or(stateVerbs[m.State], "is "+m.State)))
		}
	}
	for i := range c.Missing {
		c.Reasons = append(c.Reasons, c.Missing[i].String())
	}
	c.Reasons = append(c.Reasons, cuts...)
	if first.Draining {
		c.Reasons = append(c.Reasons, first.Name+" is draining")
	}
	c.Fixes = append(c.Fixes, c.fixes()...)
}

// count counts the partitions with a master and those with all replicas. It returns how
// many partitions have no master, and whether any lacks replicas; both include the system
// partition.
func (c *ClusterStatus) count() (lost int, short bool) {
	c.CanLose = len(c.Members)
	want := min(c.ReplicationFactor, c.Nodes)
	for i := range c.Partitions {
		p := &c.Partitions[i]
		live := p.live()
		c.CanLose = min(c.CanLose, live-len(p.Voters)/2-1)
		if p.Master == "" {
			lost++
		}
		short = short || live < want
		if p.ID == 0 {
			continue
		}
		if p.Master != "" {
			c.WithMaster++
		}
		if live >= want {
			c.FullyReplicated++
		}
		if len(p.Target) > 0 {
			c.MovesUnderWay++
		}
	}
	return lost, short
}

// tolerance is how many nodes can be lost, according to both the nodes that answered and the ring owner. No
// loss counts as tolerable until the ring owner has checked the partitions.
func (c *ClusterStatus) tolerance() int {
	if c.health == nil {
		c.unverified = c.CanLose > 0
		return min(c.CanLose, 0)
	}
	return min(c.CanLose, c.health.CanLose)
}

func (c *ClusterStatus) toleranceText() string {
	switch {
	case c.unverified:
		return "unknown until the ring owner has checked the partitions"
	case c.CanLose <= 0:
		return "none"
	case c.CanLose == 1:
		return "any 1 node"
	}
	return fmt.Sprintf("any %d nodes", c.CanLose)
}

// newestHealth is the newest report of the ring owner that a node has; nil: no node has such a report.
func newestHealth(views map[string]*apitypes.Status) *apitypes.HealthStatus {
	var newest *apitypes.HealthStatus
	for _, id := range slices.Sorted(maps.Keys(views)) {
		if h := views[id].Health; h != nil && (newest == nil || h.Epoch > newest.Epoch) {
			newest = h
		}
	}
	return newest
}

// healthOf is what the ring owner reports about a member; nil: nothing.
func (c *ClusterStatus) healthOf(nodeID string) *apitypes.MemberHealth {
	if c.health == nil {
		return nil
	}
	at := slices.IndexFunc(c.health.Members, func(m apitypes.MemberHealth) bool { return m.NodeID == nodeID })
	if at < 0 {
		return nil
	}
	return &c.health.Members[at]
}

// memberState returns whether a member is up, and its state, corrected where gossip is
// wrong: gossip and the links between nodes fail independently. A node that answers an
// operator is of no use to the cluster while the other nodes cannot reach it.
func (c *ClusterStatus) memberState(m *apitypes.MemberStatus, views map[string]*apitypes.Status) (state string, up bool) {
	h := c.healthOf(m.NodeID)
	answered := views[m.NodeID] != nil
	runs := answered || m.State == "alive"
	switch {
	case c.replaced(m):
		return "failed", false // another node has its name and address
	case c.isolated(h):
		return "unreachable", false
	case h != nil && !h.Silent:
		return "alive", true
	case h != nil && runs && !linked(m, views):
		return "unreachable", false
	case answered || (m.State == "alive" && m.Linked):
		return m.State, true
	case m.State == "alive":
		return "unreachable", false
	}
	return m.State, false
}

// isolated reports whether most other members have no link to a member that reports: one
// direction may still work.
func (c *ClusterStatus) isolated(h *apitypes.MemberHealth) bool {
	return h != nil && 2*len(h.Unreachable) > len(c.health.Members)-1
}

// linked reports whether another node has a link to a member. If no other node answered,
// the member's own report counts.
func linked(m *apitypes.MemberStatus, views map[string]*apitypes.Status) bool {
	others := 0
	for _, v := range views {
		if v.NodeID == m.NodeID {
			continue
		}
		others++
		if slices.ContainsFunc(v.Members, func(o apitypes.MemberStatus) bool { return o.NodeID == m.NodeID && o.Linked }) {
			return true
		}
	}
	return others == 0 && m.Linked
}

// applyHealth lets the ring owner's report overrule what nodes report about their own
// replicas: a replica counts if its master confirms it.
func (c *ClusterStatus) applyHealth() {
	if c.health == nil {
		return
	}
	for _, h := range c.health.Partitions {
		if h.ID >= uint64(len(c.Partitions)) || c.Partitions[h.ID].ID != h.ID {
			continue
		}
		p := &c.Partitions[h.ID]
		for i := range p.Replicas {
			if r := &p.Replicas[i]; !r.Arriving && slices.Contains(h.Lacking, r.Node) {
				r.Up = false
			}
		}
		if h.Master == p.Master && h.Master != "" &&
			!slices.ContainsFunc(p.Replicas, func(r Replica) bool { return r.Role == apitypes.RoleMaster }) {
			p.Blocked = h.Blocked // its master did not answer itself
		}
		p.setState()
	}
}

// Cuts describes the members that have no link to each other, each pair once.
func (c *ClusterStatus) Cuts() []string {
	if c.health == nil {
		return nil
	}
	isolated := map[string]bool{}
	for i := range c.health.Members {
		isolated[c.health.Members[i].Name] = c.isolated(&c.health.Members[i])
	}
	var lines []string
	for _, m := range c.health.Members {
		if isolated[m.Name] {
			continue // its state says so
		}
		others := slices.DeleteFunc(slices.Clone(m.Unreachable), func(other string) bool {
			return cmp.Compare(other, m.Name) < 0 || isolated[other]
		})
		if len(others) > 0 {
			lines = append(lines, fmt.Sprintf("%s and %s cannot reach each other", m.Name, strings.Join(others, ", ")))
		}
	}
	return lines
}

// unserved names the nodes that lack kinds of actors that other nodes serve. Calls fail if
// such a node receives them or masters the actor's partition.
func unserved(views map[string]*apitypes.Status) []string {
	served := map[string]bool{}
	for _, v := range views {
		for _, kind := range v.Kinds {
			served[kind] = true
		}
	}
	var lines []string
	for _, kind := range slices.Sorted(maps.Keys(served)) {
		if without := nodesWithout(kind, views); len(without) > 0 {
			lines = append(lines, fmt.Sprintf("kind %s is missing on %s: calls to it may fail until all nodes run the same program",
				kind, strings.Join(without, ", ")))
		}
	}
	return lines
}

// fixes is what an operator can do about members that are missing.
func (c *ClusterStatus) fixes() []string {
	if slices.ContainsFunc(c.Alerts, func(a apitypes.Alert) bool { return a.Name == apitypes.AlertTwoHistories }) {
		return nil // a restart would fail, and a recovery would make the choice that the alert explains
	}
	var gone, cut, lines []string
	for i := range c.Members {
		m := &c.Members[i]
		switch {
		case m.State == "alive", c.replaced(m):
		case m.State == "unreachable":
			cut = append(cut, m.Name)
		default:
			gone = append(gone, m.Name)
		}
	}
	switch len(gone) {
	case 0:
	case 1:
		lines = append(lines, fmt.Sprintf("restart %s with its data directory", gone[0]))
	default:
		lines = append(lines, fmt.Sprintf("restart %s with their data directories", english.List(gone, len(gone))))
	}
	switch len(cut) {
	case 0:
	case 1:
		lines = append(lines, fmt.Sprintf("check that %s is running and that other nodes can reach its --peer-listen port", cut[0]))
	default:
		lines = append(lines, fmt.Sprintf("check that %s are running and that other nodes can reach their --peer-listen ports",
			english.List(cut, len(cut))))
	}
	switch {
	case c.NodesUp == c.Nodes || !slices.ContainsFunc(c.Partitions, func(p Partition) bool { return p.State == StateNoMajority }):
	case len(gone)+len(cut) == 0:
		lines = append(lines, "the missing replicas can't return, because their nodes have lost their data or set it aside: "+
			"keep all data directories, and run 'ringmaster recover plan' to continue with the others, "+
			"or restore a backup into a new cluster")
	default:
		lines = append(lines, "if the missing nodes have lost their disks or stop with "+apitypes.ErrorIDCorruptData+
			", keep all data directories, and see 'ringmaster recover plan' or restore a backup into a new cluster")
	}
	return lines
}

// nodesWithout returns the sorted names of the nodes that do not serve a kind.
func nodesWithout(kind string, views map[string]*apitypes.Status) []string {
	var without []string
	for _, v := range views {
		if len(v.Kinds) > 0 && !slices.Contains(v.Kinds, kind) { // older programs do not report kinds
			without = append(without, v.Name)
		}
	}
	slices.Sort(without)
	return without
}
