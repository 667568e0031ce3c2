package api

import (
	"net/http"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/routing"
)

// Routes returns the routes of all requests that a server can answer, except those that change the
// state of a member.
func Routes(s *Server) []string {
	names := []string{
		access.RouteKnown, access.RouteForward, access.RouteReadyVerbose, access.RouteDebug,
		access.RouteLinkCall, access.RouteLinkList, access.RouteLinkRead, access.RouteLinkWatch, access.RouteLinkOutcome,
		routing.List, routing.Find, routing.Read, routing.Delete, routing.WatchKind, routing.Watch, routing.History, routing.Call,
		routing.Live, routing.Outcome, routing.Service, routing.DecisionPreview, routing.Fault, routing.FaultPreview,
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
