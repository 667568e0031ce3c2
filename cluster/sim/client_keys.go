package sim

import (
	"math"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// keyedRequest identifies the calls that repeat one request with one idempotency key.
type keyedRequest struct {
	key    string
	digest uint64
}

// completeKeyed is complete for a command with the user's idempotency key. All calls with a key
// are one operation of the history. Unless the first one is answered, its outcome stays unknown,
// because a later call may run it.
func (c *Client) completeKeyed(m *actors.Method, inv actors.Invocation) (*consistency.Op, *messages.Call, *messages.Reply) {
	env := c.env
	inv.IdempotencyKey += c.caller.keyScope()
	op := &consistency.Op{Actor: inv.Actor, Method: m, Payload: inv.Payload, CallTime: env.scheduler.Now()}
	if request := (keyedRequest{inv.IdempotencyKey, op.Digest()}); !env.keyed[request] {
		env.keyed[request] = true
		op = env.history.Begin(c.index, inv.Actor, m, inv.Payload, env.scheduler.Now())
	}
	defer func(s style, asks bool) { c.style, c.asks, c.key = s, asks, nil }(c.style, c.asks)
	// Asking for the outcome would fence the key.
	c.style, c.asks = keyed, false
	c.key = (&session{rng: virtual.Stream(0, inv.Actor.String()+"\x00"+inv.IdempotencyKey)}).newID()
	call, reply := c.complete(op)
	if op.Outcome != consistency.Acked || op.Failed {
		op.Outcome = consistency.Unknown
		op.Return = math.MaxInt64
		op.Requests = nil
		op.Failed = false
	}
	return op, call, reply
}
