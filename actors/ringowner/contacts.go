package ringowner

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// contact records how regularly a member has reported to this owner.
type contact struct {
	// heard is when the newest report arrived; 0: none yet. since is when the current
	// series of reports started.
	heard, since int64
	boot         uint64
	// interruptions counts interruptions: gaps and restarts. One is forgiven for each
	// JoinStableMax without another.
	interruptions int
	forgive       int64
	// failed has the replicas that failed permanently, and when each was first reported.
	failed map[failure]int64
}

// failure is a replica that its supervisor stopped restarting.
type failure struct {
	partition, replica uint64
}

// recordReport records a report.
func (o *owner) recordReport(id string, m *messages.NodeReport) {
	h := o.contactOf(id)
	gap := h.heard == 0 || o.now-h.heard > int64(o.cfg.Limits.ReportAge)
	restarted := h.boot != 0 && h.boot != m.GetMember().GetBoot()
	if gap || restarted {
		if h.heard != 0 {
			h.interruptions++
			h.forgive = o.now + int64(o.cfg.Limits.JoinStableMax)
		}
		h.since = o.now
	}
	h.heard, h.boot = max(o.now, 1), m.GetMember().GetBoot()
	o.justHeard = append(o.justHeard, h)
	for _, r := range m.GetReplicas() {
		f := failure{r.GetPartition(), r.GetReplicaId()}
		if _, known := h.failed[f]; r.GetFailure() != "" && !known {
			h.failed[f] = o.now
		}
	}
}

// refreshReportTimes gives the reports since the last tick the time of this one. If this node was
// suspended, the last tick is long ago, and members that reported all the time would seem
// silent.
func (o *owner) refreshReportTimes() {
	for _, h := range o.justHeard {
		h.heard = max(o.now, 1)
	}
	clear(o.justHeard)
	o.justHeard = o.justHeard[:0]
}

func (o *owner) contactOf(id string) *contact {
	h := o.contacts[id]
	if h == nil {
		h = &contact{failed: map[failure]int64{}}
		o.contacts[id] = h
	}
	return h
}

// reporting reports whether a member's newest report is recent.
func (o *owner) reporting(id string) bool {
	h := o.contacts[id]
	return h != nil && h.heard != 0 && o.now-h.heard <= int64(o.cfg.Limits.ReportAge)
}

// awaitsReports reports whether this owner is too new to know which members are silent.
func (o *owner) awaitsReports() bool {
	return o.now-o.activeSince <= int64(o.cfg.Limits.ReportAge) && slices.ContainsFunc(o.table.GetMembers(), func(m *messages.Member) bool {
		return !o.reporting(m.GetNodeId()) && o.memberState(m.GetNodeId()) != messages.StandingState_STANDING_STATE_DEAD
	})
}

// silentFor is how long a member has not reported, at most since this node became owner.
func (o *owner) silentFor(id string) time.Duration {
	if h := o.contacts[id]; h != nil && h.heard != 0 {
		return time.Duration(o.now - h.heard)
	}
	return time.Duration(o.now - o.activeSince)
}

// stableIn is how long a member has to keep reporting before it receives replicas.
func (o *owner) stableIn(id string) time.Duration {
	l, h := o.cfg.Limits, o.contactOf(id)
	if h.interruptions > 0 && o.now >= h.forgive {
		h.interruptions--
		h.forgive = o.now + int64(l.JoinStableMax)
	}
	needed := min(l.JoinStable<<min(h.interruptions, 16), max(l.JoinStableMax, l.JoinStable))
	if o.lacksReplicas() {
		needed /= 4
	}
	if h.interruptions > 16 {
		needed = max(l.JoinStableMax, l.JoinStable)
	}
	if !o.reporting(id) {
		return needed
	}
	return max(0, needed-time.Duration(o.now-h.since))
}

// failures counts the replicas that failed permanently on a node within FailurePeriod.
func (o *owner) failures(id string) int {
	n, from := 0, o.now-int64(o.cfg.Limits.FailurePeriod)
	h := o.contactOf(id)
	for f, at := range h.failed {
		if at < from {
			delete(h.failed, f)
			continue
		}
		n++
	}
	return n
}

// majorityReports reports whether more than half of the members report. An owner that
// receives fewer reports makes no decision about silent members: it may be isolated
// itself. Members that a recovery has removed do not count.
func (o *owner) majorityReports() bool {
	reporting, silent := 0, 0
	for _, m := range o.table.GetMembers() {
		switch id := m.GetNodeId(); {
		case o.reporting(id):
			reporting++
		case !ring.IsFormer(o.table, id):
			silent++
		}
	}
	return reporting > silent
}
