package streams

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// Source supplies the events of one stream.
type Source interface {
	// Take returns the next event, and whether it is the last. If no event is ready, Take calls wake once
	// when another attempt is due.
	Take(wake func()) (event []byte, last bool)
	// Close ends the source.
	Close()
}

// keepalive is a comment, which clients ignore.
var keepalive = []byte(": alive\n\n")

// Pusher sends sources as server-sent events, with little memory for each. Its methods are safe
// for concurrent use.
//
// An HTTP/1.1 request keeps two goroutines and three buffers of net/http, about 30 KB. So on the
// node's own port, the pusher takes over the connection and lets the handler return.
type Pusher struct {
	// writeTimeout limits one write, and heartbeat is the interval of keepalives.
	writeTimeout, heartbeat time.Duration

	running sync.WaitGroup
	mu      sync.Mutex
	// conns are the connections that it has taken over; nil after Close.
	conns map[net.Conn]struct{}
}

// NewPusher returns a pusher, which the caller closes.
func NewPusher(writeTimeout, heartbeat time.Duration) *Pusher {
	return &Pusher{writeTimeout: writeTimeout, heartbeat: heartbeat, conns: map[net.Conn]struct{}{}}
}

// TakesOver reports whether Serve takes over the connection of a request. Another server may have
// middleware that must see the whole response.
func TakesOver(r *http.Request) bool { return r.ProtoMajor == 1 && ConnectionOf(r.Context()) != nil }

// Serve sends the events of a source until either side ends, and then closes the source. The
// stream may continue after Serve has returned.
func (p *Pusher) Serve(w http.ResponseWriter, r *http.Request, source Source) {
	takesOver := TakesOver(r)
	if takesOver {
		w.Header().Set("Transfer-Encoding", "identity") // no chunks: the body ends with the connection
	}
	out := &Writer{ResponseWriter: w, control: http.NewResponseController(w), timeout: p.writeTimeout}
	writeEventHeaders(out)
	response := &responseSink{out: out, ctx: r.Context(), heartbeat: p.heartbeat, woken: make(chan struct{}, 1)}
	// The jitter keeps the clients of a stopped node from returning at the same moment.
	if response.write(fmt.Appendf(nil, "retry: %d\n\n", 500+rand.IntN(1000))) != nil {
		source.Close()
		return
	}
	if takesOver {
		if conn, _, err := out.control.Hijack(); err == nil {
			p.takeOver(conn, source)
			return
		}
	}
	push(source, response)
}

func (p *Pusher) takeOver(conn net.Conn, source Source) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns == nil {
		source.Close()
		CloseNow(conn)
		return
	}
	p.conns[conn] = struct{}{}
	p.running.Go(func() {
		push(source, &connSink{conn: conn, writeTimeout: p.writeTimeout, heartbeat: p.heartbeat})
		conn.Close()
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.conns, conn)
	})
}

// Close closes the connections that the pusher has taken over, and waits for their goroutines.
func (p *Pusher) Close() {
	p.mu.Lock()
	for conn := range p.conns {
		CloseNow(conn)
	}
	p.conns = nil
	p.mu.Unlock()
	p.running.Wait()
}

// CloseNow closes a connection without TLS's last message, which could block.
func CloseNow(conn net.Conn) {
	if secured, ok := conn.(*tls.Conn); ok {
		conn = secured.NetConn()
	}
	conn.Close()
}

// sink is the client's side of a stream.
type sink interface {
	write(event []byte) error
	// arm begins a wait, which wake ends even if it comes before wait.
	arm()
	wake()
	// wait returns after wake, or with idle after a heartbeat. It fails if the client is gone.
	wait() (idle bool, err error)
}

// push copies the events of a source to a sink, and closes the source.
func push(source Source, to sink) {
	defer source.Close()
	for wake := to.wake; ; {
		to.arm()
		event, last := source.Take(wake)
		if event == nil && !last {
			idle, err := to.wait()
			if err != nil {
				return
			}
			if !idle {
				continue
			}
			event = keepalive
		}
		if to.write(event) != nil || last {
			return
		}
	}
}

// responseSink writes to the response of a running handler.
type responseSink struct {
	out       *Writer
	ctx       context.Context
	heartbeat time.Duration
	woken     chan struct{}
}

func (s *responseSink) write(event []byte) error {
	if _, err := s.out.Write(event); err != nil {
		return err
	}
	return s.out.FlushError()
}

func (s *responseSink) arm() {}

func (s *responseSink) wake() { sched.Notify(s.woken) }

func (s *responseSink) wait() (idle bool, err error) {
	beat := time.NewTimer(s.heartbeat)
	defer beat.Stop()
	select {
	case <-s.woken:
		return false, nil
	case <-beat.C:
		return true, nil
	case <-s.ctx.Done():
		return false, s.ctx.Err()
	}
}

// connSink writes to a connection. It waits in a read, so that one goroutine notices a disconnect,
// a heartbeat and a new event: the last two end the read through its deadline.
type connSink struct {
	conn                    net.Conn
	writeTimeout, heartbeat time.Duration
	// beat is when the next keepalive is due.
	beat  time.Time
	input [1]byte
}

func (s *connSink) write(event []byte) error {
	s.beat = time.Time{}
	s.conn.SetWriteDeadline(time.Now().Add(s.writeTimeout))
	_, err := s.conn.Write(event)
	return err
}

func (s *connSink) arm() {
	if s.beat.IsZero() {
		s.beat = time.Now().Add(s.heartbeat)
	}
	s.conn.SetReadDeadline(s.beat)
}

func (s *connSink) wake() { s.conn.SetReadDeadline(time.Unix(1, 0)) }

func (s *connSink) wait() (idle bool, err error) {
	if _, err := s.conn.Read(s.input[:]); !errors.Is(err, os.ErrDeadlineExceeded) {
		return false, net.ErrClosed // a client has nothing to send after its request
	}
	return !time.Now().Before(s.beat), nil
}
