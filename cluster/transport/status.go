package transport

import (
	"maps"
	"net"
	"slices"
	"sort"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// counters are a transport's counts since its start.
type counters struct {
	accepted, refused, peersRefused           atomic.Uint64
	unknownType, unknownTarget, refusedTarget atomic.Uint64
	malformed, systemDropped                  atomic.Uint64
}

// Stats are counts since the start.
type Stats struct {
	// Accepted and Refused count connections of other nodes, after the hellos.
	Accepted, Refused uint64
	// PeersRefused counts lookups of nodes beyond Config.PeersMax.
	PeersRefused uint64
	// Received messages that were skipped: of an unknown type, for an unknown actor, for
	// an actor that is not allowed, or invalid.
	UnknownType, UnknownTarget, RefusedTarget, Malformed uint64
	// SystemDropped counts protoactor's own messages to remote actors.
	SystemDropped uint64
}

// Stats returns the counts.
func (t *Transport) Stats() Stats {
	c := &t.counters
	return Stats{
		Accepted: c.accepted.Load(), Refused: c.refused.Load(), PeersRefused: c.peersRefused.Load(),
		UnknownType: c.unknownType.Load(), UnknownTarget: c.unknownTarget.Load(),
		RefusedTarget: c.refusedTarget.Load(), Malformed: c.malformed.Load(),
		SystemDropped: c.systemDropped.Load(),
	}
}

// PeerStatus is the state of the link to one node.
type PeerStatus struct {
	NodeID string
	// Known is false until the first attempt to connect has ended. Then Up is valid.
	Known, Up bool
	Since     time.Time
	// Err is why the node is down.
	Err error
	// Boot, Name and Version are from the node's last hello; empty before.
	Boot          uint64
	Name, Version string
	// Level and Behaviors describe the node's program.
	Level     uint32
	Behaviors []*messages.KindVersion
	// RTT is the time of the newest answered heartbeat, including queues.
	RTT time.Duration
	// Sent, SentBytes, Received, Queued and Dropped count messages or bytes, by lane or
	// reason.
	Sent, SentBytes, Queued [laneCount]uint64
	Received                uint64
	Dropped                 map[Reason]uint64
}

// Peers returns the state of every link, in the order of node IDs.
func (t *Transport) Peers() []PeerStatus {
	t.mu.Lock()
	peers := make([]*peer, 0, len(t.peers))
	for _, p := range t.peers {
		peers = append(peers, p)
	}
	t.mu.Unlock()
	sort.Slice(peers, func(i, j int) bool { return peers[i].id < peers[j].id })
	all := make([]PeerStatus, len(peers))
	for i, p := range peers {
		all[i] = p.status()
	}
	return all
}

// LocalAddrs returns this machine's end of a connection that each node has made to this one, and of one that this node has made to it.
func (t *Transport) LocalAddrs() (accepted, dialed map[string]net.Addr) {
	accepted, dialed = map[string]net.Addr{}, map[string]net.Addr{}
	t.mu.Lock()
	for _, in := range t.inbound {
		accepted[in.hello.GetNodeId()] = in.conn.LocalAddr()
	}
	peers := slices.Collect(maps.Values(t.peers))
	t.mu.Unlock()
	for _, p := range peers {
		if up := p.anyLink(); up != nil {
			dialed[p.id] = up.conn.LocalAddr()
		}
	}
	return accepted, dialed
}

// KindsOf returns the kinds of actors that a connected node serves.
func (t *Transport) KindsOf(nodeID string) []string { return kindsIn(t.helloOf(nodeID)) }

// VersionOf returns the version of a behavior on a connected node; 0 if it lacks the kind.
func (t *Transport) VersionOf(nodeID, kind string) uint64 {
	for _, b := range t.helloOf(nodeID).GetBehaviors() {
		if b.GetKind() == kind {
			return b.GetVersion()
		}
	}
	return 0
}

// SchedulesOf returns the schedules that a node declares, and whether it is connected.
func (t *Transport) SchedulesOf(nodeID string) (list []*messages.DeclaredSchedule, connected bool) {
	h := t.helloOf(nodeID)
	return h.GetSchedules(), h != nil
}

// helloOf returns the hello of a node; nil while it is not connected.
func (t *Transport) helloOf(nodeID string) *messages.LinkHello {
	t.mu.Lock()
	p := t.peers[nodeID]
	t.mu.Unlock()
	if p == nil {
		return nil
	}
	if up := p.anyLink(); up != nil {
		return up.hello
	}
	return nil
}

// anyLink returns the connection of the first lane that has one, or nil.
func (p *peer) anyLink() *link {
	for kind := range laneCount {
		if l := p.lanes[kind].Load(); l != nil {
			l.mu.Lock()
			up := l.link
			l.mu.Unlock()
			if up != nil {
				return up
			}
		}
	}
	return nil
}

func kindsIn(h *messages.LinkHello) []string {
	var kinds []string
	for _, b := range h.GetBehaviors() {
		kinds = append(kinds, b.GetKind())
	}
	return kinds
}

func (p *peer) status() PeerStatus {
	s := PeerStatus{NodeID: p.id, RTT: time.Duration(p.rtt.Load()), Received: p.received.Load(), Dropped: make(map[Reason]uint64)}
	p.mu.Lock()
	s.Known = p.state != peerUnknown
	s.Up = p.state == peerUp
	s.Since = p.since
	s.Err = p.lastErr
	p.mu.Unlock()
	for kind := range laneCount {
		s.Sent[kind] = p.sent[kind].Load()
		s.SentBytes[kind] = p.sentBytes[kind].Load()
		l := p.lanes[kind].Load()
		if l == nil {
			continue
		}
		s.Queued[kind] = uint64(l.queue.queued())
		l.mu.Lock()
		if l.link != nil {
			s.Boot = l.link.hello.GetBoot()
			s.Name = l.link.hello.GetName()
			s.Version = l.link.hello.GetVersion()
			s.Level = levelOf(l.link.hello)
			s.Behaviors = l.link.hello.GetBehaviors()
		}
		l.mu.Unlock()
	}
	for r := range reasonCount {
		if n := p.dropped[r].Load(); n > 0 {
			s.Dropped[r] = n
		}
	}
	return s
}
