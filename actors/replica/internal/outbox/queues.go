package outbox

import (
	"cmp"
	"slices"
)

// queueID is a bit of stream.queues.
type queueID uint8

// The queues of an outbox. Its fields of the same names explain them.
const (
	inReady queueID = 1 << iota
	inThrottled
	inLoanQueue
	inRoomQueue
	inUnreported
	inUnwritten
	inUncounted
)

// streamQueue has the streams that wait for the same thing, each at most once. With these queues, no regular work visits all
// streams: there are as many as pairs of partitions.
type streamQueue struct {
	id      queueID
	streams []*stream
}

func (q *streamQueue) len() int { return len(q.streams) }

func (q *streamQueue) has(st *stream) bool { return st.queues&q.id != 0 }

func (q *streamQueue) push(st *stream) {
	if !q.has(st) {
		st.queues |= q.id
		q.streams = append(q.streams, st)
	}
}

func (q *streamQueue) pop() *stream {
	st := q.streams[0]
	q.streams[0], q.streams = nil, q.streams[1:]
	st.queues &^= q.id
	return st
}

// drain removes all streams, and visits them in the order of their IDs. visit may queue a stream again, for the next call.
func (q *streamQueue) drain(visit func(*stream)) {
	list := q.streams
	q.streams = nil
	slices.SortFunc(list, compareStreams)
	for _, st := range list {
		st.queues &^= q.id
		visit(st)
	}
	if q.streams == nil {
		clear(list)
		q.streams = list[:0]
	}
}

func compareStreams(a, b *stream) int {
	if a.id.from != b.id.from {
		return cmp.Compare(a.id.from, b.id.from)
	}
	return cmp.Compare(a.id.to, b.id.to)
}
