package operator

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// damageOf returns the damage of a member: as it has reported itself, or else as the ring owner knows it.
func (c *ClusterStatus) damageOf(nodeID string, views map[string]*apitypes.Status) *apitypes.Damage {
	if v := views[nodeID]; v != nil {
		return v.Damage
	}
	if h := c.healthOf(nodeID); h != nil {
		return h.Damage
	}
	return nil
}

// damageAlerts returns an alert for each member with damaged data.
func (c *ClusterStatus) damageAlerts(views map[string]*apitypes.Status) (alerts []apitypes.Alert) {
	for i := range c.Members {
		if d := c.damageOf(c.Members[i].NodeID, views); d != nil {
			alerts = append(alerts, damageAlert(c.Members[i].Name, d))
		}
	}
	return alerts
}

// damageAlert describes the damage of a node. Each fix must be safe to follow on all nodes at once.
func damageAlert(node string, d *apitypes.Damage) apitypes.Alert {
	state, fix := "it is being repaired from other replicas", "wait for the repair, and keep all data directories; test the disk of "+node
	switch {
	case d.Lost > 0:
		state = fmt.Sprintf("no replica has a good copy of %d", d.Lost)
		fix = "restore each damaged actor ('ringmaster actor restore') or delete it ('ringmaster actor delete'), " +
			"and keep all data directories; " +
			"for other data see 'ringmaster explain RM-0108'"
	case d.Unrepaired > 0:
		state = fmt.Sprintf("no other replica has supplied %d yet", d.Unrepaired)
		fix = "start all nodes with their data directories and the same release, so that they can repair each other; " +
			"if a node is gone for good, restore or delete the damaged actors"
	case d.NodeRecords:
		state, fix = "the node must be replaced",
			"keep its data directory, and replace one node at a time; see 'ringmaster explain RM-0108'"
	}
	examples := strings.Join(d.Examples, ", ")
	if d.Count > len(d.Examples) {
		examples += ", ..."
	}
	return apitypes.Alert{
		Name: "damaged_data", Degrades: true, FailsCalls: d.Lost > 0, Fix: fix,
		Message: fmt.Sprintf("%s has damaged data in %s (%s): %s", node, english.Count(d.Count, "place"), examples, state),
	}
}

// countDamage lowers the failure tolerance by the replicas with damage, which the ring owner may not know yet.
func (c *ClusterStatus) countDamage(views map[string]*apitypes.Status) {
	damaged := map[uint64][]string{}
	for i := range c.Members {
		if d := c.damageOf(c.Members[i].NodeID, views); d != nil {
			for _, g := range d.Groups {
				damaged[g] = append(damaged[g], c.Members[i].Name)
			}
		}
	}
	for i := range c.Partitions {
		p := &c.Partitions[i]
		if len(damaged[p.ID]) == 0 {
			continue
		}
		sound := p.live()
		for _, r := range p.Replicas {
			if r.Up && !r.Arriving && slices.Contains(damaged[p.ID], r.Node) {
				sound--
			}
		}
		c.CanLose = min(c.CanLose, max(sound-len(p.Voters)/2-1, 0))
	}
	c.FailureTolerance = c.toleranceText()
}
