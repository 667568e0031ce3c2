package replica

import (
	"github.com/asynkron/protoactor-go/actor"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/pass"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// router has the name InboxName on a node with several loops. It passes each message to the inbox of the loop with its
// group. It runs on the sender's goroutine, so no loop waits for another one, and each link keeps its order.
type router struct{ host *Host }

// framePart has the messages of a frame for one loop.
type framePart struct {
	from     string
	diskFull bool
	messages []groupMessage
}

type groupMessage struct {
	group protocol.GroupID
	*pb.Message
}

// SendUserMessage implements actor.Process.
func (r router) SendUserMessage(_ *actor.PID, envelope any) {
	_, message, from := actor.UnwrapEnvelope(envelope)
	var group uint64 // what concerns no group goes to the first loop
	switch m := message.(type) {
	case *messages.RaftBatch:
		r.divide(from, m)
		return
	case interface{ GetGroup() uint64 }:
		group = m.GetGroup()
	case interface{ GetPartition() uint64 }:
		group = m.GetPartition()
	}
	node := r.host.loopOf(protocol.GroupID(group)).node
	node.Cfg.System.Root.Send(node.Inbox, envelope)
}

// SendSystemMessage implements actor.Process. Nothing watches or supervises the router.
func (router) SendSystemMessage(*actor.PID, any) {}

// Stop implements actor.Process.
func (router) Stop(*actor.PID) {}

// divide decodes a frame, and sends each loop its part.
func (r router) divide(from *actor.PID, frame *messages.RaftBatch) {
	node := r.host.node
	if !accepts(node, from, frame) {
		return
	}
	parts := make([]*framePart, len(r.host.loops))
	decodeFrame(node, frame, func(g protocol.GroupID, m *pb.Message) {
		i := node.Cfg.LoopOf(g.First())
		if parts[i] == nil {
			parts[i] = &framePart{from: from.GetAddress(), diskFull: frame.GetDiskFull()}
		}
		parts[i].messages = append(parts[i].messages, groupMessage{g, m})
	})
	for i, part := range parts {
		if part != nil {
			node.Cfg.System.Root.Send(r.host.loops[i].node.Inbox, part)
		}
	}
}

// accepts reports false for a frame whose sender runs on an outdated copy of its disk.
func accepts(node *shared.Node, from *actor.PID, frame *messages.RaftBatch) bool {
	return node.Cfg.Heard == nil || from == nil || !node.Cfg.Heard(from.GetAddress(), frame)
}

// decodeFrame calls deliver for each message of a frame. A frame that cannot be read to its end is
// dropped from there on.
func decodeFrame(node *shared.Node, frame *messages.RaftBatch, deliver func(protocol.GroupID, *pb.Message)) {
	if err := pass.DecodeMessages(frame.GetFrames(), deliver); err != nil {
		node.Cfg.Logger.Warn("malformed raft frame; dropped the rest", "error", err)
	}
}
