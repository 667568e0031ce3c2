package status

import (
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// serving reports whether a node should get calls: it is ready, or fails to be only because some partitions have no master.
//
// Orchestrators use the same probe to decide whether the next node may stop. So the node must have been ready since its start, which
// halts a rollout during an outage, and it must have its replicas of all partitions that work.
func serving(s *apitypes.Status, wasReady bool) bool {
	if len(s.Unready()) == 0 {
		return true
	}
	linked := map[string]bool{}
	for i := range s.Members {
		linked[s.Members[i].Name] = s.Members[i].Linked
	}
	working := *s
	working.Partitions = slices.DeleteFunc(slices.Clone(s.Partitions), func(p apitypes.PartitionStatus) bool { return !linked[p.Master] })
	if s.MissingReplicas > 0 && (s.Health == nil || s.MissingReplicas <= masterless(s)) {
		working.Lacks = "" // without a ring owner, the count is outdated
	}
	hasActors := func(p apitypes.PartitionStatus) bool { return p.ID != 0 }
	return wasReady && slices.ContainsFunc(working.Partitions, hasActors) && len(working.Unready()) == 0
}

// masterless counts the node's replicas that the ring owner takes for missing because no master reports them.
func masterless(s *apitypes.Status) (count int) {
	for _, p := range s.Health.Partitions {
		if p.Master == "" && p.ID < uint64(len(s.Partitions)) && slices.Contains(s.Partitions[p.ID].Replicas, s.Name) {
			count++
		}
	}
	return count
}
