package access

import (
	"slices"

	"github.com/ringmaster/ringmaster/internal/routes"
)

// Rule is a row of the table of required permissions.
type Rule struct {
	// Route is the HTTP method and path, such as "GET /v1/status", or one of the constants
	// below. GET includes HEAD. Parts in braces are variable.
	Route string
	// Needs are the permissions, all of them. For kinds and methods see [Identity.Allows].
	Needs Permission
	// Action is the name of an administrative action in the audit log; empty: not recorded.
	Action string
}

// Routes that are not HTTP requests, or have conditions besides the path.
const (
	// RouteKnown is any request that a node only answers with an error, such as an unknown path.
	RouteKnown = routes.Known
	// RouteForward is a request that another node answers, after checks of its own.
	RouteForward = routes.Forward
	// RouteReadyVerbose is GET /readyz?verbose.
	RouteReadyVerbose = routes.ReadyVerbose

	// The requests on a link of a Go client.
	RouteLinkCall    = routes.LinkCall
	RouteLinkList    = routes.LinkList
	RouteLinkRead    = routes.LinkRead
	RouteLinkWatch   = routes.LinkWatch
	RouteLinkOutcome = routes.LinkOutcome

	// RouteDebug is every path of the debug listener.
	RouteDebug = routes.Debug
)

// rules are the rows of the table in package routes.
var rules = func() (rules []Rule) {
	for _, r := range routes.All() {
		rules = append(rules, Rule{Route: r.Name, Needs: Permission(r.Needs), Action: r.Action})
	}
	return rules
}()

var byRoute = func() map[string]Rule {
	found := make(map[string]Rule, len(rules))
	for _, r := range rules {
		found[r.Route] = r
	}
	return found
}()

// Rules returns the table.
func Rules() []Rule { return slices.Clone(rules) }

// RuleOf returns the rule of a route. A route without a rule needs the role admin, so that a
// forgotten row protects too much rather than too little.
func RuleOf(route string) (r Rule, ok bool) {
	r, ok = byRoute[route]
	if !ok {
		r = Rule{Route: route, Needs: everything}
	}
	return r, ok
}
