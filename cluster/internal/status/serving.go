package status

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// settleTime is how long a restarted node may need to find the nodes and masters that are there.
const settleTime = 10 * time.Second

// mayServeUnready reports whether the node may get calls without being ready.
//
// Orchestrators use one probe to route calls and to decide whether the next node may stop. After an orderly restart, the node must
// therefore become ready once, which halts a rollout during an outage. No rollout waits for a node that has crashed or lost power.
func (r *Reader) mayServeUnready() bool {
	return r.wasReady() || (r.cfg.Interrupted && time.Since(r.cfg.Started) > settleTime)
}

// serving reports whether a node should get calls: it is ready, or fails to be only because some partitions have no master.
// It must still have its replicas of all partitions that work, or a disruption budget would count on them.
func serving(s *apitypes.Status, mayBeUnready bool) bool {
	if len(s.Unready()) == 0 {
		return true
	}
	linked := map[string]bool{}
	for i := range s.Members {
		linked[s.Members[i].Name] = s.Members[i].Linked
	}
	working := *s
	working.Partitions = slices.DeleteFunc(slices.Clone(s.Partitions), func(p apitypes.PartitionStatus) bool { return !linked[p.Master] })
	ofRing := func(p apitypes.PartitionStatus) bool { return p.ID == 0 }
	// Only the ring owner can count missing replicas. Without its report, the count is unknown or outdated.
	uncounted := s.Health == nil && (s.MissingReplicas > 0 || !slices.ContainsFunc(working.Partitions, ofRing))
	if uncounted || (s.MissingReplicas > 0 && s.MissingReplicas <= masterless(s)) {
		working.Lacks = ""
	}
	hasActors := func(p apitypes.PartitionStatus) bool { return !ofRing(p) }
	return mayBeUnready && slices.ContainsFunc(working.Partitions, hasActors) && len(working.Unready()) == 0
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
