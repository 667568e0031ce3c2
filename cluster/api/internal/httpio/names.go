package httpio

import (
	"cmp"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/messages"
)

// Names resolves node IDs to the names that responses show. It is safe for concurrent use.
type Names struct {
	route  func() *messages.Route
	cached atomic.Pointer[routeNames]
}

// routeNames holds the names of the members of one route.
type routeNames struct {
	route  *messages.Route
	byNode map[string]string
}

// NewNames returns the names of a route's members. route must return the same pointer while
// nothing changes.
func NewNames(route func() *messages.Route) *Names { return &Names{route: route} }

// Self returns the name of this node.
func (n *Names) Self() string { return n.Of(n.route().GetNodeId()) }

// Of returns a node's name, or its ID if the name is unknown.
func (n *Names) Of(nodeID string) string {
	route := n.route()
	names := n.cached.Load()
	if names == nil || names.route != route {
		names = &routeNames{route: route, byNode: make(map[string]string, len(route.GetMembers()))}
		for _, m := range route.GetMembers() {
			names.byNode[m.GetNodeId()] = m.GetName()
		}
		n.cached.Store(names)
	}
	return cmp.Or(names.byNode[nodeID], nodeID)
}
