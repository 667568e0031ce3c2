package httpio

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
)

// Handlers and the server share the job of routing. A handler returns a [Match] with the route of a request
// and its [Target]; the server checks the client's permissions for that route, and only then runs the
// handler.

// Paths that several packages use. Paths that end in a slash are prefixes.
const (
	ActorsPath      = "/v1/actors/"
	OutcomePath     = "/v1/outcome/"
	BatchPath       = "/v1/batch"
	TogetherPath    = "/v1/read-together"
	LivePath        = "/v1/live"
	WorkflowsPath   = "/v1/workflows/"
	MembersPath     = "/v1/members/"
	ChaosNodesPath  = "/v1/chaos/nodes"
	ReadyPath       = "/readyz"
	HealthCheckPath = "/grpc.health.v1.Health/Check"
	HealthWatchPath = "/grpc.health.v1.Health/Watch"
)

// WatchName in place of a key or a method requests events. An actor with this key is
// read as %77atch.
const WatchName = "watch"

// LiveName after a query's name follows the query.
const LiveName = "live"

// ProgressName after a run's ID follows its reports.
const ProgressName = "progress"

// WithEscapedPath escapes the characters of a path that the client has left unescaped, such as the braces of a tag. Otherwise
// URL.EscapedPath would ignore the client's other escapes too, and %2F in a key would become a separator.
func WithEscapedPath(r *http.Request) *http.Request {
	if r.URL.RawPath == "" || r.URL.RawPath == r.URL.EscapedPath() {
		return r
	}
	parts := strings.Split(r.URL.RawPath, "%")
	for i, part := range parts {
		parts[i] = (&url.URL{Path: part}).EscapedPath()
	}
	r = r.Clone(r.Context())
	r.URL.RawPath = strings.Join(parts, "%")
	return r
}

// OpensStream reports whether a request has the path of server-sent events.
func OpensStream(r *http.Request) bool {
	path := r.URL.EscapedPath()
	if rest, ok := strings.CutPrefix(path, ActorsPath); ok && strings.Count(rest, "/") == 3 {
		return strings.HasSuffix(rest, "/"+LiveName)
	}
	if rest, ok := strings.CutPrefix(path, WorkflowsPath); ok {
		return strings.Count(rest, "/") == 2 && (strings.HasSuffix(rest, "/"+LiveName) || strings.HasSuffix(rest, "/"+ProgressName))
	}
	return r.URL.Path == LivePath || strings.HasSuffix(r.URL.Path, "/"+WatchName)
}

// WaitName is the parameter with the time to wait for the end of a run.
const WaitName = "wait"

// AwaitsRun reports whether a request waits for the end of a run.
func AwaitsRun(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Path, WorkflowsPath) && r.URL.Query().Has(WaitName)
}

// The routes with variable parts, as [access.RuleOf] knows them.
const (
	RouteList            = "GET /v1/actors/{kind}"
	RouteFind            = "GET /v1/actors/{kind}?where"
	RouteListStates      = "GET /v1/actors/{kind}?states"
	RouteRead            = "GET /v1/actors/{kind}/{key}"
	RouteEntries         = "GET /v1/actors/{kind}/{key}?bucket"
	RouteDelete          = "DELETE /v1/actors/{kind}/{key}"
	RouteWatchKind       = "GET /v1/actors/{kind}/watch"
	RouteWatch           = "GET /v1/actors/{kind}/{key}/watch"
	RouteHistory         = "GET /v1/actors/{kind}/{key}/history"
	RouteCall            = "POST /v1/actors/{kind}/{key}/{method}"
	RouteLive            = "GET /v1/actors/{kind}/{key}/{method}/live"
	RouteOutcome         = "POST /v1/outcome/{kind}/{key}"
	RouteService         = "POST /{service}/{method}"
	RouteDecisionPreview = "GET /v1/members/{name}/{decision}"
	RouteFault           = "POST /v1/chaos/nodes/{name}/{fault}"
	RouteFaultPreview    = "GET /v1/chaos/nodes/{name}/{fault}"
)

