package client

import (
	"slices"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// cluster is what the client knows of the cluster: its nodes, and the master of each
// partition.
type cluster struct {
	// id is set with partitions. The client's mutex guards it.
	id string
	// partitions is the number of partitions; 0 while it is unknown.
	partitions atomic.Uint32
	// masters has, for each partition, the peer believed to be its master, or nil. It,
	// sessions and seen are created once the number of partitions is known.
	masters atomic.Pointer[[]atomic.Pointer[peer]]
	// sessions number the commands of each partition.
	sessions atomic.Pointer[[]partitionSession]
	// seen has, for each partition, the newest log index that a reply has shown.
	seen atomic.Pointer[[]atomic.Uint64]
	// next spreads the queries that any replica may answer over the nodes.
	next atomic.Uint32
	// peers are all known nodes, in a slice that is replaced, never changed.
	peers atomic.Pointer[[]*peer]
}

// learnPartitions sets the cluster's ID and its number of partitions, which never change.
func (c *Client) learnPartitions(route *messages.Route) {
	count := route.GetPartitionCount()
	if count == 0 || c.partitions.Load() != 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.partitions.Load() != 0 {
		return
	}
	masters := make([]atomic.Pointer[peer], count+1)
	sessions := make([]partitionSession, count+1)
	seen := make([]atomic.Uint64, count+1)
	c.id = route.GetClusterId()
	c.masters.Store(&masters)
	c.seen.Store(&seen)
	c.sessions.Store(&sessions)
	c.partitions.Store(count)
	close(c.ready)
}

// isOwn reports whether a route is from a node of the client's cluster. The seeds may have named members of a cluster that has
// replaced the first one.
func (c *Client) isOwn(route *messages.Route) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byNode[route.GetNodeId()] != nil || (c.id != "" && route.GetClusterId() == c.id)
}

// learnMaster records which node is the master of a partition.
func (c *Client) learnMaster(partition uint64, nodeID string) {
	masters := c.masters.Load()
	if nodeID == "" || masters == nil || partition >= uint64(len(*masters)) {
		return
	}
	slot := &(*masters)[partition]
	if believed := slot.Load(); believed != nil && believed.id() == nodeID {
		return
	}
	c.mu.Lock()
	p := c.byNode[nodeID]
	c.mu.Unlock()
	if p != nil {
		slot.Store(p)
	}
}

// forgetMaster drops a master that could not serve. It may be cut off; without this,
// every other attempt would go to it while the other replicas elect a new master.
func (c *Client) forgetMaster(partition uint64, p *peer) {
	if masters := c.masters.Load(); masters != nil && partition < uint64(len(*masters)) {
		(*masters)[partition].CompareAndSwap(p, nil)
	}
}

// learnRoute processes a node's view of the cluster. A node's view may be outdated, so a
// master in it counts only if it differs from the node's previous view, or if the client
// has no connected master for the partition.
func (c *Client) learnRoute(from *peer, route *messages.Route) {
	c.learnMembers(from, route)
	c.learnPartitions(route)
	masters := c.masters.Load()
	if masters == nil {
		return
	}
	before := from.route
	from.route = route
	for p, node := range route.GetMasters() {
		if p >= len(*masters) {
			break
		}
		believed := (*masters)[p].Load()
		changed := before == nil || p >= len(before.GetMasters()) || before.GetMasters()[p] != node
		if (changed && before != nil) || believed == nil || !believed.up() {
			c.learnMaster(uint64(p), node)
		}
	}
}

// learnMembers adds the members of a route as peers. It removes disconnected peers that
// are no longer members, except the seeds: the addresses that Dial was given.
func (c *Client) learnMembers(from *peer, route *messages.Route) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if id := route.GetNodeId(); id != "" && from.id() != id {
		from.nodeID.Store(&id)
		if old := c.byNode[id]; old != nil && old != from && !old.seed {
			c.removePeerLocked(old)
		}
		c.byNode[id] = from
	}
	for _, m := range route.GetMembers() {
		c.learnMemberLocked(m)
		if p := c.byNode[m.GetNodeId()]; p != nil {
			p.zone.Store(new(m.GetZone()))
		}
	}
	for _, p := range *c.peers.Load() {
		isMember := slices.ContainsFunc(route.GetMembers(), func(m *messages.Member) bool { return m.GetNodeId() == p.id() })
		if !p.seed && !isMember && !p.up() {
			c.removePeerLocked(p)
		}
	}
}

