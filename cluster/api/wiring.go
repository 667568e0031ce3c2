package api

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/ringmaster/ringmaster/cluster/api/internal/admin"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/batch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/cluster/api/internal/links"
	"github.com/ringmaster/ringmaster/cluster/api/internal/sockets"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/cluster/api/internal/workflows"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/cluster/internal/presence"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// rpcOverheadBytes is the allowed size of an RPC's request without its payload.
const rpcOverheadBytes = 16 << 10

// parts are what the handlers share. They exist only while New connects the handlers.
type parts struct {
	names      *httpio.Names
	callers    auth.Callers
	timeouts   httpio.Timeouts
	metrics    *dispatch.Metrics
	kinds      *dispatch.Kinds
	dispatcher *dispatch.Dispatcher
	admitted   *dispatch.AdmissionQueue
	incomplete *dispatch.Evictor
	questions  *dispatch.Questions
	reader     *directory.Reader
	watches    *streams.Watches
	hub        *hub.Hub
	batches    *batch.Metrics
	sockets    *sockets.Metrics
	openLinks  prometheus.Gauge
	spareTotal prometheus.Counter
	rpcOptions []connect.HandlerOption
}

// newParts creates the shared parts and registers their metrics. Watches end with life.
func newParts(life context.Context, cfg *Config) (*parts, error) {
	p := &parts{
		names:      httpio.NewNames(cfg.Engine.Route),
		callers:    auth.Callers{Policy: cfg.Access, Limits: newUserLimits(&cfg.Limits), Audit: cfg.Audit},
		timeouts:   httpio.Timeouts{Default: cfg.Limits.CallTimeout, Max: cfg.Limits.CallTimeoutMax},
		metrics:    dispatch.NewMetrics(),
		batches:    batch.NewMetrics(),
		sockets:    sockets.NewMetrics(cfg.Relay),
		incomplete: dispatch.NewEvictor(cfg.Limits.RequestBytes),
		openLinks: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "ringmaster_client_links",
			Help: "Go clients connected to this node.",
		}),
		spareTotal: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_connections_limited_total",
			Help: "Client connections that were limited to one request, because the node was near its limit of open files.",
		}),
		rpcOptions: rpcOptions(cfg.Limits.BodyBytes, cfg.Logger),
	}
	openWatches := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "ringmaster_watches",
		Help: "Open event streams over HTTP and gRPC.",
	})
	p.admitted = dispatch.NewAdmissionQueue(cfg.Engine.Submit, func() int { return int(float64(cfg.Limits.CallBytes) * cfg.MemoryShare()) })
	live := hub.NewMetrics()
	collectors := slices.Concat(
		p.metrics.Collectors(), live.Collectors(), p.batches.Collectors(), p.admitted.Collectors(), p.incomplete.RequestCollectors(),
		p.sockets.Collectors(),
	)
	for _, c := range append(collectors, p.callers.Limits.Collector(), p.openLinks, p.spareTotal, openWatches) {
		if err := cfg.Registry.Register(c); err != nil {
			return nil, fmt.Errorf("register the API's metrics: %w", err)
		}
	}
	nodesWith := func(string) []string { return nil }
	if f, ok := cfg.Engine.(KindFinder); ok {
		nodesWith = f.NodesWith
	}
	p.kinds = dispatch.NewKinds(cfg.Engine.Kinds(), p.metrics, nodesWith)
	p.dispatcher = &dispatch.Dispatcher{
		Engine: admittingEngine{cfg.Engine, p.admitted}, Cost: p.admitted.Cost, Metrics: p.metrics, Callers: p.callers, Tracer: cfg.Tracer,
		Handlers: dispatch.NewHandlers(cfg.Limits.RequestBytes), Audit: &dispatch.Auditor{Log: cfg.Audit, Roles: cfg.Access != nil},
	}
	p.questions = dispatch.NewQuestions(cfg.Engine, p.metrics, p.dispatcher.Handlers)
	p.questions.Tracer = cfg.Tracer
	p.reader = p.questions.Reader(cfg.Limits.WatchBytes)
	p.watches = streams.New(life, streams.Config{
		Reader: p.reader, Callers: p.callers, Names: p.names, Max: cfg.Limits.Watches, Open: openWatches,
		WriteTimeout: cfg.Limits.WriteTimeout, Wait: cfg.Limits.WatchWait, Heartbeat: cfg.Limits.Heartbeat,
	})
	p.hub = hub.New(hub.Config{
		Submit: p.questions.Submit, Max: cfg.Limits.LiveQueries, BytesMax: cfg.Limits.LiveQueryBytes,
		HeapMax: max(cfg.Limits.LiveQueryHeap, min(cfg.Limits.LiveQueries, math.MaxInt/hub.SubscriberBytes)*hub.SubscriberBytes),
		Timeout: cfg.Limits.CallTimeout, Wait: cfg.Limits.WatchWait, Metrics: live,
	})
	return p, nil
}

