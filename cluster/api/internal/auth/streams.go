package auth

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
)

// errAccessEnded is in the cause of a stream whose client lost its rights.
var errAccessEnded = errors.New("access ended")

// Stream declares that a request is a stream or a long wait, until release is called. It counts
// toward the limit of an end user. Call it after the request's permissions were checked.
//
// The returned context ends when the client's credentials expire or are revoked, and when its
// rights or claims no longer match the request. [Ended] then has the error for the client.
func (cs Callers) Stream(ctx context.Context) (stream context.Context, release func(), p *httpio.Problem) {
	return cs.stream(ctx, 1, func(c *Caller, now *access.Identity) bool {
		return now.AllowsActor(c.Needs, actors.ActorID{Kind: c.Kind, Key: c.Key}, c.Method) &&
			(c.Needs&access.Call == 0 || SameCaller(c.Identity, now))
	})
}

// SharedStream is Stream for a request that concerns many actors, and counts as several streams. Any change of
// the client's rights ends it.
func (cs Callers) SharedStream(ctx context.Context, count int) (stream context.Context, release func(), p *httpio.Problem) {
	return cs.stream(ctx, count, func(*Caller, *access.Identity) bool { return false })
}

// stream calls continues after each change of the client's rights.
func (cs Callers) stream(
	ctx context.Context, count int, continues func(c *Caller, now *access.Identity) bool,
) (stream context.Context, release func(), p *httpio.Problem) {
	if cs.Policy == nil {
		return ctx, func() {}, nil
	}
	c := *cs.Of(ctx) // the handler may change the original
	uncount, p := cs.Limits.open(c.Identity, count)
	if p != nil {
		return nil, nil, p
	}
	stream, cancel := context.WithCancelCause(ctx)
	unfollow := cs.Policy.Follow(c.Credentials, c.Identity, func(now *access.Identity) {
		if !continues(&c, now) {
			cancel(EndOf(c.Identity, now))
		}
	})
	return stream, func() {
		unfollow()
		uncount()
		cancel(nil)
	}, nil
}

// CountStream counts a stream toward the limit of an end user, until release is called. It is for
// links, which follow their client's rights themselves. Further calls of release do nothing.
func (cs Callers) CountStream(i *access.Identity) (release func(), p *httpio.Problem) {
	return cs.Limits.open(i, 1)
}

// SameCaller reports whether handlers see two identities as the same caller.
func SameCaller(a, b *access.Identity) bool {
	return a.Name == b.Name && a.EndUser() == b.EndUser() && maps.EqualFunc(a.Claims, b.Claims, slices.Equal)
}

// EndOf returns the error that ends a stream because the identity of its client has changed.
func EndOf(before, now *access.Identity) *actors.Error {
	e := &actors.Error{Code: actors.CodeUnauthenticated, Err: errAccessEnded}
	switch {
	case now != access.Nobody():
		e.Code, e.Message = actors.CodeForbidden,
			"the access rules for this client have changed; send the request again to check it under the new ones"
	case before.Valid(time.Now()):
		e.Message = "the certificate, token or ticket was revoked"
	default:
		e.Message = "the certificate, token or ticket has expired; continue with a new one"
	}
	return e
}

// Ended returns why a context of [Callers.Stream] has ended, if its client lost its rights.
// Otherwise it returns nil.
func Ended(stream context.Context) *actors.Error {
	if e, ok := errors.AsType[*actors.Error](context.Cause(stream)); ok && errors.Is(e, errAccessEnded) {
		return e
	}
	return nil
}
