package client

import (
	"context"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
)

// Invoker makes one call and returns the payload of its reply, as [Client.Invoke] does.
type Invoker func(ctx context.Context, inv actors.Invocation) ([]byte, error)

// Interceptor wraps the calls of a client: to log, measure or trace them, to set
// deadlines, or to refuse some. It returns an Invoker that calls next.
//
// An interceptor may change the context and the invocation. It seldom needs to retry,
// because the client does so until the deadline. If it does call next again for a
// command, it must set the invocation's IdempotencyKey first: without one, each call of
// next is a command of its own.
//
// A live query makes one call for each of its replies, with the invocation's Live set. Such a call
// lasts until the reply changes, so leave it out of latency figures. A deadline that an interceptor
// sets ends only that call; the live query continues with the next one.
//
// [actors.ReadTogether] makes one call without an actor; the invocation's Together has its queries.
type Interceptor func(next Invoker) Invoker

// WithInterceptor wraps every call that a contract makes through the client. The first
// interceptor is the outermost. Calls made with [Client.Go], and requests about actors
// such as [actors.List] and [actors.Watch], are not intercepted.
func WithInterceptor(interceptors ...Interceptor) Option {
	return func(o *options) { o.interceptors = append(o.interceptors, interceptors...) }
}

// intercepted returns an Invoker that passes its calls through the interceptors to last;
// nil if there are none.
func (o *options) intercepted(last Invoker) Invoker {
	if len(o.interceptors) == 0 {
		return nil
	}
	for _, intercept := range slices.Backward(o.interceptors) {
		last = intercept(last)
	}
	return last
}
