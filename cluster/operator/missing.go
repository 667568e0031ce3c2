package operator

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Missing is a number of partitions that lack replicas for the same reason.
type Missing struct {
	Partitions int `json:"partitions"`
	// Has is the number of replicas that each partition has at least, Wants the number
	// that it should have.
	Has   int `json:"has"`
	Wants int `json:"wants"`
	// Nodes lists the nodes whose replicas are missing.
	Nodes []string `json:"nodes"`
	// System is set for the system partition, which holds the ring's table.
	System bool `json:"system,omitempty"`
	// Why is the reason and Then what happens next, both human-readable.
	Why  string `json:"why"`
	Then string `json:"then"`
}

// String describes the partitions and the reason.
func (m *Missing) String() string {
	which := fmt.Sprintf("%d partitions have", m.Partitions)
	switch {
	case m.System:
		which = "the system partition has"
	case m.Partitions == 1:
		which = "1 partition has"
	}
	return fmt.Sprintf("%s %d of %d replicas: %s", which, m.Has, m.Wants, m.Why)
}

// findMissing groups the partitions that have fewer than want live replicas.
func (c *ClusterStatus) findMissing(want int) []Missing {
	groups := map[string]*Missing{}
	for i := range c.Partitions {
		p := &c.Partitions[i]
		live := p.live()
		// The system partition is listed only if no other one lacks replicas.
		if live >= want || (p.ID == 0 && c.FullyReplicated < c.PartitionCount) {
			continue
		}
		var nodes []string
		failure := ""
		for _, r := range p.Replicas {
			if !r.Up && !r.Arriving {
				nodes = append(nodes, r.Node)
				failure = cmp.Or(failure, r.Failure)
			}
		}
		slices.Sort(nodes)
		obstacle := c.rebuildObstacle(p)
		key := strings.Join(nodes, " ") + failure + obstacle
		g := groups[key]
		if g == nil {
			g = &Missing{Has: live, Wants: want, Nodes: nodes, System: p.ID == 0}
			g.Why, g.Then = c.whyMissing(nodes, failure)
			if g.Then != "" {
				g.Then = cmp.Or(obstacle, g.Then)
			}
			groups[key] = g
		}
		g.Has = min(g.Has, live)
		g.Partitions++
	}
	out := []Missing{}
	for _, g := range groups {
		out = append(out, *g)
	}
	slices.SortStableFunc(out, func(a, b Missing) int {
		return cmp.Or(cmp.Compare(b.Partitions, a.Partitions), slices.Compare(a.Nodes, b.Nodes), cmp.Compare(a.Why, b.Why))
	})
	return out
}

// rebuildObstacle returns why the cluster can replace none of a partition's replicas, or "".
func (c *ClusterStatus) rebuildObstacle(p *Partition) string {
	switch {
	case p.State == StateNoMajority:
		return "no rebuild without a majority of the replicas"
	case c.Partitions[0].State == StateNoMajority:
		return "no rebuild while the system partition has no majority"
	case 2*c.NodesUp <= c.Nodes:
		return "no rebuild until most nodes are up"
	}
	return ""
}

// whyMissing returns why replicas on nodes are missing, and what happens next.
func (c *ClusterStatus) whyMissing(nodes []string, failure string) (why, then string) {
	if len(nodes) == 0 {
		return "replicas are still being built", ""
	}
	if failure != "" {
		return strings.Join(nodes, ", ") + ": " + failure, "the ring owner places them on other nodes"
	}
	var parts, thens []string
	for _, name := range nodes {
		at := slices.IndexFunc(c.Members, func(m apitypes.MemberStatus) bool { return m.Name == name })
		if at < 0 {
			parts = append(parts, name+" is no longer a member")
			continue
		}
		why, then := c.whyDown(&c.Members[at])
		parts = append(parts, why)
		if then != "" && !slices.Contains(thens, then) {
			thens = append(thens, then)
		}
	}
	return strings.Join(parts, ", "), strings.Join(thens, "; ")
}

// whyDown returns why a member's replicas are missing, and what happens to them next.
func (c *ClusterStatus) whyDown(m *apitypes.MemberStatus) (why, then string) {
	ago := func(t time.Time) string { return apitypes.FormatDuration(time.Since(t)) }
	h := c.healthOf(m.NodeID)
	rebuilding := "its replicas are being rebuilt on other nodes"
	if c.NodesUp < c.ReplicationFactor {
		rebuilding = "no spare node: add a node"
	}
	switch {
	case h != nil && h.Replaced:
		return m.Name + " lost its disk", rebuilding
	case c.replaced(m):
		return m.Name + " runs as a new node, without its data", ""
	case m.Standing == apitypes.StandingDead:
		return m.Name + " was declared dead " + ago(m.StandingSince) + " ago", rebuilding
	case m.State == "alive":
		return m.Name + " is catching up", ""
	case m.State == "unreachable":
		return "other nodes cannot reach " + m.Name, ""
	}
	why = m.Name + " is down"
	if !m.Since.IsZero() {
		why = m.Name + " has been down for " + ago(m.Since)
	}
	switch {
	case c.ReplaceAfterMillis <= 0:
		return why, ""
	case c.NodesUp < c.ReplicationFactor:
		return why, "no spare node: restart it or add a node"
	case h != nil && h.RebuildInMillis > 0:
		left := time.Duration(h.RebuildInMillis) * time.Millisecond
		return why, "its whole zone failed, so the rebuild on other nodes starts in " + left.Round(time.Minute/6).String()
	case m.Since.IsZero():
		return why, ""
	}
	left := time.Duration(c.ReplaceAfterMillis)*time.Millisecond - time.Since(m.Since)
	if left <= 0 {
		return why, "rebuild on other nodes starts soon"
	}
	return why, "rebuild on other nodes starts in " + left.Round(time.Second).String()
}
