// Package sockets serves WebSockets, each with the calls, live queries, events, memberships and broadcasts of one client.
// docs/reference/socket.md describes the messages.
//
// It guarantees:
//
//  1. Each message is checked against the client's current permissions and limits, as a request over HTTP would be. A subscription
//     ends when its permission does, and the socket when its credentials do.
//  2. A client that reads slowly delays no other. It skips values of live queries, loses its oldest broadcasts, and gets its
//     events later.
//  3. Limits.BufferBytes bounds what all sockets buffer beyond a small allowance for each.
//  4. Before a node that stops closes a socket, it sends the results of all calls that it has started.
//
// It assumes that the server has checked the request's origin.
//
// An idle socket has one goroutine, which reads. Another one runs while there is something to write.
package sockets

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/gobwas/ws"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/batch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/cluster/internal/presence"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// HeartbeatsPerKeepalive makes heartbeats more frequent than the keepalives of other streams: a member must notice a silent node
// within its grace period.
const HeartbeatsPerKeepalive = 3

// Relay carries broadcasts between nodes; see [presence.Relay].
type Relay interface {
	Listen(deliver func(*messages.Broadcast))
	Publish(*messages.Broadcast)
	Dropped() uint64
}

// Config configures a Server. All fields but Relay are required.
type Config struct {
	Kinds      *dispatch.Kinds
	Dispatcher *dispatch.Dispatcher
	Batches    *batch.Server
	// Hub runs live queries, and counts the memory of sockets and their other subscriptions.
	Hub     *hub.Hub
	Reader  *directory.Reader
	Watches *streams.Watches
	Keeper  *presence.Keeper
	Relay   Relay
	// Incomplete counts a socket until its client is known, so that strangers can't take the memory of others.
	Incomplete *dispatch.Evictor
	Responses  *dispatch.Responses

	Callers auth.Callers
	// Authenticate is called only if Callers has a policy.
	Authenticate func(ctx context.Context, c access.Credentials, address string) (*access.Identity, *httpio.Problem)
	// TrustCallers lets a join name its caller.
	TrustCallers bool

	Names   *httpio.Names
	Metrics *Metrics
	Logger  *slog.Logger
	Limits  Limits
}

// Limits follow from api.Limits.
type Limits struct {
	Sockets, MessageBytes, BufferBytes int
	// ReadTimeout limits the arrival of a large message, and WriteTimeout one write.
	Heartbeat, ReadTimeout, WriteTimeout time.Duration
}

// Server serves the sockets of one node. Its methods are safe for concurrent use.
type Server struct {
	cfg     Config
	buffers *sched.Budget
	rooms   *rooms
	feeds   *eventFeeds
	publish func(*messages.Broadcast)
	// writers are the sockets with something to write now, and collectors those with broadcasts.
	writers, collectors starter
	// life ends with Close. ticking starts the keeper's ticks with the first join.
	life    context.Context
	end     context.CancelFunc
	ticking sync.Once

	mu   sync.Mutex
	open map[*socket]struct{}
	// drained is closed when draining is set and no socket is open.
	draining bool
	drained  chan struct{}
}

// NewServer returns a server, which the caller closes.
func NewServer(cfg Config) *Server {
	if files, err := machine.OpenFilesMax(); err == nil { // the store needs the rest
		cfg.Limits.Sockets = int(min(uint64(cfg.Limits.Sockets), files/4*3))
	}
	s := &Server{
		cfg: cfg, buffers: sched.NewBudget(cfg.Limits.BufferBytes), rooms: newRooms(cfg.Metrics),
		open: map[*socket]struct{}{}, drained: make(chan struct{}),
		writers:    starter{run: (*writer).run},
		collectors: starter{run: (*writer).collected, pause: collectPerSocket / time.Duration(runtime.GOMAXPROCS(0)), waitMax: collectMax},
	}
	s.life, s.end = context.WithCancel(context.Background())
	s.feeds = newEventFeeds(s.life, &s.cfg)
	s.publish = s.rooms.deliver
	if cfg.Relay != nil {
		cfg.Relay.Listen(s.rooms.deliver)
		s.publish = cfg.Relay.Publish
	}
	return s
}

