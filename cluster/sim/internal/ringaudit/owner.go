package ringaudit

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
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
func (r *Audit) silenceMin() int64 { return int64(r.cfg.ReplaceAfter) * 3 / 4 }

// Heard records that a member's report reached a node.
func (r *Audit) Heard(h Machine, m *messages.NodeReport) {
	key := [2]string{h.ID, m.GetMember().GetNodeId()}
	s := r.reports[key]
	if s == nil {
		s = &silence{}
		r.reports[key] = s
	}
	if r.cfg.Scheduler.Now()-s.last >= r.silenceMin() {
		s.returned = r.cfg.Scheduler.Now()
	}
	s.last = r.cfg.Scheduler.Now()
}

// ownership is a period in which one node was the ring owner.
type ownership struct {
	node     string
	term     uint64
	from, to int64
}

// ownerships returns the ring owner of a term and those who ended recently: a decision may
// be committed after the next ownership has begun.
func (r *Audit) ownerships(term uint64) []ownership {
	var all []ownership
	for _, m := range r.Masters.List {
		if m.Partition != 0 || m.Term > term {
			continue
		}
		if last := len(all) - 1; last >= 0 {
			if all[last].term == m.Term {
				continue // it recovered from a refused proposal, and restarts its term
			}
			all[last].to = int64(m.At)
		}
		all = append(all,
			ownership{node: r.Masters.claims[[2]uint64{0, m.Term}], term: m.Term, from: int64(m.At), to: r.cfg.Scheduler.Now()})
	}
	return slices.DeleteFunc(all, func(o ownership) bool { return r.cfg.Scheduler.Now()-o.to > returnGrace })
}

// silentFor returns how long an owner had not heard from a member. doubtful: the member was
// silent for long and returned a moment ago.
func (r *Audit) silentFor(id string, o ownership) (silent int64, doubtful bool) {
	heard := r.reports[[2]string{o.node, id}]
	if heard == nil {
		return o.to - o.from, false
	}
	return o.to - max(o.from, heard.last), heard.returned > o.from && r.cfg.Scheduler.Now()-heard.returned <= returnGrace
}

// declaredDead checks that a member was silent for long before it was declared dead.
func (r *Audit) declaredDead(before, after *messages.Table, t *committed.Turn) {
	const dead = messages.StandingState_STANDING_STATE_DEAD
	owners := r.ownerships(t.Term)
	for _, s := range after.GetStandings() {
		id := s.GetNodeId()
		if s.GetState() != dead || MemberState(before, id) == dead || id == r.Masters.claims[[2]uint64{0, t.Term}] {
			continue
		}
		longest := int64(0)
		if !slices.ContainsFunc(owners, func(o ownership) bool {
			silent, doubtful := r.silentFor(id, o)
			longest = max(longest, silent)
			return o.node != id && (doubtful || silent >= r.silenceMin())
		}) {
			r.cfg.Journal.Violate("a briefly silent member is not declared dead", "%s, epoch %d: %s counts as dead after %v",
				t.Place(), after.GetEpoch(), id, time.Duration(longest))
		}
	}
}

// settled checks that all replicas of a finished move exist.
func (r *Audit) settled(a *messages.Assignment, t *committed.Turn) {
	for _, c := range a.GetReplicas() {
		h := r.byID(c.GetNodeId())
		if h == nil || h.Gone || h.Restored {
			continue
		}
		if held := r.held[groupOnDisk{h.Store, a.GetPartition()}]; held != c.GetReplicaId() {
			r.cfg.Journal.Violate("a move ends when all its replicas are in place",
				"%s: partition %d has replica %d on node %d, which has replica %d",
				t.Place(), a.GetPartition(), c.GetReplicaId(), h.Index, held)
		}
	}
}
