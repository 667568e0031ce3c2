package outbox

import "github.com/ringmaster/ringmaster/internal/backoff"

// There are as many streams as pairs of partitions, so even one send each may not fit into memory. The streams
// that have it may fail until an operator acts, and must not block the others. So the others take turns: a
// stream borrows the memory for one attempt, and a send that is not delivered returns to its tail.

// awaitLoan queues a stream that has no send in memory, if it has any in its tail.
func (o *Outbox) awaitLoan(st *stream) {
	if st.borrows { // the row of its first send is damaged, or it has inherited none
		o.settleLoan(st, 0)
	} else if st.tail != nil {
		o.loanQueue.push(st)
	}
}

// lend gives the free loans to the streams that have waited longest, and reports whether any got one.
func (o *Outbox) lend() (lent bool) {
	for o.loanQueue.len() > 0 && o.loans < o.spareStreams() {
		if st := o.loanQueue.pop(); len(st.sends) == 0 && st.tail != nil {
			o.borrow(st)
			o.ready.push(st)
			lent = true
		}
	}
	return lent
}

// borrow lets a stream keep one send, until settleLoan.
func (o *Outbox) borrow(st *stream) {
	if !st.borrows {
		st.borrows = true
		o.loans++
	}
}

// nextAttemptAt returns the tick from which a send that has returned to its tail is tried again.
func (o *Outbox) nextAttemptAt(st *stream, s *outgoingSend) uint64 {
	if !st.borrows {
		return 0
	}
	return max(o.pausedReceivers[st.destinationOf(s)], o.env.Tick+backoff.Delay[uint64](1, sendPauseMax, s.attempts))
}

// settleLoan ends the loan of a stream that has no attempt in flight. Without memory, an undelivered send returns to
// its tail until a tick. A send that gives up or is discarded keeps the loan for that attempt, because a tail would forget why.
func (o *Outbox) settleLoan(st *stream, retryAt uint64) {
	if !st.borrows {
		return
	}
	if len(st.sends) > 0 && !o.hasRoomForStream() {
		if s := st.sends[0]; s.givesUp(&o.env.Cfg.Limits) || s.failure.Discarding() {
			return
		}
		o.returnToTail(st, 0)
		st.paused = max(st.paused, retryAt)
	}
	st.borrows = false
	o.loans--
}
