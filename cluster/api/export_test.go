package api

import (
	"net/http"

	"github.com/ringmaster/ringmaster/cluster/access"
)

// Routes returns the routes of all requests that a server can answer, as in the table of
// package access.
func Routes(s *Server) []string {
	routes := []string{
		access.RouteKnown, access.RouteForward, access.RouteReadyVerbose, access.RouteDebug, routeService,
		access.RouteLinkCall, access.RouteLinkList, access.RouteLinkRead, access.RouteLinkWatch, access.RouteLinkOutcome,
		routeList, routeFind, routeRead, routeDelete, routeWatchKind, routeWatch, routeHistory, routeCall, routeStake, routeFault, routeFaultStake, "POST " + outcomePath + "{kind}/{key}",
	}
	for _, d := range decisions {
		routes = append(routes, "POST "+membersPath+"{name}/"+d.name)
	}
	for path, e := range s.endpoints {
		for _, method := range e.methods {
			if method != http.MethodHead {
				routes = append(routes, method+" "+path)
			}
		}
	}
	return routes
}
