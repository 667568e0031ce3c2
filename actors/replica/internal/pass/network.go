package pass

import (
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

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
	frame protocol.SpliceBuffer
	// link is set if the link to the node takes frames without copying their entries.
	link protocol.SpliceSender
	// due is set if something in the frame cannot wait for the next heartbeat.
	due bool
}

const (
	// frameMax closes a frame early, so that the receiver can begin with it. Only a frame with a
	// single message is much larger; master/entry_size.go limits it.
	frameMax = 512 << 10
	// shareFrom is the size from which a frame refers to an entry's data. Copying a smaller entry
	// costs less than the separate writes that it would need on an encrypted link.
	shareFrom = 32 << 10
	// frameKeptMax limits the buffer that each peer keeps for its next frame.
	frameKeptMax = 128 << 10
)

// Send adds a message to the frame of the node that has the replica. An idle node answers
// heartbeats together with its own. The data of the message's entries must never change.
func (n *Network) Send(g protocol.GroupID, node string, m *pb.Message) {
	p := n.peer(node)
	size := 0
	for _, e := range m.GetEntries() {
		size += len(e.GetData())
	}
	if p.frame.Len() > 0 && p.frame.Len()+size > frameMax {
		n.sendFrame(p) // a large message goes alone: with others it could be too large for the link
	}
	p.due = p.due || !n.Idle || m.GetType() != pb.MsgHeartbeatResp || len(m.GetContext()) > 0
	spliceMessage(&p.frame, g, m, shareFrom)
	if p.frame.Len() > frameMax {
		n.sendFrame(p)
	}
}

// SendTo sends a message to the inbox of another node, with this node as sender.
func (n *Network) SendTo(node string, m any) {
	n.node.Cfg.System.Root.RequestWithCustomSender(actor.NewPID(node, shared.InboxName), m, n.node.Address)
}

// Tick records that this pass has a tick, and whether the node is idle.
func (n *Network) Tick(idle bool) { n.Idle, n.ticked = idle, true }

// Flush sends the frames of this pass.
func (n *Network) Flush() {
	for _, p := range n.peers {
		if p.frame.Len() > 0 && (p.due || n.ticked) {
			n.sendFrame(p)
		}
	}
	n.ticked = false
}

func (n *Network) sendFrame(p *peer) {
	n.node.At("replica.beforeSend")
	p.due = false
	if !n.node.Fails("replica.loseFrame") {
		n.transmit(p)
	}
	p.frame.Reset()
	if cap(p.frame.Own) > frameKeptMax {
		p.frame.Own = nil
	}
}

// transmit sends a frame. Afterwards, nothing refers to its own bytes.
func (n *Network) transmit(p *peer) {
	m := &messages.RaftBatch{DiskFull: n.node.DiskFull()}
	cfg := &n.node.Cfg
	if cfg.Mark != nil {
		cfg.Mark(m)
	}
	if p.link == nil {
		process, _ := cfg.System.ProcessRegistry.Get(p.pid)
		p.link, _ = process.(protocol.SpliceSender)
	}
	if p.link != nil {
		p.link.SendFrames(shared.InboxName, n.node.Address.GetId(), m, &p.frame)
		return
	}
	m.Frames = p.frame.Join()
	cfg.System.Root.RequestWithCustomSender(p.pid, m, n.node.Address)
}

func (n *Network) peer(node string) *peer {
	i, found := slices.BinarySearchFunc(n.peers, node, func(p *peer, node string) int { return strings.Compare(p.node, node) })
	if !found {
		n.peers = slices.Insert(n.peers, i, &peer{node: node, pid: actor.NewPID(node, shared.InboxName)})
	}
	return n.peers[i]
}

// Heard records that a frame has arrived, and whether it reported a full disk.
func (n *Network) Heard(from string, diskFull bool) {
	n.HeardAt = n.node.Cfg.Steady()
	if diskFull {
		n.full[from] = true
	} else {
		delete(n.full, from)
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
