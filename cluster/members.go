package cluster

import (
	"errors"
	"net"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/messages"
)

// This file passes what links and gossip see to the engine, and the members of the ring's
// table to links and gossip.

// tick is called at each tick of the node's clock.
func (n *Node) tick() {
	n.engine.Tick()
	n.connectMembers()
	n.watchLoads()
	n.watchClocks()
	n.recordRestarts()
	if n.masterships.check(n.engine.Route(), n.engine.Table(), time.Now()) {
		n.feed.Changed()
	}
	n.events.check(n.engine.Route(), n.engine.Table(), time.Now())
	select {
	case <-n.ready:
	default:
		n.engine.Status(func(s *node.Status) {
			if len(n.status(s).Unready()) == 0 {
				n.readyOnce.Do(func() { close(n.ready) })
			}
		})
	}
}

// overstay is called when another goroutine took the loop over from a blocking handler.
func (n *Node) overstay(handler string, held time.Duration) {
	n.logger.Warn("blocking handler; other actors continue", "handler", handler, "running_longer_than", held)
}

// connectMembers keeps links to all members of the table, whether gossip sees them or
// not.
func (n *Node) connectMembers() {
	route := n.engine.Route()
	if route == n.route {
		return
	}
	before := n.route
	n.route = route
	n.keepName()
	for _, m := range before.GetMembers() {
		if id := m.GetNodeId(); id != n.ID() && ring.MemberByID(n.engine.Table(), id) == nil {
			n.links.Forget(id) // it was removed; it can still send on its own links
		}
	}
	for _, m := range route.GetMembers() {
		if m.GetNodeId() != n.ID() {
			n.links.Connect(m.GetNodeId())
		}
	}
}

// peerEvent is called by the links when a peer connects or disconnects.
func (n *Node) peerEvent(nodeID string, up bool) {
	if n.awaitEngine() {
		n.engine.PeerEvent(nodeID, up)
		n.recordLink(nodeID, up)
		n.feed.LinkChanged(nodeID, up)
	}
}

// awaitEngine waits until the engine runs; false: it never will.
func (n *Node) awaitEngine() bool {
	<-n.running
	return n.engine != nil
}

// gossipEvent is called by gossip, one event at a time.
func (n *Node) gossipEvent(e gossip.Event) {
	if !n.awaitEngine() {
		return
	}
	if e.Kind == gossip.Trouble {
		if errors.Is(e.Err, gossip.ErrNameTaken) || errors.Is(e.Err, gossip.ErrNodeIDTaken) {
			n.fail(e.Err)
		}
		return
	}
	m := e.Member
	if e.Kind == gossip.MemberLeft {
		n.recordStop(m.NodeID)
	}
	gone := m.State != gossip.Alive
	n.engine.MemberEvent(node.Gossip{Member: memberOf(m), ClusterID: m.ClusterID, Expect: m.Expect, Gone: gone})
	switch {
	case m.NodeID == n.ID():
	case !gone:
		n.links.Connect(m.NodeID)
	case m.State == gossip.Left && !n.inTable(m.NodeID):
		n.links.Forget(m.NodeID)
	}
}

func memberOf(m gossip.Member) *messages.Member {
	return &messages.Member{
		NodeId: m.NodeID, Name: m.Name, Zone: m.Zone, Weight: m.Weight, Version: m.Version, Boot: m.Boot, Level: m.Level,
		ApiAddress: m.APIAddress, PeerAddress: m.PeerAddress, GossipAddress: m.GossipAddress,
	}
}

func (n *Node) inTable(nodeID string) bool { return inTable(n.engine.Table(), nodeID) }

func inTable(table *messages.Table, nodeID string) bool {
	return slices.ContainsFunc(table.GetMembers(), func(m *messages.Member) bool { return m.GetNodeId() == nodeID })
}

// peerAddress returns the address of a node's links. Gossip has it from the node itself, so
// it is newer than the address in the table.
func (n *Node) peerAddress(nodeID string) (address string, ok bool) {
	if !n.awaitEngine() {
		return "", false
	}
	for _, m := range n.gossip.Members() {
		if m.NodeID == nodeID && m.PeerAddress != "" {
			return m.PeerAddress, true
		}
	}
	for _, m := range n.engine.Table().GetMembers() {
		if m.GetNodeId() == nodeID && m.GetPeerAddress() != "" {
			return m.GetPeerAddress(), true
		}
	}
	return "", false
}

// otherPeerAddress returns the address of a node's links with the IP that the node gossips from.
// After a node has moved, its DNS name may have the previous IP for a while.
func (n *Node) otherPeerAddress(nodeID string) (address string, ok bool) {
	for _, m := range n.gossip.Members() {
		if m.NodeID != nodeID {
			continue
		}
		host, port, err := net.SplitHostPort(m.PeerAddress)
		ip, _, failed := net.SplitHostPort(m.GossipAddress)
		if err != nil || failed != nil || net.ParseIP(host) != nil {
			return "", false
		}
		return net.JoinHostPort(ip, port), true
	}
	return "", false
}

// table returns the newest table that this node has; nil before the engine runs.
func (n *Node) table() *messages.Table {
	select {
	case <-n.running:
	default:
		return nil
	}
	if n.engine == nil {
		return nil
	}
	return n.engine.Table()
}

// knownMembers returns the other members of the table. Gossip calls it repeatedly.
func (n *Node) knownMembers() []gossip.Known {
	var known []gossip.Known
	table := n.table()
	if table == nil {
		table = n.before
	}
	for _, m := range table.GetMembers() {
		if m.GetNodeId() != n.ID() && m.GetGossipAddress() != "" {
			known = append(known, gossip.Known{NodeID: m.GetNodeId(), GossipAddress: m.GetGossipAddress()})
		}
	}
	return known
}

// clustered is called on the loop when the node joins or forms a cluster.
func (n *Node) clustered(clusterID string) {
	// On a goroutine of its own, because gossip blocks until the update is sent.
	go func() {
		if err := errors.Join(n.links.SetClusterID(clusterID), n.gossip.UpdateMeta()); err != nil {
			n.logger.Error("cannot announce cluster membership", "cluster", clusterID, "error", err)
		}
	}()
}
