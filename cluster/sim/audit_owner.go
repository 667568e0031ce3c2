package sim

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/committed"
	"github.com/ringmaster/ringmaster/messages"
)

// The decisions of the ring owner are compared with the facts: a member that it declares
// dead was silent long enough, and the replicas of a finished move exist. Nothing else
// would reveal a wrong decision, because the cluster recovers from it, at a high cost.

// silence tracks a member's reports to one node.
type silence struct {
	// last is the time of the newest report, returned that of the newest one after a long
	// silence.
	last, returned int64
}

// returnGrace is how long after its return a member may still be declared dead: the decision may
// have been in progress.
const returnGrace = int64(30 * time.Second)

// silenceMin is the shortest silence before a member may be declared dead. It is a little less
// than the ring owner's limit, whose ticks are coarse.
func (r *ringAudit) silenceMin() int64 { return int64(r.w.cfg.OwnerLimits.ReplaceAfter) * 3 / 4 }

// heard records that a member's report reached a node.
func (r *ringAudit) heard(h *host, m *messages.NodeReport) {
	key := [2]string{h.id, m.GetMember().GetNodeId()}
	s := r.reports[key]
	if s == nil {
		s = &silence{}
		r.reports[key] = s
	}
	if r.w.now-s.last >= r.silenceMin() {
		s.returned = r.w.now
	}
	s.last = r.w.now
}

// ownership is a period in which one node was the ring owner.
type ownership struct {
	node     string
	term     uint64
	from, to int64
}

// ownerships returns the ring owner of a term and those who ended recently: a decision may
// be committed after the next ownership has begun.
func (r *ringAudit) ownerships(term uint64) []ownership {
	var all []ownership
	for _, m := range r.w.masterships {
		if m.Partition != 0 || m.Term > term {
			continue
		}
		if last := len(all) - 1; last >= 0 {
			if all[last].term == m.Term {
				continue // it recovered from a refused proposal, and restarts its term
			}
			all[last].to = int64(m.At)
		}
		all = append(all, ownership{node: r.w.claims[[2]uint64{0, m.Term}], term: m.Term, from: int64(m.At), to: r.w.now})
	}
	return slices.DeleteFunc(all, func(o ownership) bool { return r.w.now-o.to > returnGrace })
}

// silentFor returns how long an owner had not heard from a member. doubtful: the member was
// silent for long and returned a moment ago.
func (r *ringAudit) silentFor(id string, o ownership) (silent int64, doubtful bool) {
	heard := r.reports[[2]string{o.node, id}]
	if heard == nil {
		return o.to - o.from, false
	}
	return o.to - max(o.from, heard.last), heard.returned > o.from && r.w.now-heard.returned <= returnGrace
}

// declaredDead checks that a member was silent for long before it was declared dead.
func (r *ringAudit) declaredDead(before, after *messages.Table, t *committed.Turn) {
	const dead = messages.StandingState_STANDING_STATE_DEAD
	owners := r.ownerships(t.Term)
	for _, s := range after.GetStandings() {
		id := s.GetNodeId()
		if s.GetState() != dead || memberState(before, id) == dead || id == r.w.claims[[2]uint64{0, t.Term}] {
			continue
		}
		longest := int64(0)
		if !slices.ContainsFunc(owners, func(o ownership) bool {
			silent, doubtful := r.silentFor(id, o)
			longest = max(longest, silent)
			return o.node != id && (doubtful || silent >= r.silenceMin())
		}) {
			r.w.violate("a briefly silent member is not declared dead", "%s, epoch %d: %s counts as dead after %v", t.Place(), after.GetEpoch(), id, time.Duration(longest))
		}
	}
}

// settled checks that all replicas of a finished move exist.
func (r *ringAudit) settled(a *messages.Assignment, t *committed.Turn) {
	for _, c := range a.GetReplicas() {
		h := r.w.byID(c.GetNodeId())
		if h == nil || h.gone || h.restored {
			continue
		}
		if held := r.held[groupOnDisk{h.store, a.GetPartition()}]; held != c.GetReplicaId() {
			r.w.violate("a move ends when all its replicas are in place", "%s: partition %d has replica %d on node %d, which has replica %d",
				t.Place(), a.GetPartition(), c.GetReplicaId(), h.index, held)
		}
	}
}
