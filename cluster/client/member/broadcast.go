package member

import (
	"context"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/membership"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

const unreadMax = 256

// Send sends a broadcast to the listening members of m's actor, including m. It fails with [actors.CodeUnavailable] while m is
// disconnected. Success promises no delivery: for example, a node drops what exceeds 120 broadcasts per second.
func Send[M proto.Message](m *Member, broadcast actors.Broadcast[M], msg M) error {
	return m.inner.Send(broadcast.Kind(), broadcast.Name(), msg)
}

// Heard is a broadcast that has arrived.
type Heard[M proto.Message] struct {
	Message M
	// Member is the sender's ID, and Caller the name of its user. Both are empty if the actor is the sender.
	Member, Caller string
}

// Listen returns the broadcasts of one type that arrive from now on, if the member's rights allow them. The channel keeps the
// newest 256. It is closed when ctx or the membership ends.
func Listen[M proto.Message](ctx context.Context, m *Member, broadcast actors.Broadcast[M]) <-chan Heard[M] {
	unread := make(chan Heard[M], unreadMax)
	heard := func(in *apitypes.SocketMessage) {
		var zero M
		msg := zero.ProtoReflect().New().Interface().(M)
		if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(in.Data, msg); err != nil {
			return // the node's release has an incompatible type
		}
		if len(unread) == unreadMax {
			select {
			case <-unread:
			default:
			}
		}
		unread <- Heard[M]{msg, in.Client, in.Caller}
	}
	m.inner.Listen(ctx, &membership.Listener{Kind: broadcast.Kind(), Name: broadcast.Name(), Heard: heard, Ended: func() { close(unread) }})
	return unread
}
