package overview

import (
	"time"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// tracker measures how long the partitions of a lost node have no master.
type tracker struct {
	// changes returns the changes of masters that this node saw; nil: they are unknown.
	changes func() []apitypes.MastershipChange
	// masters maps each partition to its last known master.
	masters map[uint64]mastership
	newest  *Failover
	// lost are the partitions of the newest failover that have no new master yet.
	lost map[uint64]bool
	// recalled is the time of the last loss that recall examined.
	recalled time.Time
}

// mastership records a partition's current and previous master, when the previous master lost the partition,
// and when the current master took over.
type mastership struct {
	master, before string
	lost, since    time.Time
}

const (
	// resolution is the interval at which nodes look for changes of masters. The change itself
	// was up to that much earlier.
	resolution = 50 * time.Millisecond
	// electedFirst is how much earlier than the loss of a node its new masters may be seen. A
	// machine that loses power does not close its links, so others notice later.
	electedFirst = 3 * time.Second
	// sameMoment is how much earlier they may be seen if the node closed its links.
	sameMoment = 250 * time.Millisecond
)

// follow compares the current masters with the masters in the previous snapshot. broken maps a node's ID to
// the time when this node lost its link to that node.
func (t *tracker) follow(c *operator.ClusterStatus, now time.Time, broken map[string]time.Time) *Failover {
	t.update(c, now)
	for i := range c.Members {
		if m := &c.Members[i]; m.State != "alive" && (t.newest == nil || t.newest.Done || t.newest.Node != m.Name) {
			at, known := broken[m.NodeID]
			if !known {
				at = now
			}
			t.begin(m.Name, now, at)
		}
	}
	if t.newest != nil && !t.newest.Done {
		next := *t.newest // viewers may have the previous one
		for id := range t.lost {
			if m := t.masters[id]; m.master != next.Node {
				delete(t.lost, id)
				next.Recovered++
				next.DurationMillis = max(next.DurationMillis, m.since.Sub(next.Started).Milliseconds())
			}
		}
		next.Done = len(t.lost) == 0
		t.newest = &next
	}
	return t.newest
}

// recall finds a failover that ended while the dashboard had no viewers. broken is when the link to the node broke.
func (t *tracker) recall(node string, broken time.Time) {
	if t.changes == nil || broken.Equal(t.recalled) || (t.newest != nil && t.newest.Started.After(broken.Add(-2*electedFirst))) {
		return
	}
	t.recalled = broken
	f, ended, waiting := &Failover{Node: node, Started: broken, Done: true}, time.Time{}, map[uint64]bool{}
	for _, c := range t.changes() {
		if c.From == node && c.Time.Sub(broken).Abs() <= electedFirst {
			f.Partitions++
			waiting[c.Partition] = true
			if at := c.Time.Add(-resolution); at.Before(f.Started) {
				f.Started = at
			}
		}
		if waiting[c.Partition] && c.To != "" {
			delete(waiting, c.Partition)
			ended = c.Time
		}
	}
	if f.Partitions > 0 && len(waiting) == 0 {
		f.Recovered = f.Partitions
		f.DurationMillis = ended.Sub(f.Started).Milliseconds()
		t.newest = f
	}
}

// update records the new masters.
func (t *tracker) update(c *operator.ClusterStatus, now time.Time) {
	if t.masters == nil {
		t.masters = map[uint64]mastership{}
	}
	var recorded map[uint64]mastership
	for i := range c.Partitions {
		p := &c.Partitions[i]
		old := t.masters[p.ID]
		if p.Master == "" || p.Master == old.master {
			continue
		}
		if recorded == nil {
			recorded = t.recorded()
		}
		m := recorded[p.ID]
		if m.master != p.Master {
			m = mastership{p.Master, old.master, now, now}
		}
		t.masters[p.ID] = m
	}
}

// recorded returns the masters according to the recorded changes.
func (t *tracker) recorded() map[uint64]mastership {
	found := map[uint64]mastership{}
	if t.changes == nil {
		return found
	}
	for _, c := range t.changes() {
		m := found[c.Partition]
		if c.From != "" {
			m.before, m.lost = c.From, c.Time
		}
		if c.To != "" {
			m.master, m.since = c.To, c.Time
		}
		found[c.Partition] = m
	}
	return found
}

// begin begins a failover if the node had masterships that no failover has yet.
func (t *tracker) begin(node string, now, broken time.Time) {
	lost, started := t.lostSince(node, broken.Add(-sameMoment), broken)
	if len(lost) == 0 {
		lost, started = t.lostSince(node, now.Add(-electedFirst), broken)
	}
	if len(lost) == 0 || (t.newest != nil && t.newest.Node == node && now.Sub(t.newest.Started) <= 2*electedFirst) {
		return
	}
	if t.newest != nil && !started.Truncate(time.Millisecond).After(t.newest.Started) {
		return // the node is still down after an earlier failure
	}
	t.lost = lost
	t.newest = &Failover{Node: node, Started: started.UTC().Truncate(time.Millisecond), Partitions: len(lost)}
}

// lostSince returns the partitions that a node mastered at some time, and when the failure
// began: when the link to the node broke, or when it lost the first of them.
func (t *tracker) lostSince(node string, since, broken time.Time) (lost map[uint64]bool, started time.Time) {
	lost, started = map[uint64]bool{}, broken
	for id, m := range t.masters {
		switch {
		case m.master == node:
			lost[id] = true
		case m.before == node && m.since.After(since):
			lost[id] = true
			if at := m.lost.Add(-resolution); at.Before(started) {
				started = at
			}
		}
	}
	return lost, started
}
