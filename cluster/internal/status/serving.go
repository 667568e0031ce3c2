package status

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

const (
	// settleTime is how long a restarted node may need to find the nodes and masters that are there.
	settleTime = 10 * time.Second
	// askEvery limits how often a node probes the others, and for how long.
	askEvery = 2 * time.Second
)

// servingProbe decides whether a node should get calls.
//
// Orchestrators use one probe to route calls and to decide whether the next node may stop. After an orderly restart, a node must
// therefore become ready once, which halts a rollout during an outage. No rollout waits for a node that has crashed or lost power,
// and none leaves a cluster without any node that passes.
type servingProbe struct {
	// needed is set once no other node was seen to pass.
	needed atomic.Bool
	// nextAsk is in Unix nanoseconds.
	nextAsk atomic.Int64
}

func (r *Reader) serving(s *apitypes.Status) bool {
	if len(s.Unready()) == 0 {
		return true
	}
	if !readyForWorkingPartitions(s) {
		return false
	}
	settled := time.Since(r.cfg.Started) > settleTime
	if r.wasReady() || r.probe.needed.Load() || (settled && r.cfg.Interrupted) {
		return true
	}
	// The others may probe this node in turn, so no probe waits for their answers.
	now := time.Now().UnixNano()
	if next := r.probe.nextAsk.Load(); settled && now >= next && r.probe.nextAsk.CompareAndSwap(next, now+int64(askEvery)) {
		go r.askOthers(slices.Clone(s.Members))
	}
	return false
}

// askOthers notices that all nodes within reach refuse the probe.
func (r *Reader) askOthers(members []apitypes.MemberStatus) {
	ctx, cancel := context.WithTimeout(context.Background(), askEvery)
	defer cancel()
	for i := range members {
		if m := &members[i]; m.Linked && !m.Self {
			refusal, ok := errors.AsType[*nodehttp.Error](r.cfg.Get(ctx, m.APIAddress, "/readyz?serving", nil))
			if !ok || refusal.StatusCode != http.StatusServiceUnavailable {
				return
			}
		}
	}
	r.probe.needed.Store(true)
}

// readyForWorkingPartitions reports whether some partitions work, and only the others keep the node from being ready. It must have
// its replicas of those that work, or a disruption budget would count on them.
func readyForWorkingPartitions(s *apitypes.Status) bool {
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
	return slices.ContainsFunc(working.Partitions, hasActors) && len(working.Unready()) == 0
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
