package gossip

import (
	"maps"
	"sort"
	"time"
)

// directory holds this node's view of the members, from memberlist's callbacks. Only the
// newest known boot of each node counts. It is not safe for concurrent use.
type directory struct {
	self    record
	members map[string]*record
	forget  time.Duration
	now     func() time.Time
}

func newDirectory(self record, forget time.Duration, now func() time.Time) *directory {
	return &directory{self: self, members: make(map[string]*record), forget: forget, now: now}
}

// alive records that a boot of a node is alive, with its record r. It returns no event
// (Kind 0) if nothing has changed.
func (d *directory) alive(r record) Event {
	if r.NodeID == d.self.NodeID {
		return Event{}
	}
	r.State = Alive
	r.Since = d.now()
	r.Self = false
	before := d.members[r.NodeID]
	switch {
	case before == nil || r.Boot > before.Boot:
	case r.Boot < before.Boot:
		return Event{}
	case before.State == Alive:
		r.Since, r.RTT, r.goodbye = before.Since, before.RTT, before.goodbye
		r.ClockAhead, r.ClockKnown, r.ahead = before.ClockAhead, before.ClockKnown, before.ahead
		d.members[r.NodeID] = &r
		if r.Member == before.Member {
			return Event{}
		}
		return Event{Kind: Updated, Member: r.Member}
	}
	d.members[r.NodeID] = &r
	return Event{Kind: Joined, Member: r.Member}
}

// gone records that a boot of a node does not answer.
func (d *directory) gone(r record) Event {
	m := d.members[r.NodeID]
	if m == nil || m.Boot != r.Boot || m.State != Alive {
		return Event{}
	}
	m.Since = d.now()
	m.State = Failed
	kind := MemberFailed
	if m.leaving || r.leaving {
		m.State, kind = Left, MemberLeft
	}
	return Event{Kind: kind, Member: m.Member}
}

// markAnnounced returns the member whose departure r announces, if this is the first announcement.
func (d *directory) markAnnounced(r record) *Member {
	m := d.members[r.NodeID]
	if m == nil || m.Boot != r.Boot || m.goodbye {
		return nil
	}
	m.goodbye = true
	return &m.Member
}

// left records that a boot of a node left on purpose, according to another member. A node
// that learns this only after the silence first reports a failure.
func (d *directory) left(r record) Event {
	m := d.members[r.NodeID]
	if m == nil || m.Boot != r.Boot {
		return Event{}
	}
	m.leaving = true
	if m.State != Failed {
		return Event{}
	}
	m.State = Left
	return Event{Kind: MemberLeft, Member: m.Member}
}

// departures returns the boots that left, in the order of node IDs.
func (d *directory) departures() []Member {
	var all []Member
	for _, m := range d.list() {
		if m.State == Left {
			all = append(all, m)
		}
	}
	return all
}

// answered records the round trip time of a probe, and the difference to the other clock.
// Of two probes, the one with the smaller difference counts, because a suspended process
// looks like a wrong clock.
func (d *directory) answered(n notice) {
	m := d.members[n.record.NodeID]
	if m == nil || m.Boot != n.record.Boot {
		return
	}
	m.RTT = n.rtt
	if n.ahead == nil {
		return
	}
	if before := m.ahead; before != nil {
		m.ClockKnown, m.ClockAhead = true, *n.ahead
		if before.Abs() < n.ahead.Abs() {
			m.ClockAhead = *before
		}
	}
	m.ahead = n.ahead
}

// prune removes members that failed or left long ago.
func (d *directory) prune() {
	maps.DeleteFunc(d.members, func(_ string, m *record) bool { return m.State != Alive && d.now().Sub(m.Since) > d.forget })
}

// list returns all members including this node, in the order of node IDs.
func (d *directory) list() []Member {
	all := make([]Member, 0, len(d.members)+1)
	all = append(all, d.self.Member)
	for _, m := range d.members {
		all = append(all, m.Member)
	}
	sort.Slice(all, func(i, j int) bool { return all[i].NodeID < all[j].NodeID })
	return all
}

// startedApart is the minimum difference between two start times that is reliable with
// roughly synchronized clocks.
const startedApart = 2 * time.Second

// yields reports which of two nodes with one name must stop: the node without a cluster, or else the node
// that started later, or else the node with the higher ID. Both nodes reach the same result.
func yields(m, other *Member) bool {
	if (m.ClusterID == "") != (other.ClusterID == "") {
		return m.ClusterID == ""
	}
	if apart := m.Started.Sub(other.Started); apart.Abs() > startedApart {
		return apart > 0
	}
	if m.NodeID != other.NodeID {
		return m.NodeID > other.NodeID
	}
	return m.GossipAddress > other.GossipAddress
}

// rivals returns the alive members with this node's name.
func (d *directory) rivals() []Member {
	var found []Member
	for _, m := range d.list() {
		if m.Name == d.self.Name && m.NodeID != d.self.NodeID && m.State == Alive {
			found = append(found, m)
		}
	}
	return found
}
