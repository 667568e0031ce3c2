// Package auth carries the authenticated client of a request to its handler and its calls, limits
// end users, and follows the client's rights while a stream is open.
//
// It fails closed: if the node has access rules, a request that did not pass the server's guard
// has no permissions.
package auth

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/messages"
)

// Caller is the client of a request.
type Caller struct {
	*access.Identity
	Credentials access.Credentials
	// Address and Route are for the audit log. They are empty without roles.
	Address, Route string
	// Needs are the permissions of the request that is being served.
	Needs access.Permission
	// Kind, Key and Method are what it concerns, as far as it names them.
	Kind, Key, Method string
}

type callerKey struct{}

// WithCaller returns the context of a request that the guard has admitted.
func WithCaller(ctx context.Context, c *Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// PendingRules tells whether a node has received the access rules of its cluster.
type PendingRules interface {
	// Informed is cheap, and stays true.
	Informed() bool
	// Await waits for the rules. After an error, the request must not run. onlyViews means that it changes nothing, and reads no state.
	Await(ctx context.Context, onlyViews bool) error
	// Refresh fetches the rules of the other members, and reports whether it has reached a majority.
	Refresh(ctx context.Context) bool
}

// Callers finds the clients of requests.
type Callers struct {
	// Policy is nil if every client may do everything.
	Policy *access.Policy
	// Limits are required with a Policy.
	Limits *UserLimits
	// Audit may be nil.
	Audit *access.AuditLog
}

// Of returns the client of a request. Without roles, every client may do everything.
func (cs Callers) Of(ctx context.Context) *Caller {
	if cs.Policy == nil {
		return &Caller{Identity: access.Everyone()}
	}
	if c, ok := ctx.Value(callerKey{}).(*Caller); ok {
		return c
	}
	return &Caller{Identity: access.Nobody()}
}

// Permit checks the client of an RPC for the actor and method in its message, which the guard
// cannot see. An empty key means all actors of the kind.
func (cs Callers) Permit(ctx context.Context, p access.Permission, id actors.ActorID, method string) error {
	c := cs.Of(ctx)
	if c.AllowsActor(p, id, method) {
		c.Kind, c.Key, c.Method = id.Kind, id.Key, method
		return nil
	}
	return httpio.RPCError(cs.Forbid(c, p, id, method))
}

// Forbid records that a client lacks a permission, and returns the reply.
func (cs Callers) Forbid(c *Caller, p access.Permission, id actors.ActorID, method string) *messages.Reply {
	reply := ForbiddenReply(c.Identity, p, id, method)
	cs.RecordRejection(c, id.Kind, method, reply.GetMessage())
	return reply
}

// RecordRejection writes a rejection to the audit log, if the node has access rules. It is for the checks that the guard
// can't make. The kind and the method may be empty.
func (cs Callers) RecordRejection(c *Caller, kind, method, cause string) {
	if cs.Policy == nil {
		return
	}
	e := access.Entry{Identity: c.Name, Address: c.Address, Action: c.Route, Target: kind, Result: access.ResultRejected, Cause: cause}
	if method != "" {
		e.Target += "." + method
	}
	cs.Audit.Record(e)
}

// ForbiddenReply is the reply to a client that lacks a permission. Its caller records the rejection.
func ForbiddenReply(i *access.Identity, p access.Permission, id actors.ActorID, method string) *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_FORBIDDEN, Message: fmt.Sprintf("%.80s needs %s", i.Name, i.LacksActor(p, id, method))}
}

// FollowRights ends a forwarded request when the rights with which it was sent change.
func (cs Callers) FollowRights(ctx context.Context, end func(error)) (stop func()) {
	c := cs.Of(ctx)
	if cs.Policy == nil || c.Credentials.Token != "" { // the other node follows a token itself
		return func() {}
	}
	return cs.Policy.Follow(c.Credentials, c.Identity, func(*access.Identity) { end(errAccessEnded) })
}
