package api

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

// Server serves the clients of one node. Its methods are safe for concurrent use.
type Server struct {
	cfg       Config
	engine    Engine
	logger    *slog.Logger
	methods   *methodTable
	pages     *crossOrigin
	metrics   *metrics
	endpoints map[string]endpoint
	// paths are the sorted paths of endpoints, for suggestions.
	paths []string
	// rpcErrors writes errors in the protocols of connect.
	rpcErrors *connect.ErrorWriter
	names     atomic.Pointer[nodeNames]
	// exposed means that other machines can reach the port.
	exposed atomic.Bool
	http    *http.Server

	mu    sync.Mutex
	links map[*link]struct{}
	// closing refuses new links and watches.
	closing bool
	// watches counts the open watches.
	watches int
	// views are the partition snapshots that backups have not read yet.
	views backupViews
	// directory queries partitions for callers.
	directory directory.Reader
	pacing    pacing
	// life ends all watches when the server ends.
	life    context.Context //nolint:containedctx // the life of the server, not of a request
	endLife context.CancelFunc
	// linksEnded is closed when closing is set and the last link has ended.
	linksEnded chan struct{}
	// watching is the goroutine that sends new routes to links. stopWatch ends it, and
	// linked wakes it for a new link.
	watching  sync.WaitGroup
	stopWatch context.CancelFunc
	linked    chan struct{}
}

// New creates a server; Serve starts it.
func New(cfg Config) (*Server, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	s := &Server{
		cfg:        cfg,
		engine:     cfg.Engine,
		logger:     cfg.Logger,
		pacing:     newPacing(),
		links:      make(map[*link]struct{}),
		linksEnded: make(chan struct{}),
		linked:     make(chan struct{}, 1),
		rpcErrors:  connect.NewErrorWriter(),
	}
	if s.pages, err = newCrossOrigin(cfg.AllowOrigins, cfg.Hosts); err != nil {
		return nil, fmt.Errorf("api config: AllowOrigins: %w", err)
	}
	s.pages.members = func() []string {
		var addresses []string
		for _, m := range s.engine.Table().GetMembers() {
			addresses = append(addresses, m.GetApiAddress())
		}
		return addresses
	}
	if s.metrics, err = newMetrics(cfg.Registry); err != nil {
		return nil, err
	}
	s.methods = newMethodTable(cfg.Engine.Kinds(), s.metrics)
	s.directory = directory.Reader{
		Ask: s.ask, Submit: s.submit, Partitions: func() uint32 { return s.engine.Route().GetPartitionCount() },
		Budget: directory.NewWatchBudget(cfg.Limits.WatchBytes),
	}
	s.views.idle = cfg.Limits.BackupIdle
	s.life, s.endLife = context.WithCancel(context.Background())
	s.route()
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	s.http = &http.Server{
		Handler:           s,
		TLSConfig:         cfg.TLS,
		Protocols:         protocols,
		ReadHeaderTimeout: cfg.Limits.HeaderTimeout,
		IdleTimeout:       cfg.Limits.IdleTimeout,
		MaxHeaderBytes:    cfg.Limits.HeaderBytes,
		ErrorLog:          newServerLog(cfg.Logger),
	}
	var watch context.Context
	watch, s.stopWatch = context.WithCancel(context.Background())
	s.watching.Go(func() { s.watchRoute(watch) })
	return s, nil
}

