package sockets

import (
	"bufio"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gobwas/ws"

	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

const (
	// A write costs much more than a message, so a socket waits to collect broadcasts, and then writes them together. It waits for
	//
	//	collectPerSocket * (sockets of the node that are already waiting) / cores
	//
	// and at most for collectMax. So a busy node writes less often, and a quiet node adds almost no delay.
	collectPerSocket = 400 * time.Microsecond
	collectMax       = 30 * time.Millisecond
	// broadcastsCapacity is the initial capacity of a socket's queue of broadcasts.
	broadcastsCapacity = 8
	// backlogMax limits the bytes of a socket's unsent broadcasts, and separately those of its unsent events.
	backlogMax = 256 << 10
	// unreadMax limits the bytes of its other unsent messages.
	unreadMax = 2 << 20
	// queuedBytes is what a message takes in a queue, besides its text.
	queuedBytes = 64
	// sendBufferBytes limits what the kernel buffers. Its default would keep minutes of old broadcasts for a slow listener.
	sendBufferBytes = 128 << 10
)

var (
	buffers       = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, allowance) }} //nolint:gochecknoglobals // a cache
	heartbeatText = encode(&apitypes.SocketMessage{Type: apitypes.SocketHeartbeat})
)

func limitSendBuffer(conn net.Conn) {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetWriteBuffer(sendBufferBytes) // the socket works without it
	}
}

// outgoing is a message for the request with an ID. Its text, a JSON object without that ID, may be shared.
type outgoing struct {
	id   uint64
	text []byte
}

func (o outgoing) bytes() int { return len(o.text) + queuedBytes }

// writer writes to a socket. Any goroutine may call do, send, offer and broadcast, which never block. The other methods
// are for the functions given to do.
type writer struct {
	socket *socket
	// inWrite is set during a write to the connection.
	inWrite  atomic.Bool
	progress progress
	// sendsParts is set if the client has asked for parts instead of fragments.
	sendsParts atomic.Bool

	mu         sync.Mutex
	tasks      []func()
	broadcasts []outgoing
	// unread is the size of the messages in tasks, and backlog the size of broadcasts.
	unread, backlog int
	// running is set while a goroutine writes. Broadcasts wait while collecting is set. After stopped, no task runs.
	running, collecting, stopped bool

	// The goroutine that writes owns these. ended is set after an error, or the last frame.
	buffer *bufio.Writer
	header [ws.MaxHeaderSize]byte
	prefix [len(`{"id":18446744073709551615,`)]byte
	ended  bool
	// response is set while a large result is written.
	response *dispatch.Response
}

// do queues a task, which may write. Tasks run one at a time, in order.
func (w *writer) do(task func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.add(task)
}

// add is do for a caller that holds mu.
func (w *writer) add(task func()) {
	if w.stopped {
		return
	}
	w.tasks = append(w.tasks, task)
	if !w.running {
		w.running = true
		w.socket.server.writers.add(w)
	}
}

// send queues a message, and closes the socket if there is no room for it.
func (w *writer) send(id uint64, message any) {
	if !w.offer(outgoing{id, encode(message)}, unreadMax) {
		go w.socket.close(byUnread, httpio.Overloaded("too many messages wait for this client to read them"))
	}
}

// offer queues a message, unless the queue would exceed a limit. A queue below the allowance takes a message of any size.
func (w *writer) offer(o outgoing, limit int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	reserved := 0
	if w.unread >= allowance {
		reserved = o.bytes()
		if w.unread+reserved > limit || !w.socket.account.reserve(reserved) {
			return false
		}
	}
	w.unread += o.bytes()
	w.add(func() {
		w.message(o.id, o.text)
		w.socket.account.release(reserved)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.unread -= o.bytes()
	})
	return true
}

// broadcast queues a broadcast. If there is no room, it replaces the oldest ones.
func (w *writer) broadcast(o outgoing) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.backlog > backlogMax || !w.socket.account.reserve(o.bytes()) {
		w.socket.cfg.Metrics.dropped.Inc()
		if len(w.broadcasts) == 0 {
			return
		}
		oldest := w.broadcasts[0].bytes()
		w.broadcasts[0] = outgoing{}
		w.broadcasts = w.broadcasts[1:]
		w.backlog -= oldest
		w.socket.account.release(oldest)
	}
	if w.broadcasts == nil {
		w.broadcasts = make([]outgoing, 0, broadcastsCapacity)
	}
	w.broadcasts = append(w.broadcasts, o)
	w.backlog += o.bytes()
	if len(w.broadcasts) == 1 && !w.collecting {
		w.collecting = true
		w.socket.server.collectors.add(w)
	}
}

// collected ends the wait for more broadcasts. It writes them, unless a goroutine is already writing and will take them.
func (w *writer) collected() {
	w.mu.Lock()
	idle := !w.running
	w.running, w.collecting = true, false
	w.mu.Unlock()
	if idle {
		w.run()
	}
}

