package sim

import (
	"context"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// As returns a view of the client whose calls have a caller, as if a node had authenticated it. A
// simulation has no access rules, so it may call every actor. The client's own calls have the zero
// Caller.
func (c *Client) As(caller actors.Caller) actors.Client {
	return callerClient{c, identity{caller.Name, protocol.EncodeClaims(caller.EndUser, caller.Claims)}}
}

// identity is a caller as calls carry it.
type identity struct {
	name   string
	claims *messages.CallerClaims
}

// keyScope distinguishes the idempotency keys of end users.
func (i identity) keyScope() string {
	if i.claims.GetEndUser() {
		return "\x00" + i.name
	}
	return ""
}

type callerClient struct {
	client *Client
	caller identity
}

// Invoke implements [actors.Client].
func (c callerClient) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	c.client.caller = c.caller
	defer func() { c.client.caller = identity{} }()
	return c.client.Invoke(ctx, inv)
}
