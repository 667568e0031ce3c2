package transport

import (
	"encoding/binary"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// chunkSize is the size of a queue's chunks: large enough that a write usually needs only one.
// Larger envelopes get their own chunk.
const chunkSize = 256 << 10

// chunkPool reuses chunks among the queues of a transport.
type chunkPool struct{ pool sync.Pool }

func (p *chunkPool) get(size int) *protocol.SpliceBuffer {
	if size <= chunkSize {
		if c, ok := p.pool.Get().(*protocol.SpliceBuffer); ok {
			return c
		}
	}
	return &protocol.SpliceBuffer{Own: make([]byte, 0, max(size, chunkSize))}
}

func (p *chunkPool) put(chunks []*protocol.SpliceBuffer) {
	for _, c := range chunks {
		if cap(c.Own) == chunkSize {
			c.Reset()
			p.pool.Put(c)
		}
	}
}

// queue holds the encoded envelopes of one lane for the lane's writer. push may be called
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
	chunks []*protocol.SpliceBuffer
	count  int
	// bytes counts queued messages, and those that were taken but not returned yet.
	bytes int
	// refuse is why new messages are refused; 0: they are accepted.
	refuse Reason
	// entryMax is the Config.EntryBytes of the peer at its last connection.
	entryMax int
}

// batch is what a writer took from a queue.
type batch struct {
	chunks []*protocol.SpliceBuffer
	count  int
	bytes  int
}

// appendTo appends the bytes of a batch, which are valid until queue.done.
func (b batch) appendTo(buffers [][]byte) [][]byte {
	for _, c := range b.chunks {
		for part := range c.Parts() {
			buffers = append(buffers, part)
		}
	}
	return buffers
}

// fieldFrames is the number of RaftBatch.frames.
const fieldFrames = 1

// push encodes a message into the queue. A non-zero reason means that it was dropped. frames is nil,
// or the Frames of a RaftBatch that has none; the queue refers to its shared parts until they are
// written, and counts them.
func (q *queue) push(target, sender string, m proto.Message, frames *protocol.SpliceBuffer) Reason {
	number := q.types.number(m)
	if number == 0 {
		return DropType
	}
	if !nameOK(target) || len(sender) > nameMax {
		return DropInvalid
	}
	size := proto.Size(m)
	shared := 0
	if frames != nil {
		size += protowire.SizeTag(fieldFrames) + protowire.SizeBytes(frames.Len())
		shared = frames.Len() - len(frames.Own)
	}
	// The maximum size of the record, with both names in full.
	most := size + len(target) + len(sender) + recordOverhead
	oversized := most > q.frameMax
	if oversized && frames == nil {
		return DropTooLarge
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	kind := byte(kindEnvelope)
	switch {
	case q.refuse != 0:
		return q.refuse
	case oversized && most > q.entryMax:
		return DropTooLarge
	case oversized && q.bytes <= q.frameMax: // so one at a time; it may exceed the queue, which only refers to its data
		kind = kindEntry
	case oversized || q.bytes+most > q.bytesMax:
		return DropFull
	}
	last := q.room(most - shared)
	var scratch [2*nameMax + recordOverhead]byte
	header := q.enc.header(scratch[:0], number, target, sender)
	before := last.Len()
	if !appendEnvelope(last, kind, header, m, frames, size) {
		q.enc.undo()
		return DropInvalid
	}
	q.bytes += last.Len() - before
	q.count++
	if q.count == 1 {
		sched.Notify(q.wake)
	}
	return 0
}

// recordOverhead is the maximum size of a record without names and message: its length,
// its kind, the type's number, and the forms and lengths of two names.
const recordOverhead = 4*binary.MaxVarintLen64 + 8

// room returns a chunk with space for size more bytes.
func (q *queue) room(size int) *protocol.SpliceBuffer {
	n := len(q.chunks)
	if n == 0 || cap(q.chunks[n-1].Own)-len(q.chunks[n-1].Own) < size {
		q.chunks = append(q.chunks, q.pool.get(size))
		n++
	}
	return q.chunks[n-1]
}

// appendEnvelope appends a record to a chunk with enough space. It fails, and appends nothing, for
// messages that protobuf cannot encode, or that changed since their size was computed.
func appendEnvelope(chunk *protocol.SpliceBuffer, kind byte, header []byte, m proto.Message, frames *protocol.SpliceBuffer, size int) bool {
	b := binary.AppendUvarint(chunk.Own, uint64(1+len(header)+size))
	b = append(append(b, kind), header...)
	end := len(b) + size
	b, err := proto.MarshalOptions{UseCachedSize: true}.MarshalAppend(b, m)
	if frames != nil {
		b = protowire.AppendVarint(protowire.AppendTag(b, fieldFrames, protowire.BytesType), uint64(frames.Len()))
		end -= frames.Len()
	}
	if err != nil || len(b) != end {
		return false
	}
	chunk.Own = b
	if frames != nil {
		chunk.Append(frames)
	}
	return true
}

// take returns all queued messages.
func (q *queue) take() batch {
	q.mu.Lock()
	defer q.mu.Unlock()
	b := batch{chunks: q.chunks, count: q.count}
	for _, c := range b.chunks {
		b.bytes += c.Len()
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
		q.bytes -= c.Len()
	}
	q.pool.put(q.chunks)
	dropped = q.count
	q.chunks, q.count = nil, 0
	q.enc.reset()
	q.refuse = refuse
	return dropped
}

// accept accepts messages again after clear refused them. entryMax is the peer's limit.
func (q *queue) accept(entryMax int) {
	q.mu.Lock()
	q.refuse, q.entryMax = 0, entryMax
	q.mu.Unlock()
}

// queued returns the bytes that are queued or being written.
func (q *queue) queued() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.bytes
}
