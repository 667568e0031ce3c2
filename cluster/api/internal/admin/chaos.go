package admin

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/messages"
)

// NodeFaults injects faults into any node of a cluster whose nodes allow it. Errors are
// *actors.Error.
type NodeFaults interface {
	// Faults returns the members with their faults.
	Faults(ctx context.Context) []apitypes.NodeFault
	// Inject injects a fault, such as FaultStop, for a limited time, or ends it with FaultHeal.
	// A delay is for FaultSlow. authorization is the header of the request, for other nodes.
	Inject(ctx context.Context, member, fault string, duration, delay time.Duration, authorization string) error
}

var nodeFaults = []string{apitypes.FaultStop, apitypes.FaultPause, apitypes.FaultIsolate, apitypes.FaultSlow, apitypes.FaultHeal}

// Faults end by themselves, so that a forgotten one does not cripple a test cluster.
const (
	faultForDefault, faultForMax     = time.Minute, time.Hour
	faultDelayDefault, faultDelayMax = 100 * time.Millisecond, time.Minute
)

// Chaos injects faults into nodes that allow it.
type Chaos struct {
	// Local serves /v1/chaos, and NodeFaults the paths below it. If a handler is nil, its requests are forbidden.
	Local      http.Handler
	NodeFaults NodeFaults
	// Table returns this node's view of the ring's table.
	Table  func() *messages.Table
	Status *Status
	Names  *httpio.Names
}

// Endpoints returns the fixed paths of fault injection.
func (c *Chaos) Endpoints() httpio.Endpoints {
	local := c.Local
	if local == nil {
		local = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { noChaos().Write(w) })
	}
	return httpio.Endpoints{
		"/v1/chaos":           {Methods: []string{http.MethodGet, http.MethodPost, http.MethodDelete}, Handler: local},
		httpio.ChaosNodesPath: httpio.Get(httpio.JSON(c.serveNodeFaults)),
	}
}

func noChaos() *httpio.Problem {
	return httpio.NewProblem(http.StatusForbidden, apitypes.CodeForbidden,
		"fault injection is disabled on this node; enable it with --allow-chaos on test clusters only")
}

// serveNodeFaults answers GET /v1/chaos/nodes.
func (c *Chaos) serveNodeFaults(r *http.Request) (any, *httpio.Problem) {
	if c.NodeFaults == nil {
		return nil, noChaos()
	}
	return apitypes.NodeFaultsView{Nodes: c.NodeFaults.Faults(r.Context())}, nil
}

// Match returns the route of a request; rest is its percent-encoded path after /v1/chaos/nodes/.
func (c *Chaos) Match(r *http.Request, rest string) httpio.Match {
	given, fault, _ := strings.Cut(rest, "/")
	name, err := url.PathUnescape(given)
	route := httpio.RouteFault
	switch {
	case err != nil:
		return httpio.MatchRejected(httpio.Invalid("invalid percent-encoding in the path: %v", err))
	case !slices.Contains(nodeFaults, fault):
		return httpio.MatchRejected(
			httpio.NotFound(httpio.Unknown("fault", fault, "POST "+httpio.ChaosNodesPath+"/{name}/ takes", nodeFaults)),
		)
	case r.Method == http.MethodGet:
		route = httpio.RouteFaultPreview
	case r.Method != http.MethodPost:
		return httpio.MatchRejected(httpio.NotAllowed(r.Method, r.URL.Path, "GET, POST"))
	}
	on := httpio.Target{Name: name + " (" + fault + ")"}
	return httpio.MatchTo(route, on, httpio.JSON(func(r *http.Request) (any, *httpio.Problem) {
		return c.inject(r, name, fault)
	}))
}

// inject injects a fault, or describes it for a GET request.
func (c *Chaos) inject(r *http.Request, name, fault string) (any, *httpio.Problem) {
	if c.NodeFaults == nil {
		return nil, noChaos()
	}
	values, p := httpio.ParseQuery(r, "for", "delay")
	if p != nil {
		return nil, p
	}
	duration, p := httpio.DurationParameter(values, "for", faultForDefault, faultForMax)
	if p != nil {
		return nil, p
	}
	delay, p := httpio.DurationParameter(values, "delay", faultDelayDefault, faultDelayMax)
	if p != nil {
		return nil, p
	}
	member, p := memberOf(c.Table(), name)
	if p != nil {
		return nil, p
	}
	name = member.GetName()
	consequences := describeFault(outlookOf(r.Context(), c.Status, c.Table(), member), fault, duration, delay)
	parameters := "for=" + shortDuration(duration)
	if values.Has("delay") {
		parameters += "&delay=" + shortDuration(delay)
	}
	command := fmt.Sprintf("curl -X POST '%s%s/%s/%s?%s'", ownURL(r), httpio.ChaosNodesPath, url.PathEscape(name), fault, parameters)
	if r.Method == http.MethodGet {
		return apitypes.StakeView{Stake: consequences, Command: command}, nil
	}
	if err := c.NodeFaults.Inject(r.Context(), name, fault, duration, delay, r.Header.Get("Authorization")); err != nil {
		return nil, httpio.ProblemOf(err, c.Names)
	}
	return apitypes.InjectView{Node: c.Names.Self(), Member: name, Fault: fault, Message: consequences, Command: command}, nil
}

// ownURL is the URL at which the client reached the API, including a prefix that
// [http.StripPrefix] has removed.
func ownURL(r *http.Request) string {
	own := url.URL{Scheme: "http", Host: r.Host}
	if r.TLS != nil {
		own.Scheme = "https"
	}
	if sent, err := url.ParseRequestURI(r.RequestURI); err == nil {
		if prefix, ok := strings.CutSuffix(sent.Path, r.URL.Path); ok {
			own.Path = prefix
		}
	}
	return own.String()
}

func describeFault(o *outlook, fault string, duration, delay time.Duration) string {
	name := o.member.GetName()
	takeover := "Other nodes take over its masterships; until then, calls to their actors wait."
	if lost := o.withoutMajority(); lost > 0 {
		takeover = fmt.Sprintf("That leaves %s without a majority of replicas, so calls to their actors fail until nodes return.",
			english.Count(lost, "partition"))
	}
	switch fault {
	case apitypes.FaultStop:
		return fmt.Sprintf("%s stops at once, as after kill -9. %s", name, takeover)
	case apitypes.FaultPause:
		return fmt.Sprintf("%s freezes for %s. %s", name, shortDuration(duration), takeover)
	case apitypes.FaultIsolate:
		if len(o.table.GetMembers()) == 1 {
			return name + " is the only node, so an isolation has no effect."
		}
		return fmt.Sprintf("%s and the other nodes cannot reach each other for %s. %s Calls through %s fail.",
			name, shortDuration(duration), takeover, name)
	case apitypes.FaultSlow:
		return fmt.Sprintf("%s delays all messages to other nodes by %s, for %s. Calls to actors on it get slower.",
			name, shortDuration(delay), shortDuration(duration))
	}
	return "All injected faults of " + name + " end. A stopped node starts again only in a dev cluster; otherwise, start it yourself."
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
