package gossip

import (
	"fmt"
	"time"
)

// State is a member's state according to gossip.
type State uint8

// The states.
const (
	// Alive: the member answers, or has not been missed yet.
	Alive State = iota + 1
	// Failed: the member has not answered any node for a while.
	Failed
	// Left: the member announced its departure.
	Left
)

func (s State) String() string {
	switch s {
	case Alive:
		return "alive"
	case Failed:
		return "failed"
	case Left:
		return "left"
	}
	return fmt.Sprintf("state %d", uint8(s))
}

// Member is a node according to gossip.
type Member struct {
	NodeID string
	Name   string
	Boot   uint64
	// ClusterID is empty while the node belongs to no cluster.
	ClusterID string
	// Addresses for clients, other nodes and gossip, as host:port.
	APIAddress    string
	PeerAddress   string
	GossipAddress string
	Zone          string
	Version       string
	Weight        uint32
	Loops         uint32
	// Level is the highest feature level that its program supports.
	Level  uint32
	Expect uint32
	// Started is when this boot started, by the node's own clock.
	Started time.Time
	State   State
	// Since is when State or Boot last changed, by this node's clock.
	Since time.Time
	// RTT is the round trip time of the newest answered probe; zero before the first.
	RTT time.Duration
	// ClockAhead is how far its wall clock is ahead of this node's, according to the two
	// newest answered probes. ClockKnown is set if there were two. Nodes of older
	// versions do not report their clock.
	ClockAhead time.Duration
	ClockKnown bool
	// Self marks this node's own entry.
	Self bool
}
