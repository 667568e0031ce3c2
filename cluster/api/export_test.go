package api

import (
	"net/http"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/routing"
	"github.com/ringmaster/ringmaster/internal/routes"
)

// Routes returns the routes of all requests that a server can answer, except those that change the
// state of a member.
func Routes(s *Server) []string {
	names := []string{
		access.RouteKnown, access.RouteForward, access.RouteReadyVerbose, access.RouteDebug,
		access.RouteLinkCall, access.RouteLinkList, access.RouteLinkRead, access.RouteLinkWatch, access.RouteLinkOutcome,
		routing.List, routing.Find, routing.ListStates, routing.Read, routing.Delete, routing.WatchKind, routing.Watch, routing.History, routing.Call,
		routing.Live, routing.Outcome, routing.Service, routing.DecisionPreview, routing.Fault, routing.FaultPreview,
		routing.ListRuns, routing.StartRun, routing.GetRun, routing.GetTimeline, routing.FollowRun, routing.SignalRun, routing.CancelRun,
		routing.RetryRun, routes.InspectRun, routes.OperatorCancelRun, routes.OperatorRetryRun,
	}
	for path, e := range s.router.endpoints {
		for _, method := range e.Methods {
			if method != http.MethodHead {
				names = append(names, method+" "+path)
			}
		}
	}
	return names
}
