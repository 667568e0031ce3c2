package api

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

// routeInterval is how often the server checks for new masters to report to its links.
const routeInterval = 100 * time.Millisecond

// link is the connection of one Go client. One goroutine reads and submits calls. The
// engine queues their replies, and another goroutine writes the whole queue at once.
type link struct {
	server *Server
	conn   net.Conn
	frames *wire.FrameReader
	// caller is the client. A change of the access rules replaces it.
	caller atomic.Pointer[access.Identity]

	// calls and bytes count the calls in flight and their payloads.
	calls, bytes atomic.Int64

	mu sync.Mutex
	// ready are the replies to be written, readyBytes their approximate size.
	ready      []*messages.Reply
	readyBytes int
	// reserved is their part of the budget of watches.
	reserved int
	pong     bool
	// ending means that no more calls are read; the link closes once all calls in flight
	// are answered, or immediately if hurry is set.
	ending, hurry bool
	closed        bool
	// polls are the long polls in flight.
	polls map[*longPoll]struct{}

	// wake signals the writer, drained the reader.
	wake, drained chan struct{}
}

// serveLink upgrades a request to a link and serves it until it ends.
func (s *Server) serveLink(w http.ResponseWriter, r *http.Request) {
	if r.ProtoMajor != 1 || !strings.EqualFold(r.Header.Get("Upgrade"), wire.LinkProtocol) ||
		!strings.Contains(strings.ToLower(r.Header.Get("Connection")), "upgrade") {
		w.Header().Set("Upgrade", wire.LinkProtocol)
		(&Problem{
			Code: "invalid", status: http.StatusUpgradeRequired,
			Message: fmt.Sprintf("%s needs HTTP/1.1 with the headers Connection: Upgrade and Upgrade: %s; it is for clients in Go, others use POST %s{kind}/{key}/{method}",
				wire.LinkPath, wire.LinkProtocol, actorsPath),
		}).write(w)
		return
	}
	l := &link{server: s, polls: make(map[*longPoll]struct{}), wake: make(chan struct{}, 1), drained: make(chan struct{}, 1)}
	c := s.callerOf(r.Context())
	l.caller.Store(c.Identity)
	if p := s.admit(l); p != nil {
		p.write(w)
		return
	}
	defer s.forget(l)
	if s.cfg.Access != nil {
		defer s.cfg.Access.Follow(c.credentials, c.Identity, l.setCaller)()
	}
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		s.logger.Error("cannot hijack a connection for a link", "cause", err)
		(&Problem{Code: CodeInternal, Message: "this connection cannot become a link", status: http.StatusInternalServerError}).write(w)
		return
	}
	l.serve(conn, buffered.Reader.Buffered(), buffered)
}

// setCaller changes the rights of the client. Without any, the link ends.
func (l *link) setCaller(i *access.Identity) {
	l.caller.Store(i)
	if !i.Has(access.Describe) {
		l.end(false, &messages.Reply{Code: messages.Code_CODE_UNAUTHENTICATED, Message: errAccessEnded.Error()})
	}
}

// admit registers a link unless the server is closing or has too many.
func (s *Server) admit(l *link) *Problem {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return &Problem{Code: "unavailable", Message: "this node is shutting down; use another one", status: http.StatusServiceUnavailable}
	}
	if len(s.links) >= s.cfg.Limits.Links {
		return &Problem{
			Code: "overloaded", status: http.StatusTooManyRequests, RetryAfterMillis: 1000,
			Message: fmt.Sprintf("this node has %d links, its limit; use another node, or share clients", len(s.links)),
		}
	}
	s.links[l] = struct{}{}
	notify(s.linked)
	s.metrics.links.Inc()
	return nil
}

func (s *Server) forget(l *link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.links, l)
	s.metrics.links.Dec()
	if s.closing && len(s.links) == 0 {
		close(s.linksEnded)
	}
}

// closeLinks refuses new links and ends the open ones.
func (s *Server) closeLinks() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return
	}
	s.closing = true
	s.endLife()
	if len(s.links) == 0 {
		close(s.linksEnded)
	}
	for l := range s.links {
		l.end(false, nil)
	}
}

// watchRoute wakes all links when masters have moved. It is idle while there are none.
func (s *Server) watchRoute(ctx context.Context) {
	ticker := time.NewTicker(routeInterval)
	defer ticker.Stop()
	var last *messages.Route
	for idle := true; ; {
		due := ticker.C
		if idle {
			due = nil
		}
		select {
		case <-ctx.Done():
			return
		case <-s.linked:
		case <-due:
		}
		route := s.engine.Route()
		s.mu.Lock()
		idle = len(s.links) == 0
		if route != last {
			for l := range s.links {
				notify(l.wake)
			}
		}
		s.mu.Unlock()
		last = route
	}
}

// notify signals a channel unless a signal is pending.
func notify(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// serve runs the link until it ends.
func (l *link) serve(conn net.Conn, buffered int, early io.Reader) {
	l.mu.Lock()
	l.conn = conn
	ending := l.ending
	l.mu.Unlock()
	defer conn.Close()
	if conn.SetDeadline(time.Time{}) != nil || ending {
		return
	}
	in := io.Reader(conn)
	if buffered > 0 {
		first := make([]byte, buffered)
		if _, err := io.ReadFull(early, first); err != nil {
			return
		}
		in = io.MultiReader(bytes.NewReader(first), conn)
	}
	l.frames = wire.NewFrameReader(in, l.server.cfg.Limits.LinkFrameBytes)
	if _, err := io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: "+wire.LinkProtocol+"\r\n\r\n"); err != nil {
		return
	}
	var writer sync.WaitGroup
	writer.Go(l.write)
	l.read()
	writer.Wait()
}

func (l *link) isEnding() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ending || l.closed
}

// end closes the link once all calls in flight are answered, or, in a hurry, after one
// last reply.
func (l *link) end(hurry bool, last *messages.Reply) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ending && !hurry || l.closed {
		return
	}
	l.ending, l.hurry = true, hurry
	l.endPolls()
	if last != nil {
		l.ready = append(l.ready, last)
	}
	if l.conn != nil {
		_ = l.conn.SetReadDeadline(time.Unix(1, 0)) // wakes the reader
	}
	notify(l.wake)
	notify(l.drained)
}

// abort closes the link immediately.
func (l *link) abort() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ending, l.hurry, l.closed = true, true, true
	if l.conn != nil {
		l.conn.Close()
	}
	notify(l.wake)
	notify(l.drained)
}
