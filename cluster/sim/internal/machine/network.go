package machine

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// This file simulates the links between nodes, and models gossip.
//
// Messages cross a link as bytes, so that no two nodes share memory. A healthy link keeps their
// order. Faults cut links, or make them lose, delay, reorder and repeat messages. A node detects
// a change of a link only after a delay, as it does with the real transport.

// NetworkConditions are the quality of the network, the same for every link.
type NetworkConditions struct {
	Loss      float64 // share of messages that vanish
	Duplicate float64 // share of messages that arrive twice
	Reorder   float64 // share of messages that may overtake or be overtaken
	DelayMin  time.Duration
	DelayMax  time.Duration
	// Replay is the share of messages that arrive again up to a minute later.
	Replay float64
}

// GoodNetwork is the healthy network of one rack.
func GoodNetwork() NetworkConditions {
	return NetworkConditions{DelayMin: 60 * time.Microsecond, DelayMax: 400 * time.Microsecond}
}

// String describes the conditions for the report of a fault.
func (c NetworkConditions) String() string {
	return fmt.Sprintf("{loss:%v duplicate:%v reorder:%v delayMin:%d delayMax:%d replay:%v}",
		c.Loss, c.Duplicate, c.Reorder, c.DelayMin, c.DelayMax, c.Replay)
}

// Network carries messages between nodes, as bytes. Every ordered pair of nodes has its own
// link.
type Network struct {
	Conditions NetworkConditions

	scheduler *virtual.Scheduler
	journal   *journal.Journal
	rng       *rand.Rand
	nodes     []*Host
	// links are by sender and by receiver. Scheduled events keep pointers to links, so a
	// link must not move in memory when nodes are added.
	links [][]*link
}

// link is one direction between two nodes.
type link struct {
	// cuts counts the faults that cut the link; 0: messages pass.
	cuts int
	// last is the arrival time of the newest message in order.
	last int64
	// clogged is until when no message arrives.
	clogged int64
	// resets counts how often the connection broke and was restored at once.
	resets int
	// slow is an additional delay in nanoseconds.
	slow int64
	// up is whether the sender considers the link connected, as the real transport reports
	// it. check numbers the pending reports, of which only the newest counts.
	up    bool
	check uint64
	// peer is the node ID with which the link last connected. A machine that loses its disk gets another one.
	peer string
}

// NewNetwork returns a healthy network without nodes.
func NewNetwork(s *virtual.Scheduler, j *journal.Journal, rng *rand.Rand) *Network {
	return &Network{Conditions: GoodNetwork(), scheduler: s, journal: j, rng: rng}
}

// Add connects the node with the next index.
func (n *Network) Add(added *Host) {
	n.nodes = append(n.nodes, added)
	for i := range n.links {
		n.links[i] = append(n.links[i], &link{})
	}
	links := make([]*link, len(n.nodes))
	for i := range links {
		links[i] = &link{}
	}
	n.links = append(n.links, links)
}

// Slow delays every message from one node to another.
func (n *Network) Slow(from, to int, by time.Duration) { n.links[from][to].slow = int64(by) }

// RoundTrip returns the delays of Slow between two nodes, there and back.
func (n *Network) RoundTrip(a, b int) time.Duration {
	return time.Duration(n.links[a][b].slow + n.links[b][a].slow)
}

// Clog holds back the messages from one node to another for a while.
func (n *Network) Clog(from, to int, d time.Duration) {
	n.links[from][to].clogged = n.scheduler.Now() + int64(d)
}

// send decides whether and when a message arrives.
func (n *Network) send(from, to int, b []byte, once bool) {
	if n.nodes[from].Late(func() { n.send(from, to, b, once) }) {
		return
	}
	r := n.rng
	l := n.links[from][to]
	if l.cuts > 0 {
		return
	}
	if virtual.Chance(r, n.Conditions.Loss) {
		return
	}
	n.deliver(from, to, b, n.arrival(l))
	if once {
		return
	}
	if virtual.Chance(r, n.Conditions.Duplicate) {
		n.deliver(from, to, b, n.scheduler.Now()+virtual.Between(r, int64(n.Conditions.DelayMin), int64(4*n.Conditions.DelayMax)))
	}
	if virtual.Chance(r, n.Conditions.Replay) {
		n.deliver(from, to, b, n.scheduler.Now()+virtual.Between(r, int64(time.Second), int64(time.Minute)))
	}
}

// arrival draws when the next message of a link arrives. Messages keep their order unless
// the network conditions reorder them.
func (n *Network) arrival(l *link) int64 {
	r := n.rng
	at := n.scheduler.Now() + l.slow + virtual.Between(r, int64(n.Conditions.DelayMin), int64(n.Conditions.DelayMax))
	at = max(at, l.clogged)
	if virtual.Chance(r, n.Conditions.Reorder) {
		return at + virtual.Between(r, 0, int64(3*n.Conditions.DelayMax))
	}
	at = max(at, l.last+1)
	l.last = at
	return at
}

