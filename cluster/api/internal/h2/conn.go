package h2

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2"
)

const (
	// maxStreams limits the open requests of a connection. Clients queue further ones.
	maxStreams = 250
	// maxHandlers also counts the handlers of canceled requests that have not returned yet.
	maxHandlers = 4 * maxStreams
	// maxStreamID is the highest ID that the protocol allows.
	maxStreamID = 1<<31 - 1
	// queueFull is the size of the queue from which handlers wait.
	queueFull = 64 << 10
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
	// serverWindow is the part of Config.WindowBytes that no stream of any connection has.
	serverWindow *atomic.Int64

	mu    sync.Mutex
	queue queue
	// queued wakes the writer.
	queued sync.Cond
	// blocked are the streams that wait for the queue or a window, in the order of their arrival.
	blocked []*stream
	// sentData counts the frames of responses that have data, and sentHeaders those that begin one.
	sentData, sentHeaders uint64

	streams map[uint32]*stream
	// lastID is the highest stream ID that the client has used.
	lastID uint32
	// lastReset is the highest ID of a stream that the server has reset. Frames for closed streams up to
	// it may have been on their way, so they get no answer (RFC 9113, section 5.1).
	lastReset uint32
	handlers  int
	inflow    inflow
	// spareWindow is the part of extraWindows that no stream has.
	spareWindow int
	// sendWindow is the client's window for the connection; initialWindow is the window of a new stream.
	sendWindow, initialWindow int64

	idleSince time.Time
	// goAwayTimer is set once the first GOAWAY of drain is queued.
	idleTimer, goAwayTimer *time.Timer
	// draining means that the final GOAWAY is queued; ended means that no frame will follow the queued ones.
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
	// widened means that the handler reads beyond FreeBytes. Before that, consumed bytes are not returned.
	widened bool
	// extraWindow is the part of the stream's window beyond firstWindow.
	extraWindow int
	// received means that the request is complete; discards, that the handler has closed its body.
	received, discards bool
	// expectsContinue means that the client waits for status 100 before it sends the body.
	expectsContinue bool
	readDeadline    time.Time

	// sendCredit is the stream's window minus the connection's initialWindow, which can change.
	sendCredit int64
	// needs is what a blocked stream waits for.
	needs      need
	writeTimer *time.Timer
}

func newConn(socket net.Conn, cfg Config, serverWindow *atomic.Int64) *conn {
	c := &conn{
		socket: socket, cfg: cfg, queue: queue{encoder: newEncoder()}, streams: map[uint32]*stream{}, inflow: inflow{open: connWindow},
		spareWindow: extraWindows, sendWindow: defaultWindow, initialWindow: defaultWindow, idleSince: time.Now(),
		serverWindow: serverWindow,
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

// unlock releases the mutex, and wakes the goroutines that can proceed.
func (c *conn) unlock() {
	c.wake()
	c.mu.Unlock()
}

// established replaces the time limit of the preface with the idle timeout.
func (c *conn) established() {
	c.mu.Lock()
	defer c.unlock()
	if !c.ended {
		c.socket.SetReadDeadline(time.Time{})
		c.idleTimer = time.AfterFunc(c.cfg.IdleTimeout, c.checkIdle)
		c.reportIdle()
	}
}

// reportIdle updates Config.Idle. The caller holds the mutex.
func (c *conn) reportIdle() {
	switch {
	case c.cfg.Idle == nil:
	case len(c.streams) == 0 && !c.ended:
		c.cfg.Idle.Add(c.socket, func(net.Conn) { c.drain() })
	default:
		c.cfg.Idle.Remove(c.socket)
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
		c.announceEnd()
	} else if !c.ended {
		c.idleTimer.Reset(left)
	}
}

// drain ends the connection after its open requests.
func (c *conn) drain() {
	c.mu.Lock()
	defer c.unlock()
	c.announceEnd()
}

// recovered ends the connection after a panic of its reader or writer, which would otherwise end the process.
func (c *conn) recovered() {
	if cause := recover(); cause != nil {
		c.cfg.Logger.Error("HTTP/2 connection panicked", "from", c.socket.RemoteAddr(), "cause", cause, "stack", string(debug.Stack()))
		c.abort()
	}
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
	defer c.recovered()
	for {
		frames, last := c.nextFrames()
		if frames != nil {
			c.socket.SetWriteDeadline(time.Now().Add(c.cfg.WriteTimeout))
			_, err := c.socket.Write(frames.Bytes())
			c.socket.SetWriteDeadline(time.Time{}) // TLS also writes during reads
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

// goAwayPing identifies the PING of announceEnd.
var goAwayPing = [8]byte{'g', 'o', ' ', 'a', 'w', 'a', 'y'}

// announceEnd asks the client to send no more requests, but still accepts those on their way: proxies
// don't retry a refused POST. The answer to a PING shows that all have arrived (RFC 9113, section 6.8).
func (c *conn) announceEnd() {
	if c.ended || c.draining || c.goAwayTimer != nil {
		return
	}
	c.queue.goAway(maxStreamID, http2.ErrCodeNo)
	c.queue.frame(http2.FramePing, 0, 0, goAwayPing[:])
	c.goAwayTimer = time.AfterFunc(c.cfg.GoAwayTimeout, func() {
		c.mu.Lock()
		defer c.unlock()
		c.goAway(http2.ErrCodeNo)
	})
}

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
	c.reportIdle()
	for _, st := range c.streams {
		c.closeStream(st, errDisconnected)
	}
	for _, timer := range []*time.Timer{c.idleTimer, c.goAwayTimer} {
		if timer != nil {
			timer.Stop()
		}
	}
}

// reset ends a stream before its response is complete.
func (c *conn) reset(st *stream, code http2.ErrCode, why error) {
	if st.err == nil {
		c.sendReset(st.id, code)
		c.closeStream(st, why)
	}
}

func (c *conn) sendReset(id uint32, code http2.ErrCode) {
	c.lastReset = max(c.lastReset, id)
	c.queue.reset(id, code)
}

// finish ends a stream whose last frame is queued.
func (c *conn) finish(st *stream) {
	if st.err != nil {
		return
	}
	if !st.received {
		c.sendReset(st.id, http2.ErrCodeNo) // the client can stop sending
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
		c.reportIdle()
		if c.draining {
			c.end()
		}
	}
}
