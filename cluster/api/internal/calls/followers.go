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

// Followers opens the live queries and waits of requests, whichever protocol carried them.
type Followers struct {
	Hub     *hub.Hub
	Callers auth.Callers
}

// Follower is a live query that ends with its client's credentials.
type Follower struct {
	*hub.Follower
	caller *access.Identity
	// release ends its count among the client's streams, and refund that of its memory.
	release, refund func()
}

// Open follows a query as the client of a request, whose permissions are checked. The follower
// outlives the request, so its owner must close it.
func (fs *Followers) Open(ctx context.Context, m *dispatch.Method, call *messages.Call) (*Follower, *actors.Error) {
	return fs.open(ctx, m, call, false)
}

// open is Open for a request whose connection the pusher may take over.
func (fs *Followers) open(ctx context.Context, m *dispatch.Method, call *messages.Call, takenOver bool) (*Follower, *actors.Error) {
	if !m.Query {
		return nil, &actors.Error{Code: actors.CodeInvalid, Message: notAQuery(m)}
	}
	stream, release, p := fs.Callers.Stream(context.WithoutCancel(ctx))
	if p != nil {
		return nil, httpio.ErrorOf(httpio.OverloadedReply(p))
	}
	caller := fs.Callers.Of(ctx).Identity
	auth.SetCaller(call, caller)
	refund, err := streams.Charge(ctx, fs.Hub, takenOver)
	if err != nil {
		release()
		return nil, err
	}
	fl, err := fs.Hub.Follow(call)
	if err != nil {
		refund()
		release()
		return nil, err
	}
	if stream.Done() != nil {
		context.AfterFunc(stream, func() {
			if ended := auth.Ended(stream); ended != nil {
				fl.End(ended)
			}
		})
	}
	return &Follower{Follower: fl, caller: caller, release: release, refund: refund}, nil
}

func notAQuery(m *dispatch.Method) string {
	return m.String() + " is a command; only queries can be followed or awaited"
}

// Take is [hub.Follower.Take] with the error that the client may see.
func (f *Follower) Take(wake func()) (*hub.Value, *actors.Error) {
	v, err := f.Follower.Take(wake)
	return v, auth.RedactError(f.caller, err)
}

// Next is [hub.Follower.Next] with the error that the client may see.
func (f *Follower) Next(ctx context.Context) (*hub.Value, *actors.Error) {
	v, err := f.Follower.Next(ctx)
	return v, auth.RedactError(f.caller, err)
}

// Close ends the live query. Its owner calls it once.
func (f *Follower) Close() {
	f.Follower.Close()
	f.refund()
	f.release()
}

// First waits for the first value.
func (f *Follower) First(ctx context.Context, timeout time.Duration) (*hub.Value, *actors.Error) {
	v, err := f.within(ctx, timeout)
	if v == nil && err == nil {
		err = f.Timeout()
	}
	return v, err
}

// within waits for the next value. It returns nothing if the time or the context ends first.
func (f *Follower) within(ctx context.Context, d time.Duration) (*hub.Value, *actors.Error) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	return f.Next(ctx)
}

// valueJSON returns the JSON form of a value that is not a rejection, with a line break.
func valueJSON(m *dispatch.Method, v *hub.Value) ([]byte, error) {
	return v.Encoded(hub.JSON, func() ([]byte, error) { return ReplyJSON(m, v.Reply.GetPayload()) })
}
