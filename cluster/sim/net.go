package sim

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/messages"
)

// linkConditions are the quality of the network, the same for every link.
type linkConditions struct {
	loss      float64 // share of messages that vanish
	duplicate float64 // share of messages that arrive twice
	reorder   float64 // share of messages that may overtake or be overtaken
	delayMin  time.Duration
	delayMax  time.Duration
	// replay is the share of messages that arrive again up to a minute later.
	replay float64
}

// goodNetwork is the healthy network of one rack.
func goodNetwork() linkConditions {
	return linkConditions{delayMin: 60 * time.Microsecond, delayMax: 400 * time.Microsecond}
}

// network carries messages between nodes, as bytes. Every ordered pair of nodes has its own
// link.
type network struct {
	w          *World
	conditions linkConditions
	// links are by sender and by receiver. Scheduled events keep pointers to links, so a
	// link must not move in memory when nodes are added.
	links [][]*link
	// The numbers of messages.
	sent, lost, cut int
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
}

func newNetwork(w *World, nodes int) *network {
	n := &network{w: w, conditions: goodNetwork()}
	for range nodes {
		n.grow()
	}
	return n
}

// grow adds the links of one more node.
func (n *network) grow() {
	for i := range n.links {
		n.links[i] = append(n.links[i], &link{})
	}
	links := make([]*link, len(n.links)+1)
	for i := range links {
		links[i] = &link{}
	}
	n.links = append(n.links, links)
}

// resolver returns the address resolver of one life of a node, through which protoactor
// reaches other nodes.
func (n *network) resolver(from *host, boot uint64) actor.AddressResolver {
	var pipes []actor.Process
	return func(pid *actor.PID) (actor.Process, bool) {
		to := n.w.byID(pid.Address)
		if to == nil || to == from {
			return nil, false
		}
		for len(pipes) <= to.index {
			pipes = append(pipes, &pipe{net: n, from: from, boot: boot, to: len(pipes)})
		}
		return pipes[to.index], true
	}
}

// pipe is the sending end of a link in one life of a node.
type pipe struct {
	net  *network
	from *host
	boot uint64
	to   int
}

var _ actor.Process = (*pipe)(nil)

// SendUserMessage encodes the message at once and sends it over the network.
func (p *pipe) SendUserMessage(pid *actor.PID, message any) {
	if p.from.boot != p.boot {
		return
	}
	if _, body, _ := actor.UnwrapEnvelope(message); body != nil {
		if batch, ok := body.(*messages.RaftBatch); ok {
			p.net.w.ring.sentBatch(p.from, batch.GetFrames())
		}
	}
	b, err := encodeEnvelope(pid.Id, message)
	if err != nil {
		p.net.w.violate("message between nodes", "%v", err)
		return
	}
	to := p.net.w.hosts[p.to]
	if to.id != pid.Address {
		return // another node has this address by now
	}
	p.net.send(p.from, to, b, once(message))
}

// once reports whether a message is never duplicated. Links do not repeat messages, and a
// refused call depends on that: "refused" means that the call did not run, which holds only
// for a single copy. All other messages must tolerate repetition.
func once(message any) bool {
	_, body, _ := actor.UnwrapEnvelope(message)
	switch body.(type) {
	case *messages.Call, *messages.Reply:
		return true
	default:
		return false
	}
}

// SendSystemMessage drops the message: no node stops or watches the actors of another.
func (*pipe) SendSystemMessage(*actor.PID, any) {}

// Stop does nothing, like SendSystemMessage.
func (*pipe) Stop(*actor.PID) {}

// send decides whether and when a message arrives.
func (n *network) send(from, to *host, b []byte, once bool) {
	if from.late(func() { n.send(from, to, b, once) }) {
		return
	}
	n.sent++
	r := n.w.rng.network
	l := n.links[from.index][to.index]
	if l.cuts > 0 {
		n.cut++
		return
	}
	if chance(r, n.conditions.loss) {
		n.lost++
		return
	}
	n.deliver(from, to, b, n.arrival(l))
	if once {
		return
	}
	if chance(r, n.conditions.duplicate) {
		n.deliver(from, to, b, n.w.now+between(r, int64(n.conditions.delayMin), int64(4*n.conditions.delayMax)))
	}
	if chance(r, n.conditions.replay) {
		n.deliver(from, to, b, n.w.now+between(r, int64(time.Second), int64(time.Minute)))
	}
}

