package h2

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/net/http2"
)

// FreeBytes is how much of a body a handler can read before the client may send the rest. Until then,
// the handler can pause without blocking other requests of the connection.
const FreeBytes = 16 << 10

const (
	// maxStreams limits the open requests of a connection. Clients queue further ones.
	maxStreams = 250
	// maxHandlers also counts the handlers of canceled requests that have not returned yet.
	maxHandlers = 4 * maxStreams
	// firstWindow limits the unread bytes of a request body until its handler reads beyond FreeBytes.
	firstWindow = 2 * FreeBytes
	// streamWindow limits them afterwards.
	streamWindow = 1 << 20
	// connWindow limits those of a connection. It has room for every first window, so neither handlers that
	// wait for memory nor one that stops reading can block the others.
	connWindow = maxStreams*firstWindow + 2*streamWindow
	// defaultWindow is the size of all windows until a peer changes it.
	defaultWindow = 1<<16 - 1
	// maxWindow is the largest window that the protocol allows.
	maxWindow = 1<<31 - 1
	// queueFull is the size of the queue from which handlers wait.
	queueFull = 64 << 10
	// queueLimit is the size of the queue that closes the connection. Only a client that provokes
	// control frames without reading them reaches it.
	queueLimit = 1 << 20
	// linger is how long a connection reads after its last frame. Closing a socket with unread
	// data would reset it, and the client could lose responses.
	linger = time.Second
)

var (
	errDisconnected = errors.New("the client disconnected")
	errReset        = errors.New("the stream was reset")
	errFinished     = errors.New("the response is complete")
)

// conn is the state that a connection's reader, writer and handlers share.
type conn struct {
	socket net.Conn
	cfg    Config

	mu    sync.Mutex
	queue queue
	// queued wakes the writer.
	queued sync.Cond
	// blocked are the streams that wait for the queue or a window, in the order of their arrival.
	blocked []*stream

	streams map[uint32]*stream
	// lastID is the highest stream ID that the client has used.
	lastID   uint32
	handlers int
	inflow   inflow
	// sendWindow is the client's window for the connection; initialWindow is that of a new stream.
	sendWindow, initialWindow int64

	idleSince time.Time
	idleTimer *time.Timer
	// draining means that GOAWAY is queued; ended means that no frame will follow the queued ones.
	draining, ended bool
}

// stream is the state of one request. The mutex of its connection guards it.
type stream struct {
	id     uint32
	cancel context.CancelFunc
	// err is why the stream is closed, or nil.
	err error
	// changed wakes a handler that waits to read or write.
	changed sync.Cond

	body bytes.Buffer
	// missing is the rest of the declared Content-Length, or negative without one.
	missing int64
	inflow  inflow
	// widened means that the window has grown to streamWindow. Before that, consumed bytes are not returned.
	widened bool
	// received means that the request is complete; discards, that the handler has closed its body.
	received, discards bool
	// expectsContinue means that the client waits for status 100 before it sends the body.
	expectsContinue bool
	readDeadline    time.Time

	// sendCredit is the stream's window minus the connection's initialWindow, which can change.
	sendCredit int64
	// needsWindow means that the next frame has data.
	needsWindow bool
	writeTimer  *time.Timer
}

// inflow is a window that the server grants.
type inflow struct {
	// open is what the client may still send; consumed is what the next update returns to it.
	open, consumed int
}

// release returns the increment to send after n more bytes were consumed, or 0 if it can wait.
func (f *inflow) release(n int) (increment int) {
	f.consumed += n
	if f.consumed < streamWindow/8 && f.consumed < f.open {
		return 0
	}
	increment, f.open, f.consumed = f.consumed, f.open+f.consumed, 0
	return increment
}

func newConn(socket net.Conn, cfg Config) *conn {
	c := &conn{
		socket: socket, cfg: cfg, queue: queue{encoder: newEncoder()}, streams: map[uint32]*stream{}, inflow: inflow{open: connWindow},
		sendWindow: defaultWindow, initialWindow: defaultWindow, idleSince: time.Now(),
	}
	c.queued.L = &c.mu
	c.queue.settings(
		http2.Setting{ID: http2.SettingMaxConcurrentStreams, Val: maxStreams},
		http2.Setting{ID: http2.SettingInitialWindowSize, Val: firstWindow},
		http2.Setting{ID: http2.SettingMaxHeaderListSize, Val: headerListBytes(cfg)},
	)
	c.queue.windowUpdate(0, connWindow-defaultWindow)
	socket.SetReadDeadline(time.Now().Add(cfg.PrefaceTimeout))
	return c
}

// headerListBytes adds the 32 bytes that HTTP/2 counts for each field, for a typical ten fields.
func headerListBytes(cfg Config) uint32 { return uint32(min(cfg.HeaderBytes, 1<<30)) + 10*32 }

// unlock releases the mutex, and wakes those who can proceed.
func (c *conn) unlock() {
	c.wake()
	c.mu.Unlock()
}

// established replaces the time limit of the preface with that of an idle connection.
func (c *conn) established() {
	c.mu.Lock()
	defer c.unlock()
	if !c.ended {
		c.socket.SetReadDeadline(time.Time{})
		c.idleTimer = time.AfterFunc(c.cfg.IdleTimeout, c.checkIdle)
	}
}

func (c *conn) checkIdle() {
	c.mu.Lock()
	defer c.unlock()
	left := c.cfg.IdleTimeout
	if len(c.streams) == 0 {
		left -= time.Since(c.idleSince)
	}
	if left <= 0 {
		c.goAway(http2.ErrCodeNo)
	} else if !c.ended {
		c.idleTimer.Reset(left)
	}
}

// drain ends the connection after its open requests.
func (c *conn) drain() {
	c.mu.Lock()
	defer c.unlock()
	c.goAway(http2.ErrCodeNo)
}

