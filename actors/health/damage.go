package health

import (
	"slices"

	"github.com/ringmaster/ringmaster/messages"
)

// countDamage lowers the failure tolerance of a partition by the current replicas with known damage. Such a replica
// still votes, so it does not count as missing, but it may lack the only other copy of a row.
func (as *assessment) countDamage(p *messages.PartitionHealth, a *messages.Assignment, master *messages.ReplicaReport) {
	for _, r := range a.GetReplicas() {
		_, damaged := slices.BinarySearch(as.Reports[r.GetNodeId()].GetDamage().GetGroups(), master.GetPartition())
		if damaged && p.GetCanLose() > 0 && !slices.Contains(p.GetLacking(), r.GetNodeId()) {
			p.CanLose--
		}
	}
}