// learnMemberLocked ensures that a member has a peer at its address.
func (c *Client) learnMemberLocked(m *messages.Member) {
	id := m.GetNodeId()
	address := m.GetApiAddress()
	if known := c.byNode[id]; known != nil {
		if known.address == address || known.seed || known.up() {
			return
		}
		c.removePeerLocked(known) // the node restarted at another address
	}
	if id == "" || address == "" {
		return
	}
	for _, p := range *c.peers.Load() {
		if p.address == address && p.id() == "" {
			p.nodeID.Store(&id)
			c.byNode[id] = p
			return
		}
	}
	c.addPeerLocked(address, id, false)
}

// addPeerLocked adds a peer, which then keeps a link to its node. id may be empty.
func (c *Client) addPeerLocked(address, id string, seed bool) {
	if c.closed {
		return
	}
	p := newPeer(c, address, seed)
	if id != "" {
		p.nodeID.Store(&id)
		c.byNode[id] = p
	}
	peers := append(slices.Clone(*c.peers.Load()), p)
	c.peers.Store(&peers)
	c.running.Go(p.run)
}

func (c *Client) removePeerLocked(p *peer) {
	p.stop()
	peers := slices.DeleteFunc(slices.Clone(*c.peers.Load()), func(q *peer) bool { return q == p })
	c.peers.Store(&peers)
	if c.byNode[p.id()] == p {
		delete(c.byNode, p.id())
	}
}

// choose returns the peer for the next attempt of a call, or nil while none is connected.
func (c *Client) choose(op *operation) *peer {
	first := int(op.partition) + op.attempts
	masters := c.masters.Load()
	if op.call.GetMaxLagMs() > 0 {
		first = int(c.next.Add(1))
		masters = nil // any node may have a replica
		if p := c.chooseNear(first, op.avoid); p != nil {
			return p
		}
	}
	if masters != nil {
		if p := (*masters)[op.partition].Load(); p != nil && p != op.avoid && p.healthy() {
			return p
		}
	}
	peers := *c.peers.Load()
	var last *peer
	for i := range peers {
		p := peers[(first+i)%len(peers)]
		if !p.up() {
			continue
		}
		if p != op.avoid && p.healthy() {
			return p
		}
		if last == nil || !last.healthy() {
			last = p
		}
	}
	return last
}

// hasAlternative reports whether another node than p can take calls.
func (c *Client) hasAlternative(p *peer) bool {
	return slices.ContainsFunc(*c.peers.Load(), func(other *peer) bool { return other != p && other.healthy() })
}

// sawIndex records that a reply has shown a partition's log up to index. A reply below its call's minIndex is from
// the master of a log that went back. Slaves would make each later stale read wait for the lost entries.
func (c *Client) sawIndex(partition, index, minIndex uint64) {
	seen := c.seen.Load()
	if seen == nil || partition >= uint64(len(*seen)) {
		return
	}
	for newest := &(*seen)[partition]; ; {
		old := newest.Load()
		wentBack := index != 0 && index < minIndex && old == minIndex
		if (index <= old && !wentBack) || newest.CompareAndSwap(old, index) {
			return
		}
	}
}

// partitionOf returns the partition that answers a call.
func (c *Client) partitionOf(call *messages.Call) uint64 {
	if queries := call.GetQuestion().GetTogether().GetQueries(); len(queries) > 0 {
		// Any node can answer. This one has at least one of the actors.
		return ring.Partition(queries[0].GetKind(), queries[0].GetKey(), c.partitions.Load())
	}
	if call.GetQuestion() != nil {
		return call.GetPartition()
	}
	return ring.Partition(call.GetKind(), call.GetKey(), c.partitions.Load())
}
