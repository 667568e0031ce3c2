//go:build linux

package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"

	"github.com/gobwas/ws"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// A socket is a WebSocket that needs little CPU time, like an httpConn. One goroutine reads it; any may send.
type socket struct {
	net.Conn
	frames *bufio.Reader
	text   []byte
}

func dialSocket(ctx context.Context, address string) (*socket, error) {
	conn, _, _, err := ws.Dial(ctx, "ws://"+address+apitypes.SocketPath) // the client speaks first, so nothing is buffered
	if err != nil {
		return nil, err
	}
	return &socket{Conn: conn, frames: bufio.NewReader(conn)}, nil
}

func (s *socket) write(f ws.Frame) {
	_, _ = s.Write(ws.MustCompileFrame(ws.MaskFrameInPlaceWith(f, [4]byte{1, 2, 3, 4}))) // the reader reports a broken connection
}

func (s *socket) send(format string, args ...any) {
	s.write(ws.NewTextFrame(fmt.Appendf(nil, format, args...)))
}

// next returns a message, which is valid until the next call. A message with an error is an error.
func (s *socket) next() ([]byte, error) {
	for s.text = s.text[:0]; ; {
		header, err := ws.ReadHeader(s.frames)
		if err != nil {
			return nil, err
		}
		start := len(s.text)
		s.text = slices.Grow(s.text, int(header.Length))[:start+int(header.Length)]
		_, err = io.ReadFull(s.frames, s.text[start:])
		switch {
		case err != nil:
			return nil, err
		case header.OpCode == ws.OpPing:
			s.write(ws.NewPongFrame(nil))
		case header.OpCode == ws.OpClose || bytes.Contains(s.text, []byte(`"error":`)):
			return nil, fmt.Errorf("the server sent %.300q", s.text)
		case header.Fin:
			return s.text, nil
		}
	}
}

// await reads up to a message with some text.
func (s *socket) await(part string) error {
	for {
		if text, err := s.next(); err != nil || bytes.Contains(text, []byte(part)) {
			return err
		}
	}
}

// openCalls are calls that end once their number has arrived some times. It is safe for concurrent use.
type openCalls struct {
	mu       sync.Mutex
	last     int
	byNumber map[int]*openCall
}

type openCall struct {
	missing int
	done    func(error)
}

func newOpenCalls() *openCalls { return &openCalls{last: 2, byNumber: map[int]*openCall{}} } // joining takes the first numbers

func (c *openCalls) add(arrivals int, done func(error)) (number int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last++
	c.byNumber[c.last] = &openCall{arrivals, done}
	return c.last
}

func (c *openCalls) arrive(number int) {
	c.mu.Lock()
	call := c.byNumber[number]
	call.missing--
	complete := call.missing == 0
	if complete {
		delete(c.byNumber, number)
	}
	c.mu.Unlock()
	if complete {
		call.done(nil)
	}
}

// follow reads a socket until the run ends. Each number that follows the marker is an arrival.
func (c *openCalls) follow(r *run, s *socket, marker []byte) {
	for {
		text, err := s.next()
		if err != nil {
			r.fail(err)
			return
		}
		for _, rest, found := bytes.Cut(text, marker); found; _, rest, found = bytes.Cut(rest, marker) {
			number := 0
			for ; rest[0] >= '0' && rest[0] <= '9'; rest = rest[1:] {
				number = 10*number + int(rest[0]-'0')
			}
			c.arrive(number)
		}
	}
}

// addOverSockets adds to counters. Some callers share each socket, as the components of a page do.
func addOverSockets(callersEach int) func(*run) error {
	return func(r *run) error {
		for i := range (r.callers + callersEach - 1) / callersEach {
			s, err := dialSocket(r.ctx, r.addresses[i%len(r.addresses)])
			if err != nil {
				return err
			}
			r.closeLater(func() { s.Close() })
			s.send(`{"type":"hello"}`)
			calls := newOpenCalls()
			go calls.follow(r, s, []byte(`{"id":`))
			for range min(callersEach, r.callers-i*callersEach) {
				r.load.Chain(func(done func(error)) {
					s.send(`{"type":"call","id":%d,"kind":"counter","key":"%d","method":"Add","request":%s}`,
						calls.add(1, done), r.randomKey(), addOne)
				})
			}
		}
		return nil
	}
}
