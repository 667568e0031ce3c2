package ringowner

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// contact records how regularly a member has reported to this owner.
type contact struct {
	// reportedAt is when the newest report arrived; 0: none yet. since is when the current series
	// of reports started.
	reportedAt, since int64
	boot              uint64
	// interruptions counts gaps and restarts. The count drops by one at forgiveAt, after each
	// JoinStableMax without another.
	interruptions int
	forgiveAt     int64
	// failed has the replicas that failed permanently, and when each was first reported.
	failed map[failure]int64
}

// failure is a replica that its supervisor stopped restarting.
type failure struct {
	group   group.ID
	replica uint64
}

// recordReport records a report.
func (o *owner) recordReport(id string, m *messages.NodeReport) {
	c := o.contactOf(id)
	gap := c.reportedAt == 0 || o.now-c.reportedAt > int64(o.cfg.Limits.ReportAge)
	restarted := c.boot != 0 && c.boot != m.GetMember().GetBoot()
	if gap || restarted {
		if c.reportedAt != 0 {
			c.interruptions++
			c.forgiveAt = o.now + int64(o.cfg.Limits.JoinStableMax)
		}
		c.since = o.now
	}
	c.reportedAt, c.boot = max(o.now, 1), m.GetMember().GetBoot()
	o.justReported = append(o.justReported, c)
	for _, r := range m.GetReplicas() {
		f := failure{group.Of(r), r.GetReplicaId()}
		if _, known := c.failed[f]; r.GetFailure() != "" && !known {
			c.failed[f] = o.now
		}
	}
}

// refreshReportTimes gives the reports since the last tick the time of this one. If this node was
// suspended, the last tick is long ago, and members that reported all the time would seem
// silent.
func (o *owner) refreshReportTimes() {
	for _, c := range o.justReported {
		c.reportedAt = max(o.now, 1)
	}
	clear(o.justReported)
	o.justReported = o.justReported[:0]
}

func (o *owner) contactOf(id string) *contact {
	c := o.contacts[id]
	if c == nil {
		c = &contact{failed: map[failure]int64{}}
		o.contacts[id] = c
	}
	return c
}

// reporting reports whether a member's newest report is recent.
func (o *owner) reporting(id string) bool {
	c := o.contacts[id]
	return c != nil && c.reportedAt != 0 && o.now-c.reportedAt <= int64(o.cfg.Limits.ReportAge)
}

// awaitsReports reports whether this owner is too new to know which members are silent.
func (o *owner) awaitsReports() bool {
	return o.now-o.activeSince <= int64(o.cfg.Limits.ReportAge) && slices.ContainsFunc(o.table.GetMembers(), func(m *messages.Member) bool {
		return !o.reporting(m.GetNodeId()) && o.memberState(m.GetNodeId()) != messages.StandingState_STANDING_STATE_DEAD
	})
}

// silentFor is how long a member has not reported, at most since this node became owner.
func (o *owner) silentFor(id string) time.Duration {
	if c := o.contacts[id]; c != nil && c.reportedAt != 0 {
		return time.Duration(o.now - c.reportedAt)
	}
	return time.Duration(o.now - o.activeSince)
}

// stableIn is how long a member has to keep reporting before it receives replicas.
func (o *owner) stableIn(id string) time.Duration {
	l, c := o.cfg.Limits, o.contactOf(id)
	if c.interruptions > 0 && o.now >= c.forgiveAt {
		c.interruptions--
		c.forgiveAt = o.now + int64(l.JoinStableMax)
	}
	// The shift is capped so that it cannot overflow.
	needed := min(l.JoinStable<<min(c.interruptions, 16), max(l.JoinStableMax, l.JoinStable))
	if o.lacksReplicas() {
		// Missing replicas are a greater risk than an unnecessary move.
		needed /= 4
	}
	if c.interruptions > 16 {
		needed = max(l.JoinStableMax, l.JoinStable)
	}
	if !o.reporting(id) {
		return needed
	}
	return max(0, needed-time.Duration(o.now-c.since))
}

// failures counts the replicas that failed permanently on a node within FailurePeriod.
func (o *owner) failures(id string) int {
	n, from := 0, o.now-int64(o.cfg.Limits.FailurePeriod)
	c := o.contactOf(id)
	for f, at := range c.failed {
		if at < from {
			delete(c.failed, f)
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
