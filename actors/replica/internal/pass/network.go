package pass

import (
	"bytes"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// InboxName is the actor on each node that receives what the replicas of other nodes send.
const InboxName = "raft"

// Network collects the frames of the current pass, and keeps what incoming frames say about nodes.
type Network struct {
	// Idle is set while nothing happens on the node. Its masters then send fewer heartbeats.
	Idle bool
	// HeardAt is the steady clock's time when the newest frame arrived.
	HeardAt int64

	node  *shared.Node
	peers []*peer // sorted by node
	// ticked is set if this pass has a tick.
	ticked bool
	// full are the nodes whose newest frame reported a full disk.
	full map[string]bool
}

// NewNetwork returns the Network of a node.
func NewNetwork(node *shared.Node) *Network { return &Network{node: node, full: map[string]bool{}} }

// peer is the outgoing frame to one node.
type peer struct {
	node  string
	pid   *actor.PID
	frame []byte
	// due is set if something in the frame cannot wait for the next heartbeat.
	due bool
}

// frameMax closes a frame early. Only a frame with a single message is larger: an entry
// has up to Limits.EntryBytes and one turn more, of at most actors.TurnBytesMax.
const frameMax = 2 << 20

// Send adds a message to the frame of the node that has the replica. An idle node answers
// heartbeats together with its own.
func (n *Network) Send(g group.ID, node string, m *pb.Message) {
	p := n.peer(node)
	p.due = p.due || !n.Idle || m.GetType() != pb.MsgHeartbeatResp || len(m.GetContext()) > 0
	before := len(p.frame)
	p.frame = AppendMessage(p.frame, g, m)
	if len(p.frame) <= frameMax {
		return
	}
	if before > 0 {
		// A large message goes alone: with others it could be too large for the link.
		due, last := p.due, bytes.Clone(p.frame[before:])
		p.frame = p.frame[:before]
		n.sendFrame(p)
		p.due, p.frame = due, append(p.frame, last...)
	}
	if len(p.frame) > frameMax {
		n.sendFrame(p)
	}
}

// SendTo sends a message to the inbox of another node, with this node as sender.
func (n *Network) SendTo(node string, m any) {
	n.node.Cfg.System.Root.RequestWithCustomSender(actor.NewPID(node, InboxName), m, n.node.Inbox)
}

// Tick records that this pass has a tick, and whether the node is idle.
func (n *Network) Tick(idle bool) { n.Idle, n.ticked = idle, true }

// Flush sends the frames of this pass.
func (n *Network) Flush() {
	for _, p := range n.peers {
		if len(p.frame) > 0 && (p.due || n.ticked) {
			n.sendFrame(p)
		}
	}
	n.ticked = false
}

func (n *Network) sendFrame(p *peer) {
	n.node.At("replica.beforeSend")
	p.due = false
	if n.node.Fails("replica.loseFrame") {
		p.frame = p.frame[:0]
		return
	}
	m := &messages.RaftBatch{Frames: p.frame, DiskFull: n.node.DiskFull()}
	if n.node.Cfg.Mark != nil {
		n.node.Cfg.Mark(m)
	}
	n.node.Cfg.System.Root.RequestWithCustomSender(p.pid, m, n.node.Inbox)
	p.frame = make([]byte, 0, 256) // most frames have only acknowledgements
}

func (n *Network) peer(node string) *peer {
	i, found := slices.BinarySearchFunc(n.peers, node, func(p *peer, node string) int { return strings.Compare(p.node, node) })
	if !found {
		n.peers = slices.Insert(n.peers, i, &peer{node: node, pid: actor.NewPID(node, InboxName)})
	}
	return n.peers[i]
}

// Receive calls deliver for each message of a frame. A frame that cannot be read to its end is
// dropped from there on.
func (n *Network) Receive(from string, m *messages.RaftBatch, deliver func(group.ID, *pb.Message)) {
	if n.HeardAt = n.node.Cfg.Steady(); m.GetDiskFull() {
		n.full[from] = true
	} else {
		delete(n.full, from)
	}
	if err := DecodeMessages(m.GetFrames(), deliver); err != nil {
		n.node.Cfg.Logger.Warn("malformed raft frame; dropped the rest", "error", err)
	}
}

// DiskFull reports whether another node's newest frame reported a full disk.
func (n *Network) DiskFull(node string) bool { return n.full[node] }

// AnyDiskFull reports whether DiskFull is true for any node.
func (n *Network) AnyDiskFull() bool { return len(n.full) > 0 }

// IdleTicks is the number of ticks between two heartbeats on an idle node: twice the usual number,
// but at most half an election timeout.
func (n *Network) IdleTicks() uint64 {
	beat, election := n.node.Cfg.Limits.HeartbeatTicks, n.node.Cfg.Limits.ElectionTicks
	return uint64(max(beat, min(2*beat, election/2)))
}

// HeartbeatTicks is the current number of ticks between two heartbeats.
func (n *Network) HeartbeatTicks() uint64 {
	if n.Idle {
		return n.IdleTicks()
	}
	return uint64(n.node.Cfg.Limits.HeartbeatTicks)
}
