package hub

import (
	"bytes"
	"context"

	"github.com/ringmaster/ringmaster/actors"
)

// stage says whether a subscriber may take the value of its variant.
type stage uint8

const (
	// pending waits for a read to begin.
	pending stage = iota
	// reading waits for the result of a read that began after it joined.
	reading
	// active may take the value.
	active
)

// Subscriber is one client that reads a live query. One goroutine at a time takes its values; End and Close
// are safe for concurrent use.
type Subscriber struct {
	liveQuery *liveQuery
	caller    caller
	// retriesItself means that temporary errors end the subscriber.
	retriesItself bool

	// variant is nil once the subscriber has ended with err, or is closed.
	variant *variant
	err     *actors.Error
	closed  bool
	stage   stage
	// seen is the digest of the value that it took last.
	seen []byte
	wake func()
}

// Take returns the newest value, unless the subscriber has already taken an equal value. Then Take returns
// nothing, and wake is called once when another attempt is due. wake must not block. An error is final.
func (sub *Subscriber) Take(wake func()) (*Value, *actors.Error) {
	lq := sub.liveQuery
	lq.mu.Lock()
	defer lq.mu.Unlock()
	vr := sub.variant
	sub.wake = nil
	switch {
	case vr == nil:
		return nil, sub.err
	case sub.stage != active:
	case !bytes.Equal(vr.value.Digest, sub.seen):
		sub.seen = vr.value.Digest
		return vr.value, nil
	default:
		vr.awaited = true
		lq.advance(vr)
	}
	sub.wake = wake
	return nil, nil
}

// Next is like Take, but waits. It returns nothing if the context ends first.
func (sub *Subscriber) Next(ctx context.Context) (*Value, *actors.Error) {
	for ctx.Err() == nil {
		woken := make(chan struct{})
		if v, err := sub.Take(func() { close(woken) }); v != nil || err != nil {
			return v, err
		}
		select {
		case <-woken:
		case <-ctx.Done():
		}
	}
	return nil, nil
}

// Timeout returns the error for a client whose time ran out before the first value.
func (sub *Subscriber) Timeout() *actors.Error {
	sub.liveQuery.mu.Lock()
	defer sub.liveQuery.mu.Unlock()
	if sub.variant != nil && sub.variant.failure != nil {
		return errorOf(sub.variant.failure)
	}
	return &actors.Error{Code: actors.CodeUnavailable, Message: "the query was not answered in time; retry"}
}

// End makes Take return an error from now on.
func (sub *Subscriber) End(err *actors.Error) {
	lq := sub.liveQuery
	lq.mu.Lock()
	defer lq.unlockAndWake()
	if vr := sub.variant; vr != nil {
		lq.fail(sub, err)
		lq.advance(vr)
	}
}

// Close frees the subscriber's place in the hub. It does not call the wake function of Take.
func (sub *Subscriber) Close() {
	lq := sub.liveQuery
	lq.mu.Lock()
	defer lq.mu.Unlock()
	if sub.closed {
		return
	}
	sub.closed, sub.wake = true, nil
	if vr := sub.variant; vr != nil {
		vr.drop(sub)
		lq.advance(vr)
	}
	lq.left()
}
