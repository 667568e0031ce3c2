package node

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/health"
	"github.com/ringmaster/ringmaster/messages"
)

// clusterHealth caches the cluster's health as this node knows it. The ring owner computes it; the node asks
// on demand.
type clusterHealth struct {
	view  *view
	clock *clock

	newest *messages.ClusterHealth
	// at is the tick of the newest reply, and asked the tick of the pending request; 0: none.
	at, asked uint64
	waiting   []func()
	// complete is set once this node has had all its replicas since it started.
	complete bool
	missing  int
	why      string
	// missingSince is when a complete node began to lack replicas; 0: it does not.
	missingSince uint64
}

const (
	// healthFreshTicks is how long a result is reused, so that frequent readiness probes don't
	// each reach the owner. healthTimeoutTicks is how long a caller waits for the owner.
	healthFreshTicks, healthTimeoutTicks = 2, 5
	// healthStaleSeconds is how long the last result is used if the owner does not answer.
	healthStaleSeconds = 2
	// missingGraceSeconds is how long a node that was complete may lack replicas and still be
	// ready. Otherwise clients would be redirected for each short interruption.
	missingGraceSeconds = 10
)

// fresh reports whether the last result can be used without asking the owner.
func (h *clusterHealth) fresh() bool { return h.at != 0 && h.clock.number-h.at < healthFreshTicks }

// await queues a callback until the owner answers or times out. It reports whether the caller has to ask the
// owner, because no request is pending.
func (h *clusterHealth) await(then func()) (ask bool) {
	h.waiting = append(h.waiting, then)
	if h.asked != 0 {
		return false
	}
	h.asked = max(h.clock.number, 1)
	return true
}

// onReply handles the owner's reply. Its ID is 0: it answers all pending questions.
func (h *clusterHealth) onReply(m *messages.OwnerView) {
	if m.GetOwner() {
		switch {
		case m.GetHealth() != nil:
			h.newest = m.GetHealth()
			h.missing, h.why = health.Lacks(h.newest, h.view.nodeID, h.complete)
		case len(m.GetMembers()) > 0:
			h.newest = nil // an owner of feature level 1 does not compute the health
			h.missing, h.why = h.lacksByMoves(m)
		default:
			h.answer() // the owner has not received all reports yet
			return
		}
		h.at = max(h.clock.number, 1)
		h.updateComplete()
	}
	h.answer()
}

// current returns the cluster's health unless it is too old; nil: there is none.
func (h *clusterHealth) current() *messages.ClusterHealth {
	if h.at != 0 && h.clock.number-h.at <= healthStaleSeconds*h.clock.perSecond {
		return h.newest
	}
	return nil
}

// updateComplete records that the node has all its replicas, or since when it has lacked some.
func (h *clusterHealth) updateComplete() {
	switch {
	case h.why == "":
		h.complete, h.missingSince = true, 0
	case !h.complete:
	case h.missingSince == 0:
		h.missingSince = max(h.clock.number, 1)
	}
}

// lacks returns how many replicas this node lacks, and why it is not ready.
func (h *clusterHealth) lacks() (missing int, why string) {
	switch {
	case h.complete && (h.why == "" || h.clock.number-h.missingSince < missingGraceSeconds*h.clock.perSecond):
		return 0, ""
	case h.complete || h.at != 0:
		return h.missing, h.why
	}
	return 0, "the ring owner has not reported yet whether replicas are missing here"
}

// lacksByMoves evaluates the reply of an owner of feature level 1: replicas that are
// moving here, or will, are missing.
func (h *clusterHealth) lacksByMoves(m *messages.OwnerView) (missing int, why string) {
	on := func(list []*messages.ReplicaAddress) bool {
		return slices.ContainsFunc(list, func(listed *messages.ReplicaAddress) bool { return listed.GetNodeId() == h.view.nodeID })
	}
	at := slices.IndexFunc(m.GetMembers(), func(o *messages.OwnerMember) bool { return o.GetNodeId() == h.view.nodeID })
	if at < 0 {
		return 0, "not a member of the ring yet"
	}
	for _, move := range m.GetMoves() {
		if on(move.GetTo()) && !on(move.GetFrom()) {
			missing++
		}
	}
	switch {
	case h.complete:
		return 0, ""
	case missing > 0:
		return missing, health.Missing(missing)
	case m.GetMembers()[at].GetReplicas() == 0 && m.GetMembers()[at].GetSettlesMs() > 0:
		return 0, "it has just joined, and receives replicas when it is stable"
	}
	return 0, ""
}

// expire continues without a reply of the owner, which is some ticks away.
func (h *clusterHealth) expire(away uint64) {
	if h.asked != 0 && h.clock.number-h.asked >= healthTimeoutTicks+away {
		h.answer()
	}
}

func (h *clusterHealth) answer() {
	waiting := h.waiting
	h.waiting, h.asked = nil, 0
	for _, then := range waiting {
		then()
	}
}
