package hub

import (
	"bytes"
	"math/rand/v2"
	"time"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// failuresMax is the number of failed calls in a row at which a feed gives up. With the pauses
	// between them, that takes much longer than a failover.
	failuresMax = 15
	// retryFirst and retryMax bound the pause after a failed call.
	retryFirst, retryMax = 20 * time.Millisecond, time.Second
	// linger is how long a feed without followers keeps its value. A Go client leaves with each
	// value, and is back after one round trip.
	linger = time.Second
)

// advance starts the call that a feed needs next, if any. A feed polls only while a follower waits
// for a change, because a poll cannot be canceled.
func (t *topic) advance(f *feed) {
	switch {
	case f.removed || f.reading || f.paused:
	case len(f.followers) == 0:
		if f.timer == nil {
			t.after(f, linger, func() { t.retire(f) })
		}
	case len(f.joiners) > 0 || f.stale:
		t.read(f)
	case f.awaited && f.poll == nil:
		// The jitter spreads the polls of feeds that started together.
		f.poll = t.newCall(f, f.cursor, t.engine.Wait-rand.N(t.engine.Wait/4+1))
		t.submit(f, f.poll, t.polled)
	}
}

// retire removes a feed without followers. One with a poll in flight stays for the next follower,
// but frees its value, which no limit counts.
func (t *topic) retire(f *feed) {
	if f.poll == nil {
		t.remove(f)
		return
	}
	f.value, f.stale = nil, true
}

// read asks for the current value, for all followers that have joined so far. If the feed has that
// value, the master neither runs the handler nor sends the reply again.
func (t *topic) read(f *feed) {
	from := f.cursor
	if f.stale {
		from = protocol.LiveCursor{}
	}
	f.beginRead()
	t.submit(f, t.newCall(f, from, 0), t.wasRead)
}

func (t *topic) newCall(f *feed, from protocol.LiveCursor, wait time.Duration) *messages.Call {
	call := t.query.call(f.caller)
	from.Prepare(call, wait)
	call.TimeoutMs = uint32((t.engine.Timeout + protocol.LiveWait(call)).Milliseconds())
	call.Elsewhere = true // Go clients must learn early that this node finds no master
	return call
}

func (t *topic) submit(f *feed, call *messages.Call, done func(*feed, *messages.Call, *messages.Reply)) {
	t.engine.Submit(call, func(r *messages.Reply) {
		// The engine's loop must wait neither for the lock nor for the followers.
		go func() {
			t.mu.Lock()
			defer t.unlockAndWake()
			if !f.removed {
				done(f, call, r)
				t.advance(f)
			}
		}()
	})
}

func (t *topic) wasRead(f *feed, _ *messages.Call, r *messages.Reply) {
	f.reading = false
	if isTemporary(r) {
		t.retry(f, r)
		return
	}
	if f.failure.GetCode() != messages.Code_CODE_OVERLOADED { // a master with too many polls still answers reads
		f.failures, f.failure = 0, nil
	}
	if !bytes.Equal(r.GetDigest(), f.cursor.Digest) {
		f.poll = nil // it is about to end, or waits at a former master
	}
	if t.accept(f, r); f.cursor.Ignored {
		t.pause(f, protocol.LivePause)
	}
}

func (t *topic) polled(f *feed, call *messages.Call, r *messages.Reply) {
	if f.poll != call {
		return
	}
	f.poll = nil
	switch {
	case f.reading || f.stale:
		// The read brings a value that is not older than all others so far.
	case isTemporary(r):
		t.retry(f, r)
	case protocol.IsLiveValue(r) && (len(r.GetDigest()) == 0 || r.GetIndex() < call.GetMinIndex()):
		// The master is of an earlier release, or its log is shorter after a recovery.
		t.pause(f, protocol.LivePause)
	case protocol.IsLiveValue(r) && r.GetIndex() < f.cursor.Index:
		// A read has overtaken it.
	default:
		f.failures, f.failure = 0, nil
		t.accept(f, r)
	}
}

// isTemporary reports whether a call may succeed if it is repeated.
func isTemporary(r *messages.Reply) bool {
	switch r.GetCode() {
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_NOT_MASTER, messages.Code_CODE_TOO_EARLY,
		messages.Code_CODE_OUTCOME_UNKNOWN, messages.Code_CODE_OVERLOADED:
		return true
	}
	return false
}

// retry handles a temporary error. Followers that have no value yet learn of an overload at once.
func (t *topic) retry(f *feed, r *messages.Reply) {
	t.engine.Metrics.retries.Inc()
	overloaded := r.GetCode() == messages.Code_CODE_OVERLOADED
	if !overloaded {
		r = &messages.Reply{
			Code: messages.Code_CODE_UNAVAILABLE, Message: r.GetMessage(), Missing: r.GetMissing(),
			Partition: r.GetPartition(), MasterNode: r.GetMasterNode(),
		}
	}
	f.failures, f.failure = f.failures+1, r
	t.failAll(f, r, func(fl *Follower) bool {
		return f.failures >= failuresMax || fl.retriesItself || overloaded && fl.seen == nil
	})
	if f.failures >= failuresMax {
		f.failures = 0
	}
	longest := min(retryFirst<<f.failures, retryMax)
	t.pause(f, longest-rand.N(longest/2))
}

// pause delays the next call of a feed, which is then a read.
func (t *topic) pause(f *feed, d time.Duration) {
	if f.removed {
		return
	}
	f.paused, f.stale = true, true
	t.after(f, d, func() {
		f.paused = false
		t.advance(f)
	})
}

// after runs a function under the lock, unless the feed's timer is stopped or replaced before.
func (t *topic) after(f *feed, d time.Duration, run func()) {
	f.stopTimer()
	var timer *time.Timer
	timer = time.AfterFunc(d, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if f.timer == timer {
			f.timer = nil
			run()
		}
	})
	f.timer = timer
}