// abort closes the connection immediately.
func (c *conn) abort() {
	socket := c.socket
	if secure, ok := socket.(*tls.Conn); ok {
		socket = secure.NetConn() // the last message of TLS could block
	}
	socket.Close()
	c.mu.Lock()
	defer c.unlock()
	c.end()
}

// writeFrames writes the queue until the connection ends.
func (c *conn) writeFrames() {
	for {
		frames, last := c.nextFrames()
		if frames != nil {
			_, err := c.socket.Write(frames.Bytes())
			recycle(frames)
			if err != nil {
				c.abort()
				return
			}
		}
		if last {
			break
		}
	}
	if half, ok := c.socket.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite() // the deadline ends the connection in any case
	}
	c.socket.SetReadDeadline(time.Now().Add(linger))
}

// nextFrames waits for frames to write, and reports whether they are the last.
func (c *conn) nextFrames() (frames *bytes.Buffer, last bool) {
	c.mu.Lock()
	defer c.unlock()
	for c.queue.size() == 0 && !c.ended {
		c.queued.Wait()
	}
	if c.handlers > 0 && c.queue.size() < queueFull {
		// The replies of one commit arrive together. Their handlers run first, and share the system call.
		c.mu.Unlock()
		runtime.Gosched()
		c.mu.Lock()
	}
	return c.queue.take(), c.ended
}

// The remaining methods need the mutex.

// goAway tells the client which requests the server has accepted. It may retry all later ones.
func (c *conn) goAway(code http2.ErrCode) {
	if c.ended {
		return
	}
	if !c.draining {
		c.draining = true
		c.queue.goAway(c.lastID, code)
	}
	if code != http2.ErrCodeNo || len(c.streams) == 0 {
		c.end()
	}
}

// end cancels all requests, and lets the writer finish.
func (c *conn) end() {
	if c.ended {
		return
	}
	c.ended = true
	for _, st := range c.streams {
		c.closeStream(st, errDisconnected)
	}
	if c.idleTimer != nil {
		c.idleTimer.Stop()
	}
	c.socket.SetWriteDeadline(time.Now().Add(c.cfg.DrainTimeout))
}

// reset ends a stream before its response is complete.
func (c *conn) reset(st *stream, code http2.ErrCode, why error) {
	if st.err == nil {
		c.queue.reset(st.id, code)
		c.closeStream(st, why)
	}
}

// finish ends a stream whose last frame is queued.
func (c *conn) finish(st *stream) {
	if !st.received {
		c.queue.reset(st.id, http2.ErrCodeNo) // the client can stop sending
	}
	c.closeStream(st, errFinished)
}

func (c *conn) closeStream(st *stream, why error) {
	st.err = why
	delete(c.streams, st.id)
	c.discardBody(st)
	st.cancel()
	if st.writeTimer != nil {
		st.writeTimer.Stop()
	}
	if len(c.streams) == 0 {
		c.idleSince = time.Now()
		if c.draining {
			c.end()
		}
	}
}

// discardBody drops the unread part of a request, and all that follows.
func (c *conn) discardBody(st *stream) {
	c.release(st.body.Len())
	st.body, st.discards = bytes.Buffer{}, true
	st.changed.Broadcast()
}

// release returns consumed bytes to the connection's window.
func (c *conn) release(n int) {
	if increment := c.inflow.release(n); increment > 0 && !c.ended {
		c.queue.windowUpdate(0, increment)
	}
}

// releaseStream returns consumed bytes to the windows of a stream and its connection.
func (c *conn) releaseStream(st *stream, n int) {
	c.release(n)
	if !st.widened {
		st.inflow.consumed += n
	} else if increment := st.inflow.release(n); increment > 0 && !st.received {
		c.queue.windowUpdate(st.id, increment)
	}
}

// widen lets the client send the rest of a body whose handler reads beyond FreeBytes.
func (c *conn) widen(st *stream) {
	if !st.widened && st.inflow.consumed >= FreeBytes && !st.received && !st.discards {
		st.widened = true
		c.queue.windowUpdate(st.id, st.inflow.release(streamWindow-firstWindow))
		c.wake()
	}
}

// awaitRoom waits until the queue has room and the client accepts some of n bytes of a response.
// It returns how many. Streams take turns, so a large response cannot starve the others.
func (c *conn) awaitRoom(st *stream, n int) (int, error) {
	st.needsWindow = n > 0
	if len(c.blocked) > 0 || !c.canSend(st) {
		c.blocked = append(c.blocked, st)
		for st.err == nil && c.nextSender() != st {
			c.wake()
			st.changed.Wait()
		}
		c.blocked = slices.DeleteFunc(c.blocked, func(other *stream) bool { return other == st })
	}
	if st.err != nil {
		return 0, st.err
	}
	return int(max(0, min(int64(n), frameBytes, c.window(st)))), nil
}

// window returns how much data the client accepts on a stream. It can be negative.
func (c *conn) window(st *stream) int64 { return min(c.sendWindow, c.initialWindow+st.sendCredit) }

func (c *conn) canSend(st *stream) bool {
	return c.queue.size() < queueFull && (!st.needsWindow || c.window(st) > 0)
}

// nextSender returns the first blocked stream that can send now, or nil.
func (c *conn) nextSender() *stream {
	if i := slices.IndexFunc(c.blocked, c.canSend); i >= 0 {
		return c.blocked[i]
	}
	return nil
}

// wake wakes the writer and a blocked stream, if they can proceed.
func (c *conn) wake() {
	if c.queue.size() > 0 || c.ended {
		c.queued.Signal()
	}
	if st := c.nextSender(); st != nil {
		st.changed.Broadcast()
	}
}
