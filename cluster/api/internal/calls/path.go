package calls

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/routes"
)

// actorPath is what follows /v1/actors/ in a path: kind, key and method.
type actorPath struct {
	// raw are the parts as received, names the decoded ones; at most four each.
	raw, names [4]string
	// parts counts all parts of the path.
	parts int
	kind  *dispatch.Kind
}

// parsePath parses what follows /v1/actors/, percent-encoded. For an unknown kind, it returns
// both the path and a problem.
func parsePath(kinds *dispatch.Kinds, rest string) (*actorPath, *httpio.Problem) {
	parts := strings.Split(rest, "/")
	path := &actorPath{parts: len(parts)}
	for i := range min(len(parts), len(path.names)) {
		name, err := url.PathUnescape(parts[i])
		if err != nil {
			return nil, httpio.Invalid("invalid percent-encoding in the path: %v", err)
		}
		path.raw[i], path.names[i] = parts[i], name
	}
	path.kind = kinds.Get(path.names[0])
	if path.names[0] != "" && path.kind == nil {
		return path, httpio.NotFound(kinds.Unknown(path.names[0]))
	}
	return path, nil
}

// id is the actor of a path, or the error of an invalid key.
func (p *actorPath) id() (actors.ActorID, error) {
	return actors.ActorID{Kind: p.names[0], Key: p.names[1]}, actors.ValidateKey(p.names[1])
}

// target returns what a request with this path and a route concerns.
func (p *actorPath) target(route string) httpio.Target {
	on := httpio.Target{Kind: p.names[0], Key: p.names[1]}
	switch route {
	case httpio.RouteWatchKind:
		on.Key = ""
	case httpio.RouteCall, httpio.RouteLive:
		on.Method = p.names[2]
	case httpio.RouteDelete:
		on.Method = dispatch.DeletionName
	case httpio.RouteList, httpio.RouteListStates:
		on.Method = routes.Listing
	}
	return on
}

// noCallPath explains the path of a call.
func noCallPath(kinds *dispatch.Kinds, path *actorPath) *httpio.UnknownName {
	u := &httpio.UnknownName{
		Known:   kinds.Names(),
		Message: "the path of a call is " + httpio.ActorsPath + "{kind}/{key}/{method}; a / within the key is written %2F",
	}
	if path.kind != nil {
		u.Known = path.kind.Callable
		u.Message += fmt.Sprintf("; %s has %s", path.names[0], strings.Join(path.kind.Callable, ", "))
	}
	return u
}