// ServeHTTP takes over the connection of a request. The socket continues after it has returned.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !httpio.Upgrades(r, "websocket") {
		httpio.Invalid("this path takes only WebSockets over HTTP/1.1; a proxy must pass on the headers Upgrade and Connection").Write(w)
		return
	}
	refund, p := s.charge(r)
	if p != nil {
		p.Write(w)
		return
	}
	// The library reads only the first line of each header.
	r = r.Clone(r.Context())
	r.Header.Set("Connection", "Upgrade")
	r.Header.Set("Upgrade", "websocket")
	conn, rw, _, err := ws.HTTPUpgrader{Timeout: s.cfg.Limits.WriteTimeout}.Upgrade(r, w)
	if err == nil && s.start(conn, rw.Reader, r, refund) {
		return
	}
	refund()
	if conn != nil {
		streams.CloseNow(conn)
	}
}

// charge reserves the memory of an idle socket.
func (s *Server) charge(r *http.Request) (refund func(), p *httpio.Problem) {
	if open := s.Count(); open >= s.cfg.Limits.Sockets {
		return nil, httpio.Overloaded(
			fmt.Sprintf("this node has %d WebSockets, its limit (--live-queries, or 3/4 of 'ulimit -n'); use another node", open))
	}
	if err := s.cfg.Hub.Reserve(hub.SubscriberBytes); err != nil {
		return nil, httpio.ProblemOf(err, s.cfg.Names)
	}
	refundTLS, err := streams.Charge(r.Context(), s.cfg.Hub, true)
	if err != nil {
		s.cfg.Hub.Release(hub.SubscriberBytes)
		return nil, httpio.ProblemOf(err, s.cfg.Names)
	}
	return func() {
		refundTLS()
		s.cfg.Hub.Release(hub.SubscriberBytes)
	}, nil
}

// start serves a new connection, unless the node stops.
func (s *Server) start(conn net.Conn, buffered *bufio.Reader, r *http.Request, refund func()) bool {
	early, _ := buffered.Peek(buffered.Buffered()) // the bytes are there
	sk := newSocket(s, conn, r, refund)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.draining {
		return false
	}
	s.open[sk] = struct{}{}
	s.cfg.Metrics.open.Inc()
	protocol.OpenStreams.Add(1)
	sk.start(bytes.Clone(early))
	return true
}

func (s *Server) remove(sk *socket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, sk)
	s.cfg.Metrics.open.Dec()
	protocol.OpenStreams.Add(-1)
	if s.draining && len(s.open) == 0 {
		close(s.drained)
	}
}

// Count returns the number of open sockets.
func (s *Server) Count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.open)
}

// Memberships returns the number of memberships that the sockets hold.
func (s *Server) Memberships() int { return int(s.rooms.members.Load()) }

// keeper returns the keeper, which ticks from then on.
func (s *Server) keeper() *presence.Keeper {
	s.ticking.Do(func() {
		go func() {
			for sched.Sleep(s.life, presence.TickInterval) == nil {
				s.cfg.Keeper.Tick()
			}
		}()
	})
	return s.cfg.Keeper
}

// refuse admits no more sockets, and returns the open ones.
func (s *Server) refuse() []*socket {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.draining && len(s.open) == 0 {
		close(s.drained)
	}
	s.draining = true
	return slices.Collect(maps.Keys(s.open))
}

// Drain sends all clients to other nodes, each once its calls have ended. Their memberships end only with the node's lease.
func (s *Server) Drain() {
	for _, sk := range s.refuse() {
		sk.drain()
	}
}

// Wait waits for the end of Drain.
func (s *Server) Wait(ctx context.Context) error {
	select {
	case <-s.drained:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close closes all sockets immediately.
func (s *Server) Close() {
	s.end()
	for _, sk := range s.refuse() {
		sk.close(byShutdown, nil)
		streams.CloseNow(sk.conn)
	}
	<-s.drained
}
