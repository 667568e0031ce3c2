package api

import (
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/admin"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/workflows"
	"github.com/ringmaster/ringmaster/cluster/api/service"
)

// router finds the route and the handler of a request. Paths match exactly: a ServeMux would
// redirect, and answer errors in plain text.
type router struct {
	endpoints httpio.Endpoints
	// paths are the sorted paths of endpoints, for suggestions.
	paths []string
	// These serve the paths with variable parts.
	actors    *calls.Actors
	workflows *workflows.HTTP
	outcomes  *calls.Outcomes
	members   *admin.Members
	chaos     *admin.Chaos

	rpcErrors *connect.ErrorWriter
}

// match has no effects, because the client is not authenticated yet.
func (rt *router) match(r *http.Request) httpio.Match {
	path := r.URL.EscapedPath()
	if rest, ok := cutPath(path, httpio.ActorsPath); ok {
		return rt.actors.Match(r, rest)
	}
	if rest, ok := strings.CutPrefix(path, httpio.WorkflowsPath); ok {
		return rt.workflows.Match(r, rest)
	}
	if rest, ok := cutPath(path, httpio.OutcomePath); ok {
		return rt.outcomes.Match(r, rest)
	}
	if rest, ok := strings.CutPrefix(path, httpio.MembersPath); ok {
		return rt.members.Match(r, rest)
	}
	if rest, ok := strings.CutPrefix(path, httpio.ChaosNodesPath+"/"); ok {
		return rt.chaos.Match(r, rest)
	}
	e, ok := rt.endpoints[r.URL.Path]
	if !ok {
		return httpio.MatchTo(access.RouteKnown, httpio.Target{}, rt.serveUnknownPath)
	}
	if e.Service != nil {
		service.DefaultToJSON(r.Header)
	}
	if p := checkRequest(r, e); p != nil {
		return httpio.MatchRejected(p)
	}
	if e.Service != nil {
		return httpio.Match{Route: httpio.RouteService, Target: *e.Service, Handler: e.Handler}
	}
	return httpio.Match{Route: routeOf(r), Handler: e.Handler}
}

// cutPath returns the rest of a path after a prefix, whose last slash is optional.
func cutPath(path, prefix string) (rest string, ok bool) {
	if path == strings.TrimSuffix(prefix, "/") {
		return "", true
	}
	return strings.CutPrefix(path, prefix)
}

// routeOf is the route of a request to an endpoint, as in the table of package access.
func routeOf(r *http.Request) string {
	switch {
	case r.URL.Path == httpio.ReadyPath && verbose(r):
		return access.RouteReadyVerbose
	case r.Method == http.MethodHead:
		return http.MethodGet + " " + r.URL.Path
	}
	return r.Method + " " + r.URL.Path
}

// verbose reports whether a probe asks for its checks.
func verbose(r *http.Request) bool {
	is, _ := httpio.BoolParameter(r.URL.Query(), "verbose", false) // the handler reports the problem
	return is
}

// isList reports whether a route serves lists for clients.
func isList(route string) bool {
	const actorService, workflowService = "POST /ringmaster.ActorService/", "POST /ringmaster.workflow.WorkflowService/"
	switch route {
	case httpio.RouteList, httpio.RouteFind, httpio.RouteListStates, httpio.RouteListRuns, workflowService + "ListRuns",
		actorService + "List", actorService + "Find", actorService + "Search", actorService + "Page":
		return true
	}
	return false
}

// checkRequest returns the problem of a request that an endpoint does not accept, or nil.
func checkRequest(r *http.Request, e httpio.Endpoint) *httpio.Problem {
	if !slices.Contains(e.Methods, r.Method) {
		return httpio.NotAllowed(r.Method, r.URL.Path, strings.Join(e.Methods, ", "))
	}
	if !e.RPC {
		// Handlers and the guard may then use URL.Query, which drops what it cannot parse.
		_, p := httpio.DecodeQuery(r)
		return p
	}
	kind := r.Header.Get("Content-Type")
	if kind == "application/grpc" || kind == "application/grpc+proto" || kind == "application/json" { // parsing allocates
		return nil
	}
	kind, _, err := mime.ParseMediaType(kind)
	if err == nil && (strings.HasPrefix(kind, "application/grpc") || strings.HasPrefix(kind, "application/connect+") ||
		kind == "application/json" || kind == "application/proto") {
		return nil
	}
	return httpio.NewProblem(http.StatusUnsupportedMediaType, "invalid", fmt.Sprintf(
		"%s takes Content-Type application/json, application/proto or application/grpc, not %.40q; for plain JSON use %s",
		r.URL.Path, r.Header.Get("Content-Type"), httpio.RouteCall))
}

// serveUnknownPath answers gRPC clients in their protocol, because they discard other bodies.
func (rt *router) serveUnknownPath(w http.ResponseWriter, r *http.Request) {
	near := actors.Nearest(r.URL.Path, rt.paths)
	hint := ""
	if near != "" {
		hint = fmt.Sprintf(". Did you mean %s?", near)
	}
	if !strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc") {
		message := fmt.Sprintf("there is nothing at %.200q; call an actor with %s%s", r.URL.Path, httpio.RouteCall, hint)
		httpio.NotFound(&httpio.UnknownName{Message: message, Near: near, Known: rt.paths}).Write(w)
		return
	}
	e := connect.NewError(connect.CodeUnimplemented, fmt.Errorf("this node's program has no method %.200q%s", r.URL.Path, hint))
	e.Meta().Set(HeaderCode, actors.CodeName(actors.CodeNotFound))
	e.Meta().Set(HeaderExplain, ErrorIDNotFound)
	_ = rt.rpcErrors.Write(w, r, e) // fails only if the client is gone
}

// isPage reports whether a browser requests a page of the dashboard. Deep links have paths that
// the API does not know.
func (rt *router) isPage(r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return false
	}
	path := r.URL.Path
	if strings.HasPrefix(path, "/assets/") {
		return true
	}
	_, api := rt.endpoints[path]
	return (path == "/" || (!api && !strings.HasPrefix(path, "/v1/"))) && strings.Contains(r.Header.Get("Accept"), "text/html")
}
