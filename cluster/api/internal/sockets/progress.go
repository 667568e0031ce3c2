package sockets

import (
	"encoding/binary"
	"sync/atomic"
)

// progress tells a slow client from one that reads nothing. Writes can't, because kernels and proxies buffer megabytes, and
// heartbeats wait in those buffers too. So the output has a numbered ping at least every pieceBytes.
type progress struct {
	// unmarked counts the bytes since the last ping. The writer owns it.
	unmarked int
	sent     atomic.Uint64
	// answered is the number of the newest pong. The reader owns it.
	answered uint64
}

// pingBefore counts a frame, and returns the payload of the ping that must precede it, or nil.
func (p *progress) pingBefore(frameBytes int) []byte {
	p.unmarked += frameBytes
	if p.unmarked <= pieceBytes {
		return nil
	}
	p.unmarked = frameBytes
	return binary.BigEndian.AppendUint64(nil, p.sent.Add(1))
}

// advance reports whether a pong shows that the client has read more. A client may skip pings.
func (p *progress) advance(pong []byte) bool {
	if len(pong) != binary.Size(p.answered) {
		return false
	}
	number := binary.BigEndian.Uint64(pong)
	if number <= p.answered || number > p.sent.Load() {
		return false
	}
	p.answered = number
	return true
}
