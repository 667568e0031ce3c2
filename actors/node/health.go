package node

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/health"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// clusterHealth has the cluster's health as this node knows it. The ring owner computes it; the
// node asks on demand.
type clusterHealth struct {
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
	// legacy is the reply of an owner of feature level 1, which does not compute the health.
	legacy *messages.OwnerView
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

// withHealth calls then, on the loop, when the newest health is available. If the owner
// does not answer in time, the last result is used.
func (r *root) withHealth(ctx actor.Context, then func()) {
	v := &r.health
	owner := r.masterOf(ring.SystemPartition).node
	if v.at != 0 && r.number-v.at < healthFreshTicks || owner == "" || r.table == nil || r.stopped != nil {
		then()
		return
	}
	v.waiting = append(v.waiting, then)
	if v.asked != 0 {
		return
	}
	v.asked = max(r.number, 1)
	if !v.complete {
		r.startReport(ctx) // the owner needs the newest report
	}
	ctx.Request(actor.NewPID(owner, ringowner.Name), &messages.OwnerAsk{Health: true})
}

// onHealth handles the owner's reply. Its ID is 0: it answers all pending questions.
func (r *root) onHealth(m *messages.OwnerView) {
	v := &r.health
	if m.GetOwner() {
		switch {
		case m.GetHealth() != nil:
			v.newest, v.legacy = m.GetHealth(), nil
			v.missing, v.why = health.Lacks(v.newest, r.self(), v.complete)
		case len(m.GetMembers()) > 0:
			v.newest, v.legacy = nil, m
			v.missing, v.why = r.lacksByMoves(m)
		default:
			r.answerHealth() // a new owner has not received all reports yet
			return
		}
		v.at = max(r.number, 1)
		r.updateComplete()
	}
	r.answerHealth()
}

// newestHealth returns the cluster's health unless it is too old; nil: there is none.
func (r *root) newestHealth() *messages.ClusterHealth {
	if v := &r.health; v.at != 0 && r.number-v.at <= healthStaleSeconds*r.ticksPerSecond() {
		return v.newest
	}
	return nil
}

// updateComplete records that the node has all its replicas, or since when it has lacked some.
func (r *root) updateComplete() {
	v := &r.health
	switch {
	case v.why == "":
		v.complete, v.missingSince = true, 0
	case !v.complete:
	case v.missingSince == 0:
		v.missingSince = max(r.number, 1)
	}
}

// lacks returns how many replicas this node lacks, and why it is not ready.
func (r *root) lacks() (missing int, why string) {
	v := &r.health
	switch {
	case v.complete && (v.why == "" || r.number-v.missingSince < missingGraceSeconds*r.ticksPerSecond()):
		return 0, ""
	case v.complete || v.at != 0:
		return v.missing, v.why
	}
	return 0, "the ring owner has not reported yet whether replicas are missing here"
}

// lacksByMoves evaluates the reply of an owner of feature level 1: replicas that are
// moving here, or will, are missing.
func (r *root) lacksByMoves(m *messages.OwnerView) (missing int, why string) {
	on := func(list []*messages.ReplicaAddress) bool {
		return slices.ContainsFunc(list, func(listed *messages.ReplicaAddress) bool { return listed.GetNodeId() == r.self() })
	}
	at := slices.IndexFunc(m.GetMembers(), func(o *messages.OwnerMember) bool { return o.GetNodeId() == r.self() })
	if at < 0 {
		return 0, "not a member of the ring yet"
	}
	for _, move := range m.GetMoves() {
		if on(move.GetTo()) && !on(move.GetFrom()) {
			missing++
		}
	}
	switch {
	case r.health.complete:
		return 0, ""
	case missing > 0:
		return missing, health.Missing(missing)
	case m.GetMembers()[at].GetReplicas() == 0 && m.GetMembers()[at].GetSettlesMs() > 0:
		return 0, "it has just joined, and receives replicas when it is stable"
	}
	return 0, ""
}

// expireHealth continues without a reply of the owner.
func (r *root) expireHealth() {
	if v := &r.health; v.asked != 0 && r.number-v.asked >= healthTimeoutTicks {
		r.answerHealth()
	}
}

func (r *root) answerHealth() {
	v := &r.health
	waiting := v.waiting
	v.waiting, v.asked = nil, 0
	for _, then := range waiting {
		then()
	}
}
