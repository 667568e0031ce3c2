package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/messages"
)

// lostAlerts reports the partitions that have no replica left.
func lostAlerts(lost []uint64) []api.Alert {
	if len(lost) == 0 {
		return nil
	}
	return []api.Alert{{
		Name: "partitions_lost", FailsCalls: true,
		Message: fmt.Sprintf("no replica is left of %s: calls to their actors fail, and backups lack them", ring.Ranges(lost)),
		Fix:     "restore a complete backup into a new cluster, or let them start empty; see 'ringmaster recover plan'",
	}}
}

// leftoverKinds returns the kinds that this node stores actors of, and that neither it nor a
// linked node serves.
func (n *Node) leftoverKinds(s *node.Status) []string {
	var kinds []string
	for _, r := range s.Replicas {
		kinds = append(kinds, r.GetUnservedKinds()...)
	}
	slices.Sort(kinds)
	return slices.DeleteFunc(slices.Compact(kinds), func(kind string) bool { return len(view{n}.NodesWith(kind)) > 0 })
}

// leftoverAlerts reports actors whose kind was removed from the program.
func leftoverAlerts(kinds []string) []api.Alert {
	var alerts []api.Alert
	for _, kind := range kinds {
		alerts = append(alerts, api.Alert{
			Name:    "kind_not_served",
			Message: fmt.Sprintf("actors of kind %s are stored, but no running node serves the kind", kind),
			Fix:     fmt.Sprintf("run a program that has the kind, or list them with 'ringmaster actors %s' and delete each with 'ringmaster actor delete %[1]s/KEY --yes'", kind),
		})
	}
	return alerts
}

// joinPatience is how long a new node may take to link with the members.
const joinPatience = 10 * time.Second

// refusedAlerts reports the nodes that gossip sees, but that are not members and have no link.
func refusedAlerts(seen []gossip.Member, linked []string, table *messages.Table, now time.Time) []api.Alert {
	var alerts []api.Alert
	for _, m := range seen {
		if table.GetEpoch() == 0 || m.Self || m.State != gossip.Alive || inTable(table, m.NodeID) || ring.IsFormer(table, m.NodeID) || slices.Contains(linked, m.NodeID) {
			continue
		}
		alert := api.Alert{Name: "node_not_admitted"}
		switch needed := ring.LevelNeeded(table); {
		case m.Level < needed:
			alert.Message = fmt.Sprintf("%s (%s) cannot join: its version %s has feature level %d, and the cluster needs %d", m.Name, m.APIAddress, m.Version, m.Level, needed)
			alert.Fix = fmt.Sprintf("start %s with a newer program, or stop it", m.Name)
		case now.Sub(m.Since) > joinPatience:
			alert.Message = fmt.Sprintf("%s (%s) runs but has not joined: members have no link to it", m.Name, m.APIAddress)
			alert.Fix = fmt.Sprintf("see the log of %s, and check that other nodes can reach its --peer-listen port", m.Name)
		default:
			continue
		}
		alerts = append(alerts, alert)
	}
	return alerts
}