// take empties both queues. If nothing is ready to be written, it returns nothing, and the writing goroutine must end.
func (w *writer) take() (tasks []func(), broadcasts []outgoing, backlog int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	broadcastsReady := len(w.broadcasts) > 0 && !w.collecting
	if len(w.tasks) == 0 && !broadcastsReady {
		w.running = false
		return nil, nil, 0
	}
	tasks, broadcasts, backlog = w.tasks, w.broadcasts, w.backlog
	w.tasks, w.broadcasts, w.backlog = nil, nil, 0
	return tasks, broadcasts, backlog
}

func (w *writer) run() {
	for {
		tasks, broadcasts, backlog := w.take()
		if len(tasks)+len(broadcasts) == 0 {
			return
		}
		w.buffer = buffers.Get().(*bufio.Writer)
		w.buffer.Reset(w)
		for _, o := range broadcasts { // before the tasks, because a task may end the membership that a broadcast is for
			w.message(o.id, o.text)
		}
		for _, task := range tasks {
			if !w.stopped { // no lock is needed, because only a task sets stopped
				w.runTask(task)
			}
		}
		_ = w.buffer.Flush() // Write handles errors
		w.buffer.Reset(nil)
		buffers.Put(w.buffer)
		w.buffer = nil
		if backlog > 0 {
			w.socket.account.release(backlog)
			w.socket.cfg.Metrics.deliveries.Add(float64(len(broadcasts)))
		}
	}
}

func (w *writer) runTask(task func()) {
	defer w.socket.recovered()
	task()
}

// Write implements io.Writer for the buffer. An error closes the socket, which discards all further output.
func (w *writer) Write(p []byte) (int, error) {
	sk := w.socket
	w.inWrite.Store(true)
	defer w.inWrite.Store(false)
	if w.ended {
		return len(p), nil
	}
	if w.response != nil {
		w.response.Progress()
	}
	w.extendDeadline()
	_, err := sk.conn.Write(p)
	w.ended = err != nil
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		sk.close(byUnread, nil)
	case err != nil: // the client may have closed the socket, so the reader gets time to find its close frame
		sk.conn.SetReadDeadline(time.Now().Add(closeTimeout))
	}
	return len(p), nil
}

// extendDeadline also applies to a write in progress. Any goroutine may call it.
func (w *writer) extendDeadline() {
	w.socket.conn.SetWriteDeadline(time.Now().Add(w.socket.cfg.Limits.WriteTimeout))
}

// countUnread counts a result among the node's unread responses, until end is called.
func (w *writer) countUnread(bytes int) (end func()) {
	w.response = w.socket.cfg.Responses.Begin(bytes, func() {
		go func() {
			w.socket.close(byUnread, nil)
			streams.CloseNow(w.socket.conn)
		}()
	})
	return func() {
		w.response.End()
		w.response = nil
	}
}

func (w *writer) beginData(op ws.OpCode, length int, last bool) {
	if ping := w.progress.pingBefore(length); ping != nil {
		w.control(ws.OpPing, ping)
	}
	w.begin(op, length, last)
}

func (w *writer) begin(op ws.OpCode, length int, last bool) {
	_ = ws.WriteHeaderBuffer(w.buffer, ws.Header{Fin: last, OpCode: op, Length: int64(length)}, w.header[:]) // Write handles errors
}

// message writes a JSON object that is made of some parts, and adds the ID unless it is 0.
func (w *writer) message(id uint64, first []byte, more ...[]byte) {
	prefix := append(w.prefix[:0], '{')
	if id != 0 {
		prefix = append(strconv.AppendUint(append(prefix, `"id":`...), id, 10), ',')
	}
	length := len(prefix) + len(first) - 1
	for _, part := range more {
		length += len(part)
	}
	if length > pieceBytes {
		w.inPieces(append([][]byte{prefix, first[1:]}, more...))
		return
	}
	w.beginData(ws.OpText, length, true)
	w.put(prefix)
	w.put(first[1:])
	for _, part := range more {
		w.put(part)
	}
}

func (w *writer) put(p []byte) {
	_, _ = w.buffer.Write(p) // Write handles errors
}

func (w *writer) control(op ws.OpCode, payload []byte) {
	w.begin(op, len(payload), true)
	w.put(payload)
}

func (w *writer) heartbeat() {
	w.control(ws.OpPing, nil)
	w.message(0, heartbeatText)
}

// last writes the frame that closes the socket.
func (w *writer) last(payload []byte) {
	w.control(ws.OpClose, payload)
	_ = w.buffer.Flush() // Write handles errors
	w.ended = true
}

// stop discards all later tasks.
func (w *writer) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stopped = true
}