func rpcOptions(bodyBytes int, logger *slog.Logger) []connect.HandlerOption {
	return []connect.HandlerOption{
		connect.WithReadMaxBytes(bodyBytes + rpcOverheadBytes),
		connect.WithInterceptors(httpio.RPCInterceptor{}),
		connect.WithRecover(func(_ context.Context, spec connect.Spec, _ http.Header, cause any) error {
			return rpcPanicked(logger, spec.Procedure, cause)
		}),
	}
}

// rpcPanicked logs the panic of an RPC's handler, and returns the error for its client.
func rpcPanicked(logger *slog.Logger, path string, cause any) error {
	logger.Error("request handler panicked", "path", path, "cause", cause)
	// INTERNAL is the status of a failed handler, which promises that nothing changed.
	e := connect.NewError(connect.CodeUnknown,
		errors.New("this node failed while it handled the request, which may have run; its log has the details"))
	e.Meta().Set(HeaderCode, CodeInternal)
	e.Meta().Set(HeaderExplain, ErrorIDInternal)
	return e
}

// wire creates all handlers and adds them to the router.
func (s *Server) wire(life context.Context, p *parts) {
	services := append(s.wireCalls(life, p), s.wireBatches(life, p))
	status := s.wireAdmin(p)
	s.wireLinks(p)
	if node, ok := s.cfg.Engine.(embedder); ok {
		node.Embed((&embedded{kinds: p.kinds, dispatcher: p.dispatcher, questions: p.questions, hub: p.hub}).submit)
	}
	s.audit = p.dispatcher.Audit
	health := admin.HealthEndpoints(life, status, services, s.cfg.Limits.LiveQueryHeap, p.rpcOptions)
	s.add(health, admin.ReflectionEndpoints(services, p.rpcOptions))
	s.add(httpio.Endpoints{
		"/": httpio.Get(func(w http.ResponseWriter, _ *http.Request) {
			httpio.WriteJSON(w, http.StatusOK, index{"ringmaster", p.names.Self(), httpio.RouteCall, p.kinds.Names(), s.router.paths})
		}),
		"/metrics": httpio.Get(promhttp.HandlerFor(s.cfg.Registry, promhttp.HandlerOpts{EnableOpenMetrics: true}).ServeHTTP),
	})
	s.add(configEndpoints(s.cfg.Routes))
	s.router.paths = slices.Sorted(maps.Keys(s.router.endpoints))
}

// index is the response of GET /.
type index struct {
	Name  string   `json:"name"`
	Node  string   `json:"node"`
	Call  string   `json:"call"`
	Kinds []string `json:"kinds"`
	Paths []string `json:"paths"`
}

func (s *Server) add(sets ...httpio.Endpoints) {
	for _, endpoints := range sets {
		maps.Copy(s.router.endpoints, endpoints)
	}
}

