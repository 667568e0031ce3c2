// Package links is the node's side of the link protocol, which carries many concurrent calls of a
// Go client over one connection. Package wire has the format.
//
// It guarantees:
//
//  1. A call gets at most one reply, with the call's ID, in any order.
//  2. Each call and question is checked against the client's current permissions. A link ends when
//     its client has none left.
//  3. A client cannot make the node hold unlimited memory. Calls beyond Limits.Calls or Limits.Bytes
//     are rejected, and a client that does not read its replies is throttled, then disconnected.
//     Large frames and unread replies also have limits for all links together.
//  4. After Shutdown, a link reads no more calls, answers those in flight, and closes. Long polls
//     are answered immediately.
//
// It assumes that the server's guard has authenticated the upgrade request.
//
// The goroutine of the upgrade request reads frames and submits their calls. The engine queues the
// replies without blocking, and a second goroutine writes the whole queue at once, together with
// the node's route if that has changed. So a busy link makes few, large writes.
package links

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// routeInterval is how often the server checks for new masters to report to its links. Until a
// client learns of one, its calls only take an extra hop.
const routeInterval = 100 * time.Millisecond

// Config configures a Server. All fields are required.
type Config struct {
	Engine     dispatch.Engine
	Kinds      *dispatch.Kinds
	Dispatcher *dispatch.Dispatcher
	Questions  *dispatch.Questions
	Metrics    *dispatch.Metrics
	// Crowded reports whether many calls wait for memory.
	Crowded func() bool
	// Responses counts the unread replies of all clients. Unread evicts links whose replies exceed even that limit.
	Responses *dispatch.Responses
	Unread    *dispatch.Evictor
	// Uploads paces the large frames of all links, and Incomplete evicts those that arrive slowly.
	Uploads    *dispatch.Uploads
	Incomplete *dispatch.Evictor
	// Hub answers the long polls of live queries.
	Hub *hub.Hub
	// Budget limits the events that all watches of the node read ahead.
	Budget   *sched.Budget
	Callers  auth.Callers
	Timeouts httpio.Timeouts
	Limits   Limits
	// TrustCallers keeps the caller that a call names.
	TrustCallers bool
	// Open counts the links.
	Open   prometheus.Gauge
	Logger *slog.Logger
}

// Limits holds the fields of api.Limits that apply to links.
type Limits struct {
	Links int
	// Calls and Bytes limit the calls in flight on one link and their payloads.
	Calls, Bytes int
	// PayloadBytes limits one call, FrameBytes one frame, and Unread the bytes of queued replies.
	PayloadBytes, FrameBytes, Unread int
	// Idle closes a link without data.
	Idle time.Duration
}

// Server serves the links of one node. Its methods are safe for concurrent use.
type Server struct {
	cfg    Config
	routes routes
	// watching is the goroutine that sends new routes to links. stopWatch ends it, and linked wakes
	// it for a new link.
	watching  sync.WaitGroup
	stopWatch context.CancelFunc
	linked    chan struct{}
	// ended is closed when closing is set and the last link has ended.
	ended chan struct{}

	mu    sync.Mutex
	links map[*link]struct{}
	// closing rejects new links.
	closing bool
}

// NewServer starts a server, which the caller closes.
func NewServer(cfg Config) *Server {
	s := &Server{cfg: cfg, links: make(map[*link]struct{}), ended: make(chan struct{}), linked: make(chan struct{}, 1)}
	ctx, stop := context.WithCancel(context.Background())
	s.stopWatch = stop
	s.watching.Go(func() { s.watchRoute(ctx) })
	return s
}

// ServeHTTP upgrades a request to a link and serves it until it ends.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !httpio.Upgrades(r, wire.LinkProtocol) {
		w.Header().Set("Upgrade", wire.LinkProtocol)
		httpio.NewProblem(http.StatusUpgradeRequired, "invalid",
			fmt.Sprintf("%s needs HTTP/1.1 with the headers Connection: Upgrade and Upgrade: "+
				"%s; it is for clients in Go, others use POST %s{kind}/{key}/{method}",
				wire.LinkPath, wire.LinkProtocol, httpio.ActorsPath)).Write(w)
		return
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	defer cancel()
	l := &link{
		cfg: &s.cfg, routes: &s.routes, address: r.RemoteAddr, polls: make(map[*longPoll]struct{}), live: make(map[*liveRequest]struct{}),
		wake: make(chan struct{}, 1), drained: make(chan struct{}, 1), cancel: cancel,
	}
	l.unread.entry = s.cfg.Unread.Track(l.dropUnread)
	c := s.cfg.Callers.Of(r.Context())
	l.caller.Store(c.Identity)
	if c.EndUser() {
		l.user = c.Identity
	}
	release, p := s.cfg.Callers.CountStream(c.Identity)
	if p == nil {
		defer release()
		p = s.admit(l)
	}
	if p != nil {
		p.Write(w)
		return
	}
	defer s.remove(l)
	if s.cfg.Callers.Policy != nil {
		defer s.cfg.Callers.Policy.Follow(c.Credentials, c.Identity, l.setCaller)()
	}
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		s.cfg.Logger.Error("cannot hijack a connection for a link", "cause", err)
		httpio.Internal("this connection cannot become a link; give the middleware's http.ResponseWriter an Unwrap method").Write(w)
		return
	}
	l.serve(ctx, conn, buffered.Reader.Buffered(), buffered)
}

// admit registers a link unless the server is closing or has too many.
func (s *Server) admit(l *link) *httpio.Problem {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return httpio.ShuttingDown()
	}
	if len(s.links) >= s.cfg.Limits.Links {
		return httpio.Overloaded(fmt.Sprintf("this node has %d links, its limit (--links-max); use another node, or share clients",
			len(s.links)))
	}
	s.links[l] = struct{}{}
	sched.Notify(s.linked)
	s.cfg.Open.Inc()
	return nil
}

func (s *Server) remove(l *link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.links, l)
	s.cfg.Open.Dec()
	if s.closing && len(s.links) == 0 {
		close(s.ended)
	}
}

// Shutdown rejects new links, and lets the open ones end after their calls in flight. It returns a
// channel that is closed when the last one has ended.
func (s *Server) Shutdown() (ended <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return s.ended
	}
	s.closing = true
	if len(s.links) == 0 {
		close(s.ended)
	}
	for l := range s.links {
		l.end(false, nil)
	}
	return s.ended
}

// Close closes all links immediately, and waits for their goroutines.
func (s *Server) Close() {
	ended := s.Shutdown()
	s.mu.Lock()
	for l := range s.links {
		l.abort()
	}
	s.mu.Unlock()
	s.stopWatch()
	s.watching.Wait()
	<-ended
}

// watchRoute wakes all links when masters have moved. It is idle while there are no links.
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
		route := s.routes.current(s.cfg.Engine.Route())
		s.mu.Lock()
		idle = len(s.links) == 0
		if route != last {
			for l := range s.links {
				sched.Notify(l.wake)
			}
		}
		s.mu.Unlock()
		last = route
	}
}