// arrival draws when the next message of a link arrives. Messages keep their order unless
// the network conditions reorder them.
func (n *network) arrival(l *link) int64 {
	r := n.w.rng.network
	at := n.w.now + l.slow + between(r, int64(n.conditions.delayMin), int64(n.conditions.delayMax))
	at = max(at, l.clogged)
	if chance(r, n.conditions.reorder) {
		return at + between(r, 0, int64(3*n.conditions.delayMax))
	}
	if at <= l.last {
		at = l.last + 1
	}
	l.last = at
	return at
}

func (n *network) deliver(from, to *host, b []byte, at int64) {
	resets := n.links[from.index][to.index].resets
	n.w.schedule(event{
		at: at, kind: evMessage, node: to.index, boot: to.boot, size: len(b), digest: xxhash.Sum64(b),
		run: func() {
			if l := n.links[from.index][to.index]; l.cuts > 0 || l.resets != resets {
				n.cut++
				return
			}
			to.receive(b)
		},
	})
}

// setCut adds or removes a cut of the link from a to b; both ends detect it later.
func (n *network) setCut(a, b int, delta int) {
	n.links[a][b].cuts += delta
	n.notice(a, b)
	n.notice(b, a)
}

// reset breaks a connection that is restored at once.
func (n *network) reset(a, b int) {
	l := n.links[a][b]
	l.resets++
	if l.up {
		n.breakLink(a, b)
	}
}

// heal removes every cut and restores good conditions.
func (n *network) heal() {
	n.conditions = goodNetwork()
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
func (n *network) connected(a, b int) bool {
	ha, hb := n.w.hosts[a], n.w.hosts[b]
	return ha.running() && hb.running() && !ha.paused && !hb.paused &&
		n.links[a][b].cuts == 0 && n.links[b][a].cuts == 0
}

// notice makes node a detect the state of its link to b after a delay: short after the end
// of a process, which closes its connections; about a second if the link is silent; and a
// moment when the link is restored.
func (n *network) notice(a, b int) {
	if a == b {
		return
	}
	l := n.links[a][b]
	want := n.connected(a, b)
	l.check++
	if want == l.up || !n.w.hosts[a].running() {
		return
	}
	check := l.check
	r := n.w.rng.network
	wait := between(r, int64(40*time.Millisecond), int64(400*time.Millisecond))
	switch {
	case !want && !n.w.hosts[b].running() && !n.w.hosts[b].silent:
		wait = between(r, int64(200*time.Microsecond), int64(20*time.Millisecond))
	case !want:
		wait = between(r, int64(800*time.Millisecond), int64(1300*time.Millisecond))
	}
	n.w.schedule(event{at: n.w.now + wait, kind: evPeer, node: a, boot: n.w.hosts[a].boot, size: b, run: func() {
		if l.check != check || l.up == want {
			return
		}
		l.up = want
		n.w.hosts[a].peerEvent(n.w.hosts[b], want)
	}})
}

// nodeChanged makes all nodes detect that a node started, stopped or was paused.
func (n *network) nodeChanged(i int) {
	for j := range n.links {
		if j == i {
			continue
		}
		n.notice(i, j)
		n.notice(j, i)
	}
}

// started makes all nodes detect that a node has restarted. Nodes that had not yet detected
// the end of its earlier life do so now, because connections do not outlive a process.
func (n *network) started(i int) {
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
func (n *network) breakLink(a, b int) {
	l := n.links[a][b]
	l.check++
	check := l.check
	wait := between(n.w.rng.network, int64(200*time.Microsecond), int64(20*time.Millisecond))
	n.w.schedule(event{at: n.w.now + wait, kind: evPeer, node: a, boot: n.w.hosts[a].boot, size: b, run: func() {
		if l.up && l.check == check {
			l.up = false
			n.w.hosts[a].peerEvent(n.w.hosts[b], false)
		}
		n.notice(a, b)
	}})
}
