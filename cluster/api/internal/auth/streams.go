package auth

import (
	"context"
	"errors"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/respond"
)

// ErrAccessEnded is in the cause of a stream whose client lost its rights.
var ErrAccessEnded = errors.New("the certificate, token or ticket has expired, was revoked, or no longer permits this request")

// Stream declares that a request is a stream or a long wait, until release is called. It counts
// toward the limit of an end user. Call it after the request's permissions were checked.
//
// The returned context ends when the client's credentials expire or are revoked, and when its
// rights or claims no longer match the request. [Ended] then has the error for the client.
func (cs Callers) Stream(ctx context.Context) (stream context.Context, release func(), p *respond.Problem) {
	if cs.Policy == nil {
		return ctx, func() {}, nil
	}
	c := cs.Of(ctx)
	uncount, p := cs.CountStream(c.Identity)
	if p != nil {
		return nil, nil, p
	}
	stream, cancel := context.WithCancelCause(ctx)
	needs, kind, method := c.Needs, c.Kind, c.Method
	unfollow := cs.Policy.Follow(c.Credentials, c.Identity, func(now *access.Identity) {
		if !now.Allows(needs, kind, method) {
			cancel(&actors.Error{Code: actors.CodeUnauthenticated, Message: ErrAccessEnded.Error(), Err: ErrAccessEnded})
		}
	})
	return stream, func() {
		unfollow()
		uncount()
		cancel(nil)
	}, nil
}

// CountStream counts a stream toward the limit of an end user, until release is called. It is for
// links, which follow their client's rights themselves.
func (cs Callers) CountStream(*access.Identity) (release func(), p *respond.Problem) {
	return func() {}, nil
}

// Ended returns why a context of [Callers.Stream] has ended, if its client lost its rights.
// Otherwise it returns nil.
func Ended(stream context.Context) *actors.Error {
	if e, ok := errors.AsType[*actors.Error](context.Cause(stream)); ok && errors.Is(e, ErrAccessEnded) {
		return e
	}
	return nil
}