// Serve accepts connections until Shutdown or Close, and then returns nil.
func (s *Server) Serve(l net.Listener) error {
	if at, ok := l.Addr().(*net.TCPAddr); ok {
		s.exposed.Store(!at.IP.IsLoopback())
	}
	var err error
	if s.cfg.TLS != nil {
		err = s.http.ServeTLS(l, "", "")
	} else {
		err = s.http.Serve(l)
	}
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// Shutdown accepts no more calls, waits for those in flight until the context ends, and
// closes all connections.
func (s *Server) Shutdown(ctx context.Context) error {
	s.closeLinks()
	err := s.http.Shutdown(ctx)
	select {
	case <-s.linksEnded:
	case <-ctx.Done():
		err = errors.Join(err, ctx.Err())
	}
	return errors.Join(err, s.Close())
}

// Close closes all connections immediately.
func (s *Server) Close() error {
	s.closeLinks()
	s.mu.Lock()
	for l := range s.links {
		l.abort()
	}
	s.mu.Unlock()
	s.stopWatch()
	s.watching.Wait()
	s.views.end()
	err := s.http.Close()
	if t, ok := s.cfg.Forward.(*http.Transport); ok {
		t.CloseIdleConnections()
	}
	<-s.linksEnded
	return err
}

// ServeHTTP answers one request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer s.recovered(w, r)
	r = s.timed(w, r)
	if s.refusesStranger(w, r) || s.pages.serve(w, r) {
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
	if s.wantsPage(r) {
		s.cfg.Pages.ServeHTTP(w, r)
		return
	}
	if rest, ok := cutPath(r, actorsPath); ok {
		s.serveActors(w, r, rest)
		return
	}
	if rest, ok := cutPath(r, outcomePath); ok {
		s.serveOutcome(w, r, rest)
		return
	}
	if rest, ok := strings.CutPrefix(r.URL.EscapedPath(), membersPath); ok {
		s.serveMemberState(w, r, rest)
		return
	}
	if rest, ok := strings.CutPrefix(r.URL.EscapedPath(), chaosNodesPath+"/"); ok {
		s.serveNodeFault(w, r, rest)
		return
	}
	e, ok := s.endpoints[r.URL.Path]
	if !ok {
		s.guarded(w, r, access.RouteKnown, target{}, s.serveUnknownPath)
		return
	}
	if e.calls != nil {
		s.serveService(w, r, &e)
		return
	}
	if p := e.refuses(r); p != nil {
		s.answerProblem(w, r, p)
		return
	}
	s.guarded(w, r, routeOf(r), target{}, e.handler.ServeHTTP)
}

// routeOf is the route of a request to an endpoint, as in the table of package access.
func routeOf(r *http.Request) string {
	switch {
	case r.URL.Path == readyPath && r.URL.Query().Has("verbose"):
		return access.RouteReadyVerbose
	case r.Method == http.MethodHead:
		return http.MethodGet + " " + r.URL.Path
	}
	return r.Method + " " + r.URL.Path
}

// answerProblem answers a request that is wrong, if the client may know that.
func (s *Server) answerProblem(w http.ResponseWriter, r *http.Request, p *Problem) {
	s.guarded(w, r, access.RouteKnown, target{}, func(w http.ResponseWriter, _ *http.Request) { p.write(w) })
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
	s.logger.Error("request failed by a panic", "path", r.URL.Path, "cause", cause, "stack", string(debug.Stack()))
	p := &Problem{
		Code: CodeInternal, status: http.StatusInternalServerError,
		Message: "this node failed while it handled the request, which may have run. This is a bug of ringmaster; its log has the details",
	}
	p.write(w)
}

// nodeNames holds the names of the members of one route.
type nodeNames struct {
	route  *messages.Route
	byNode map[string]string
}

// nodeName is a node's name, or its ID if the name is unknown.
func (s *Server) nodeName(nodeID string) string {
	route := s.engine.Route()
	names := s.names.Load()
	if names == nil || names.route != route {
		names = &nodeNames{route: route, byNode: make(map[string]string, len(route.GetMembers()))}
		for _, m := range route.GetMembers() {
			names.byNode[m.GetNodeId()] = m.GetName()
		}
		s.names.Store(names)
	}
	if name := names.byNode[nodeID]; name != "" {
		return name
	}
	return nodeID
}

// call runs one call and waits for its reply.
func (s *Server) call(ctx context.Context, m *method, c *messages.Call) *messages.Reply {
	if s.engine.Route().GetPartitionCount() == 0 {
		return noCluster()
	}
	started, span := m.begin(), s.startSpan(m, c)
	s.metrics.stale(c)
	if s.cfg.Access != nil {
		c.Caller = s.callerOf(ctx).Name
	}
	reply := s.wait(ctx, c, m.Query)
	actors.EndSpan(span, reply)
	m.end(started, reply.GetCode())
	return reply
}

// wait submits a call and waits for its reply. repeatable means that the call changes
// nothing, so the caller can simply repeat it.
func (s *Server) wait(ctx context.Context, c *messages.Call, repeatable bool) *messages.Reply {
	replies := make(chan *messages.Reply, 1)
	s.engine.Submit(c, func(r *messages.Reply) { replies <- r })
	stuck := time.NewTimer(stuckAfter(c))
	defer stuck.Stop()
	var reply *messages.Reply
	select {
	case reply = <-replies:
	case <-ctx.Done():
		reply = unanswered(repeatable, "the caller disconnected")
	case <-stuck.C:
		reply = unanswered(repeatable, engineStuck)
	}
	return wire.CheckReplay(reply)
}

// stuckAfter is how long to wait for the reply to a call. The engine enforces the call's timeout;
// this limit is for an engine that is stuck.
func stuckAfter(c *messages.Call) time.Duration {
	return time.Duration(c.GetTimeoutMs())*time.Millisecond + time.Second
}

const engineStuck = "this node did not answer in time"

// unanswered is the reply to a call that may still run.
func unanswered(repeatable bool, why string) *messages.Reply {
	if repeatable {
		return &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: why + "; nothing was changed, retry"}
	}
	return &messages.Reply{
		Code:    messages.Code_CODE_OUTCOME_UNKNOWN,
		Message: why + "; it may have run: retry with the same idempotency key, or read the actor first",
	}
}

// noCluster is the reply of a node that has not joined a cluster yet.
func noCluster() *messages.Reply { return actors.ToReply(directory.NoCluster()) }

// errorOf returns the error of a reply that is not a success.
func errorOf(r *messages.Reply) *actors.Error {
	if e, ok := errors.AsType[*actors.Error](actors.FromReply(r)); ok {
		return e
	}
	return &actors.Error{Code: r.GetCode(), Message: r.GetMessage()}
}
