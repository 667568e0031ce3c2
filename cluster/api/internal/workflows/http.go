package workflows

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/routes"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/messages"
)

// HTTP serves /v1/workflows and the paths below it.
type HTTP struct {
	Registry  *Registry
	Runs      *Runs
	Lists     *Lists
	Parser    calls.Parser
	Forwarder *calls.Forwarder
	// Live is [calls.Actors.ServeLive].
	Live func(http.ResponseWriter, *http.Request, *dispatch.Method, *messages.Call, *index.Filter)
	// Events is [calls.Actors.ServeEvents].
	Events func(http.ResponseWriter, *http.Request, *dispatch.Method, *messages.Call, calls.EventSource)
	Names  *httpio.Names
	// BodyBytes limits the body of a request.
	BodyBytes int
}

// Endpoints returns the list of workflows.
func (h *HTTP) Endpoints() httpio.Endpoints {
	return httpio.Endpoints{strings.TrimSuffix(httpio.WorkflowsPath, "/"): httpio.Get(httpio.JSON(h.serveWorkflows))}
}

// operation is a route for one run. serve is a method expression, which costs no allocation.
type operation struct {
	route, operatorRoute, httpMethod, method string
	serve                                    func(*HTTP, http.ResponseWriter, *http.Request, *request) *httpio.Problem
}

var (
	start  = operation{httpio.RouteStartRun, "", http.MethodPost, startName, (*HTTP).serveStart}
	status = operation{httpio.RouteGetRun, routes.InspectRun, http.MethodGet, statusName, (*HTTP).serveStatus}
	// below maps the part of a path after the run's ID to its operation.
	below = map[string]operation{
		"timeline":      {httpio.RouteGetTimeline, routes.InspectRun, http.MethodGet, timelineName, (*HTTP).serveTimeline},
		httpio.LiveName: {httpio.RouteFollowRun, routes.InspectRun, http.MethodGet, statusName, (*HTTP).serveLive},
		"cancel":        {httpio.RouteCancelRun, routes.OperatorCancelRun, http.MethodPost, cancelName, (*HTTP).serveCommand},
		"retry":         {httpio.RouteRetryRun, routes.OperatorRetryRun, http.MethodPost, retryName, (*HTTP).serveCommand},
		"journal":       {httpio.RouteGetJournal, routes.InspectRun, http.MethodGet, rundebug.ExportName, (*HTTP).serveJournal},
		"fork":          {httpio.RouteForkRun, routes.OperatorForkRun, http.MethodPost, rundebug.PlanForkName, (*HTTP).serveFork},

		httpio.ProgressName: {httpio.RouteFollowProgress, routes.InspectRun, http.MethodGet, progressName, (*HTTP).serveProgress},
	}
)

// Match returns the route of a request; rest is its percent-encoded path after /v1/workflows/.
func (h *HTTP) Match(r *http.Request, rest string) httpio.Match {
	if match, ok := h.Forwarder.Match(r, rest); ok {
		return match
	}
	parts := strings.Split(rest, "/")
	for i := range parts {
		var err error
		parts[i], err = url.PathUnescape(parts[i])
		if err != nil {
			return httpio.MatchRejected(httpio.Invalid("invalid percent-encoding in the path: %v", err))
		}
	}
	wf, u := h.Registry.find(parts[0])
	if u != nil {
		return httpio.MatchRejected(httpio.NotFound(u))
	}
	if len(parts) == 1 || (len(parts) == 2 && parts[1] == "") {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			p := httpio.NotAllowed(r.Method, r.URL.Path, http.MethodGet)
			p.Message += ", or start a run with POST " + httpio.WorkflowsPath + wf.kind + "/{id}"
			return httpio.MatchRejected(p)
		}
		return httpio.MatchTo(httpio.RouteListRuns, httpio.Target{Kind: wf.kind}, httpio.JSON(func(r *http.Request) (any, *httpio.Problem) {
			return h.serveRuns(r, wf)
		}))
	}
	op, p := operationOf(r, wf, parts[2:])
	if p != nil {
		return httpio.MatchRejected(p)
	}
	q, err := newRequest(wf, parts[1], wf.methods[op.method])
	if err != nil {
		return httpio.MatchRejected(httpio.ProblemOf(err, h.Names))
	}
	on := httpio.Target{Kind: wf.kind, Key: parts[1], Method: op.method, Name: wf.kind + "/" + parts[1]}
	match := httpio.MatchTo(op.route, on, func(w http.ResponseWriter, r *http.Request) {
		if p := op.serve(h, w, r, q); p != nil {
			p.Write(w)
		}
	})
	match.OperatorRoute = op.operatorRoute
	return match
}

// operationOf returns the operation of a request; rest are the parts of its path after the run's ID.
func operationOf(r *http.Request, wf *workflow, rest []string) (op operation, p *httpio.Problem) {
	allow := "GET, POST"
	switch {
	case len(rest) == 0 && r.Method == http.MethodPost:
		op = start
	case len(rest) == 0:
		op = status
	case len(rest) == 1 && below[rest[0]].route != "":
		op = below[rest[0]]
		allow = op.httpMethod
	case len(rest) == 2 && rest[0] == "signal":
		if u := wf.checkSignal(rest[1]); u != nil {
			return op, httpio.NotFound(u)
		}
		op, allow = operation{httpio.RouteSignalRun, "", http.MethodPost, rest[1], (*HTTP).serveCommand}, http.MethodPost
	default:
		u := httpio.Unknown("operation", strings.Join(rest, "/"), "a run has",
			[]string{"cancel", "fork", "journal", httpio.LiveName, httpio.ProgressName, "retry", "signal/{name}", "timeline"})
		u.Message = "a / within an ID is written %2F, and " + u.Message
		return op, httpio.NotFound(u)
	}
	if r.Method != op.httpMethod &&
		(r.Method != http.MethodHead || (op.route != httpio.RouteGetRun && op.route != httpio.RouteGetTimeline)) {
		return op, httpio.NotAllowed(r.Method, r.URL.Path, allow)
	}
	return op, nil
}
