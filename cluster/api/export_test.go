package api

import (
	"net/http"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/routes"
)

// Routes returns the routes of all requests that a server can answer, except those that change the
// state of a member.
func Routes(s *Server) []string {
	names := []string{
		access.RouteKnown, access.RouteForward, routes.Relay, access.RouteReadyVerbose, access.RouteDebug,
		access.RouteLinkCall, access.RouteLinkList, access.RouteLinkRead, access.RouteLinkWatch, access.RouteLinkOutcome,
		httpio.RouteList, httpio.RouteFind, httpio.RouteListStates, httpio.RouteRead, httpio.RouteDelete,
		httpio.RouteEntries, httpio.RouteWatchKind, httpio.RouteWatch, httpio.RouteHistory, httpio.RouteCall,
		httpio.RouteLive, httpio.RouteOutcome, httpio.RouteService,
		httpio.RouteDecisionPreview, httpio.RouteFault, httpio.RouteFaultPreview,
		httpio.RouteListRuns, httpio.RouteStartRun, httpio.RouteGetRun, httpio.RouteGetTimeline,
		httpio.RouteFollowRun, httpio.RouteFollowProgress, httpio.RouteSignalRun, httpio.RouteCancelRun,
		httpio.RouteRetryRun, routes.InspectRun, routes.OperatorCancelRun, routes.OperatorRetryRun,
		httpio.RouteForkRun, httpio.RouteGetJournal, routes.OperatorForkRun,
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
