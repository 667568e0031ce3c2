package testnodes

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// bufferBytes is how much unread data makes a writer wait. Data on its way does not count: a writer may hold a
// mutex, and must then not wait for the clock.
const bufferBytes = 4 << 20

// A stream is one direction of a connection. Unlike net.Pipe it has a buffer, so both ends can write at once.
type stream struct {
	mu      sync.Mutex
	changed sync.Cond
	// unread has the data, of which the first arrived bytes have had their latency.
	unread         bytes.Buffer
	arrived        int
	reader, writer streamEnd
}

type streamEnd struct {
	closed   bool
	deadline time.Time
}

func (e *streamEnd) err() error {
	if e.closed {
		return net.ErrClosed
	}
	if !e.deadline.IsZero() && !time.Now().Before(e.deadline) {
		return os.ErrDeadlineExceeded
	}
	return nil
}

func newStream() *stream {
	s := &stream{}
	s.changed.L = &s.mu
	return s
}

func (s *stream) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
	s.changed.Broadcast()
}

// waitLocked waits for a change, or for the deadline of an end.
func (s *stream) waitLocked(e *streamEnd) {
	if !e.deadline.IsZero() {
		defer time.AfterFunc(time.Until(e.deadline), func() { s.change(func() {}) }).Stop()
	}
	s.changed.Wait()
}

// conn is one end of a connection in memory.
type conn struct {
	in, out       *stream
	local, remote net.Addr
}

func (c *conn) failed(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
}

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	s := c.in
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch err := s.reader.err(); {
		case err != nil:
			return 0, c.failed("read", err)
		case s.arrived > 0 || len(p) == 0:
			n := copy(p, s.unread.Next(min(len(p), s.arrived)))
			s.arrived -= n
			s.changed.Broadcast()
			return n, nil
		case s.writer.closed && s.unread.Len() == 0:
			return 0, io.EOF
		}
		s.waitLocked(&s.reader)
	}
}

// Write implements net.Conn.
func (c *conn) Write(p []byte) (int, error) {
	s := c.out
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch err := s.writer.err(); {
		case err != nil:
			return 0, c.failed("write", err)
		case s.reader.closed && s.arrived > 0:
			// As with TCP, a writer learns only from its own data that the other end has closed.
			return 0, c.failed("write", syscall.EPIPE)
		case s.arrived < bufferBytes:
			time.AfterFunc(latency, func() { s.change(func() { s.arrived += len(p) }) })
			return s.unread.Write(p)
		}
		s.waitLocked(&s.writer)
	}
}

// Close implements net.Conn.
func (c *conn) Close() error {
	c.in.change(func() { c.in.reader.closed = true })
	return c.CloseWrite()
}

// CloseWrite ends the data for the other end.
func (c *conn) CloseWrite() error {
	c.out.change(func() { c.out.writer.closed = true })
	return nil
}

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline implements net.Conn.
func (c *conn) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t) // it never fails
	return c.SetWriteDeadline(t)
}

// SetReadDeadline implements net.Conn.
func (c *conn) SetReadDeadline(t time.Time) error {
	c.in.change(func() { c.in.reader.deadline = t })
	return nil
}

// SetWriteDeadline implements net.Conn.
func (c *conn) SetWriteDeadline(t time.Time) error {
	c.out.change(func() { c.out.writer.deadline = t })
	return nil
}
