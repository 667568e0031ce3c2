package api

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
)

// watchName in place of a key or a method requests events. An actor with this key is
// read as %77atch.
const watchName = "watch"

// actorPath is what follows /v1/actors/ in a path: kind, key and method.
type actorPath struct {
	// raw are the parts as received, names the decoded ones; at most three each.
	raw, names [3]string
	// parts counts all parts of the path.
	parts int
	kind  *kind
}

// parsePath parses what follows /v1/actors/, percent-encoded. For an unknown kind, it returns
// both the path and a problem.
func (s *Server) parsePath(rest string) (*actorPath, *Problem) {
	parts := strings.Split(rest, "/")
	path := &actorPath{parts: len(parts)}
	for i := range min(len(parts), len(path.names)) {
		name, err := url.PathUnescape(parts[i])
		if err != nil {
			return nil, invalid("invalid percent-encoding in the path: %v", err)
		}
		path.raw[i], path.names[i] = parts[i], name
	}
	path.kind = s.methods.kinds[path.names[0]]
	if path.names[0] != "" && path.kind == nil {
		return path, notFound(s.unknownKind(path.names[0]))
	}
	return path, nil
}

// id is the actor of a path, or the error of an invalid key.
func (p *actorPath) id() (actors.ActorID, error) {
	return actors.ActorID{Kind: p.names[0], Key: p.names[1]}, actors.ValidateKey(p.names[1])
}

// serveActors serves all paths below /v1/actors/.
func (s *Server) serveActors(w http.ResponseWriter, r *http.Request, rest string) {
	if kind := kindOf(rest); s.methods.kinds[kind] == nil {
		if node := s.forwardTo(r, kind); node != "" {
			s.guarded(w, r, access.RouteForward, target{}, func(w http.ResponseWriter, r *http.Request) { s.forward(w, r, kind, node) })
			return
		}
	}
	path, p := s.parsePath(rest)
	if p != nil && path != nil {
		s.serveLeftover(w, r, path, p)
		return
	}
	if p != nil {
		s.answerProblem(w, r, p)
		return
	}
	route, serve := s.actorRoute(r, path)
	on := target{kind: path.names[0]}
	switch route {
	case routeCall:
		on.method = path.names[2]
	case routeDelete:
		on.method = deletionName
	}
	s.guarded(w, r, route, on, func(w http.ResponseWriter, r *http.Request) { serve(w, r, path) })
}

// The routes below /v1/actors/, as in the table of package access.
const (
	routeList      = "GET /v1/actors/{kind}"
	routeFind      = "GET /v1/actors/{kind}?where"
	routeRead      = "GET /v1/actors/{kind}/{key}"
	routeDelete    = "DELETE /v1/actors/{kind}/{key}"
	routeWatchKind = "GET /v1/actors/{kind}/watch"
	routeWatch     = "GET /v1/actors/{kind}/{key}/watch"
	routeHistory   = "GET /v1/actors/{kind}/{key}/history"
	routeCall      = "POST /v1/actors/{kind}/{key}/{method}"
)

// serveActor answers a request for an actor or a kind.
type serveActor func(http.ResponseWriter, *http.Request, *actorPath)

// actorRoute returns the route of a request below /v1/actors/, and its handler.
func (s *Server) actorRoute(r *http.Request, path *actorPath) (route string, serve serveActor) {
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	switch {
	case path.kind == nil || path.parts > 3:
		return routeCall, s.serveCall
	case path.parts == 1 || path.parts == 2 && path.raw[1] == "":
		return s.orNotAllowed(r, path, http.MethodGet, reads, listRoute(r), s.serveList)
	case path.parts == 2 && path.raw[1] == watchName && r.Method != http.MethodDelete:
		return s.orNotAllowed(r, path, http.MethodGet, r.Method == http.MethodGet, routeWatchKind, s.serveWatch)
	case path.parts == 2 && r.Method == http.MethodDelete:
		return routeDelete, s.serveDelete
	case path.parts == 2:
		return s.orNotAllowed(r, path, "GET, DELETE", reads, routeRead, s.serveRead)
	case path.raw[2] == watchName && path.kind.methods[watchName] == nil:
		return s.orNotAllowed(r, path, http.MethodGet, r.Method == http.MethodGet, routeWatch, s.serveWatch)
	case path.raw[2] == watchName && r.Method == http.MethodGet:
		return routeWatch, s.serveWatch
	case path.raw[2] == historyName && reads && s.cfg.Turns != nil:
		return routeHistory, s.serveHistory
	}
	return routeCall, s.serveCall
}

