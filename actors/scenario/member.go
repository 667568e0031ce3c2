package scenario

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
)

// Member is a connected client that has joined an actor; see [actors.Presence]. It follows its membership through faults, as
// Ringmaster's clients do. It stays until the run ends, unless a step ends it. Its methods don't wait.
type Member interface {
	// ID is the member's ID, as the actor knows it.
	ID() string
	// Present reports whether the client still takes itself for a member. By the time of the final invariants, its actor agrees.
	Present() bool
	// Leave ends the membership, as a closed tab does.
	Leave()
	// Drop makes the client vanish. It leaves after the grace period.
	Drop()
	// Reconnect breaks the connection. The client returns at any node.
	Reconnect()
}

// Join connects a new client as a caller, and waits until it has joined an actor. request is that of the kind's join.
// After a [Transient] error, the client may have joined and vanished.
func Join(c Client, actor actors.ActorID, caller actors.Caller, request proto.Message) (Member, error) {
	joiner, ok := c.(interface {
		Join(actors.ActorID, actors.Caller, proto.Message) (Member, error)
	})
	if !ok {
		return nil, fmt.Errorf("a %T cannot join actors; pass the client that the scenario's function got", c)
	}
	return joiner.Join(actor, caller, request)
}
