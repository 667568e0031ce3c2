package api

import (
	"context"
	"net/http"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// leftoverName is the kind label of deletes of actors whose kind no node serves; no kind can
// have this name.
const leftoverName = "(removed kind)"

// serveLeftover lists, reads or deletes actors of a kind that no node serves. If there are no
// such actors, and for all other requests, it answers with the problem unknown.
func (s *Server) serveLeftover(w http.ResponseWriter, r *http.Request, path *actorPath, unknown *Problem) {
	name := path.names[0]
	path.kind = &kind{}
	route, serve := s.actorRoute(r, path)
	if actors.ValidateKind(name) != nil || actors.ReservedKind(name) || route != routeList && route != routeRead && route != routeDelete {
		s.answerProblem(w, r, unknown)
		return
	}
	on := target{kind: name}
	if route == routeDelete {
		on.method = deletionName
	}
	s.guarded(w, r, route, on, func(w http.ResponseWriter, r *http.Request) {
		if !s.stored(r.Context(), path, route == routeList) {
			unknown.write(w)
			return
		}
		if route == routeDelete {
			path.kind.deletion = s.metrics.method(&actors.Method{Kind: leftoverName, Name: deletionName})
		}
		serve(w, r, path)
	})
}

// stored reports whether the actor of a path is known to exist, or any actor of its kind.
func (s *Server) stored(ctx context.Context, path *actorPath, anyKey bool) bool {
	timeout := s.cfg.Limits.CallTimeout
	if anyKey {
		ask := &messages.ListActors{Kind: path.names[0], Limit: 1}
		list, err := s.readerWithout(ring.Lost(s.engine.Table())).List(ctx, ask, directory.Freshness{}, timeout)
		return err == nil && len(list.Actors) > 0
	}
	id, err := path.id()
	if err == nil {
		_, _, err = s.directory.Actor(ctx, id, directory.Freshness{}, timeout)
	}
	return err == nil
}