// orNotAllowed returns the given route if the HTTP method fits the path, else a handler that
// lists the allowed ones. A POST that names no method of the actor gets the explanation of a
// call.
func (s *Server) orNotAllowed(r *http.Request, path *actorPath, allow string, ok bool, route string, serve serveActor) (string, serveActor) {
	switch {
	case ok:
		return route, serve
	case r.Method == http.MethodPost && path.parts < 3:
		return access.RouteKnown, s.serveCall
	}
	return access.RouteKnown, func(w http.ResponseWriter, r *http.Request, _ *actorPath) {
		notAllowed(r.Method, r.URL.Path, allow).write(w)
	}
}

// noCallPath explains the path of a call.
func (s *Server) noCallPath(path *actorPath) *unknownName {
	u := &unknownName{known: s.methods.names, message: "the path of a call is " + actorsPath + "{kind}/{key}/{method}; a / within the key is written %2F"}
	if path.kind != nil {
		u.known = path.kind.names
		u.message += fmt.Sprintf("; %s has %s", path.names[0], strings.Join(path.kind.names, ", "))
	}
	return u
}

// staleMax is the highest accepted max-lag: more is a mistake.
const staleMax = 24 * time.Hour

// parseRead reads the header Read: "linearizable", or
// "stale; max-lag=500ms; min-index=17" where min-index is optional.
func parseRead(r *http.Request) (directory.Freshness, *Problem) {
	var read directory.Freshness
	text := r.Header.Get(HeaderRead)
	sort, rest, _ := strings.Cut(text, ";")
	switch sort = strings.TrimSpace(sort); {
	case text == "" || sort == "linearizable" && rest == "":
		return read, nil
	case sort != "stale":
		return read, invalid("%s: %.60q is neither \"linearizable\" nor \"stale; max-lag=500ms\"", HeaderRead, text)
	}
	for part := range strings.SplitSeq(rest, ";") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		var err error
		switch name {
		case "max-lag":
			var lag time.Duration
			if lag, err = ParseDuration(value); err == nil && (lag <= 0 || lag > staleMax) {
				err = fmt.Errorf("it is not between 1ms and %v", staleMax)
			}
			read.MaxLagMillis = uint32(max(lag.Milliseconds(), 1))
		case "min-index":
			read.MinIndex, err = strconv.ParseUint(value, 10, 64)
		case "":
		default:
			err = fmt.Errorf("there is no %.40q; there are max-lag and min-index", name)
		}
		if err != nil {
			return read, invalid("%s: %.60q: %v", HeaderRead, text, err)
		}
	}
	if read.MaxLagMillis == 0 {
		return read, invalid("%s: max-lag is missing; write \"stale; max-lag=500ms\"", HeaderRead)
	}
	return read, nil
}

func lagText(millis uint32) string { return strconv.FormatUint(uint64(millis), 10) + "ms" }

// parseQuery reads the parameters of a URL. It accepts only the given names, each once.
func parseQuery(r *http.Request, names ...string) (url.Values, *Problem) {
	values, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, invalid("invalid encoding of the URL parameters: %v", err)
	}
	for name, given := range values {
		switch {
		case !slices.Contains(names, name):
			text := fmt.Sprintf("there is no parameter %.40q; there is %s", name, strings.Join(names, ", "))
			if near := actors.Nearest(name, names); near != "" {
				text += fmt.Sprintf(". Did you mean %q?", near)
			}
			return nil, invalid("%s", text)
		case len(given) > 1:
			return nil, invalid("the parameter %s is given %d times; give it once", name, len(given))
		}
	}
	return values, nil
}