// wireCalls adds the requests for actors. It returns the names of the gRPC services.
func (s *Server) wireCalls(life context.Context, p *parts) []string {
	cfg := &s.cfg
	parser := calls.Parser{Timeouts: p.timeouts, IdempotencyKeyBytes: cfg.Limits.IdempotencyKeyBytes}
	forwarder := &calls.Forwarder{
		Transport: cfg.Forward, Secure: cfg.TLS != nil, Engine: cfg.Engine, Kinds: p.kinds, Callers: p.callers,
		Names: p.names, Logger: cfg.Logger, Watches: p.watches, Life: life,
	}
	s.relay = &calls.Relay{
		Tunnels: cfg.Tunnels, Forwarder: forwarder, TLS: cfg.TLS, Self: func() string { return cfg.Engine.Route().GetNodeId() },
	}
	subscribers := &calls.Subscribers{Hub: p.hub, Callers: p.callers}
	outcomes := &calls.Outcomes{Kinds: p.kinds, Reader: p.reader, Callers: p.callers, Names: p.names, Parser: parser, Forwarder: forwarder}
	s.router.outcomes = outcomes
	s.router.actors = &calls.Actors{
		Kinds: p.kinds, Dispatcher: p.dispatcher, Reader: p.reader, Watches: p.watches, Names: p.names,
		Parser: parser, Forwarder: forwarder, BodyBytes: cfg.Limits.BodyBytes, Callers: p.callers,
		Subscribers: subscribers, Pusher: s.pusher, WaitTimeoutMax: cfg.Limits.WaitTimeoutMax,
		Lists: &calls.Lists{
			Engine: cfg.Engine, Reader: p.reader, Questions: p.questions, Names: p.names, Parser: parser, Callers: p.callers,
		},
	}
	if cfg.Turns != nil {
		s.router.actors.History = &calls.History{Engine: cfg.Engine, Turns: cfg.Turns, Forwarder: forwarder, Names: p.names}
	}
	descriptions := &calls.Descriptions{
		Kinds: p.kinds, Reader: p.reader, Callers: p.callers, Names: p.names, Parser: parser, Forwarder: forwarder,
	}
	recovered := func(path string, cause any) error { return rpcPanicked(cfg.Logger, path, cause) }
	actorService := &calls.ActorService{
		Kinds: p.kinds, Dispatcher: p.dispatcher, Reader: p.reader, Questions: p.questions, Watches: p.watches, Callers: p.callers,
		Names: p.names, Parser: parser, Outcomes: outcomes, Subscribers: subscribers,
		Heartbeat: cfg.Limits.Heartbeat, BodyBytes: cfg.Limits.BodyBytes,
		Unary: httpio.UnaryOptions{MaxBytes: cfg.Limits.BodyBytes + rpcOverheadBytes, Recovered: recovered},
	}
	services := &calls.Services{
		Kinds: p.kinds, Dispatcher: p.dispatcher, Names: p.names, Parser: parser, Outcomes: outcomes,
		BodyBytes: cfg.Limits.BodyBytes, Subscribers: subscribers, Watches: p.watches, Recovered: recovered,
	}
	methods, names := services.Endpoints(p.rpcOptions)
	s.add(descriptions.Endpoints(), methods, actorService.Endpoints(p.rpcOptions))
	return slices.Concat(names, []string{calls.ActorServiceName}, s.wireWorkflows(p, s.router.actors))
}

// wireBatches adds the requests that carry many calls. It returns the name of their gRPC service.
func (s *Server) wireBatches(life context.Context, p *parts) string {
	limits := &s.cfg.Limits
	batches := batch.NewServer(life, batch.Config{
		Kinds: p.kinds, Dispatcher: p.dispatcher, Callers: p.callers, Names: p.names, Parser: s.router.actors.Parser,
		Subscribers: s.router.actors.Subscribers, Pusher: s.pusher, Watches: p.watches, Metrics: p.batches, Logger: s.cfg.Logger,
		Limits: batch.Limits{Calls: limits.BatchCalls, Bytes: limits.BatchBytes, Streams: limits.CallStreams, BodyBytes: limits.BodyBytes},
	})
	s.add(batches.Endpoints(p.rpcOptions))
	s.wireSockets(p, batches)
	return batch.ServiceName
}

