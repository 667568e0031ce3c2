package h2

import (
	"bytes"
	"encoding/binary"
	"sync"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// frameBytes is the largest payload of a frame in both directions. Every peer accepts it.
const frameBytes = 16 << 10

// buffers are shared, so that an idle connection has none.
var buffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

func recycle(b *bytes.Buffer) {
	if b.Cap() <= 4*queueFull {
		b.Reset()
		buffers.Put(b)
	}
}

// queue encodes the frames that a connection will write next.
type queue struct {
	// frames is nil while the queue is empty.
	frames  *bytes.Buffer
	encoder encoder
}

func (q *queue) size() int {
	if q.frames == nil {
		return 0
	}
	return q.frames.Len()
}

// take empties the queue. The caller recycles the result, unless it is nil.
func (q *queue) take() *bytes.Buffer {
	frames := q.frames
	q.frames = nil
	return frames
}

func (q *queue) frame(kind http2.FrameType, flags http2.Flags, id uint32, payload []byte) {
	if q.frames == nil {
		q.frames, _ = buffers.Get().(*bytes.Buffer)
	}
	n := len(payload)
	header := [9]byte{byte(n >> 16), byte(n >> 8), byte(n), byte(kind), byte(flags)}
	binary.BigEndian.PutUint32(header[5:], id)
	q.frames.Write(header[:])
	q.frames.Write(payload)
}

func (q *queue) settings(settings ...http2.Setting) {
	var payload []byte
	for _, s := range settings {
		payload = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint16(payload, uint16(s.ID)), s.Val)
	}
	q.frame(http2.FrameSettings, 0, 0, payload)
}

func (q *queue) windowUpdate(id uint32, increment int) {
	q.frame(http2.FrameWindowUpdate, 0, id, binary.BigEndian.AppendUint32(nil, uint32(increment)))
}

func (q *queue) reset(id uint32, code http2.ErrCode) {
	q.frame(http2.FrameRSTStream, 0, id, binary.BigEndian.AppendUint32(nil, uint32(code)))
}

func (q *queue) goAway(lastID uint32, code http2.ErrCode) {
	q.frame(http2.FrameGoAway, 0, 0, binary.BigEndian.AppendUint64(nil, uint64(lastID)<<32|uint64(code)))
}

func (q *queue) data(id uint32, payload []byte, last bool) {
	var flags http2.Flags
	if last {
		flags = http2.FlagDataEndStream
	}
	q.frame(http2.FrameData, flags, id, payload)
}

func (q *queue) headers(id uint32, fields []hpack.HeaderField, last bool) {
	block := q.encoder.appendBlock(make([]byte, 0, 256), fields)
	kind := http2.FrameHeaders
	flags := http2.Flags(0)
	if last {
		flags = http2.FlagHeadersEndStream
	}
	for ; len(block) > frameBytes; block = block[frameBytes:] {
		q.frame(kind, flags, id, block[:frameBytes])
		kind, flags = http2.FrameContinuation, 0
	}
	q.frame(kind, flags|http2.FlagHeadersEndHeaders, id, block)
}
