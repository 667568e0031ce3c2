package hub

import (
	"bytes"
	"math/rand/v2"
	"time"

	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// failuresMax is the number of failed calls in a row at which a variant gives up. With the pauses
	// between them, that takes much longer than a failover.
	failuresMax = 15
	// retryFirst and retryMax bound the pause after a failed call.
	retryFirst, retryMax = 20 * time.Millisecond, time.Second
	// timeoutGrowthMax limits the timeout of a call, in multiples of Config.Timeout.
	timeoutGrowthMax = 4
	// linger is how long a variant without subscribers keeps its value. A Go client leaves with each
	// value, and is back after one round trip.
	linger = time.Second
)

// advance starts the call that a variant needs next, if any. A variant sends a long poll only while a subscriber waits
// for a change, because a long poll cannot be canceled.
func (lq *liveQuery) advance(vr *variant) {
	switch {
	case vr.removed || vr.reading || vr.paused:
	case len(vr.subscribers) == 0:
		if vr.timer == nil {
			lq.after(vr, linger, func() { lq.retire(vr) })
		}
	case len(vr.joiners) > 0 || vr.stale:
		lq.read(vr)
	case vr.awaited && vr.longPoll == nil:
		// The jitter spreads the long polls of variants that started together.
		vr.longPoll = lq.newCall(vr, vr.cursor, lq.engine.Wait-rand.N(lq.engine.Wait/4+1))
		lq.submit(vr, vr.longPoll, lq.longPollEnded)
	}
}

// retire removes a variant without subscribers. A variant with a long poll in flight stays for the next
// subscriber, but frees its value.
func (lq *liveQuery) retire(vr *variant) {
	if vr.longPoll == nil {
		lq.remove(vr)
		return
	}
	vr.value, vr.stale = nil, true
	lq.uncount(vr)
}

// read asks for the current value, for all subscribers that have joined so far. If the variant has that
// value, the master neither runs the handler nor sends the reply again.
func (lq *liveQuery) read(vr *variant) {
	from := vr.cursor
	if vr.stale {
		from = protocol.LiveCursor{}
	}
	vr.beginRead()
	lq.submit(vr, lq.newCall(vr, from, 0), lq.wasRead)
}

func (lq *liveQuery) newCall(vr *variant, from protocol.LiveCursor, wait time.Duration) *messages.Call {
	call := lq.key.call(vr.caller)
	from.Prepare(call, wait)
	call.TimeoutMs = uint32((lq.timeoutOf(vr) + protocol.LiveWait(call)).Milliseconds())
	call.Elsewhere = true // Go clients must learn early that this node finds no master
	return call
}

// timeoutOf grows with a variant's failures. With a fixed timeout, a master whose queue takes longer would only answer calls that
// have ended, and their repetitions would keep the queue full.
func (lq *liveQuery) timeoutOf(vr *variant) time.Duration {
	longest := timeoutGrowthMax * lq.engine.Timeout
	return max(backoff.Delay(lq.engine.Timeout, longest, vr.failures), min(vr.clientTimeout, longest))
}

func (lq *liveQuery) submit(vr *variant, call *messages.Call, done func(*variant, *messages.Call, *messages.Reply)) {
	lq.engine.Submit(call, func(r *messages.Reply) {
		// The engine's loop must wait neither for the lock nor for the subscribers.
		go func() {
			lq.mu.Lock()
			defer lq.unlockAndWake()
			if !vr.removed {
				done(vr, call, r)
				lq.advance(vr)
			}
		}()
	})
}

func (lq *liveQuery) wasRead(vr *variant, _ *messages.Call, r *messages.Reply) {
	vr.reading = false
	if isTemporary(r) {
		lq.retry(vr, r)
		return
	}
	if vr.failure.GetCode() != messages.Code_CODE_OVERLOADED { // a master with too many long polls still answers reads
		vr.failures, vr.failure = 0, nil
	}
	if !bytes.Equal(r.GetDigest(), vr.cursor.Digest) {
		vr.longPoll = nil // it is about to end, or waits at a former master
	}
	lq.accept(vr, r)
	if vr.cursor.Ignored {
		lq.pause(vr, protocol.LivePause)
	}
}

func (lq *liveQuery) longPollEnded(vr *variant, call *messages.Call, r *messages.Reply) {
	if vr.longPoll != call {
		return
	}
	vr.longPoll = nil
	switch {
	case vr.reading || vr.stale:
		// The read brings a value that is at least as new as this reply.
	case isTemporary(r):
		lq.retry(vr, r)
	case protocol.IsLiveValue(r) && (len(r.GetDigest()) == 0 || r.GetIndex() < call.GetMinIndex()):
		// The master is of an earlier release, or its log is shorter after a recovery.
		lq.pause(vr, protocol.LivePause)
	case protocol.IsLiveValue(r) && r.GetIndex() < vr.cursor.Index:
		// A read has overtaken this reply.
	default:
		vr.failures, vr.failure = 0, nil
		lq.accept(vr, r)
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

// retry handles a temporary error. Subscribers that have no value yet learn of an overload at once.
func (lq *liveQuery) retry(vr *variant, r *messages.Reply) {
	lq.engine.Metrics.retries.Inc()
	overloaded := r.GetCode() == messages.Code_CODE_OVERLOADED
	if !overloaded {
		r = &messages.Reply{
			Code: messages.Code_CODE_UNAVAILABLE, Message: r.GetMessage(), Missing: r.GetMissing(),
			Partition: r.GetPartition(), MasterNode: r.GetMasterNode(),
		}
	}
	vr.failures, vr.failure = vr.failures+1, r
	lq.failAll(vr, r, func(sub *Subscriber) bool {
		return vr.failures >= failuresMax || sub.retriesItself || (overloaded && sub.seen == nil)
	})
	if vr.failures >= failuresMax {
		vr.failures = 0
	}
	longest := backoff.Delay(retryFirst, retryMax, vr.failures)
	lq.pause(vr, longest-rand.N(longest/2))
}

// pause delays the next call of a variant, which is then a read.
func (lq *liveQuery) pause(vr *variant, d time.Duration) {
	if vr.removed {
		return
	}
	vr.paused, vr.stale = true, true
	lq.after(vr, d, func() {
		vr.paused = false
		lq.advance(vr)
	})
}

// after runs a function under the lock, unless the variant's timer is stopped or replaced before.
func (lq *liveQuery) after(vr *variant, d time.Duration, run func()) {
	vr.stopTimer()
	var timer *time.Timer
	timer = time.AfterFunc(d, func() {
		lq.mu.Lock()
		defer lq.mu.Unlock()
		if vr.timer == timer {
			vr.timer = nil
			run()
		}
	})
	vr.timer = timer
}
