package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// NodeFaults injects faults into any node of a cluster whose nodes allow it. Errors are
// *actors.Error.
type NodeFaults interface {
	// Faults returns the members with their faults.
	Faults(ctx context.Context) []NodeFault
	// Inject injects one of the faults below for a limited time, or ends it with FaultHeal.
	// A delay is for FaultSlow. authorization is the header of the request, for other nodes.
	Inject(ctx context.Context, member, fault string, duration, delay time.Duration, authorization string) error
}

// The faults of a node.
const (
	// FaultStop kills the node, as kill -9 does.
	FaultStop = "stop"
	// FaultPause freezes its engine.
	FaultPause = "pause"
	// FaultIsolate drops all messages between it and other nodes.
	FaultIsolate = "isolate"
	// FaultSlow delays all messages that it sends to other nodes.
	FaultSlow = "slow"
	// FaultHeal ends all faults. It restarts a stopped node of 'ringmaster dev'.
	FaultHeal = "heal"
)

var nodeFaults = []string{FaultStop, FaultPause, FaultIsolate, FaultSlow, FaultHeal}

// NodeFault is the fault of a member; Fault is empty if it has none.
type NodeFault struct {
	Node  string `json:"node"`
	Fault string `json:"fault"`
}

// NodeFaultsView is the response of GET /v1/chaos/nodes.
type NodeFaultsView struct {
	Nodes []NodeFault `json:"nodes"`
}

// InjectView is the response of POST /v1/chaos/nodes/{name}/{fault}.
type InjectView struct {
	Node    string `json:"node"`
	Member  string `json:"member"`
	Fault   string `json:"fault"`
	Message string `json:"message"`
	// Command does the same on the command line.
	Command string `json:"command"`
}

const (
	chaosNodesPath  = "/v1/chaos/nodes"
	routeFault      = "POST " + chaosNodesPath + "/{name}/{fault}"
	routeFaultStake = "GET " + chaosNodesPath + "/{name}/{fault}"

	faultForDefault, faultForMax     = time.Minute, time.Hour
	faultDelayDefault, faultDelayMax = 100 * time.Millisecond, time.Minute
)

// chaos serves /v1/chaos, or refuses if fault injection is not allowed.
func (s *Server) chaos() http.Handler {
	if s.cfg.Chaos != nil {
		return s.cfg.Chaos
	}
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { noChaos().write(w) })
}

func noChaos() *Problem {
	return &Problem{
		Code: CodeForbidden, status: http.StatusForbidden,
		Message: "fault injection is disabled on this node; enable it with --allow-chaos on test clusters only",
	}
}

// serveNodeFaults answers GET /v1/chaos/nodes.
func (s *Server) serveNodeFaults(w http.ResponseWriter, r *http.Request) {
	if s.cfg.NodeFaults == nil {
		noChaos().write(w)
		return
	}
	writeJSON(w, http.StatusOK, NodeFaultsView{Nodes: s.cfg.NodeFaults.Faults(r.Context())})
}

// serveNodeFault serves all paths below /v1/chaos/nodes/; rest is percent-encoded.
func (s *Server) serveNodeFault(w http.ResponseWriter, r *http.Request, rest string) {
	given, fault, _ := strings.Cut(rest, "/")
	name, err := url.PathUnescape(given)
	var p *Problem
	switch {
	case err != nil:
		p = invalid("invalid percent-encoding in the path: %v", err)
	case !slices.Contains(nodeFaults, fault):
		p = notFound(unknown("fault", fault, "POST "+chaosNodesPath+"/{name}/ takes", nodeFaults))
	case r.Method != http.MethodPost && r.Method != http.MethodGet:
		p = notAllowed(r.Method, r.URL.Path, "GET, POST")
	}
	if p != nil {
		s.answerProblem(w, r, p)
		return
	}
	route := routeFault
	if r.Method == http.MethodGet {
		route = routeFaultStake
	}
	s.guarded(w, r, route, target{name: name + " (" + fault + ")"}, func(w http.ResponseWriter, r *http.Request) {
		view, p := s.inject(r, name, fault)
		if p != nil {
			p.write(w)
			return
		}
		writeJSON(w, http.StatusOK, view)
	})
}

// inject injects a fault, or describes it for a GET request.
func (s *Server) inject(r *http.Request, name, fault string) (any, *Problem) {
	if s.cfg.NodeFaults == nil {
		return nil, noChaos()
	}
	values, p := parseQuery(r, "for", "delay")
	if p != nil {
		return nil, p
	}
	duration, p := durationParameter(values, "for", faultForDefault, faultForMax)
	if p != nil {
		return nil, p
	}
	delay, p := durationParameter(values, "delay", faultDelayDefault, faultDelayMax)
	if p != nil {
		return nil, p
	}
	member, p := memberOf(s.engine.Table(), name)
	if p != nil {
		return nil, p
	}
	name = member.GetName()
	stake := faultText(name, fault, duration, delay)
	parameters := "for=" + shortDuration(duration)
	if values.Has("delay") {
		parameters += "&delay=" + shortDuration(delay)
	}
	command := fmt.Sprintf("curl -X POST '%s%s/%s/%s?%s'", s.ownURL(r), chaosNodesPath, url.PathEscape(name), fault, parameters)
	if r.Method == http.MethodGet {
		return StakeView{Stake: stake, Command: command}, nil
	}
	if err := s.cfg.NodeFaults.Inject(r.Context(), name, fault, duration, delay, r.Header.Get("Authorization")); err != nil {
		return nil, s.problemOf(asError(err), nil)
	}
	return InjectView{Node: s.self(), Member: name, Fault: fault, Message: stake, Command: command}, nil
}

// ownURL is the address at which the client reached this node.
func (s *Server) ownURL(r *http.Request) string {
	if r.TLS != nil {
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

func faultText(name, fault string, duration, delay time.Duration) string {
	switch fault {
	case FaultStop:
		return fmt.Sprintf("%s stops at once, as after kill -9. Other nodes take over its masterships; until then, calls to their actors wait.", name)
	case FaultPause:
		return fmt.Sprintf("%s freezes for %s. Other nodes take over its masterships; until then, calls to their actors wait.", name, shortDuration(duration))
	case FaultIsolate:
		return fmt.Sprintf("%s and the other nodes cannot reach each other for %s. The others take over its masterships. Calls through %s fail.", name, shortDuration(duration), name)
	case FaultSlow:
		return fmt.Sprintf("%s sends everything to other nodes %s later, for %s. Calls to actors on it get slower.", name, shortDuration(delay), shortDuration(duration))
	}
	return fmt.Sprintf("All injected faults of %s end. If it was stopped, it starts again.", name)
}

func durationParameter(values url.Values, name string, otherwise, most time.Duration) (time.Duration, *Problem) {
	text := values.Get(name)
	if text == "" {
		return otherwise, nil
	}
	d, err := ParseDuration(text)
	if err != nil || d <= 0 || d > most {
		return 0, invalid("%s=%.20q is not a duration of at most %v, such as 10s", name, text, most)
	}
	return d, nil
}

// shortDuration writes 1m instead of 1m0s.
func shortDuration(d time.Duration) string {
	text := d.String()
	for _, zero := range []string{"m0s", "h0m"} {
		if strings.HasSuffix(text, zero) {
			text = text[:len(text)-2]
		}
	}
	return text
}
