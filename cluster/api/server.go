package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"runtime/debug"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/admin"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/h2"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/cluster/api/internal/links"
	"github.com/ringmaster/ringmaster/cluster/api/internal/sockets"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
)

// goAwayTimeout is longer than the round trip to any client. Only a client that does not answer makes a shutdown wait that long.
const goAwayTimeout = time.Second

// Server serves the clients of one node. Its methods are safe for concurrent use.
type Server struct {
	cfg  Config
	http *http.Server
	h2   *h2.Server
	// A request passes these in turn.
	connections *connections
	keepAlive   *keepAlive
	certified   certifiedConnections
	spare       *spareConnections
	relay       *calls.Relay
	incomplete  *dispatch.Evictor
	origins     *crossOrigin
	router      *router
	guard       *guard
	uploads     *dispatch.Uploads
	responses   responseLimits

	kinds  *dispatch.Kinds
	access *admin.Access
	events *admin.Events
	// These outlive requests, so the server ends them.
	links       *links.Server
	sockets     *sockets.Server
	audit       *dispatch.Auditor
	backupViews *admin.BackupViews
	hub         *hub.Hub
	pusher      *streams.Pusher
	endWatches  context.CancelFunc
}

// New creates a server, which the caller closes. Serve gives it a port.
func New(cfg Config) (*Server, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	origins, err := newCrossOrigin(cfg.AllowOrigins, cfg.Hosts)
	if err != nil {
		return nil, fmt.Errorf("api config: AllowOrigins: %w", err)
	}
	origins.members = func() []string {
		var addresses []string
		for _, m := range cfg.Engine.Table().GetMembers() {
			addresses = append(addresses, m.GetApiAddress())
		}
		return addresses
	}
	life, endWatches := context.WithCancel(context.Background())
	p, err := newParts(life, &cfg)
	if err != nil {
		endWatches()
		return nil, err
	}
	endpoints := httpio.Endpoints{}
	rpcErrors := connect.NewErrorWriter()
	s := &Server{
		cfg: cfg, origins: origins, kinds: p.kinds, endWatches: endWatches, uploads: dispatch.NewUploads(cfg.Limits.CallBytes),
		hub: p.hub, pusher: streams.NewPusher(cfg.Limits.WriteTimeout, cfg.Limits.Heartbeat),
		responses:   responseLimits{pool: &p.admitted.Responses, users: p.callers.Limits, timeout: cfg.Limits.WriteTimeout},
		connections: newConnections(&cfg), incomplete: p.incomplete,
		router: &router{endpoints: endpoints, rpcErrors: rpcErrors},
		guard: &guard{
			callers: p.callers, log: cfg.Audit, requireCertificate: cfg.RequireCertificate, rules: cfg.PendingRules,
			endpoints: endpoints, rpcErrors: rpcErrors, keys: auth.KeyFilter{Served: p.kinds.Served},
		},
	}
	origins.refused = s.guard.recordForeignPage
	s.spare = newSpareConnections(life, &cfg, s.connections, p.spareTotal)
	s.keepAlive = newKeepAlive(s.connections)
	s.wire(life, p)
	s.http = &http.Server{
		Handler:           s.keepAlive.handler(s),
		TLSConfig:         cfg.TLS.Clone(), // net/http changes it, while others read the original
		ConnContext:       connContext,
		ConnState:         s.connections.stateChanged,
		ReadHeaderTimeout: cfg.Limits.HeaderTimeout,
		IdleTimeout:       cfg.Limits.IdleTimeout,
		MaxHeaderBytes:    cfg.Limits.HeaderBytes,
		ErrorLog:          newServerLog(cfg.Logger),
	}
	s.h2 = h2.Install(s.http, h2.Config{
		Logger: cfg.Logger, HeaderBytes: cfg.Limits.HeaderBytes,
		PrefaceTimeout: cfg.Limits.HeaderTimeout, IdleTimeout: cfg.Limits.IdleTimeout, WriteTimeout: cfg.Limits.WriteTimeout,
		GoAwayTimeout: goAwayTimeout, Idle: s.connections, WindowBytes: cfg.Limits.RequestBytes / windowShare,
		Unstarted: countUnstarted(s.incomplete), Unread: countUnread(s.responses.pool),
	})
	return s, nil
}

// Serve accepts connections until Shutdown or Close, and then returns nil.
func (s *Server) Serve(l net.Listener) error {
	s.access.ServesAt(l.Addr())
	if port, ok := l.(rotatingPort); ok {
		stop := s.certified.follow(port)
		defer stop()
	}
	l, release := s.keepAlive.listener(pacedListener{l, s.connections, s.spare})
	defer release()
	var err error
	if s.cfg.TLS != nil {
		err = s.http.ServeTLS(l, "", "")
	} else {
		err = s.http.Serve(l)
	}
	if errors.Is(err, http.ErrServerClosed) || s.keepAlive.ended() {
		return nil
	}
	return err
}

// Shutdown accepts no more connections, and gives busy HTTP/1.1 clients up to a second for a last request. Then it accepts no
// more calls, waits for the calls in flight until the context ends, and closes all connections.
func (s *Server) Shutdown(ctx context.Context) error {
	s.keepAlive.finish(ctx)
	s.endWatches()
	linksEnded := s.links.Shutdown()
	s.sockets.Drain()
	s.hub.Close()
	err := cmp.Or(s.http.Shutdown(ctx), s.h2.Shutdown(ctx), s.sockets.Wait(ctx))
	select {
	case <-linksEnded:
	case <-ctx.Done():
		err = errors.Join(err, ctx.Err())
	}
	return errors.Join(err, s.Close())
}

