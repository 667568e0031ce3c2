package machine

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// Gossip is a model of memberlist: hints about other nodes that arrive late and are
// sometimes wrong. A node is reported alive while a network path leads to it, and gone some
// seconds after the last path was lost.
type Gossip struct {
	net *Network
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

// Grow adds the node that the network got last.
func (g *Gossip) Grow() {
	for i := range g.seen {
		g.seen[i] = append(g.seen[i], sighting{})
	}
	g.seen = append(g.seen, make([]sighting, len(g.seen)+1))
	g.lies = append(g.lies, 0)
}

// Join starts the gossip rounds of a restarted node, which knows nothing.
func (g *Gossip) Join(at int) {
	clear(g.seen[at])
	g.lies[at] = 0
	g.later(at)
}

// Lie makes a node believe for a while that all others are gone.
func (g *Gossip) Lie(at int, d time.Duration) { g.lies[at] = g.net.scheduler.Now() + int64(d) }

func (g *Gossip) later(at int) {
	wait := virtual.Between(g.net.rng, int64(150*time.Millisecond), int64(500*time.Millisecond))
	g.net.scheduler.Schedule(virtual.Event{
		At: g.net.scheduler.Now() + wait, Kind: virtual.KindMember, Node: at, Boot: g.net.nodes[at].Boot,
		Run: func() {
			for about := range g.seen {
				g.look(at, about)
			}
			g.later(at)
		},
	})
}

// look updates what a node knows about another one, or about itself.
func (g *Gossip) look(at, about int) {
	s := &g.seen[at][about]
	other := g.net.nodes[about]
	reached := at == about || (g.path(at, about) && g.net.scheduler.Now() >= g.lies[at])
	switch {
	case reached:
		s.lost = -1
	case s.lost < 0:
		s.lost = g.net.scheduler.Now()
		s.patience = virtual.Between(g.net.rng, int64(2500*time.Millisecond), int64(8*time.Second))
		if g.net.scheduler.Now() < g.lies[at] {
			s.patience = 0
		}
	}
	if reached && other.Self != nil && (!s.known || s.gone || s.boot != other.Boot || s.clusterID != other.ClusterID) {
		if s.known && !s.gone && s.self.GetNodeId() != other.Self.GetNodeId() {
			g.notify(at, about, true) // another node has this name now
		}
		s.known = true
		s.gone = false
		s.boot = other.Boot
		s.clusterID = other.ClusterID
		s.self = other.Self
		g.notify(at, about, false)
	}
	if !reached && s.known && !s.gone && g.net.scheduler.Now()-s.lost >= s.patience {
		s.gone = true
		g.notify(at, about, true)
	}
}

func (g *Gossip) notify(at, about int, gone bool) {
	s := &g.seen[at][about]
	g.net.nodes[at].memberEvent(node.Gossip{
		Member: proto.CloneOf(s.self), ClusterID: s.clusterID, Expect: uint32(g.net.nodes[about].Expect), Gone: gone,
	})
}

// path reports whether news of a node reaches another one, directly or through a third.
func (g *Gossip) path(at, about int) bool {
	if g.net.connected(at, about) {
		return true
	}
	for i := range g.seen {
		if i != at && i != about && g.net.connected(at, i) && g.net.connected(i, about) {
			return true
		}
	}
	return false
}
