package calls

import (
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// Placement knows where partitions are; see api.Engine.
type Placement interface {
	Route() *messages.Route
	Table() *messages.Table
}

// Actors serves the paths below /v1/actors/.
type Actors struct {
	Kinds       *dispatch.Kinds
	Dispatcher  *dispatch.Dispatcher
	Reader      *directory.Reader
	Watches     *streams.Watches
	Names       *httpio.Names
	Parser      Parser
	Callers     auth.Callers
	Lists       *Lists
	Forwarder   *Forwarder
	Subscribers *Subscribers
	Pusher      *streams.Pusher
	// History is nil if the node cannot read its logs.
	History *History
	// BodyBytes limits the body of a call.
	BodyBytes int
	// WaitTimeoutMax is the longest timeout of a wait.
	WaitTimeoutMax time.Duration
}

// Match returns the route of a request; rest is its percent-encoded path after /v1/actors/.
func (a *Actors) Match(r *http.Request, rest string) httpio.Match {
	if match, ok := a.Forwarder.Match(r, rest); ok {
		return match
	}
	path, p := parsePath(a.Kinds, rest)
	if p != nil && path != nil {
		return a.matchLeftover(r, path, p)
	}
	if p != nil {
		return httpio.MatchRejected(p)
	}
	route, serve := a.route(r, path)
	return httpio.MatchTo(route, path.target(route), func(w http.ResponseWriter, r *http.Request) { serve(a, w, r, path) })
}

// matchLeftover lists, reads or deletes actors of a kind that no node serves. If there are no such
// actors, and for all other requests, the answer is the problem unknown.
func (a *Actors) matchLeftover(r *http.Request, path *actorPath, unknown *httpio.Problem) httpio.Match {
	name := path.names[0]
	path.kind = &dispatch.Kind{}
	route, serve := a.route(r, path)
	if actors.ValidateKind(name) != nil || actors.ReservedKind(name) ||
		(route != httpio.RouteList && route != httpio.RouteRead && route != httpio.RouteEntries && route != httpio.RouteDelete) {
		return httpio.MatchRejected(unknown)
	}
	return httpio.MatchTo(route, path.target(route), func(w http.ResponseWriter, r *http.Request) {
		if !a.Lists.stored(r.Context(), path, route == httpio.RouteList) {
			unknown.Write(w)
			return
		}
		if route == httpio.RouteDelete {
			path.kind.Deletion = a.Kinds.LeftoverDeletion()
		}
		serve(a, w, r, path)
	})
}

// serveActor answers a request for an actor or a kind. It is a method expression, because a
// method value would cost an allocation for each call.
type serveActor func(*Actors, http.ResponseWriter, *http.Request, *actorPath)

// route returns the route of a request below /v1/actors/, and its handler.
func (a *Actors) route(r *http.Request, path *actorPath) (route string, serve serveActor) {
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	switch {
	case path.kind != nil && path.parts == 4 && path.raw[3] == httpio.LiveName:
		return orNotAllowed(r, path, http.MethodGet, r.Method == http.MethodGet, httpio.RouteLive, (*Actors).serveLive)
	case path.kind == nil || path.parts > 3:
		return httpio.RouteCall, (*Actors).serveCall
	case path.parts == 1 || (path.parts == 2 && path.raw[1] == ""):
		return orNotAllowed(r, path, http.MethodGet, reads, listRoute(r), (*Actors).serveList)
	case path.parts == 2 && path.raw[1] == httpio.WatchName && r.Method != http.MethodDelete:
		return orNotAllowed(r, path, http.MethodGet, r.Method == http.MethodGet, httpio.RouteWatchKind, (*Actors).serveWatch)
	case path.parts == 2 && r.Method == http.MethodDelete:
		return httpio.RouteDelete, (*Actors).serveDelete
	case path.parts == 2 && reads && r.URL.Query().Has("bucket"):
		return httpio.RouteEntries, (*Actors).serveEntries
	case path.parts == 2:
		return orNotAllowed(r, path, "GET, DELETE", reads, httpio.RouteRead, (*Actors).serveRead)
	case path.raw[2] == httpio.WatchName && path.kind.Methods[httpio.WatchName] == nil:
		return orNotAllowed(r, path, http.MethodGet, r.Method == http.MethodGet, httpio.RouteWatch, (*Actors).serveWatch)
	case path.raw[2] == httpio.WatchName && r.Method == http.MethodGet:
		return httpio.RouteWatch, (*Actors).serveWatch
	case path.raw[2] == historyName && reads && a.History != nil:
		return httpio.RouteHistory, (*Actors).serveHistory
	}
	return httpio.RouteCall, (*Actors).serveCall
}

// orNotAllowed returns the given route if the HTTP method fits the path, else a handler that
// lists the allowed ones. A POST that names no method of the actor gets the explanation of a
// call.
func orNotAllowed(
	r *http.Request, path *actorPath, allow string, ok bool, route string, serve serveActor,
) (string, serveActor) {
	switch {
	case ok:
		return route, serve
	case r.Method == http.MethodPost && path.parts < 3:
		return access.RouteKnown, (*Actors).serveCall
	}
	return access.RouteKnown, func(_ *Actors, w http.ResponseWriter, r *http.Request, _ *actorPath) {
		httpio.NotAllowed(r.Method, r.URL.Path, allow).Write(w)
	}
}

func (a *Actors) serveList(w http.ResponseWriter, r *http.Request, path *actorPath) {
	a.Lists.serve(w, r, path)
}

func (a *Actors) serveHistory(w http.ResponseWriter, r *http.Request, path *actorPath) {
	a.History.serve(w, r, path)
}
