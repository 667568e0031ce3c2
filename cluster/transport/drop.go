package transport

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Reason is why a message was dropped before it was sent.
type Reason uint8

// The reasons.
const (
	// DropDown: the peer is down, or its address is unknown.
	DropDown Reason = iota + 1
	// DropFull: the lane's queue is full.
	DropFull
	// DropBroken: the link broke before the delivery was certain.
	DropBroken
	// DropTooLarge: the envelope is larger than Config.FrameBytes.
	DropTooLarge
	// DropType: the message's type is not in Config.Types.
	DropType
	// DropInvalid: protobuf cannot encode the message, or a name is empty or too long.
	DropInvalid
	// DropSender: the message has a sender on another node.
	DropSender
	// DropClosed: the transport is closed.
	DropClosed
	// DropIntercepted: Config.Intercept dropped it.
	DropIntercepted

	reasonCount
)

func (r Reason) String() string {
	switch r {
	case DropDown:
		return "peer is down"
	case DropFull:
		return "queue is full"
	case DropBroken:
		return "link broke"
	case DropTooLarge:
		return "message is too large"
	case DropType:
		return "message type is not allowed"
	case DropInvalid:
		return "message or name is invalid"
	case DropSender:
		return "sender is not local"
	case DropClosed:
		return "transport is closed"
	case DropIntercepted:
		return "fault injected"
	}
	return fmt.Sprintf("reason %d", uint8(r))
}

// permanent reports whether a retry would be dropped, too. A sender that retries, such as
// raft, then makes no progress.
func (r Reason) permanent() bool {
	switch r {
	case DropTooLarge, DropType, DropInvalid, DropSender:
		return true
	}
	return false
}

// logPause is the minimum time between log lines with the same reason and peer.
const logPause = 10 * time.Second

// logUnsendable logs a message that can never be sent, because its sender receives no
// error.
func (p *peer) logUnsendable(r Reason, target string, m proto.Message, frames *protocol.SpliceBuffer) {
	if !r.permanent() {
		return
	}
	now := time.Now().UnixNano()
	last := p.logged[r].Load()
	if (last != 0 && now-last < int64(logPause)) || !p.logged[r].CompareAndSwap(last, now) {
		return
	}
	size := proto.Size(m)
	if frames != nil {
		size += frames.Len()
	}
	p.t.config.Logger.Error("message can never be sent; dropped",
		"peer", p.id, "target", target, "reason", r.String(), "type", string(m.ProtoReflect().Descriptor().FullName()),
		"bytes", size, "limit", p.t.config.FrameBytes)
}

// Drop describes messages that were dropped on the sending side.
type Drop struct {
	Peer   string
	Lane   Lane
	Reason Reason
	// Count is the number of messages. With DropBroken some of them may have arrived.
	Count int
	// Target is set if one message was dropped in its sender's call.
	Target string
}
