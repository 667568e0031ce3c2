package links

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
)

const (
	// readBytes is the size of a link's read buffer: about 100 small calls. Frames that fit are decoded in place.
	readBytes = 8 << 10
	// lengthBytes is the size of a frame's length.
	lengthBytes = 4
	// smallFrame is the size up to which a frame does not wait for memory.
	smallFrame = 64 << 10
)

// These pools hold *[]byte. A link takes a buffer only while it reads or writes, so an idle link has none.
var (
	readBuffers  = sync.Pool{New: func() any { return new([]byte) }}
	writeBuffers = sync.Pool{New: func() any { return new([]byte) }}
)

func recycle(pool *sync.Pool, buf *[]byte) {
	if cap(*buf) <= bufferKeptMax {
		pool.Put(buf)
	}
}

// readFrame reads one frame and submits its calls.
func (l *link) readFrame(ctx context.Context) error {
	length, err := l.in.Peek(lengthBytes)
	if err != nil {
		return err
	}
	size := int64(binary.BigEndian.Uint32(length))
	if limit := l.cfg.Limits.FrameBytes; size > int64(limit) {
		return malformedError{fmt.Errorf("%w: %d bytes, the limit is %d", wire.ErrFrameTooLarge, size, limit)}
	}
	_, _ = l.in.Discard(lengthBytes) // they are in the buffer
	if size > readBytes {
		return l.readLarge(ctx, int(size))
	}
	body, err := l.in.Peek(int(size))
	if err != nil {
		return err
	}
	_, _ = l.in.Discard(len(body)) // body stays valid until the next read
	return l.submitFrame(body)
}

// readLarge reads the body of a frame that does not fit the read buffer.
func (l *link) readLarge(ctx context.Context, size int) error {
	if size > smallFrame {
		stop := l.keepAlive()
		upload, err := l.cfg.Uploads.Reserve(ctx, "", int64(size))
		stop()
		if err != nil {
			return err
		}
		defer upload.Release()
		if err := l.renewDeadline(); err != nil { // the client is not to blame for the wait
			return err
		}
	}
	buf, _ := readBuffers.Get().(*[]byte)
	defer recycle(&readBuffers, buf)
	*buf = slices.Grow((*buf)[:0], size)[:size]
	if err := l.fill(*buf); err != nil {
		return err
	}
	return l.submitFrame(*buf)
}

// fill reads a body, which counts as an incomplete request until then.
func (l *link) fill(body []byte) error {
	var arrival dispatch.Arrival
	arrival.Start(l.cfg.Incomplete, len(body), func() { go l.abort() })
	defer arrival.End()
	for piece := range slices.Chunk(body, smallFrame) {
		if arrival.Counted() {
			arrival.Grow(len(body))
		}
		if _, err := io.ReadFull(l.in, piece); err != nil {
			return err
		}
	}
	return nil
}

func (l *link) submitFrame(body []byte) error {
	if len(body) == 0 {
		l.queuePong()
		return nil
	}
	if err := wire.DecodeCalls(body, l.submit); err != nil {
		return malformedError{err}
	}
	return nil
}

// malformedError is the error of an invalid frame.
type malformedError struct{ error }

// keepAlive sends keepalives until stop is called. While a link is not read, the client's own go unanswered, and it
// would take the node for dead.
func (l *link) keepAlive() (stop func()) {
	stopped := make(chan struct{})
	timer := time.AfterFunc(throttledPong, func() {
		ticker := time.NewTicker(throttledPong)
		defer ticker.Stop()
		for {
			l.queuePong()
			select {
			case <-stopped:
				return
			case <-ticker.C:
			}
		}
	})
	return func() {
		timer.Stop()
		close(stopped)
	}
}
