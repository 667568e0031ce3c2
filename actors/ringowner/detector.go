package ringowner

import (
	"maps"
	"time"

	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// detector is the failure detector. It judges nodes only by when their reports arrived at this
// owner, and knows nothing of the table.
type detector struct {
	*env
	contacts map[string]*contact
	// justReported are the members that reported since the last tick.
	justReported []*contact
	// activeSince is when the node became the owner. justActive is set until the next tick.
	activeSince int64
	justActive  bool
	// tickAt is the time of the last tick. resumedAt is when this node's last suspension ended; 0: there was none.
	tickAt, resumedAt int64
}

func newDetector(e *env) detector {
	return detector{env: e, contacts: map[string]*contact{}, activeSince: e.now, justActive: true}
}

// contact records how regularly a member has reported to this owner.
type contact struct {
	// reportedAt is when the newest report arrived; 0: none yet. since is when the current series
	// of reports started.
	reportedAt, since int64
	boot              uint64
	// stalled is how long this node itself has stalled since reportedAt.
	stalled int64
	// firstAt is when the first report arrived.
	firstAt int64
	// interruptions counts gaps and restarts. The count drops by one at forgiveAt, after each JoinStableMax
	// without another interruption.
	interruptions int
	forgiveAt     int64
	// failed maps each replica that failed permanently to the time of its first report. It omits replicas that
	// diverged: restored disks cause several at once, on a healthy node.
	failed map[failure]int64
}

// stamp sets the time of the newest report.
func (c *contact) stamp(now int64) {
	c.reportedAt = max(now, 1)
	c.stalled = 0
}

// failure is a replica that its supervisor stopped restarting.
type failure struct {
	group   protocol.GroupID
	replica uint64
}

// recordReport records a report.
func (d *detector) recordReport(id string, m *messages.NodeReport) {
	c := d.contactOf(id)
	gap := d.overdue(id)
	restarted := c.boot != 0 && c.boot != m.GetMember().GetBoot()
	if c.reportedAt == 0 {
		c.firstAt = d.now
	}
	if gap || restarted {
		if c.reportedAt != 0 {
			c.interruptions++
			c.forgiveAt = d.now + int64(d.cfg.Limits.JoinStableMax)
		}
		c.since = d.now
	}
	c.stamp(d.now)
	c.boot = m.GetMember().GetBoot()
	d.justReported = append(d.justReported, c)
	for _, r := range m.GetReplicas() {
		f := failure{protocol.GroupOf(r), r.GetReplicaId()}
		if _, known := c.failed[f]; r.GetFailure() != "" && !r.GetDiverged() && !known {
			c.failed[f] = d.now
		}
	}
}

// onTick stamps the reports since the last tick with the time of this tick. If this node was suspended, the
// last tick is long ago, and members that reported all the time would seem silent.
func (d *detector) onTick() {
	if d.justActive {
		d.activeSince, d.justActive = d.now, false
	} else if d.now-d.tickAt > int64(d.cfg.Limits.ReportAge) {
		d.resumedAt = d.now
	}
	// One interval of each stall still counts as silence, so a node that keeps stalling finds silent members too.
	if stall := d.now - d.tickAt - int64(d.cfg.Limits.Interval); stall > 0 {
		for _, c := range d.contacts {
			c.stalled += stall
		}
	}
	d.tickAt = d.now
	for _, c := range d.justReported {
		c.stamp(d.now)
	}
	clear(d.justReported)
	d.justReported = d.justReported[:0]
}

func (d *detector) contactOf(id string) *contact {
	c := d.contacts[id]
	if c == nil {
		c = &contact{failed: map[failure]int64{}}
		d.contacts[id] = c
	}
	return c
}

// reporting reports whether a member's newest report is recent.
func (d *detector) reporting(id string) bool {
	c := d.contacts[id]
	return c != nil && c.reportedAt != 0 && d.now-c.reportedAt <= int64(d.cfg.Limits.ReportAge)
}

// overdue reports whether a member is silent for longer than this node's own stalls explain. Right after a stall,
// a member can be neither reporting nor overdue: its state is unknown.
func (d *detector) overdue(id string) bool {
	c := d.contacts[id]
	return c == nil || c.reportedAt == 0 || d.now-c.reportedAt-c.stalled > int64(d.cfg.Limits.ReportAge)
}

// sinceReport is how long a member has not reported, at most since this node became owner.
func (d *detector) sinceReport(id string) time.Duration {
	if c := d.contacts[id]; c != nil && c.reportedAt != 0 {
		return time.Duration(d.now - c.reportedAt)
	}
	return time.Duration(d.now - d.activeSince)
}

// silentFor is sinceReport for decisions. After a suspension of this node, members get ReportAge to report again before
// their earlier silence counts.
func (d *detector) silentFor(id string) time.Duration {
	if awake := time.Duration(d.now - d.resumedAt); awake <= d.cfg.Limits.ReportAge {
		return min(awake, d.sinceReport(id))
	}
	return d.sinceReport(id)
}

// awayAfter is how long masterships and splits wait for a silent member before they continue
// without it. Most restarts take less.
const awayAfter = 10 * time.Second

// away reports whether a member has been silent for longer than a restart takes.
func (d *detector) away(id string) bool { return !d.reporting(id) && d.silentFor(id) > awayAfter }

// untilStable is how long a member has to keep reporting before it counts as stable. The wait is shorter if
// urgent is set.
func (d *detector) untilStable(id string, urgent bool) time.Duration {
	l := d.cfg.Limits
	c := d.contactOf(id)
	if c.interruptions > 0 && d.now >= c.forgiveAt {
		c.interruptions--
		c.forgiveAt = d.now + int64(l.JoinStableMax)
	}
	needed := backoff.Delay(l.JoinStable, max(l.JoinStableMax, l.JoinStable), c.interruptions)
	if urgent {
		// Missing replicas are a greater risk than an unnecessary move.
		needed /= 4
	}
	if c.interruptions > 16 {
		needed = max(l.JoinStableMax, l.JoinStable)
	}
	if !d.reporting(id) {
		return needed
	}
	return max(0, needed-time.Duration(d.now-c.since))
}

// failures counts the replicas that failed permanently on a node within FailurePeriod.
func (d *detector) failures(id string) int {
	from := d.now - int64(d.cfg.Limits.FailurePeriod)
	c := d.contactOf(id)
	maps.DeleteFunc(c.failed, func(_ failure, at int64) bool { return at < from })
	return len(c.failed)
}
