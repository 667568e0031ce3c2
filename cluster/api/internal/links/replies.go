package links

import (
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// replyFrameBytes is the size at which a frame of replies ends, so that the client can
	// decode the first replies while the others arrive.
	replyFrameBytes = 256 << 10
	// replyOverheadBytes is the size of a reply without its payload, for the limits.
	replyOverheadBytes = 128
	// bufferKeptMax limits the buffers that links reuse. A call of the default maximum size fits.
	bufferKeptMax = 2 << 20
	// linkWriteTimeout ends a link whose client does not read its replies.
	linkWriteTimeout = 20 * time.Second
)

// answer queues the reply to a call in flight.
func (l *link) answer(r *messages.Reply, size int) {
	// Under the lock of the queue: a link that ends waits for both.
	l.reply(r, 0, func() {
		l.calls.Add(-1)
		l.bytes.Add(-int64(size))
	})
}

// reply queues a reply and calls whileLocked under the same lock. It never blocks. The reply keeps
// its reserved part of the budget of watches until it is written.
func (l *link) reply(r *messages.Reply, reserved int, whileLocked func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if whileLocked != nil {
		whileLocked()
	}
	if l.closed {
		l.cfg.Budget.Release(reserved)
		return
	}
	l.reserved += reserved
	first := len(l.ready) == 0
	l.ready = append(l.ready, r)
	size := replyOverheadBytes + len(r.GetPayload()) + len(r.GetMessage())
	fits := l.user == nil || l.cfg.Callers.Limits.Take(l.user, auth.UnreadBytes, size) == nil
	if fits {
		l.readyBytes += size
		l.countUnread()
	}
	if !fits || l.readyBytes > l.cfg.Limits.Unread {
		l.cfg.Logger.Warn("client is not reading replies; closing link", "client", l.conn.RemoteAddr(), "bytes", l.readyBytes)
		l.closed = true
		l.conn.Close()
	}
	if first || l.closed || l.ending {
		sched.Notify(l.wake)
	}
}

// queuePong answers a keepalive.
func (l *link) queuePong() {
	l.mu.Lock()
	l.pong = true
	l.mu.Unlock()
	sched.Notify(l.wake)
}

// write sends queued replies until the link is closed.
func (l *link) write() {
	var (
		taken []*messages.Reply
		route *messages.Route
	)
	for {
		l.mu.Lock()
		taken, l.ready = l.ready, taken[:0]
		reserved, size := l.reserved, l.readyBytes
		l.readyBytes, l.reserved, l.unread.writing = 0, 0, size
		pong, closed := l.pong, l.closed
		l.pong = false
		done := l.ending && len(taken) == 0 && (l.immediate || l.calls.Load() == 0)
		l.closed = closed || done
		l.mu.Unlock()
		sched.Notify(l.drained)
		if closed || done {
			l.release(reserved, size)
			l.conn.Close()
			return
		}
		var err error
		if now := l.routes.current(l.cfg.Engine.Route()); now != route {
			route = now
			err = l.sendAll(route, taken)
		} else if len(taken) > 0 || pong {
			err = l.sendAll(nil, taken)
		}
		l.release(reserved, size)
		if err != nil {
			l.abort()
			continue
		}
		if len(taken) > 0 {
			continue // more may have arrived during the write
		}
		<-l.wake
	}
}

// release ends the counts of replies that are written or dropped.
func (l *link) release(reserved, size int) {
	l.cfg.Budget.Release(reserved)
	l.wrote(size)
	if l.user != nil {
		l.cfg.Callers.Limits.Return(l.user, auth.UnreadBytes, size)
	}
}

// sendAll is sendFrames with a shared buffer.
func (l *link) sendAll(route *messages.Route, replies []*messages.Reply) (err error) {
	buf, _ := writeBuffers.Get().(*[]byte)
	defer recycle(&writeBuffers, buf)
	*buf, err = sendFrames(l.send, *buf, route, replies)
	return err
}

func (l *link) send(buf []byte) error {
	if err := l.conn.SetWriteDeadline(time.Now().Add(linkWriteTimeout)); err != nil {
		return err
	}
	for piece := range slices.Chunk(buf, 2*replyFrameBytes) {
		if _, err := l.conn.Write(piece); err != nil {
			return err
		}
		l.wrote(len(piece))
	}
	return nil
}

// sendFrames sends a route, unless it is nil, and replies; without either, an empty frame. It encodes
// one frame at a time into buf, which it returns for reuse. It clears replies, so that they can be
// collected while the client reads.
func sendFrames(send func([]byte) error, buf []byte, route *messages.Route, replies []*messages.Reply) ([]byte, error) {
	buf, _ = wire.BeginFrame(buf[:0])
	var err error
	if route != nil {
		buf, err = wire.AppendRoute(buf, route)
		if err != nil {
			return buf, err
		}
	}
	for i, r := range replies {
		if len(buf) > replyFrameBytes {
			wire.EndFrame(buf, 0)
			err = send(buf)
			if err != nil {
				return buf, err
			}
			buf, _ = wire.BeginFrame(buf[:0])
		}
		replies[i] = nil
		before := len(buf)
		buf, err = wire.AppendReply(buf, r)
		if err == nil {
			continue
		}
		buf, err = wire.AppendReply(buf[:before], withValidText(r))
		if err != nil {
			return buf, err
		}
	}
	wire.EndFrame(buf, 0)
	return buf, send(buf)
}

// withValidText returns a reply with the same result whose texts are valid UTF-8, which protobuf
// requires.
func withValidText(r *messages.Reply) *messages.Reply {
	r = proto.CloneOf(r)
	texts := []*string{&r.Message, &r.MasterNode}
	for i := range r.Missing {
		texts = append(texts, &r.Missing[i])
	}
	if r.Rejection != nil {
		texts = append(texts, &r.Rejection.Code, &r.Rejection.Message)
	}
	for _, text := range texts {
		*text = strings.ToValidUTF8(*text, "?")
	}
	return r
}
