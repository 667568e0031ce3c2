package ringowner

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/messages"
)

// outageFactor times Limits.ReplaceAfter is how long the members of a zone may be silent together. Their disks have probably
// survived, and a rebuild would copy a third of all data, only to copy it back. The default is an hour.
const outageFactor = 12

// rank orders the members as places for masters, the lowest first.
func (c *clusterState) rank(id string) int { return c.masterZones.Rank(ring.MemberByID(c.table, id)) }

// noteOutages records the zones in which no member reports. A zone with a single member counts only if its
// replicas would have to double up in the other zones. Otherwise its failure is that of any node.
func (c *clusterState) noteOutages() {
	members, reporting := map[string]int{}, map[string]bool{}
	for _, m := range c.table.GetMembers() {
		members[m.GetZone()]++
		reporting[m.GetZone()] = reporting[m.GetZone()] || c.reporting(m.GetNodeId())
	}
	for zone, count := range members {
		if zone != "" && !reporting[zone] && !c.awaitsReports() && (count > 1 || len(members) <= int(c.table.GetReplicationFactor())) {
			c.outages[zone] = c.now
		}
	}
}

// outageGrace returns how long a silent member may still stay away because its zone is or was out. The members of a zone return
// one after the other, so each gets the usual time from the end of the outage.
func (c *clusterState) outageGrace(id string) time.Duration {
	last, was := c.outages[ring.MemberByID(c.table, id).GetZone()]
	if !was || c.reporting(id) {
		return 0
	}
	after := c.cfg.Limits.ReplaceAfter
	silent := c.sinceReport(id)
	ended := time.Duration(c.now - last)
	left := outageFactor*after - silent
	if ended > c.cfg.Limits.Interval {
		left = min(left, after-ended)
	}
	return max(left, 0)
}

// zoneAdvice describes what is wrong with the members' settings of the zones for masters.
func (c *clusterState) zoneAdvice() (all []string) {
	var differing, zones []string
	for _, m := range c.table.GetMembers() {
		zones = append(zones, m.GetZone())
		if !slices.Equal(m.GetMasterZones(), c.masterZones) {
			differing = append(differing, m.GetName())
		}
	}
	slices.Sort(zones)
	slices.Sort(differing)
	if len(differing) > 0 {
		all = append(all, fmt.Sprintf("most nodes have --master-zones %q, which applies; it differs on %s: %s",
			strings.Join(c.masterZones, ","), english.Count(len(differing), "node"), strings.Join(differing, ", ")))
	}
	for _, zone := range c.masterZones {
		if !slices.Contains(zones, zone) {
			all = append(all, fmt.Sprintf("--master-zones names %q, but no node has that --zone; the zones are %q",
				zone, slices.Compact(slices.Clone(zones))))
		}
	}
	return all
}

// addOutages adds to a verdict when the replicas of members in a zone's outage are rebuilt.
func (c *clusterState) addOutages(v *messages.ClusterHealth) {
	for _, m := range v.GetMembers() {
		if grace := c.outageGrace(m.GetNodeId()); grace > 0 {
			m.RebuildInMs = uint64(max(grace, c.cfg.Limits.ReplaceAfter-c.sinceReport(m.GetNodeId())).Milliseconds())
		}
	}
}