func (n *Network) deliver(from, to int, b []byte, at int64) {
	resets := n.links[from][to].resets
	n.scheduler.Schedule(virtual.Event{
		At: at, Kind: virtual.KindMessage, Node: to, Boot: n.nodes[to].Boot, Size: len(b), Digest: n.scheduler.DigestOf(b),
		Run: func() {
			if l := n.links[from][to]; l.cuts > 0 || l.resets != resets {
				return
			}
			e, err := decodeEnvelope(b)
			if err != nil {
				n.journal.Violate("message between nodes", "%v", err)
				return
			}
			n.nodes[to].receive(e)
		},
	})
}

// SetCut adds or removes a cut of the link from a to b; both ends detect it later.
func (n *Network) SetCut(a, b int, delta int) {
	n.links[a][b].cuts += delta
	n.notice(a, b)
	n.notice(b, a)
}

// Reset breaks a connection that is restored at once.
func (n *Network) Reset(a, b int) {
	l := n.links[a][b]
	l.resets++
	if l.up {
		n.breakLink(a, b)
	}
}

// Heal removes every cut and restores good conditions.
func (n *Network) Heal() {
	n.Conditions = GoodNetwork()
	for a := range n.links {
		for b := range n.links[a] {
			n.links[a][b].cuts = 0
			n.links[a][b].clogged, n.links[a][b].slow = 0, 0
		}
	}
	for a := range n.links {
		for b := range n.links[a] {
			n.notice(a, b)
		}
	}
}

// connected reports whether two nodes can connect: both run, and both directions are open.
func (n *Network) connected(a, b int) bool {
	ha, hb := n.nodes[a], n.nodes[b]
	return ha.Running() && hb.Running() && !ha.Paused && !hb.Paused &&
		n.links[a][b].cuts == 0 && n.links[b][a].cuts == 0
}

// notice makes node a detect the state of its link to b after a delay: short after the end
// of a process, which closes its connections; about a second if the link is silent; and a
// moment when the link is restored.
func (n *Network) notice(a, b int) {
	if a == b {
		return
	}
	l := n.links[a][b]
	want := n.connected(a, b)
	l.check++
	if want == l.up || !n.nodes[a].Running() {
		return
	}
	check := l.check
	r := n.rng
	wait := virtual.Between(r, int64(40*time.Millisecond), int64(400*time.Millisecond))
	switch {
	case !want && !n.nodes[b].Running() && !n.nodes[b].Silent:
		wait = virtual.Between(r, int64(200*time.Microsecond), int64(20*time.Millisecond))
	case !want:
		wait = virtual.Between(r, int64(800*time.Millisecond), int64(1300*time.Millisecond))
	}
	n.scheduler.Schedule(virtual.Event{
		At: n.scheduler.Now() + wait, Kind: virtual.KindPeer, Node: a, Boot: n.nodes[a].Boot, Size: b,
		Run: func() {
			if l.check != check || l.up == want {
				return
			}
			l.up = want
			if want {
				l.peer = n.nodes[b].ID
			}
			n.nodes[a].Program.PeerEvent(l.peer, want)
		},
	})
}

// NodeChanged makes all nodes detect that a node started, stopped or was paused.
func (n *Network) NodeChanged(i int) {
	for j := range n.links {
		if j == i {
			continue
		}
		n.notice(i, j)
		n.notice(j, i)
	}
}

// Started makes all nodes detect that a node has restarted. Nodes that had not yet detected
// the end of its earlier life do so now, because connections do not outlive a process.
func (n *Network) Started(i int) {
	for j := range n.links[i] {
		n.links[i][j].up = false
		n.links[i][j].check++
		if l := n.links[j][i]; j != i && l.up {
			n.breakLink(j, i)
		} else {
			n.notice(j, i)
		}
		n.notice(i, j)
	}
}

// breakLink makes node a detect that its connection to b broke, and then the present state
// of the link.
func (n *Network) breakLink(a, b int) {
	l := n.links[a][b]
	l.check++
	check := l.check
	wait := virtual.Between(n.rng, int64(200*time.Microsecond), int64(20*time.Millisecond))
	n.scheduler.Schedule(virtual.Event{
		At: n.scheduler.Now() + wait, Kind: virtual.KindPeer, Node: a, Boot: n.nodes[a].Boot, Size: b,
		Run: func() {
			if l.up && l.check == check {
				l.up = false
				n.nodes[a].Program.PeerEvent(l.peer, false)
			}
			n.notice(a, b)
		},
	})
}
