package actorstest

import (
	"context"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// As returns a client of the World whose handlers see a caller. A World has no access rules, so
// the client may call every actor. The World's own calls have the zero Caller.
func (w *World) As(caller actors.Caller) actors.Client { return callerClient{w, caller} }

// callerClient passes its caller in the context, which the tasks that run meanwhile don't inherit.
type callerClient struct {
	world  *World
	caller actors.Caller
}

type callerKey struct{}

// Invoke implements [actors.Client].
func (c callerClient) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	return c.world.Invoke(context.WithValue(ctx, callerKey{}, c.caller), inv)
}

// inputOf returns the input of a client's request, and the end user to whom its idempotency key
// belongs, if any.
func inputOf(ctx context.Context, m *actors.Method, payload []byte) (in actors.Input, user string) {
	caller, _ := ctx.Value(callerKey{}).(actors.Caller)
	if caller.EndUser {
		user = caller.Name
	}
	return actors.Input{
		Method: m, Payload: payload, Caller: caller.Name, Claims: protocol.EncodeClaims(caller.EndUser, caller.Claims),
	}, user
}