// The routes of runs.
const (
	RouteListRuns    = "GET /v1/workflows/{kind}"
	RouteStartRun    = "POST /v1/workflows/{kind}/{id}"
	RouteGetRun      = "GET /v1/workflows/{kind}/{id}"
	RouteGetTimeline = "GET /v1/workflows/{kind}/{id}/timeline"
	RouteFollowRun   = "GET /v1/workflows/{kind}/{id}/live"
	RouteSignalRun   = "POST /v1/workflows/{kind}/{id}/signal/{name}"
	RouteCancelRun   = "POST /v1/workflows/{kind}/{id}/cancel"
	RouteRetryRun    = "POST /v1/workflows/{kind}/{id}/retry"
	RouteForkRun     = "POST /v1/workflows/{kind}/{id}/fork"
	RouteGetJournal  = "GET /v1/workflows/{kind}/{id}/journal"

	RouteFollowProgress = "GET /v1/workflows/{kind}/{id}/progress"
)

// RouteDecision returns the route that changes the state of a member, for a verb such as "drain".
func RouteDecision(verb string) string { return "POST " + MembersPath + "{name}/" + verb }

// Match is a request's route, with the handler that answers if the client may use it.
type Match struct {
	Route string
	// OperatorRoute, if set, replaces Route for a client that has its permissions and is not an end user.
	OperatorRoute string
	Target        Target
	Handler       http.Handler
}

// Target is what a request concerns. Requests for actors have a Kind, those for one actor also
// a Key, and calls also a Method. Name is for the audit log.
type Target struct{ Kind, Key, Method, Name string }

// MatchTo returns the match of a handler function.
func MatchTo(route string, on Target, serve http.HandlerFunc) Match {
	return Match{Route: route, Target: on, Handler: serve}
}

// MatchRejected returns the match of a malformed request. Problems list the names that exist, so only
// authenticated clients get them.
func MatchRejected(p *Problem) Match {
	return MatchTo(access.RouteKnown, Target{}, func(w http.ResponseWriter, _ *http.Request) { p.Write(w) })
}

// Endpoints are the endpoints of fixed paths, by path.
type Endpoints map[string]Endpoint

// Endpoint serves one path.
type Endpoint struct {
	Methods []string
	Handler http.Handler
	// RPC means that connect serves it, which accepts only some content types.
	RPC bool
	// Batch means that a plain request has several calls, whose permissions the handler checks.
	Batch bool
	// Streams means that a request has no end: its client keeps sending.
	Streams bool
	// Service is set for the method of a behavior's service, whose route is [RouteService].
	Service *Target
}

// Get returns an endpoint for GET and HEAD.
func Get(serve http.HandlerFunc) Endpoint {
	return Endpoint{Methods: []string{http.MethodGet, http.MethodHead}, Handler: serve}
}

// GetOnly returns an endpoint for GET without HEAD, as a stream needs.
func GetOnly(serve http.HandlerFunc) Endpoint {
	return Endpoint{Methods: []string{http.MethodGet}, Handler: serve}
}

// Post returns an endpoint for POST.
func Post(serve http.HandlerFunc) Endpoint {
	return Endpoint{Methods: []string{http.MethodPost}, Handler: serve}
}

// Batch returns an endpoint for a POST with several calls.
func Batch(serve http.HandlerFunc) Endpoint {
	return Endpoint{Methods: []string{http.MethodPost}, Handler: serve, Batch: true}
}

// RPC returns the endpoint of a handler of connect, which has an [RPCInterceptor], or of a [UnaryHandler].
func RPC(h http.Handler) Endpoint {
	if _, unary := h.(*handler); !unary {
		h = codingRefusals(h)
	}
	return Endpoint{Methods: []string{http.MethodPost}, Handler: h, RPC: true}
}
