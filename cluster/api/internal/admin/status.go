package admin

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Node is a node's own view of itself and its cluster; see api.Engine.
type Node interface {
	Route() *messages.Route
	Table() *messages.Table
	Status(ctx context.Context) (*apitypes.Status, error)
	Kinds() []*actors.Behavior
}

// servingProbe selects the probe for load balancers, as a parameter of /readyz or as a service in gRPC's health checks. Earlier
// releases ignore the parameter, so one chart works with all of them.
const servingProbe = "serving"

// Status serves the probes and the node's view of the cluster.
type Status struct {
	Engine  Node
	Access  *Access
	Callers auth.Callers
	// SeesDetails reports whether the client of a probe may learn why it failed.
	SeesDetails func(*http.Request) bool
	// Timeout limits the wait for the engine.
	Timeout time.Duration
}

// Endpoints returns the paths of probes and views.
func (s *Status) Endpoints() httpio.Endpoints {
	return httpio.Endpoints{
		"/healthz":       httpio.Get(s.serveHealth),
		httpio.ReadyPath: httpio.Get(s.serveReady),
		"/v1/status":     httpio.Get(httpio.JSON(s.serveStatus)),
		"/v1/members":    httpio.Get(httpio.JSON(s.serveMembers)),
		"/v1/ring":       httpio.Get(httpio.JSON(s.serveRing)),
	}
}

// read reads the status of the engine and adds whether the node is ready.
func (s *Status) read(ctx context.Context) (*apitypes.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	status, err := s.Engine.Status(ctx)
	if err != nil {
		return nil, fmt.Errorf("the engine of this node does not answer: %w; its log may say why", err)
	}
	if status.Members == nil {
		status.Members = []apitypes.MemberStatus{}
	}
	if status.Partitions == nil {
		status.Partitions = []apitypes.PartitionStatus{}
	}
	status.Kinds = []string{}
	for _, b := range s.Engine.Kinds() {
		status.Kinds = append(status.Kinds, b.Kind())
	}
	slices.Sort(status.Kinds)
	status.Access = s.Access.mode()
	status.AccessProblem = s.Access.problem()
	status.Reasons = status.Unready()
	status.Ready = len(status.Reasons) == 0
	if status.Reasons == nil {
		status.Reasons = []string{}
	}
	return status, nil
}

func (s *Status) serveStatus(r *http.Request) (any, *httpio.Problem) {
	status, err := s.read(r.Context())
	if err != nil {
		return nil, httpio.NotReady(err.Error())
	}
	redactStatus(s.Callers.Of(r.Context()), status)
	return status, nil
}

func (s *Status) serveMembers(r *http.Request) (any, *httpio.Problem) {
	status, err := s.read(r.Context())
	if err != nil {
		return nil, httpio.NotReady(err.Error())
	}
	return apitypes.MembersView{Node: status.Name, Members: status.Members}, nil
}

func (s *Status) serveRing(_ *http.Request) (any, *httpio.Problem) {
	table := s.Engine.Table()
	if table == nil || table.GetEpoch() == 0 {
		return nil, httpio.NotReady("this node has no ring table yet; see GET /readyz")
	}
	return apitypes.RingOf(table, s.Engine.Route()), nil
}

// serveHealth reports whether the engine of this process runs. It never depends on other
// nodes: a failing liveness probe restarts the process, and must not restart a whole
// cluster.
func (s *Status) serveHealth(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), s.Timeout)
	defer cancel()
	status, err := s.Engine.Status(ctx)
	if err == nil && status.Failure != "" {
		s.refuseProbe(w, r, "the engine stopped", status.Failure)
		return
	}
	if err == nil {
		setGossipPort(w.Header(), status.Members)
	}
	httpio.WriteBody(w, http.StatusOK, "text/plain; charset=utf-8", []byte("ok\n"))
}

func setGossipPort(h http.Header, members []apitypes.MemberStatus) {
	for i := range members {
		if _, port, err := net.SplitHostPort(members[i].GossipAddress); err == nil && members[i].Self {
			h.Set(apitypes.HeaderGossipPort, port)
		}
	}
}

// refuseProbe answers a failed probe. Anonymous clients may probe, but don't get the reasons.
func (s *Status) refuseProbe(w http.ResponseWriter, r *http.Request, message, reasons string) {
	if s.SeesDetails(r) {
		message += ": " + reasons
	}
	httpio.NotReady(message).Write(w)
}

// serveReady answers 200 if this node is ready or, with ?serving, if it should get calls. With ?verbose it lists its checks,
// one per line.
func (s *Status) serveReady(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	serving, invalid := httpio.BoolParameter(query, servingProbe, false)
	verbose, p := httpio.BoolParameter(query, "verbose", false)
	if p := cmp.Or(invalid, p); p != nil {
		p.Write(w)
		return
	}
	status, err := s.read(r.Context())
	var reasons []string
	if err != nil {
		reasons = []string{err.Error()}
	} else if !status.Serving || !serving {
		reasons = status.Reasons
	}
	if verbose {
		serveChecks(w, status, reasons)
		return
	}
	if len(reasons) > 0 {
		s.refuseProbe(w, r, "not ready", strings.Join(reasons, "; "))
		return
	}
	httpio.WriteBody(w, http.StatusOK, "text/plain; charset=utf-8", []byte("ok\n"))
}

func serveChecks(w http.ResponseWriter, status *apitypes.Status, reasons []string) {
	var text bytes.Buffer
	check := func(name string, ok bool) {
		sign, word := "-", "failed"
		if ok {
			sign, word = "+", "ok"
		}
		fmt.Fprintf(&text, "[%s]%s %s\n", sign, name, word)
	}
	check("engine", status != nil && status.Failure == "")
	if status != nil {
		check("cluster", status.ClusterID != "")
		check("table", status.Epoch > 0)
		check("not draining", !status.Draining)
		ready := true
		for _, p := range status.Partitions {
			ready = ready && (p.Role == apitypes.RoleNone || (p.Master != "" && p.Role != apitypes.RoleStopped))
		}
		check("masters", ready && status.Epoch > 0)
		check("replicas", status.Lacks == "" && status.Epoch > 0)
	}
	for _, reason := range reasons {
		fmt.Fprintf(&text, "not ready: %s\n", reason)
	}
	if status != nil && status.Cluster != nil {
		fmt.Fprintf(&text, "cluster: %s, failure tolerance: %s\n", status.Cluster.Word, status.Cluster.FailureTolerance)
	}
	if status != nil {
		for _, s := range status.OpenStates {
			if s.Kind == apitypes.OpenPaused {
				fmt.Fprintf(&text, "%s; run '%s'\n", s.Text, s.EndedBy[0])
			}
		}
	}
	code := http.StatusOK
	if len(reasons) > 0 {
		code = http.StatusServiceUnavailable
	}
	httpio.WriteBody(w, code, "text/plain; charset=utf-8", text.Bytes())
}
