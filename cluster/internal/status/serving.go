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
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// settleTime is how long a restarted node may need to find the nodes and masters that are there.
	settleTime = 10 * time.Second
	// askEvery limits how often a node probes the others, and for how long.
	askEvery = 2 * time.Second
	// answersWait is how long a probe waits for the members to which the node has no link, and asksMax how many it asks at a time.
	answersWait = 400 * time.Millisecond
	asksMax     = 16
)

// servingProbe decides whether a node should get calls.
//
// Orchestrators use one probe to route calls and to decide whether the next node may stop. After an orderly restart, a node must
// therefore become ready once, which halts a rollout during an outage. No rollout waits for a node that has crashed or lost power,
// and none leaves a cluster without any node that passes.
//
// A node that reaches no master still answers stale reads and status. It keeps its calls, unless it is only cut off from nodes that work.
type servingProbe struct {
	// needed is set once no other node was seen to pass.
	needed atomic.Bool
	// worksElsewhere is set if a member without a link was last seen to have working partitions.
	worksElsewhere atomic.Bool
	// nextAsk is in Unix nanoseconds.
	nextAsk atomic.Int64
}

// mayAsk reports whether it is this probe's turn to ask other nodes.
func (p *servingProbe) mayAsk() bool {
	now := time.Now().UnixNano()
	next := p.nextAsk.Load()
	return now >= next && p.nextAsk.CompareAndSwap(next, now+int64(askEvery))
}

func (r *Reader) serving(s *apitypes.Status) bool {
	if len(s.Unready()) == 0 {
		return true
	}
	if !readyForWorkingPartitions(s) {
		// A node that was never ready may be a new release that can't reach the others, and must halt its rollout.
		return r.wasReady() && len(workingPart(s).Unready()) == 0 && r.isLastResort(s.Members)
	}
	settled := time.Since(r.cfg.Started) > settleTime
	if r.wasReady() || r.probe.needed.Load() || (settled && r.cfg.Interrupted) {
		return true
	}
	// The others may probe this node in turn, so no probe waits for their answers.
	if settled && r.probe.mayAsk() {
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

// isLastResort reports whether no member is known to serve more than this node, which reaches no master.
func (r *Reader) isLastResort(members []apitypes.MemberStatus) bool {
	if r.probe.mayAsk() {
		unlinked := slices.DeleteFunc(slices.Clone(members), func(m apitypes.MemberStatus) bool {
			return m.Linked || m.Self || m.Standing == apitypes.StandingFormer
		})
		r.probe.worksElsewhere.Store(r.anyWorks(unlinked))
	}
	return !r.probe.worksElsewhere.Load()
}

// anyWorks asks members for their status. Their probes would not do: two nodes that pass as a last resort would displace each other.
func (r *Reader) anyWorks(members []apitypes.MemberStatus) bool {
	ctx, cancel := context.WithTimeout(context.Background(), answersWait)
	defer cancel()
	var works atomic.Bool
	sched.Limited(len(members), asksMax, func(i int) {
		var s apitypes.Status
		if r.cfg.Get(ctx, members[i].APIAddress, "/v1/status", &s) == nil && readyForWorkingPartitions(&s) {
			works.Store(true)
			cancel()
		}
	})
	return works.Load()
}

// readyForWorkingPartitions reports whether some partitions work, and only the others keep the node from being ready. It must have
// its replicas of those that work, or a disruption budget would count on them.
func readyForWorkingPartitions(s *apitypes.Status) bool {
	working := workingPart(s)
	hasActors := func(p apitypes.PartitionStatus) bool { return p.ID != 0 }
	return slices.ContainsFunc(working.Partitions, hasActors) && len(working.Unready()) == 0
}

// workingPart returns a status without the partitions whose masters the node does not reach.
func workingPart(s *apitypes.Status) *apitypes.Status {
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
	return &working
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
