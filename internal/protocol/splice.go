package protocol

import (
	"iter"

	"github.com/ringmaster/ringmaster/messages"
)

// MessageBytesMax is the size of the largest message that every release carries between nodes.
const MessageBytesMax = 16 << 20

// SpliceBuffer is a byte sequence whose large parts are shared by reference instead of copied. Log
// entries reach the sockets of all slaves this way. The zero value is empty.
type SpliceBuffer struct {
	// Own holds the bytes that are not shared. Appending to it appends to the sequence.
	Own []byte

	shared      []insert
	sharedBytes int
}

// insert is shared data that follows the first at bytes of Own.
type insert struct {
	at   int
	data []byte
}

// Share appends data by reference. The data must never change again.
func (b *SpliceBuffer) Share(data []byte) {
	b.shared = append(b.shared, insert{len(b.Own), data})
	b.sharedBytes += len(data)
}

// Len is the length of the sequence.
func (b *SpliceBuffer) Len() int { return len(b.Own) + b.sharedBytes }

// Parts yields the parts of the sequence in order, and whether each is shared.
func (b *SpliceBuffer) Parts() iter.Seq2[[]byte, bool] {
	return func(yield func([]byte, bool) bool) {
		from := 0
		for _, s := range b.shared {
			if (s.at > from && !yield(b.Own[from:s.at], false)) || !yield(s.data, true) {
				return
			}
			from = s.at
		}
		if len(b.Own) > from {
			yield(b.Own[from:], false)
		}
	}
}

// Append appends another sequence. It copies only that sequence's own bytes, so the caller may
// reset and reuse it.
func (b *SpliceBuffer) Append(other *SpliceBuffer) {
	for part, shared := range other.Parts() {
		if shared {
			b.Share(part)
		} else {
			b.Own = append(b.Own, part...)
		}
	}
}

// Join returns a copy of the sequence.
func (b *SpliceBuffer) Join() []byte {
	joined := make([]byte, 0, b.Len())
	for part := range b.Parts() {
		joined = append(joined, part...)
	}
	return joined
}

// Reset empties the sequence. It keeps the capacity of Own, and releases the shared data.
func (b *SpliceBuffer) Reset() {
	clear(b.shared)
	b.Own, b.shared, b.sharedBytes = b.Own[:0], b.shared[:0], 0
}

// SpliceSender is a link to another node that takes the frames of a RaftBatch as a SpliceBuffer.
type SpliceSender interface {
	// SendFrames sends m, with frames as its Frames, from one actor to another. It keeps only the
	// shared parts of frames after it returns.
	SendFrames(target, sender string, m *messages.RaftBatch, frames *SpliceBuffer)
}
