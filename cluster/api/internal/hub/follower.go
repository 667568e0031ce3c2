package hub

import (
	"bytes"
	"context"

	"github.com/ringmaster/ringmaster/actors"
)

// stage says whether a follower may take the value of its feed.
type stage uint8

const (
	// pending waits for a read to begin.
	pending stage = iota
	// reading waits for the result of a read that began after it joined.
	reading
	// active may take the value.
	active
)

// Follower is one client's live query. One goroutine at a time takes its values; End and Close
// are safe for concurrent use.
type Follower struct {
	topic  *topic
	caller caller
	// retriesItself means that temporary errors end the follower.
	retriesItself bool

	// feed is nil once the follower has ended with err, or is closed.
	feed   *feed
	err    *actors.Error
	closed bool
	stage  stage
	// seen is the digest of the value that it took last.
	seen []byte
	wake func()
}

// Take returns the newest value, unless the follower has taken an equal one last. Then it returns
// nothing, and wake is called once when another attempt is due. wake must not block. An error is
// final.
func (fl *Follower) Take(wake func()) (*Value, *actors.Error) {
	t := fl.topic
	t.mu.Lock()
	defer t.mu.Unlock()
	f := fl.feed
	switch fl.wake = nil; {
	case f == nil:
		return nil, fl.err
	case fl.stage != active:
	case !bytes.Equal(f.value.Digest, fl.seen):
		fl.seen = f.value.Digest
		return f.value, nil
	default:
		f.awaited = true
		t.advance(f)
	}
	fl.wake = wake
	return nil, nil
}

// Next is like Take, but waits. It returns nothing if the context ends first.
func (fl *Follower) Next(ctx context.Context) (*Value, *actors.Error) {
	for ctx.Err() == nil {
		woken := make(chan struct{})
		if v, err := fl.Take(func() { close(woken) }); v != nil || err != nil {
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
func (fl *Follower) Timeout() *actors.Error {
	fl.topic.mu.Lock()
	defer fl.topic.mu.Unlock()
	if fl.feed != nil && fl.feed.failure != nil {
		return errorOf(fl.feed.failure)
	}
	return &actors.Error{Code: actors.CodeUnavailable, Message: "the query was not answered in time; retry"}
}

// End makes Take return an error from now on.
func (fl *Follower) End(err *actors.Error) {
	t := fl.topic
	t.mu.Lock()
	defer t.unlockAndWake()
	if f := fl.feed; f != nil {
		t.fail(fl, err)
		t.advance(f)
	}
}

// Close frees the follower's place in the hub. It wakes nobody.
func (fl *Follower) Close() {
	t := fl.topic
	t.mu.Lock()
	defer t.mu.Unlock()
	if fl.closed {
		return
	}
	fl.closed, fl.wake = true, nil
	if f := fl.feed; f != nil {
		f.drop(fl)
		t.advance(f)
	}
	t.left()
}
