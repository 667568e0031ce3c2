package protocol

// A WindowRequest is a request that a [Window] numbers. Once Answered returns true, it must keep doing so.
type WindowRequest interface{ Answered() bool }

// compactFrom is the number of unused slots from which the requests are moved to the front of
// their slice. They move only when at least half of the slice is unused, so the cost per request is constant.
const compactFrom = 64

// A Window numbers the requests of a session, for the Go client and the coordinator. It holds the requests
// from the lowest unanswered number to the newest.
//
// The lowest unanswered number is the session's low-water mark. Each request carries the mark, and the
// partition may then forget the answers below it. Numbers have no gaps, so a session serves only one partition:
// with one sequence for all partitions, a partition could not tell a gap from a request that has not arrived yet.
//
// The zero value starts at number 1. A Window is not safe for concurrent use.
type Window[R WindowRequest] struct {
	// newest is the number of the newest request.
	newest uint64
	// requests[head:] is the window.
	requests []R
	head     int
}

// Add gives a request the next number, and returns it with the low-water mark.
func (w *Window[R]) Add(r R) (number, lowWater uint64) {
	w.newest++
	lowWater = w.newest - uint64(w.Span())
	w.requests = append(w.requests, r)
	return w.newest, lowWater
}

// Span counts the numbers from the lowest unanswered request to the newest. The partition has to
// keep that many answers.
func (w *Window[R]) Span() int {
	var none R
	for w.head < len(w.requests) && w.requests[w.head].Answered() {
		w.requests[w.head] = none
		w.head++
	}
	switch {
	case w.head == len(w.requests):
		w.requests, w.head = w.requests[:0], 0
	case w.head >= compactFrom && 2*w.head >= len(w.requests):
		n := copy(w.requests, w.requests[w.head:])
		clear(w.requests[n:])
		w.requests, w.head = w.requests[:n], 0
	}
	return len(w.requests) - w.head
}