// Close closes all connections immediately.
func (s *Server) Close() error {
	s.endWatches()
	s.sockets.Close()
	s.hub.Close()
	s.backupViews.Close()
	s.h2.Close()
	err := s.http.Close()
	s.pusher.Close()
	s.links.Close()
	s.audit.Flush()
	if t, ok := s.cfg.Forward.(*http.Transport); ok {
		t.CloseIdleConnections()
	}
	return err
}

// ServeHTTP answers one request. It needs no Serve, and works under [http.StripPrefix] with a prefix
// that does not end in a slash. Links and streams need a ResponseWriter that
// [http.ResponseController] can unwrap. Shutdown and Close end them on any server.
//
// Another server must do the rest of what Serve does. Every client certificate that it has verified
// counts as one of this cluster, and Shutdown neither rejects nor awaits its other requests. The
// Handler of a cluster.Node takes care of both.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r, badTicket := withTicketInHeader(httpio.WithEscapedPath(r))
	defer s.recovered(w, r)
	s.certified.admit(w, r)
	r, otherNode, undeliverable := s.relay.Receive(w, r)
	if local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr); ok {
		s.access.ServesAt(local)
	}
	endpoint := s.router.endpoints[r.URL.Path]
	r = withBodyTimeout(w, r, &s.cfg.Limits, s.incomplete, endpoint)
	if timed, ok := r.Body.(*timedBody); ok {
		defer timed.end(r)
		defer timed.linger(w, r)
	}
	body := reserveBody(r, s.uploads, &s.cfg.Limits, endpoint)
	if body != nil {
		defer body.finish()
	}
	out := &writers{limited: limitedWriter{ResponseWriter: w, limits: &s.responses, request: r, client: access.Nobody()}}
	defer out.limited.finish()
	w = &out.limited
	if isGRPC(r) {
		out.grpc.ResponseWriter, w = w, &out.grpc
		defer out.grpc.finish()
	}
	noRoom := endSpare(w, r)
	if undeliverable != nil {
		undeliverable.Write(w)
		return
	}
	if s.guard.rejectsAnonymous(w, r) || s.origins.serve(w, r) {
		return
	}
	if badTicket != nil {
		badTicket.Write(w)
		return
	}
	if binary := binaryGRPCWeb(r); binary != nil {
		text := &base64Writer{ResponseWriter: w}
		defer text.finish()
		w, r = text, binary
	} else if fromEventSource(r) {
		source := &eventSourceWriter{ResponseWriter: w}
		defer source.finish()
		w = source
	}
	if !httpio.CanFlush(out.limited.ResponseWriter) {
		w, r = httpio.RefuseStreams(w, r)
	}
	if noRoom != nil {
		noRoom.Write(w)
		return
	}
	var match httpio.Match
	switch {
	case otherNode != "":
		match = s.relay.Match(otherNode)
	case s.cfg.Pages != nil && s.router.isPage(r):
		s.cfg.Pages.ServeHTTP(w, r)
		return
	default:
		match = s.router.match(r)
	}
	if s.cfg.Tracer != nil && isList(match.Route) {
		r = dispatch.TraceList(s.cfg.Tracer, w, r)
	}
	s.guard.serve(w, r, match, func(client *access.Identity) {
		out.limited.client = client
		if body != nil {
			body.client = client
		}
	})
}

// writers holds the wrappers of a response in one allocation.
type writers struct {
	limited limitedWriter
	grpc    trailersOnlyWriter
}

// recovered turns a panic of a handler into an error response.
func (s *Server) recovered(w http.ResponseWriter, r *http.Request) {
	cause := recover()
	if cause == nil {
		return
	}
	if err, ok := cause.(error); ok && errors.Is(err, http.ErrAbortHandler) {
		panic(cause) // net/http's own way to end a connection
	}
	s.cfg.Logger.Error("request handler panicked", "path", r.URL.Path, "cause", cause, "stack", string(debug.Stack()))
	httpio.Internal("this node failed while it handled the request, which may have run. " +
		"This is a bug in Ringmaster; the node's log has the details").Write(w)
}

// Guarded restricts a handler of another port to the clients that may use a route; see
// [access.RuleOf].
func (s *Server) Guarded(route string, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.guard.serve(w, r, httpio.Match{Route: route, Target: httpio.Target{Name: r.URL.Path}, Handler: h}, func(*access.Identity) {})
	})
}

// MayView reports whether the client of a page may see the state of the whole cluster.
func (s *Server) MayView(r *http.Request) bool { return s.guard.seesAllKinds(r) }

// CallStats returns the calls of each method that clients have called at this node.
func (s *Server) CallStats() []CallStats { return s.kinds.CallStats() }

// ListStats returns the lists that this node has served as a whole, and the questions of Go clients' lists. Their Method is the index.
func (s *Server) ListStats() (lists, questions []CallStats) { return s.kinds.ListStats() }

// Connections returns the number of open WebSockets at this node, and of the memberships that they hold.
func (s *Server) Connections() (open, memberships int) {
	return s.sockets.Count(), s.sockets.Memberships()
}

// FollowRingEvents calls emit for all ring events after a position, oldest first, until the
// context ends. more means that the next event follows immediately.
func (s *Server) FollowRingEvents(ctx context.Context, from string, emit func(e RingEventView, more bool)) error {
	return s.events.Follow(ctx, from, emit)
}
