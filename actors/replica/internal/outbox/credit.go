package outbox

import "slices"

// Stuck streams may fill the node's memory for sends. Any other stream would then keep one send, and deliver one for each commit
// of its receiver. So a stream earns credit by its progress, like TCP's slow start: it may then keep further sends, in a reserve
// that the progressing streams share equally. Once it stalls, those sends return to its tail.

// creditPerSend lets a stream have a hundred sends in flight after three rounds.
const creditPerSend = 4

// hasCredit reports whether a stream may keep another send in the reserve.
func (o *Outbox) hasCredit(st *stream) bool {
	if len(st.sends) >= st.credit {
		return false
	}
	reserve := o.env.Within(o.env.Cfg.Limits.SendBytes / spareShare)
	// One share stays free. A stream that found the reserve full would never count, and so never get its own.
	share := reserve / (o.env.StreamsOnCredit.Load() + 1)
	return o.env.SendsOnCredit.Load()+sendBytes <= reserve && st.creditBytes < share
}

// earnCredit follows the delivery of a stream's first send.
func (o *Outbox) earnCredit(st *stream) {
	st.credit = min(st.credit+creditPerSend, o.env.Cfg.Limits.SendWindow)
}

// setCreditBytes changes a send's part of the reserve.
func (o *Outbox) setCreditBytes(st *stream, s *outgoingSend, bytes int) {
	if bytes == s.creditBytes {
		return
	}
	before := min(st.creditBytes, 1)
	st.creditBytes += bytes - s.creditBytes
	o.creditUsage.Add(&o.env.SendsOnCredit, bytes-s.creditBytes)
	o.creditStreams.Add(&o.env.StreamsOnCredit, min(st.creditBytes, 1)-before)
	s.creditBytes = bytes
}

// repayIfStalled ends the credit of a stream whose pump has left no attempt in flight.
func (o *Outbox) repayIfStalled(st *stream) {
	if st.inFlight > 0 || len(st.sends) == 0 {
		return
	}
	st.credit = 0
	if st.creditBytes == 0 {
		return
	}
	o.env.Reached("a stalled stream returned sends to their rows")
	first := slices.IndexFunc(st.sends, func(s *outgoingSend) bool { return s.creditBytes > 0 })
	o.returnToTail(st, max(first, 1))
	if head := st.sends[0]; first == 0 {
		// The end of a loan decides whether a failing send can stay, and keeps its attempts if not.
		o.setCreditBytes(st, head, 0)
		o.borrow(st)
		o.settleLoan(st, o.nextAttemptAt(st, head))
	}
}
