package actors

import (
	"bytes"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"
)

// Call is the request that a function of [Around] wraps. Its [View] has the actor, its state and buckets, the caller and the
// logger. It is valid until that function returns.
type Call[S proto.Message] struct {
	// State is the actor's state: before the handler, and once next has returned, after it. Changing it fails the turn.
	View[S]

	// Method is the name of the command or query.
	Method string
	// Query is set if the method only reads, and Internal if clients can't call it.
	Query, Internal bool
	// Request is the request. The handler gets it as it is when next is called. Assigning another one fails the turn.
	Request proto.Message
	// From is the actor that has sent the request, or has asked the query; see [Tx.From].
	From ActorID
}

// Next runs the handler of a [Call], within any later functions of [Around]. Call it at most once. The reply is a copy, which the
// function may change.
//
// If the handler has to wait for an ask, next returns an error. That run has no effect and logs nothing more; the function
// starts again when the answers have arrived.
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

// aroundCommand lets only the handler change the state. A handler may keep its request in the state and return parts of the state,
// so it shares no message with the functions.
func aroundCommand[S, Req, Rep proto.Message](tx *Tx[S], m *Method, req Req, handle func(*Tx[S], Req) (Rep, error)) (proto.Message, error) {
	a := tx.activation
	known := a.last // the state at the start, and then as the handler has left it
	encode := func() []byte {
		if !tx.State.ProtoReflect().IsValid() {
			return nil
		}
		encoded, _ := a.encoder(tx.State, known) // the commit reports a state that is nil or does not encode
		return encoded
	}
	w := &wrapped{
		method: m, request: req, from: tx.from, view: View[proto.Message]{actor: tx.actor, now: tx.now, read: tx.bucketReader()},
		state: func() proto.Message { return tx.State },
		handler: func() (proto.Message, error) {
			if !bytes.Equal(encode(), known) {
				return nil, errChangedState
			}
			rep, err := handle(tx, proto.CloneOf(req))
			if err == nil {
				known = encode()
			}
			return rep, err
		},
	}
	rep, err := w.run(a.behavior.around)
	if err == nil && !bytes.Equal(encode(), known) {
		return nil, errChangedState
	}
	return rep, err
}

// aroundQuery leaves the check of the state to finishQuery.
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

	errChangedState = errors.New("the function of actors.Around has changed the state, which only handlers may do; " +
		"to hide a field, change the reply")
)

// run calls the first wrapper, whose next runs the others.
func (w *wrapped) run(wrappers []wrapper) (proto.Message, error) {
	if len(wrappers) == 0 {
		return w.handle()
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
		if !w.isForwarded(rep) {
			rep = proto.Clone(rep)
		}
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

// handle runs the handler. The runtime ends a handler with a panic if an ask must wait or an effect is impossible. A function that
// recovers from panics would report that as a bug, so it gets an error instead. The turn ends with that error, whatever it returns.
func (w *wrapped) handle() (_ proto.Message, err error) {
	defer func() {
		if aborted := w.view.read.aborted(); aborted != nil && recover() != nil {
			err = aborted
		}
	}()
	return w.handler()
}

// isForwarded reports whether a reply is the placeholder of Forward, which must keep its identity.
func (w *wrapped) isForwarded(rep proto.Message) bool {
	t := w.view.read.turn
	return t != nil && t.effects != nil && rep == t.effects.forwarded
}
