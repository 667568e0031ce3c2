package api

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// Unready returns the reasons why the node cannot serve; none if it can.
func (s *Status) Unready() []string {
	var reasons []string
	add := func(format string, args ...any) { reasons = append(reasons, fmt.Sprintf(format, args...)) }
	switch {
	case s.Failure != "":
		add("the engine stopped: %s", s.Failure)
	case s.ClusterID == "":
		why := "check --expect and --join"
		if s.Waiting != "" {
			why = "waiting for " + s.Waiting
		}
		add("not in a cluster yet: %s", why)
	case s.Epoch == 0:
		add("waiting for the ring table: a majority of the system partition's replicas must be up")
	}
	if s.ClusterID == "" || s.Epoch == 0 {
		reasons = append(reasons, s.JoinProblems...)
	}
	if s.ClusterID != "" && s.Waiting != "" {
		add("waiting for %s", s.Waiting)
	}
	if s.Lacks != "" && s.ClusterID != "" && s.Epoch > 0 && s.Waiting == "" {
		add("%s", s.Lacks)
	}
	if s.Draining {
		add("draining: transferring masterships to other nodes")
	}
	var headless, stopped []string
	for _, p := range s.Partitions {
		switch {
		case p.Role == RoleStopped:
			stopped = append(stopped, fmt.Sprint(p.ID))
		case p.Role != RoleNone && p.Master == "":
			headless = append(headless, fmt.Sprint(p.ID))
		}
	}
	if len(headless) > 0 {
		add("no master known for %d of its partitions: %s", len(headless), abbreviated(headless))
	}
	if len(stopped) > 0 {
		add("%d of its replicas failed and are stopped: partitions %s", len(stopped), abbreviated(stopped))
	}
	return reasons
}

func abbreviated(names []string) string {
	const most = 8
	if more := len(names) - most; more > 0 {
		return strings.Join(names[:most], ", ") + fmt.Sprintf(" and %d more", more)
	}
	return strings.Join(names, ", ")
}

// status reads the status of the engine and adds whether the node is ready.
func (s *Server) status(ctx context.Context) (*Status, error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Limits.StatusTimeout)
	defer cancel()
	status, err := s.engine.Status(ctx)
	if err != nil {
		return nil, fmt.Errorf("the engine of this node does not answer: %w; its log may say why", err)
	}
	if status.Members == nil {
		status.Members = []MemberStatus{}
	}
	if status.Partitions == nil {
		status.Partitions = []PartitionStatus{}
	}
	status.Kinds = []string{}
	for _, b := range s.engine.Kinds() {
		status.Kinds = append(status.Kinds, b.Kind())
	}
	slices.Sort(status.Kinds)
	status.Access, status.AccessProblem = s.accessMode(), s.accessProblem()
	status.Reasons = status.Unready()
	status.Ready = len(status.Reasons) == 0
	if status.Reasons == nil {
		status.Reasons = []string{}
	}
	return status, nil
}

func (s *Server) serveStatus(w http.ResponseWriter, r *http.Request) {
	status, err := s.status(r.Context())
	if err != nil {
		notReady(err.Error()).write(w)
		return
	}
	s.redactStatus(r.Context(), status)
	writeJSON(w, http.StatusOK, status)
}

// MembersView is the response of GET /v1/members.
type MembersView struct {
	// Node is the name of the responding node.
	Node    string         `json:"node"`
	Members []MemberStatus `json:"members"`
}

func (s *Server) serveMembers(w http.ResponseWriter, r *http.Request) {
	status, err := s.status(r.Context())
	if err != nil {
		notReady(err.Error()).write(w)
		return
	}
	writeJSON(w, http.StatusOK, MembersView{Node: status.Name, Members: status.Members})
}

// serveHealth reports whether the engine of this process runs. It never depends on other
// nodes: a failing liveness probe restarts the process, and must not restart a whole
// cluster.
func (s *Server) serveHealth(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), s.cfg.Limits.StatusTimeout)
	defer cancel()
	status, err := s.engine.Status(ctx)
	if err == nil && status.Failure != "" {
		s.refuseProbe(w, r, "the engine stopped", status.Failure)
		return
	}
	writeBody(w, http.StatusOK, "text/plain; charset=utf-8", []byte("ok\n"))
}

// refuseProbe answers a failed probe. Strangers may probe, but don't get the reasons.
func (s *Server) refuseProbe(w http.ResponseWriter, r *http.Request, message, reasons string) {
	if s.seesDetails(r) {
		message += ": " + reasons
	}
	notReady(message).write(w)
}

func notReady(message string) *Problem {
	return &Problem{Code: CodeNotReady, Message: message, status: http.StatusServiceUnavailable, RetryAfterMillis: 1000}
}

// serveReady answers 200 if this node can serve. With ?verbose it lists its checks, one
// per line.
func (s *Server) serveReady(w http.ResponseWriter, r *http.Request) {
	status, err := s.status(r.Context())
	var reasons []string
	if err != nil {
		reasons = []string{err.Error()}
	} else {
		reasons = status.Reasons
	}
	if r.URL.Query().Has("verbose") {
		s.serveChecks(w, status, reasons)
		return
	}
	if len(reasons) > 0 {
		s.refuseProbe(w, r, "not ready", strings.Join(reasons, "; "))
		return
	}
	writeBody(w, http.StatusOK, "text/plain; charset=utf-8", []byte("ok\n"))
}

func (s *Server) serveChecks(w http.ResponseWriter, status *Status, reasons []string) {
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
			ready = ready && (p.Role == RoleNone || p.Master != "" && p.Role != RoleStopped)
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
	code := http.StatusOK
	if len(reasons) > 0 {
		code = http.StatusServiceUnavailable
	}
	writeBody(w, code, "text/plain; charset=utf-8", text.Bytes())
}

