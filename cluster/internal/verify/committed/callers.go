package committed

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// namedRequest identifies the requests that one caller has sent.
type namedRequest struct {
	actor                   actors.ActorID
	method, payload, caller string
}

// Sent records the caller of a request that a client sends.
func (l *Log) Sent(c *messages.Call) {
	if c.GetCaller() == "" {
		return
	}
	if l.callers == nil {
		l.callers = map[namedRequest][]*messages.CallerClaims{}
	}
	r := namedRequest{actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}, c.GetMethod(), string(c.GetPayload()), c.GetCaller()}
	if !hasClaims(l.callers[r], c.GetClaims()) {
		l.callers[r] = append(l.callers[r], c.GetClaims())
	}
}

// checkCaller checks that a handler gets only a caller who has sent its request. A handler that
// lacks its caller gives answers that the history does not explain.
func (l *Log) checkCaller(x *actors.Execution) {
	in := x.Input
	if in.Caller == "" || in.Claims.GetAttachment() != nil { // a node makes the request of a join
		return
	}
	sent := l.callers[namedRequest{x.Actor, in.Method.Name, string(in.Payload), in.Caller}]
	if in.From.Kind != "" || in.Fired != nil || in.Task != nil || !hasClaims(sent, in.Claims) {
		l.Mistake("a handler sees the caller of its request", x.Actor, in.Method.Name, l.World.Now(),
			"%s of %s ran as %q with the claims {%v}, who sent no such request", in.Method.Name, x.Actor, in.Caller, in.Claims)
	}
}

func hasClaims(list []*messages.CallerClaims, claims *messages.CallerClaims) bool {
	return slices.ContainsFunc(list, func(c *messages.CallerClaims) bool { return proto.Equal(c, claims) })
}
