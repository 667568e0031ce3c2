package calls

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/messages"
)

// Subscribers opens the live queries and waits of requests, whichever protocol carried them.
type Subscribers struct {
	Hub     *hub.Hub
	Callers auth.Callers
}

// Subscriber reads a live query until its client's credentials end.
type Subscriber struct {
	*hub.Subscriber
	hub    *hub.Hub
	caller *access.Identity
	hide   bool
	// stream ends when the client loses its rights. Until unwatch is called, that ends the hub's subscriber.
	stream  context.Context
	unwatch func() bool
	// release ends its count among the client's streams, and refund that of its memory.
	release, refund func()
}

// Open subscribes to a live query as the client of a request, whose permissions are checked. The subscriber
// outlives the request, so its owner must close it.
func (ss *Subscribers) Open(ctx context.Context, m *dispatch.Method, call *messages.Call) (*Subscriber, *actors.Error) {
	return ss.open(ctx, m, call, false)
}

// open is Open for a request whose connection the pusher may take over.
func (ss *Subscribers) open(ctx context.Context, m *dispatch.Method, call *messages.Call, takenOver bool) (*Subscriber, *actors.Error) {
	if !m.Query {
		return nil, &actors.Error{Code: actors.CodeInvalid, Message: NotAQuery(m)}
	}
	stream, release, p := ss.Callers.Stream(context.WithoutCancel(ctx))
	if p != nil {
		return nil, httpio.ErrorOf(httpio.OverloadedReply(p))
	}
	refund, err := streams.Charge(ctx, ss.Hub, takenOver)
	if err != nil {
		release()
		return nil, err
	}
	sub := &Subscriber{hub: ss.Hub, caller: ss.Callers.Of(ctx).Identity, stream: stream, release: release, refund: refund}
	if err := sub.subscribe(call); err != nil {
		refund()
		release()
		return nil, err
	}
	return sub, nil
}

func (sub *Subscriber) subscribe(call *messages.Call) *actors.Error {
	auth.SetCaller(call, sub.caller)
	sub.hide = auth.HidesErrors(sub.caller, call)
	subscriber, err := sub.hub.Subscribe(call)
	if err != nil {
		return err
	}
	sub.Subscriber = subscriber
	if stream := sub.stream; stream.Done() != nil {
		sub.unwatch = context.AfterFunc(stream, func() {
			if ended := auth.Ended(stream); ended != nil {
				subscriber.End(ended)
			}
		})
	}
	return nil
}

// Move follows another request of the same query and actor instead. After an error, the owner may only close the
// subscriber.
func (sub *Subscriber) Move(call *messages.Call) *actors.Error {
	if sub.unwatch != nil {
		sub.unwatch()
	}
	sub.Subscriber.Close()
	if ended := auth.Ended(sub.stream); ended != nil {
		return ended
	}
	return sub.subscribe(call)
}

// NotAQuery explains that a method cannot be a live query.
func NotAQuery(m *dispatch.Method) string {
	return m.String() + " is a command; only queries can be followed or awaited"
}

// Take is [hub.Subscriber.Take] with the error that the client may see.
func (sub *Subscriber) Take(wake func()) (*hub.Value, *actors.Error) {
	v, err := sub.Subscriber.Take(wake)
	return v, auth.RedactError(sub.hide, err)
}

// Next is [hub.Subscriber.Next] with the error that the client may see.
func (sub *Subscriber) Next(ctx context.Context) (*hub.Value, *actors.Error) {
	v, err := sub.Subscriber.Next(ctx)
	return v, auth.RedactError(sub.hide, err)
}

// Close ends the live query. Its owner calls it once.
func (sub *Subscriber) Close() {
	sub.Subscriber.Close()
	sub.refund()
	sub.release()
}

// First waits for the first value.
func (sub *Subscriber) First(ctx context.Context, timeout time.Duration) (*hub.Value, *actors.Error) {
	v, err := sub.within(ctx, timeout)
	if v == nil && err == nil {
		err = sub.Timeout()
	}
	return v, err
}

// within waits for the next value. It returns nothing if the time or the context ends first.
func (sub *Subscriber) within(ctx context.Context, d time.Duration) (*hub.Value, *actors.Error) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	return sub.Next(ctx)
}

// ValueJSON returns the JSON form of a value that is not a rejection, with a line break.
func ValueJSON(m *dispatch.Method, v *hub.Value) ([]byte, error) {
	return v.Encoded(hub.JSON, func() ([]byte, error) { return ReplyJSON(m, v.Reply.GetPayload()) })
}
