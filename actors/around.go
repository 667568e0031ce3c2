package actors

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"
)

// Call is the request that a function of [Around] wraps. Its [View] has the actor, its state and buckets, the caller and the
// logger. It is valid until that function returns.
type Call[S proto.Message] struct {
	// State is the actor's state: before the handler, and once next has returned, after it. Only handlers should change it.
	View[S]

	// Method is the name of the command or query.
	Method string
	// Query is set if the method only reads, and Internal if clients can't call it.
	Query, Internal bool
	// Request is the message that the handler gets. Assigning another one fails the turn, as does assigning State.
	Request proto.Message
	// From is the actor that has sent the request; see [Tx.From].
	From ActorID
}

// Next runs the handler of a [Call], within any later functions of [Around]. Call it at most once.
type Next func() (reply proto.Message, err error)

// Around wraps all handlers of the behavior, for checks of the caller, validation and logging:
//
//	actors.Around(func(c *actors.Call[*pb.Cart], next actors.Next) (proto.Message, error) {
//		if caller := c.Caller(); caller.EndUser && caller.Name != c.Actor().Key {
//			return nil, actors.Reject("not_yours", "this is not your cart")
//		}
//		return next()
//	})
//
// The function's result is that of the turn. So it can reject before or after the handler, and a rejection discards the handler's
// effects. It may return another reply of the method's type, except after [Command.Forward], whose reply it does not see. It can't turn
// the handler's error into a success, which would commit half of a handler's work; the turn then fails.
//
// The function is part of the turn, so the rules for handlers apply: it must be deterministic, must not block, and may run several
// times for one request. It also wraps the turns of sends, timers and task results, which have no caller. It does not wrap tasks, or
// the runtime's own methods, such as deletions and repairs.
//
// Several functions nest, with the first one outermost. S is the state's type, or proto.Message for a function that serves any kind.
func Around[S proto.Message](wrap func(c *Call[S], next Next) (proto.Message, error)) Option {
	return option(func(b *Behavior) {
		if wrap == nil {
			programmerError(b.kind, "the function of Around is nil")
		}
		if any(*new(S)) != nil { // otherwise S is an interface
			b.expectState("Around", definedType[S](b.kind, "the state of Around"))
		}
		b.around = append(b.around, func(w *wrapped, inner Next) (proto.Message, error) {
			c := &Call[S]{
				View:   View[S]{State: w.state().(S), actor: w.view.actor, now: w.view.now, read: w.view.read},
				Method: w.method.Name, Query: w.method.Query, Internal: w.method.Internal, Request: w.request, From: w.from,
			}
			replaced := func() bool { return c.Request != w.request || proto.Message(c.State) != w.state() }
			rep, err := wrap(c, func() (proto.Message, error) {
				if replaced() {
					return nil, errReplaced
				}
				defer func() { c.State = w.state().(S) }() // the handler may assign another message
				return inner()
			})
			if err == nil && replaced() {
				return nil, errReplaced
			}
			return rep, err
		})
	})
}

// wrapper is a function of Around without its type of state.
type wrapper func(w *wrapped, inner Next) (proto.Message, error)

// wrapped is a request on its way through the functions of Around.
type wrapped struct {
	method  *Method
	request proto.Message
	from    ActorID
	// view lacks the state.
	view    View[proto.Message]
	state   func() proto.Message
	handler Next
}

func aroundCommand[S, Req, Rep proto.Message](tx *Tx[S], m *Method, req Req, handle func(*Tx[S], Req) (Rep, error)) (proto.Message, error) {
	w := &wrapped{
		method: m, request: req, from: tx.from, view: View[proto.Message]{actor: tx.actor, now: tx.now, read: tx.bucketReader()},
		state:   func() proto.Message { return tx.State },
		handler: func() (proto.Message, error) { return handle(tx, req) },
	}
	return w.run(tx.activation.behavior.around)
}

func aroundQuery[S, Req, Rep proto.Message](
	v View[S], m *Method, from ActorID, req Req, handle func(View[S], Req) (Rep, error),
) (proto.Message, error) {
	w := &wrapped{
		method: m, request: req, from: from, view: View[proto.Message]{actor: v.actor, now: v.now, read: v.read},
		state:   func() proto.Message { return v.State },
		handler: func() (proto.Message, error) { return handle(v, req) },
	}
	return w.run(v.read.activation.behavior.around)
}

var (
	errNextTwice = errors.New("the function of actors.Around has called next twice")
	errNextNever = errors.New("the function of actors.Around has neither called next nor returned a reply or an error")
	errReplaced  = errors.New("the function of actors.Around has assigned its call's Request or State, which the handler would not see")
)

// run calls the first wrapper, whose next runs the others.
func (w *wrapped) run(wrappers []wrapper) (proto.Message, error) {
	if len(wrappers) == 0 {
		return w.handler()
	}
	calls := 0
	var innerErr error
	rep, err := wrappers[0](w, func() (rep proto.Message, _ error) {
		calls++
		if calls > 1 {
			return nil, errNextTwice
		}
		// If the function recovers from the handler's panic, the handler has still not finished.
		innerErr = errors.New("a panic")
		rep, innerErr = w.run(wrappers[1:])
		return rep, innerErr
	})
	want := w.method.Reply
	switch {
	case calls > 1:
		return nil, errNextTwice
	case err != nil:
		return nil, err
	case innerErr != nil: // without %w, because a rejection would stay one
		return nil, fmt.Errorf("the function of actors.Around has returned no error after the handler's: %s", innerErr.Error())
	case rep == nil && calls == 0: // the caller would take it for the handler's success
		return nil, errNextNever
	case rep == nil:
		return want.Zero().Interface(), nil
	case rep.ProtoReflect().Descriptor() != want.Descriptor():
		return nil, fmt.Errorf("the function of actors.Around has returned a %s, but the reply is a %s",
			rep.ProtoReflect().Descriptor().FullName(), want.Descriptor().FullName())
	}
	return rep, nil
}