// wireSockets adds the WebSockets.
func (s *Server) wireSockets(p *parts, batches *batch.Server) {
	cfg, limits := &s.cfg, &s.cfg.Limits
	s.sockets = sockets.NewServer(sockets.Config{
		Kinds: p.kinds, Dispatcher: p.dispatcher, Batches: batches, Hub: p.hub, Reader: p.reader, Watches: p.watches, Relay: cfg.Relay,
		Keeper: presence.NewKeeper(presence.Config{
			Submit: cfg.Engine.Submit, Table: cfg.Engine.Table, Random: rand.Uint64, AwaitRestore: cfg.AwaitRestore,
		}),
		Callers: p.callers, Authenticate: s.guard.authenticateSocket, TrustCallers: cfg.TrustCallers && cfg.Access == nil,
		Names: p.names, Metrics: p.sockets, Incomplete: p.incomplete, Responses: &p.admitted.Responses, Logger: cfg.Logger,
		Limits: sockets.Limits{
			Sockets: limits.LiveQueries, MessageBytes: limits.BodyBytes, BufferBytes: limits.BatchBytes,
			Heartbeat:   limits.Heartbeat / sockets.HeartbeatsPerKeepalive,
			ReadTimeout: limits.BodyTimeout, WriteTimeout: limits.WriteTimeout,
		},
	})
	s.add(httpio.Endpoints{apitypes.SocketPath: httpio.GetOnly(s.sockets.ServeHTTP)})
}

// wireWorkflows adds the requests for runs. It returns the name of their gRPC service, if the
// program has a workflow.
func (s *Server) wireWorkflows(p *parts, actors *calls.Actors) []string {
	known := workflows.NewRegistry(p.kinds)
	runs := &workflows.Runs{
		Dispatcher: p.dispatcher, Subscribers: actors.Subscribers, Callers: p.callers, Names: p.names, WaitMax: s.cfg.Limits.WaitTimeoutMax,
	}
	lists := &workflows.Lists{Reader: p.reader, Questions: p.questions, Callers: p.callers}
	s.router.workflows = &workflows.HTTP{
		Registry: known, Runs: runs, Lists: lists, Parser: actors.Parser, Forwarder: actors.Forwarder, Live: actors.ServeLive,
		Names: p.names, BodyBytes: s.cfg.Limits.BodyBytes, Events: actors.ServeEvents,
	}
	service := &workflows.Service{Registry: known, Runs: runs, Lists: lists, Parser: actors.Parser, Watches: p.watches, Callers: p.callers}
	s.add(s.router.workflows.Endpoints(), service.Endpoints(p.rpcOptions))
	if known.Empty() {
		return nil
	}
	return []string{workflows.ServiceName}
}

