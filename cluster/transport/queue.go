package transport

import (
	"encoding/binary"
	"sync"

	"google.golang.org/protobuf/proto"
)

// chunkSize is the size of a queue's chunks: large enough that a write usually needs only one.
// Larger envelopes get their own chunk.
const chunkSize = 256 << 10

// chunkPool reuses chunks among the queues of a transport.
type chunkPool struct{ pool sync.Pool }

func (p *chunkPool) get(size int) []byte {
	if size > chunkSize {
		return make([]byte, 0, size)
	}
	if c, ok := p.pool.Get().(*[]byte); ok {
		return (*c)[:0]
	}
	return make([]byte, 0, chunkSize)
}

func (p *chunkPool) put(chunks [][]byte) {
	for _, c := range chunks {
		if cap(c) == chunkSize {
			p.pool.Put(&c)
		}
	}
}

// queue has the encoded envelopes of one lane for the lane's writer. push may be called
// from any goroutine, the other methods by the lane only.
type queue struct {
	types    *Types
	pool     *chunkPool
	bytesMax int
	frameMax int
	// wake has capacity for one signal: a message was added to an empty queue.
	wake chan struct{}

	mu     sync.Mutex
	enc    encoder
	chunks [][]byte
	count  int
	// bytes counts queued messages, and those that were taken but not returned yet.
	bytes int
	// refuse is why new messages are refused; 0: they are accepted.
	refuse Reason
}

// batch is what a writer took from a queue.
type batch struct {
	chunks [][]byte
	count  int
	bytes  int
}

// push encodes a message into the queue. A non-zero reason means that it was dropped.
func (q *queue) push(target, sender string, m proto.Message) Reason {
	number := q.types.number(m)
	if number == 0 {
		return DropType
	}
	if !nameOK(target) || len(sender) > nameMax {
		return DropInvalid
	}
	size := proto.Size(m)
	// The maximum size of the record, with both names in full.
	most := size + len(target) + len(sender) + recordOverhead
	if most > q.frameMax {
		return DropTooLarge
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	if q.refuse != 0 {
		return q.refuse
	}
	if q.bytes+most > q.bytesMax {
		return DropFull
	}
	last := q.room(most)
	var scratch [2*nameMax + recordOverhead]byte
	header := q.enc.header(scratch[:0], number, target, sender)
	b, ok := appendEnvelope(*last, header, m, size)
	if !ok {
		q.enc.undo()
		return DropInvalid
	}
	q.bytes += len(b) - len(*last)
	*last = b
	if q.count++; q.count == 1 {
		select {
		case q.wake <- struct{}{}:
		default:
		}
	}
	return 0
}

// recordOverhead is the maximum size of a record without names and message: its length,
// its kind, the type's number, and the forms and lengths of two names.
const recordOverhead = 4*binary.MaxVarintLen64 + 8

// room returns a chunk with space for size more bytes.
func (q *queue) room(size int) *[]byte {
	n := len(q.chunks)
	if n == 0 || cap(q.chunks[n-1])-len(q.chunks[n-1]) < size {
		q.chunks = append(q.chunks, q.pool.get(size))
		n++
	}
	return &q.chunks[n-1]
}

// appendEnvelope appends a record to a chunk with enough space. It fails for messages
// that protobuf cannot encode, or that changed since their size was computed.
func appendEnvelope(chunk, header []byte, m proto.Message, size int) ([]byte, bool) {
	chunk = binary.AppendUvarint(chunk, uint64(1+len(header)+size))
	chunk = append(chunk, kindEnvelope)
	chunk = append(chunk, header...)
	start := len(chunk)
	chunk, err := proto.MarshalOptions{UseCachedSize: true}.MarshalAppend(chunk, m)
	return chunk, err == nil && len(chunk)-start == size
}

// take returns all queued messages.
func (q *queue) take() batch {
	q.mu.Lock()
	defer q.mu.Unlock()
	b := batch{chunks: q.chunks, count: q.count}
	for _, c := range b.chunks {
		b.bytes += len(c)
	}
	q.chunks, q.count = nil, 0
	return b
}

// done returns the chunks of take.
func (q *queue) done(b batch) {
	q.pool.put(b.chunks)
	q.mu.Lock()
	q.bytes -= b.bytes
	q.mu.Unlock()
}

// clear drops all queued messages and resets the names, for a new connection. New
// messages are refused with the given reason; 0 accepts them. It returns the number of
// dropped messages.
func (q *queue) clear(refuse Reason) (dropped int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, c := range q.chunks {
		q.bytes -= len(c)
	}
	q.pool.put(q.chunks)
	dropped = q.count
	q.chunks, q.count = nil, 0
	q.enc.reset()
	q.refuse = refuse
	return dropped
}

// accept accepts messages again after clear refused them.
func (q *queue) accept() {
	q.mu.Lock()
	q.refuse = 0
	q.mu.Unlock()
}

// queued returns the bytes that are queued or being written.
func (q *queue) queued() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.bytes
}