// KindView describes a kind in the response of GET /v1/kinds.
type KindView struct {
	Kind    string       `json:"kind"`
	Version uint64       `json:"version"`
	State   string       `json:"state"`
	Methods []MethodView `json:"methods"`
}

// MethodView describes a method.
type MethodView struct {
	Name  string `json:"name"`
	Query bool   `json:"query"`
	// Internal means that clients cannot call it.
	Internal bool `json:"internal,omitempty"`
	// Request and Reply list the fields: "AddRequest { int64 delta }".
	Request string `json:"request"`
	Reply   string `json:"reply"`
}

// KindsView is the response of GET /v1/kinds.
type KindsView struct {
	Node  string     `json:"node"`
	Kinds []KindView `json:"kinds"`
}

func (s *Server) serveKinds(w http.ResponseWriter, _ *http.Request) {
	view := KindsView{Node: s.nodeName(s.engine.Route().GetNodeId()), Kinds: []KindView{}}
	for _, name := range s.methods.names {
		view.Kinds = append(view.Kinds, DescribeKind(s.methods.kinds[name].behavior))
	}
	writeJSON(w, http.StatusOK, view)
}

// DescribeKind describes a behavior and its methods.
func DescribeKind(b *actors.Behavior) KindView {
	view := KindView{Kind: b.Kind(), Version: b.Version(), State: actors.DescribeMessage(b.State().Descriptor())}
	for _, m := range b.Methods() {
		view.Methods = append(view.Methods, MethodView{
			Name: m.Name, Query: m.Query, Internal: m.Internal,
			Request: actors.Describe(m), Reply: actors.DescribeMessage(m.Reply.Descriptor()),
		})
	}
	return view
}

// RingView is the response of GET /v1/ring: the assignment of replicas, and the current
// masters.
type RingView struct {
	Node      string `json:"node"`
	ClusterID string `json:"cluster_id"`
	Epoch     uint64 `json:"epoch"`
	// ReplicationFactor is the average number of replicas per partition.
	ReplicationFactor float64 `json:"replication_factor"`
	// Balance is the largest load of a node divided by the mean; 1 is perfect.
	Balance    float64        `json:"balance"`
	Nodes      []RingNode     `json:"nodes"`
	Partitions []RingAssigned `json:"partitions"`
}

// RingNode is a node's share of the ring according to the table.
type RingNode struct {
	Name   string `json:"name"`
	NodeID string `json:"node_id"`
	Zone   string `json:"zone"`
	Weight uint32 `json:"weight"`
	Copies int    `json:"copies"`
	// WantedMasters is how many partitions prefer the node as master, Masters how many it
	// is believed to be the master of.
	WantedMasters int `json:"wanted_masters"`
	Masters       int `json:"masters"`
}

// RingAssigned is one partition's hash range and its replicas.
type RingAssigned struct {
	ID uint64 `json:"id"`
	// From and To are the first and the last hash of its range, in hex; empty for
	// partition 0, which holds the ring's table.
	From     string   `json:"from,omitempty"`
	To       string   `json:"to,omitempty"`
	Master   string   `json:"master"`
	Replicas []string `json:"replicas"`
}

func (s *Server) serveRing(w http.ResponseWriter, _ *http.Request) {
	table := s.engine.Table()
	if table == nil || table.GetEpoch() == 0 {
		notReady("this node has no ring table yet; see GET /readyz").write(w)
		return
	}
	writeJSON(w, http.StatusOK, ringView(table, s.engine.Route()))
}

func ringView(table *messages.Table, route *messages.Route) RingView {
	figures := ring.Figures(table)
	view := RingView{
		Node: ring.NameOf(table, route.GetNodeId()), ClusterID: table.GetClusterId(), Epoch: table.GetEpoch(),
		ReplicationFactor: figures.ReplicationFactor(), Balance: figures.Balance,
	}
	masters := make(map[string]int)
	for _, a := range table.GetAssignments() {
		id := a.GetPartition()
		p := RingAssigned{ID: id, Replicas: []string{}}
		if id != ring.SystemPartition {
			from, to := ring.Slice(id, table.GetPartitionCount())
			p.From, p.To = fmt.Sprintf("%016x", from), fmt.Sprintf("%016x", to)
		}
		if id < uint64(len(route.GetMasters())) {
			if node := route.GetMasters()[id]; node != "" {
				p.Master = ring.NameOf(table, node)
				if id != ring.SystemPartition {
					masters[node]++
				}
			}
		}
		for _, r := range a.GetReplicas() {
			p.Replicas = append(p.Replicas, ring.NameOf(table, r.GetNodeId()))
		}
		view.Partitions = append(view.Partitions, p)
	}
	for _, n := range figures.Nodes {
		view.Nodes = append(view.Nodes, RingNode{
			Name: n.Name, NodeID: n.NodeID, Zone: n.Zone, Weight: n.Weight, Copies: n.Copies,
			WantedMasters: n.Masters, Masters: masters[n.NodeID],
		})
	}
	slices.SortFunc(view.Nodes, func(a, b RingNode) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.NodeID, b.NodeID)) })
	return view
}

// serveIndex lists the kinds and paths of the API.
func (s *Server) serveIndex(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusOK, struct {
		Name  string   `json:"name"`
		Node  string   `json:"node"`
		Call  string   `json:"call"`
		Kinds []string `json:"kinds"`
		Paths []string `json:"paths"`
	}{"ringmaster", s.nodeName(s.engine.Route().GetNodeId()), "POST " + actorsPath + "{kind}/{key}/{method}", s.methods.names, s.paths})
}
