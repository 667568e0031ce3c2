package api

import (
	"fmt"
	"maps"
	"mime"
	"net/http"
	"slices"
	"strings"

	"connectrpc.com/grpchealth"
	"connectrpc.com/grpcreflect"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
)

const (
	actorsPath = "/v1/actors/"
	readyPath  = "/readyz"
)

// reflectionMethod is the one method whose clients send many requests in one stream.
const reflectionMethod = "ServerReflectionInfo"

// endpoint serves one path.
type endpoint struct {
	methods []string
	handler http.Handler
	// rpc means that connect serves it, which accepts only some content types.
	rpc bool
	// streams means that a request has no end: its client keeps sending.
	streams bool
	// calls is set for the method of a behavior's service.
	calls *method
}

// route sets the endpoints. Paths match exactly: a ServeMux would redirect, and answer
// errors in plain text.
func (s *Server) route() {
	get := func(h func(w http.ResponseWriter, r *http.Request)) endpoint {
		return endpoint{methods: []string{http.MethodGet, http.MethodHead}, handler: http.HandlerFunc(h)}
	}
	s.endpoints = map[string]endpoint{
		"/":           get(s.serveIndex),
		"/healthz":    get(s.serveHealth),
		readyPath:     get(s.serveReady),
		"/v1/access":  get(s.serveAccess),
		auditPath:     get(s.serveAudit),
		"/v1/status":  get(s.serveStatus),
		"/v1/members": get(s.serveMembers),
		"/v1/ring":    get(s.serveRing),
		IndexesPath:   get(s.serveIndexes),
		"/v1/kinds":   get(s.serveKinds),

		rebalancePath:             get(s.serveRebalance),
		rebalancePath + "/plan":   get(s.servePlan),
		rebalancePath + "/apply":  {methods: []string{http.MethodPost}, handler: http.HandlerFunc(s.serveApply)},
		rebalancePath + "/cancel": {methods: []string{http.MethodPost}, handler: http.HandlerFunc(s.serveCancel)},
		eventsPath:                get(s.serveRingEvents),
		eventsPath + "/watch":     {methods: []string{http.MethodGet}, handler: http.HandlerFunc(s.serveRingWatch)},

		wire.LinkPath: {methods: []string{http.MethodGet}, handler: http.HandlerFunc(s.serveLink)},
		"/metrics": {
			methods: []string{http.MethodGet, http.MethodHead},
			handler: promhttp.HandlerFor(s.cfg.Registry, promhttp.HandlerOpts{EnableOpenMetrics: true}),
		},
	}
	s.endpoints[AccessFilePath] = endpoint{methods: []string{http.MethodPost}, handler: http.HandlerFunc(s.serveAccessFile)}
	s.endpoints["/v1/chaos"] = endpoint{methods: []string{http.MethodGet, http.MethodPost, http.MethodDelete}, handler: s.chaos()}
	s.endpoints[chaosNodesPath] = get(s.serveNodeFaults)
	maps.Copy(s.endpoints, s.operationEndpoints())
	if s.cfg.Dashboard != nil {
		s.endpoints[DashboardNodePath] = get(s.serveDashboardNode)
		s.endpoints[dashboardPath+"/"+watchName] = endpoint{methods: []string{http.MethodGet}, handler: http.HandlerFunc(s.serveDashboardWatch)}
	}
	s.endpoints[schemaPath] = get(s.serveSchema)
	if s.cfg.Masterships != nil {
		s.endpoints[MastershipsPath] = get(s.serveMasterships)
	}
	if s.cfg.Timeline != nil {
		s.endpoints[TimelinePath] = get(s.serveTimeline)
	}
	if s.cfg.Finalize != nil {
		s.endpoints[UpgradePath] = get(s.serveUpgrade)
		s.endpoints[FinalizePath] = endpoint{methods: []string{http.MethodPost}, handler: http.HandlerFunc(s.serveUpgrade)}
	}
	s.addRoutes()
	s.addFailingRoutes()
	rpc := func(path string, h http.Handler, methods ...string) {
		for _, m := range methods {
			s.endpoints[path+m] = endpoint{methods: []string{http.MethodPost}, handler: h, rpc: true, streams: m == reflectionMethod}
		}
	}
	services := append(s.addServices(), serviceName)
	limits := s.rpcOptions()
	for path, h := range s.actorService(limits) {
		s.endpoints[path] = endpoint{methods: []string{http.MethodPost}, handler: h, rpc: true}
	}
	path, h := grpchealth.NewHandler(checker{s, services}, limits...)
	rpc(path, h, "Check")
	rpc(path, s.healthWatch(services, limits), "Watch")
	reflector := grpcreflect.NewStaticReflector(services...)
	path, h = grpcreflect.NewHandlerV1(reflector, limits...)
	rpc(path, h, reflectionMethod)
	path, h = grpcreflect.NewHandlerV1Alpha(reflector, limits...)
	rpc(path, h, reflectionMethod)
	s.paths = slices.Sorted(maps.Keys(s.endpoints))
}

// refuses returns the problem of a request that the endpoint does not accept, or nil.
func (e *endpoint) refuses(r *http.Request) *Problem {
	if !slices.Contains(e.methods, r.Method) {
		return notAllowed(r.Method, r.URL.Path, strings.Join(e.methods, ", "))
	}
	if !e.rpc {
		return nil
	}
	kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if err == nil && (strings.HasPrefix(kind, "application/grpc") || strings.HasPrefix(kind, "application/connect+") ||
		kind == "application/json" || kind == "application/proto") {
		return nil
	}
	return &Problem{
		Code: "invalid", status: http.StatusUnsupportedMediaType,
		Message: fmt.Sprintf("%s takes Content-Type application/json, application/proto or application/grpc, not %.40q; for plain JSON use POST %s{kind}/{key}/{method}",
			r.URL.Path, r.Header.Get("Content-Type"), actorsPath),
	}
}

func notAllowed(method, path, allow string) *Problem {
	return &Problem{
		Code: CodeMethodNotAllowed, status: http.StatusMethodNotAllowed, allow: allow,
		Message: fmt.Sprintf("%.200s does not take %.20q; use %s", path, method, allow),
	}
}

// unknownPath is the problem of a path that does not exist.
func (s *Server) unknownPath(r *http.Request) *Problem {
	p := &Problem{
		Code: "not_found", status: http.StatusNotFound, Known: s.paths,
		DidYouMean: actors.Nearest(r.URL.Path, s.paths),
		Message:    fmt.Sprintf("there is nothing at %.200q; call an actor with POST %s{kind}/{key}/{method}", r.URL.Path, actorsPath),
	}
	if p.DidYouMean != "" {
		p.Message += fmt.Sprintf(". Did you mean %s?", p.DidYouMean)
	}
	return p
}

// cutPath returns the rest of the path after a prefix, still percent-encoded.
func cutPath(r *http.Request, prefix string) (rest string, ok bool) {
	path := r.URL.EscapedPath()
	if path == strings.TrimSuffix(prefix, "/") {
		return "", true
	}
	return strings.CutPrefix(path, prefix)
}
