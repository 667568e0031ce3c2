// Package members keeps a node's links, gossip and engine informed of each other's view of the cluster. It also
// provides the node's clocks, and compares them with the other members' clocks.
//
// The ring's table alone decides who is a member. Gossip adds newer addresses and hints about
// failures. A node keeps links to all members of the table and to all nodes that gossip sees alive.
//
// Links and gossip start before the engine, because the engine needs their addresses, and they call
// a [Directory] at once. Until [Directory.Attach], their events and address lookups wait, and other
// questions are answered from the stored table or not at all. No event is lost.
package members

import (
	"log/slog"
	"net"
	"slices"
	"sync"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/transport"
	"github.com/ringmaster/ringmaster/messages"
)

// A Directory is safe for concurrent use, except for Tick.
type Directory struct {
	// self is this node's ID.
	self string
	// stored is the table that the store had when the node started.
	stored *messages.Table
	logger *slog.Logger
	// names maps the IDs of the nodes that gossip has seen to their names. Lines about a node follow its departure.
	names sync.Map

	// attached is closed when parts is set, or when it is clear that it never will be.
	attached chan struct{}
	parts    Parts
	// route is the newest route whose members Tick has connected.
	route *messages.Route
}

// Parts are what a Directory connects.
type Parts struct {
	Engine *node.Node
	Links  *transport.Transport
	Gossip *gossip.Gossip
	// LinkChanged and Left are called after a link has changed and when a node has left gossip.
	LinkChanged func(nodeID string, up bool)
	Left        func(nodeID string)
	// Fail stops the node.
	Fail func(error)
}

// New returns the directory of a node, given the table in its store, if any.
func New(self *messages.Member, stored *messages.Table, logger *slog.Logger) *Directory {
	d := &Directory{self: self.GetNodeId(), stored: stored, logger: logger, attached: make(chan struct{})}
	d.names.Store(d.self, self.GetName())
	return d
}

// Attach starts to pass events to the engine.
func (d *Directory) Attach(p Parts) {
	d.parts = p
	close(d.attached)
}

// Abandon replaces Attach if the engine never starts. It releases the calls that wait for it.
func (d *Directory) Abandon() { close(d.attached) }

// await waits for Attach or Abandon, and reports which it was.
func (d *Directory) await() (attached bool) {
	<-d.attached
	return d.parts.Engine != nil
}

// running reports whether Attach was called.
func (d *Directory) running() bool {
	select {
	case <-d.attached:
		return d.parts.Engine != nil
	default:
		return false
	}
}

// Table returns the newest table that the engine has, or nil before it runs.
func (d *Directory) Table() *messages.Table {
	if !d.running() {
		return nil
	}
	return d.parts.Engine.Table()
}

// Others returns the other members of the engine's table or, until the engine has a table, of the stored table.
func (d *Directory) Others() []*messages.Member {
	all := d.Table().GetMembers()
	if len(all) == 0 {
		all = d.stored.GetMembers()
	}
	return slices.DeleteFunc(slices.Clone(all), func(m *messages.Member) bool { return m.GetNodeId() == d.self })
}

// Removed returns the other nodes that still run, although the cluster has removed them.
func (d *Directory) Removed() (nodes []*messages.Member) {
	former := d.Table().GetFormer()
	if len(former) == 0 {
		return nil
	}
	for _, m := range d.parts.Gossip.Members() {
		isThis := func(f *messages.FormerMember) bool { return f.GetNodeId() == m.NodeID }
		if m.State == gossip.Alive && m.NodeID != d.self && slices.ContainsFunc(former, isThis) {
			nodes = append(nodes, memberOf(m))
		}
	}
	return nodes
}

// Alive reports whether gossip sees that a node runs.
func (d *Directory) Alive(nodeID string) bool {
	isAlive := func(m gossip.Member) bool { return m.NodeID == nodeID && m.State == gossip.Alive }
	return d.running() && slices.ContainsFunc(d.parts.Gossip.Members(), isAlive)
}

// NodeAt returns the other node that has an address for clients or for links, or nil. A running node goes before one whose place it
// has taken.
func (d *Directory) NodeAt(address string) *messages.Member {
	if !d.running() {
		return nil
	}
	var known []*messages.Member
	for _, m := range d.parts.Gossip.Members() {
		switch {
		case m.APIAddress != address && m.PeerAddress != address:
		case m.Self:
			return nil
		case m.State == gossip.Alive:
			known = slices.Insert(known, 0, memberOf(m))
		default:
			known = append(known, memberOf(m))
		}
	}
	for _, m := range append(known, d.Others()...) {
		if m.GetApiAddress() == address || m.GetPeerAddress() == address {
			return m
		}
	}
	return nil
}

// Node returns the other node that has an ID, or nil. It need not have joined yet.
func (d *Directory) Node(nodeID string) *messages.Member {
	if !d.running() {
		return nil
	}
	for _, m := range d.parts.Gossip.Members() {
		if m.NodeID == nodeID && !m.Self {
			return memberOf(m)
		}
	}
	for _, m := range d.Others() {
		if m.GetNodeId() == nodeID {
			return m
		}
	}
	return nil
}

// Known is for gossip.Config.Known.
func (d *Directory) Known() []gossip.Known {
	var known []gossip.Known
	for _, m := range d.Others() {
		if m.GetGossipAddress() != "" {
			known = append(known, gossip.Known{NodeID: m.GetNodeId(), GossipAddress: m.GetGossipAddress()})
		}
	}
	return known
}

// Linked reports whether a node is connected or is this node.
func (d *Directory) Linked(nodeID string) bool {
	up := func(p transport.PeerStatus) bool { return p.NodeID == nodeID && p.Up }
	return nodeID == d.self || (d.running() && slices.ContainsFunc(d.parts.Links.Peers(), up))
}

// NodesWith returns the sorted names of the linked members that serve a kind.
func (d *Directory) NodesWith(kind string) []string {
	var names []string
	for _, m := range d.Table().GetMembers() {
		if slices.Contains(d.parts.Links.KindsOf(m.GetNodeId()), kind) {
			names = append(names, m.GetName())
		}
	}
	slices.Sort(names)
	return names
}

// NamesOf finds a node by its ID or its gossip address.
func (d *Directory) NamesOf(who string) (name, id string) {
	if !d.running() {
		return who, who // no other node is known yet
	}
	for _, m := range d.parts.Gossip.Members() {
		if m.NodeID == who || m.GossipAddress == who {
			return m.Name, m.NodeID
		}
	}
	for _, m := range d.Table().GetMembers() {
		if m.GetNodeId() == who || m.GetGossipAddress() == who {
			return m.GetName(), m.GetNodeId()
		}
	}
	return who, who
}

// PeerAddress returns the address of a node's links. Gossip has it from the node itself, so
// it is newer than the address in the table.
func (d *Directory) PeerAddress(nodeID string) (address string, ok bool) {
	if !d.await() {
		return "", false
	}
	for _, m := range d.parts.Gossip.Members() {
		if m.NodeID == nodeID && m.PeerAddress != "" {
			return m.PeerAddress, true
		}
	}
	for _, m := range d.Table().GetMembers() {
		if m.GetNodeId() == nodeID && m.GetPeerAddress() != "" {
			return m.GetPeerAddress(), true
		}
	}
	return "", false
}

// OtherPeerAddress returns the address of a node's links with the IP that the node gossips from.
// After a node has moved, its DNS name may have the previous IP for a while.
func (d *Directory) OtherPeerAddress(nodeID string) (address string, ok bool) {
	if !d.await() {
		return "", false
	}
	for _, m := range d.parts.Gossip.Members() {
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
