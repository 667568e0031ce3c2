package actors

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Command is the token of a method that can change its actor. It carries no code: callers
// import the token, and a behavior sets its handler with [On].
type Command[Req, Rep proto.Message] struct {
	kind, name string
	internal   bool
}

// Query is the token of a method that only reads its actor. A behavior sets its handler with
// [Read].
type Query[Req, Rep proto.Message] struct{ kind, name string }

// NewCommand returns the token of a command. kind is the behavior's name, name the method's. Req
// and Rep are pointers to generated messages. [Define] checks the names.
func NewCommand[Req, Rep proto.Message](kind, name string) Command[Req, Rep] {
	return Command[Req, Rep]{kind: kind, name: name}
}

// NewInternalCommand is [NewCommand] for a command that only sends, timers and task results can run.
// [On] needs no further option: a client that calls the command gets an error with [CodeInvalid],
// and nothing runs.
//
//	var expire = actors.NewInternalCommand[*pb.ExpireRequest, *emptypb.Empty]("lock", "Expire")
func NewInternalCommand[Req, Rep proto.Message](kind, name string) Command[Req, Rep] {
	return Command[Req, Rep]{kind: kind, name: name, internal: true}
}

// NewQuery returns the token of a query, like [NewCommand].
func NewQuery[Req, Rep proto.Message](kind, name string) Query[Req, Rep] {
	return Query[Req, Rep]{kind: kind, name: name}
}

// Kind is the kind of the actors that have the method.
func (c Command[Req, Rep]) Kind() string { return c.kind }

// Name is the method's name.
func (c Command[Req, Rep]) Name() string { return c.name }

// String returns kind.Name.
func (c Command[Req, Rep]) String() string { return c.kind + "." + c.name }

// Kind is the kind of the actors that have the method.
func (q Query[Req, Rep]) Kind() string { return q.kind }

// Name is the method's name.
func (q Query[Req, Rep]) Name() string { return q.name }

// String returns kind.Name.
func (q Query[Req, Rep]) String() string { return q.kind + "." + q.name }

// Call runs the command on the actor with this key and returns its reply, or an error when the
// context ends. If the error is nil, the effects are durable and happened exactly once. Errors
// are [*Error]s.
func (c Command[Req, Rep]) Call(ctx context.Context, client Client, key string, msg Req, options ...CommandOption) (Rep, error) {
	inv := Invocation{Actor: ActorID{c.kind, key}, Method: c.name}
	for _, o := range options {
		o(&inv)
	}
	return invoke[Req, Rep](ctx, client, inv, msg)
}

// Call runs the query on the actor with this key and returns its reply, or an error when the
// context ends. The reply reflects every command that was acknowledged before the call, unless
// [MaxLag] allows an older state. Errors are [*Error]s.
func (q Query[Req, Rep]) Call(ctx context.Context, client Client, key string, msg Req, options ...QueryOption) (Rep, error) {
	inv := Invocation{Actor: ActorID{q.kind, key}, Method: q.name, Query: true}
	for _, o := range options {
		o(&inv)
	}
	return invoke[Req, Rep](ctx, client, inv, msg)
}

func invoke[Req, Rep proto.Message](ctx context.Context, client Client, inv Invocation, msg Req) (Rep, error) {
	var none Rep
	if err := ValidateKey(inv.Actor.Key); err != nil {
		return none, err
	}
	payload, err := encode(msg)
	if err != nil {
		return none, invalidf("%s.%s: the request does not encode: %v", inv.Actor.Kind, inv.Method, err)
	}
	inv.Payload = payload
	data, err := client.Invoke(ctx, inv)
	if err != nil {
		return none, err
	}
	return decodeReply[Rep](data, inv.Actor.Kind, inv.Method, inv.Query)
}

func decodeReply[Rep proto.Message](data []byte, kind, method string, query bool) (Rep, error) {
	rep := messageType[Rep]().New().Interface()
	if err := protocol.DecodeStored(data, rep); err != nil {
		var none Rep
		return none, undecodable(err, kind+"."+method, string(rep.ProtoReflect().Descriptor().FullName()), query)
	}
	return rep.(Rep), nil
}
