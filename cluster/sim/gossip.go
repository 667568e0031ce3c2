package sim

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/messages"
)

// gossip is a model of memberlist: hints about other nodes that arrive late and are
// sometimes wrong. A node is reported alive while a network path leads to it, and gone some
// seconds after the last path was lost.
type gossip struct {
	w *World
	// seen holds what each node knows about each other one.
	seen [][]sighting
	// lies makes a node believe until this time that all others are gone.
	lies []int64
}

// sighting is what one node knows about another.
type sighting struct {
	known     bool
	boot      uint64
	clusterID string
	// self is the other node as it described itself.
	self *messages.Member
	gone bool
	// lost is when the last path to it was lost; -1: there is one.
	lost int64
	// patience is how long after that it is reported as gone.
	patience int64
}

func newGossip(w *World, nodes int) *gossip {
	g := &gossip{w: w}
	for range nodes {
		g.grow()
	}
	return g
}

// grow adds one more node.
func (g *gossip) grow() {
	for i := range g.seen {
		g.seen[i] = append(g.seen[i], sighting{})
	}
	g.seen = append(g.seen, make([]sighting, len(g.seen)+1))
	g.lies = append(g.lies, 0)
}

// join starts the gossip rounds of a restarted node, which knows nothing.
func (g *gossip) join(h *host) {
	clear(g.seen[h.index])
	g.lies[h.index] = 0
	g.later(h)
}

func (g *gossip) later(h *host) {
	wait := between(g.w.rng.network, int64(150*time.Millisecond), int64(500*time.Millisecond))
	g.w.schedule(event{at: g.w.now + wait, kind: evMember, node: h.index, boot: h.boot, run: func() {
		for _, about := range g.w.hosts {
			g.look(h, about)
		}
		g.later(h)
	}})
}

// look updates what a node knows about another one, or about itself.
func (g *gossip) look(h, about *host) {
	s := &g.seen[h.index][about.index]
	reached := h == about || g.path(h, about) && g.w.now >= g.lies[h.index]
	switch {
	case reached:
		s.lost = -1
	case s.lost < 0:
		s.lost = g.w.now
		s.patience = between(g.w.rng.network, int64(2500*time.Millisecond), int64(8*time.Second))
		if g.w.now < g.lies[h.index] {
			s.patience = 0
		}
	}
	if reached && about.self != nil && (!s.known || s.gone || s.boot != about.boot || s.clusterID != about.clusterID) {
		if s.known && !s.gone && s.self.GetNodeId() != about.self.GetNodeId() {
			g.notify(h, about, true) // another node has this name now
		}
		s.known, s.gone, s.boot, s.clusterID, s.self = true, false, about.boot, about.clusterID, about.self
		g.notify(h, about, false)
	}
	if !reached && s.known && !s.gone && g.w.now-s.lost >= s.patience {
		s.gone = true
		g.notify(h, about, true)
	}
}

func (g *gossip) notify(h, about *host, gone bool) {
	n, ok := h.program.(interface{ MemberEvent(node.Gossip) })
	if !ok {
		return
	}
	s := &g.seen[h.index][about.index]
	n.MemberEvent(node.Gossip{Member: proto.CloneOf(s.self), ClusterID: s.clusterID, Expect: uint32(about.expect), Gone: gone})
}

// path reports whether news of a node reaches another one, directly or through a third.
func (g *gossip) path(h, about *host) bool {
	if g.w.net.connected(h.index, about.index) {
		return true
	}
	for i := range g.w.hosts {
		if i != h.index && i != about.index && g.w.net.connected(h.index, i) && g.w.net.connected(i, about.index) {
			return true
		}
	}
	return false
}
