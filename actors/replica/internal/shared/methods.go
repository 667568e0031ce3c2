package shared

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Method returns the behavior and the method of a call, or the reply that refuses it. A deletion
// has no method.
func (n *Node) Method(c *messages.Call) (*actors.Behavior, *actors.Method, *messages.Reply) {
	b := n.Cfg.Behaviors[c.GetKind()]
	if b == nil {
		return nil, nil, NoBehavior(c.GetKind())
	}
	var method *actors.Method
	ok := c.GetDelete()
	if !ok {
		method, ok = b.Method(c.GetMethod())
	}
	if !ok && (c.GetCause() == nil || c.GetCause().GetAtomic() != nil) { // only a put sends a put
		method, ok = b.Builtin(c.GetMethod())
	}
	if !ok {
		return nil, nil, &messages.Reply{
			Code: messages.Code_CODE_NOT_FOUND, Message: fmt.Sprintf("%s has no method %q", c.GetKind(), c.GetMethod()),
		}
	}
	if err := actors.ValidateKey(c.GetKey()); err != nil {
		return nil, nil, &messages.Reply{Code: messages.Code_CODE_INVALID, Message: err.Error()}
	}
	return b, method, nil
}

// NoBehavior refuses a call to a kind that this node lacks.
func NoBehavior(kind string) *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: fmt.Sprintf("no behavior of kind %q on this node", kind)}
}

// WaitForProgram turns a refusal into a reply that makes a send, timer or task wait.
func WaitForProgram(reply *messages.Reply) *messages.Reply {
	reply.Code, reply.RetryAfterMs, reply.NeedsProgram = messages.Code_CODE_OVERLOADED, SlowRetryMs, true
	return reply
}