// wireAdmin adds the requests of operators. It returns the source of the node's status.
func (s *Server) wireAdmin(p *parts) *admin.Status {
	cfg := &s.cfg
	callTimeout, statusTimeout := cfg.Limits.CallTimeout, cfg.Limits.StatusTimeout
	s.access = &admin.Access{
		Callers: p.callers, Audit: cfg.Audit, Names: p.names, Secure: cfg.TLS != nil, BodyBytes: cfg.Limits.BodyBytes,
		Rules: cfg.PendingRules,
	}
	s.events = &admin.Events{
		Reader: p.reader, Watches: p.watches, Names: p.names, Timeout: callTimeout, StatusTimeout: statusTimeout,
	}
	s.backupViews = admin.NewBackupViews(cfg.Limits.BackupIdle)
	status := &admin.Status{
		Engine: cfg.Engine, Access: s.access, Callers: p.callers, SeesDetails: s.guard.seesDetails, Timeout: statusTimeout,
	}
	s.router.members = &admin.Members{Engine: cfg.Engine, Status: status, Names: p.names, Timeout: callTimeout}
	s.router.chaos = &admin.Chaos{Local: cfg.Chaos, NodeFaults: cfg.NodeFaults, Table: cfg.Engine.Table, Status: status, Names: p.names}
	purger, _ := cfg.Engine.(admin.Purger)
	for _, subject := range []interface{ Endpoints() httpio.Endpoints }{
		status, s.access, s.events, s.router.chaos,
		&admin.Tickets{Callers: p.callers, Kinds: p.kinds},
		&admin.Rebalance{Engine: cfg.Engine, Events: s.events, Status: status, Names: p.names, Timeout: callTimeout},
		&admin.Upgrade{Engine: cfg.Engine, Finalize: cfg.Finalize, Names: p.names, Timeout: callTimeout},
		&admin.Pause{Engine: cfg.Engine, Change: cfg.PauseWork, Names: p.names, Timeout: callTimeout},
		&admin.Failing{Kinds: p.kinds, Reader: p.reader, Callers: p.callers, Names: p.names, Timeouts: p.timeouts},
		&admin.Samples{Sampler: cfg.Sampler, Release: cfg.Release, Watches: p.watches, Callers: p.callers, Audit: cfg.Audit},
		&admin.Topics{Reader: p.reader, Callers: p.callers, Names: p.names, Timeout: callTimeout},
		&admin.Erasures{
			Kinds: p.kinds, Dispatcher: p.dispatcher, Reader: p.reader, Table: cfg.Engine.Table, Purger: purger,
			Status: status, Names: p.names, Timeouts: p.timeouts,
		},
		&admin.Tasks{
			Own: cfg.Tasks, Get: Peers{Transport: cfg.Forward, Secure: cfg.TLS != nil}.Get, Table: cfg.Engine.Table,
			Status: status, Callers: p.callers, Names: p.names, Timeout: statusTimeout,
		},
		&admin.DashboardFeed{Dashboard: cfg.Dashboard, Watches: p.watches, Callers: p.callers, Keys: s.guard.keys, Timeout: statusTimeout},
		&admin.Timeline{
			Recorded: cfg.Timeline, Masterships: cfg.Masterships, Events: s.events, Callers: p.callers,
			Names: p.names, Timeout: statusTimeout,
		},
		&admin.Backup{
			Operations: cfg.Operations, Views: s.backupViews, Names: p.names, Timeouts: p.timeouts,
			ChunkBytes: cfg.Limits.RestoreChunkBytes, Behaviors: cfg.Engine.Kinds(), Table: cfg.Engine.Table,
		},
	} {
		s.add(subject.Endpoints())
	}
	return status
}

// wireLinks adds the links of Go clients.
func (s *Server) wireLinks(p *parts) {
	limits := &s.cfg.Limits
	s.links = links.NewServer(links.Config{
		Engine: p.dispatcher.Engine, Crowded: p.admitted.Crowded, TrustCallers: s.cfg.TrustCallers && p.callers.Policy == nil,
		Kinds: p.kinds, Dispatcher: p.dispatcher, Questions: p.questions, Metrics: p.metrics, Hub: p.hub,
		Budget: p.reader.Budget, Callers: p.callers, Timeouts: p.timeouts, Open: p.openLinks, Logger: s.cfg.Logger,
		Responses: &p.admitted.Responses, Unread: dispatch.NewEvictor(linkUnreadMax(limits)),
		Uploads: dispatch.NewUploads(limits.CallBytes), Incomplete: p.incomplete,
		Limits: links.Limits{
			Links: limits.Links, Calls: limits.LinkCalls, Bytes: limits.LinkBytes, PayloadBytes: limits.BodyBytes,
			FrameBytes: limits.LinkFrameBytes, Unread: limits.LinkUnread, Idle: limits.LinkIdle,
		},
	})
	s.add(httpio.Endpoints{wire.LinkPath: httpio.GetOnly(s.links.ServeHTTP)})
}
