package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// RebalanceView is the response of GET /v1/rebalance: the moves of the ring owner.
type RebalanceView struct {
	// Node is the name of the responding node, Owner the name of the ring owner.
	Node  string `json:"node"`
	Owner string `json:"owner"`
	Epoch uint64 `json:"epoch"`
	// Mode is "auto" if moves start automatically, "manual" if they wait for a plan to be
	// applied.
	Mode string `json:"mode"`
	// Waits says what blocks new moves; empty: nothing.
	Waits string `json:"waits,omitempty"`
	// Approved is the applied plan whose moves are not done yet.
	Approved *ApprovedStatus `json:"approved,omitempty"`
	// Moves are the running moves, followed by the pending ones.
	Moves []MoveView `json:"moves"`
	// Problems are placement rules that the current members cannot satisfy.
	Problems []string `json:"problems"`
	// Members are the members as the ring owner sees them.
	Members []OwnerMemberView `json:"members"`
}

// Values of RebalanceView.Mode.
const (
	RebalanceAuto   = "auto"
	RebalanceManual = "manual"
)

// MoveView is the move of one partition.
type MoveView struct {
	// Group is the first of the partitions that share a log and move together.
	Group     uint64 `json:"group,omitempty"`
	Partition uint64 `json:"partition"`
	// From and To are the nodes with a replica before and after the move, Added and Removed
	// the nodes that get or lose one.
	From    []string `json:"from"`
	To      []string `json:"to"`
	Added   []string `json:"added"`
	Removed []string `json:"removed"`
	Reason  string   `json:"reason"`
	// Step describes the current step. Percent is the estimated progress of the slowest new
	// replica.
	Step    string `json:"step,omitempty"`
	Percent int    `json:"percent"`
	// Since is when the move began; zero: pending.
	Since   time.Time    `json:"since,omitzero"`
	Copying []CopyStatus `json:"copying,omitempty"`
}

// OwnerMemberView is a member as the ring owner sees it.
type OwnerMemberView struct {
	Name     string `json:"name"`
	Standing string `json:"standing,omitempty"`
	// ReportAgeMillis is the age of its newest report; Silent means that there is none.
	ReportAgeMillis uint64 `json:"report_age_ms"`
	Silent          bool   `json:"silent,omitempty"`
	// SettlesMillis is how much longer it must report without a gap before replicas move to
	// it.
	SettlesMillis uint64 `json:"settles_ms,omitempty"`
	Copies        int    `json:"copies"`
	Masters       int    `json:"masters"`
	// Failures counts the replicas that failed there recently.
	Failures int `json:"failures,omitempty"`
}

// PlanView is the response of GET /v1/rebalance/plan: the moves that would balance the
// cluster.
type PlanView struct {
	Node  string `json:"node"`
	Epoch uint64 `json:"epoch"`
	// ID identifies the plan for POST /v1/rebalance/apply?plan=ID. Empty: no moves needed.
	ID   string `json:"id"`
	Mode string `json:"mode"`
	// Partitions is the number of partitions, Moving how many of them would move, Copies how
	// many replicas that would create.
	Partitions int        `json:"partitions"`
	Moving     int        `json:"moving"`
	Copies     int        `json:"copies"`
	Moves      []MoveView `json:"moves"`
	// UnderWay counts the moves that are running already.
	UnderWay int        `json:"under_way"`
	Nodes    []PlanNode `json:"nodes"`
	Problems []string   `json:"problems"`
	Waits    string     `json:"waits,omitempty"`
}

// PlanNode is a node's load before and after a plan, in replicas and masterships.
type PlanNode struct {
	Name          string `json:"name"`
	Zone          string `json:"zone"`
	Weight        uint32 `json:"weight"`
	Standing      string `json:"standing,omitempty"`
	CopiesBefore  int    `json:"copies_before"`
	CopiesAfter   int    `json:"copies_after"`
	MastersBefore int    `json:"masters_before"`
	MastersAfter  int    `json:"masters_after"`
}

// ApplyView is the response of POST /v1/rebalance/apply.
type ApplyView struct {
	Node   string `json:"node"`
	ID     string `json:"id"`
	Epoch  uint64 `json:"epoch"`
	Moving int    `json:"moving"`
	// Already means that the plan was applied before, and its moves are not done yet.
	Already bool `json:"already,omitempty"`
}

const rebalancePath = "/v1/rebalance"

// owner queries the ring owner, within the timeout of a call.
func (s *Server) owner(ctx context.Context, plan bool) (*messages.OwnerView, *messages.Table, *Problem) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Limits.CallTimeout)
	defer cancel()
	table, p := s.newest(ctx)
	if p != nil {
		return nil, nil, p
	}
	view, err := s.engine.Owner(ctx, plan)
	if err != nil {
		return nil, nil, s.problemOf(asError(err), nil)
	}
	return view, table, nil
}

func (s *Server) serveRebalance(w http.ResponseWriter, r *http.Request) {
	view, table, p := s.owner(r.Context(), false)
	if p != nil {
		p.write(w)
		return
	}
	out := RebalanceView{
		Node: s.self(), Owner: ring.NameOf(table, view.GetNodeId()), Epoch: view.GetEpoch(), Mode: modeOf(view), Waits: view.GetWaits(),
		Approved: ApprovedOf(table), Moves: []MoveView{}, Problems: listed(view.GetWishes()), Members: []OwnerMemberView{},
	}
	for _, m := range view.GetMoves() {
		out.Moves = append(out.Moves, moveOf(table, m))
	}
	for _, m := range view.GetMembers() {
		out.Members = append(out.Members, OwnerMemberView{
			Name: ring.NameOf(table, m.GetNodeId()), Standing: StandingName(m.GetState()), ReportAgeMillis: m.GetReportAgeMs(), Silent: m.GetSilent(),
			SettlesMillis: m.GetSettlesMs(), Copies: int(m.GetReplicas()), Masters: int(m.GetMasters()), Failures: int(m.GetFailures()),
		})
	}
	writeJSON(w, http.StatusOK, out)
}

// self is the name of this node.
func (s *Server) self() string { return s.nodeName(s.engine.Route().GetNodeId()) }

func listed(list []string) []string {
	if list == nil {
		return []string{}
	}
	return list
}

func modeOf(view *messages.OwnerView) string {
	if view.GetAutomatic() {
		return RebalanceAuto
	}
	return RebalanceManual
}

// ApprovedOf returns the applied plan in a ring's table; nil if there is none.
func ApprovedOf(table *messages.Table) *ApprovedStatus {
	plan := table.GetApproved()
	if plan == nil {
		return nil
	}
	out := &ApprovedStatus{ID: plan.GetId(), Since: timeOf(plan.GetSince()), Partitions: len(plan.GetAssignments())}
	for _, wanted := range plan.GetAssignments() {
		if at := wanted.GetPartition(); at < uint64(len(table.GetAssignments())) && len(table.GetAssignments()[at].GetTarget()) == 0 &&
			!sameNodes(table.GetAssignments()[at].GetReplicas(), goalOf(wanted)) {
			out.Waiting++
		}
	}
	return out
}

// goalOf returns the final replicas of an assignment.
func goalOf(a *messages.Assignment) []*messages.ReplicaAddress {
	if len(a.GetTarget()) > 0 {
		return a.GetTarget()
	}
	return a.GetReplicas()
}

func sameNodes(a, b []*messages.ReplicaAddress) bool {
	return slices.EqualFunc(a, b, func(x, y *messages.ReplicaAddress) bool { return x.GetNodeId() == y.GetNodeId() })
}

// timeOf converts a time of the ring's table; 0 means none.
func timeOf(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}

// moveOf converts a move of the ring owner.
func moveOf(table *messages.Table, m *messages.OwnerMove) MoveView {
	v := changeOf(table, m.GetFrom(), m.GetTo())
	v.Partition, v.Reason, v.Step, v.Since = m.GetPartition(), m.GetReason(), m.GetStep(), timeOf(m.GetSince())
	v.Group = ring.GroupOf(table, v.Partition)
	nodes := map[uint64]string{}
	for _, r := range m.GetTo() {
		nodes[r.GetReplicaId()] = ring.NameOf(table, r.GetNodeId())
	}
	v.Copying = CopyingOf(m.GetCopies(), nodes)
	v.Percent = percentOf(v.Copying)
	return v
}

// changeOf finds the nodes that get or lose a replica.
func changeOf(table *messages.Table, from, to []*messages.ReplicaAddress) MoveView {
	v := MoveView{From: NamesOf(table, from), To: NamesOf(table, to), Added: []string{}, Removed: []string{}}
	for _, name := range v.To {
		if !slices.Contains(v.From, name) {
			v.Added = append(v.Added, name)
		}
	}
	for _, name := range v.From {
		if !slices.Contains(v.To, name) {
			v.Removed = append(v.Removed, name)
		}
	}
	return v
}

// NamesOf names the nodes of replicas.
func NamesOf(table *messages.Table, replicas []*messages.ReplicaAddress) []string {
	names := []string{}
	for _, r := range replicas {
		names = append(names, ring.NameOf(table, r.GetNodeId()))
	}
	return names
}

// CopyingOf converts the progress of new replicas; nodes has their names by replica ID.
func CopyingOf(copies []*messages.CopyProgress, nodes map[uint64]string) []CopyStatus {
	var out []CopyStatus
	for _, c := range copies {
		out = append(out, CopyStatus{
			Node: nodes[c.GetReplicaId()], Match: c.GetMatch(), Last: c.GetLast(),
			SnapshotSent: c.GetSnapshotSent(), SnapshotTotal: c.GetSnapshotTotal(), Step: c.GetStep(),
		})
	}
	return out
}

// percentOf is the progress of the slowest new replica. The last percent is the update of
// the ring's table, so the result is at most 99.
func percentOf(copies []CopyStatus) int {
	percent := -1
	for _, c := range copies {
		done := uint64(0)
		switch {
		case c.SnapshotTotal > 0:
			done = 100 * min(c.SnapshotSent, c.SnapshotTotal) / c.SnapshotTotal
		case c.Last > 0:
			done = 100 * min(c.Match, c.Last) / c.Last
		}
		if p := int(min(done, 99)); percent < 0 || p < percent {
			percent = p
		}
	}
	return max(percent, 0)
}

func (s *Server) servePlan(w http.ResponseWriter, r *http.Request) {
	view, table, p := s.owner(r.Context(), true)
	if p != nil {
		p.write(w)
		return
	}
	writeJSON(w, http.StatusOK, planOf(s.self(), table, view))
}

// planOf combines a plan with this node's view of the table.
func planOf(node string, table *messages.Table, view *messages.OwnerView) PlanView {
	v := PlanView{
		Node: node, Epoch: view.GetEpoch(), ID: view.GetPlanId(), Mode: modeOf(view), Partitions: int(table.GetPartitionCount()),
		Moving: len(view.GetPlan()), Moves: []MoveView{}, Problems: listed(view.GetWishes()), Waits: view.GetWaits(),
	}
	goals := make(map[uint64][]*messages.ReplicaAddress)
	for _, a := range view.GetPlan() {
		from := ring.ReplicasOf(table, a.GetPartition())
		move := changeOf(table, from, goalOf(a))
		move.Partition, move.Reason = a.GetPartition(), a.GetReason()
		v.Copies += len(move.Added)
		v.Moves = append(v.Moves, move)
		goals[a.GetPartition()] = goalOf(a)
	}
	for _, m := range view.GetMoves() {
		if m.GetSince() != 0 {
			v.UnderWay++
		}
	}
	if v.Moving == 0 {
		v.ID, v.Waits = "", settling(table, view)
	}
	v.Nodes = planNodes(table, goals)
	return v
}

// settling names the members that get replicas later; empty: none.
func settling(table *messages.Table, view *messages.OwnerView) string {
	var waits []string
	for _, m := range view.GetMembers() {
		if m.GetSettlesMs() > 0 && !m.GetSilent() {
			left := time.Duration(m.GetSettlesMs()) * time.Millisecond
			waits = append(waits, fmt.Sprintf("%s gets replicas after another %v of uptime", ring.NameOf(table, m.GetNodeId()), left.Truncate(time.Second)+time.Second))
		}
	}
	return strings.Join(waits, "; ")
}

// planNodes counts the load of each member. goals are the new replicas of the partitions
// that the plan moves.
func planNodes(table *messages.Table, goals map[uint64][]*messages.ReplicaAddress) []PlanNode {
	var nodes []PlanNode
	index := map[string]int{}
	for i, m := range table.GetMembers() {
		index[m.GetNodeId()] = i
		nodes = append(nodes, PlanNode{
			Name: m.GetName(), Zone: m.GetZone(), Weight: max(m.GetWeight(), 1), Standing: StandingName(ring.MemberState(table, m.GetNodeId()).GetState()),
		})
	}
	add := func(replicas []*messages.ReplicaAddress, copies, masters func(*PlanNode) *int) {
		for i, r := range replicas {
			at, ok := index[r.GetNodeId()]
			if !ok {
				continue
			}
			*copies(&nodes[at])++
			if i == 0 {
				*masters(&nodes[at])++
			}
		}
	}
	for _, a := range table.GetAssignments() {
		if a.GetPartition() == ring.SystemPartition {
			continue
		}
		add(a.GetReplicas(), func(n *PlanNode) *int { return &n.CopiesBefore }, func(n *PlanNode) *int { return &n.MastersBefore })
		goal, moves := goals[a.GetPartition()]
		if !moves {
			goal = goalOf(a)
		}
		add(goal, func(n *PlanNode) *int { return &n.CopiesAfter }, func(n *PlanNode) *int { return &n.MastersAfter })
	}
	slices.SortFunc(nodes, func(a, b PlanNode) int { return cmp.Compare(a.Name, b.Name) })
	return nodes
}

// serveApply applies a plan, unless the current plan differs from it.
func (s *Server) serveApply(w http.ResponseWriter, r *http.Request) {
	view, p := s.apply(r)
	if p != nil {
		p.write(w)
		return
	}
	writeJSON(w, http.StatusOK, view)
}

func (s *Server) apply(r *http.Request) (*ApplyView, *Problem) {
	values, p := parseQuery(r, "plan")
	if p != nil {
		return nil, p
	}
	id := values.Get("plan")
	if id == "" {
		return nil, invalid("the plan ID is missing: POST %s/apply?plan=ID, with the ID from GET %s/plan", rebalancePath, rebalancePath)
	}
	view, table, p := s.owner(r.Context(), true)
	if p != nil {
		return nil, p
	}
	out := &ApplyView{Node: s.self(), ID: id, Epoch: view.GetEpoch(), Moving: len(view.GetPlan())}
	if approved := table.GetApproved(); approved.GetId() == id {
		out.Already, out.Moving = true, len(approved.GetAssignments())
		return out, nil
	}
	if view.GetPlanId() != id || len(view.GetPlan()) == 0 {
		return nil, s.outdated(r.Context(), id, view)
	}
	ctx, cancel := context.WithTimeout(r.Context(), s.cfg.Limits.CallTimeout)
	defer cancel()
	change, err := s.engine.Approve(ctx, &messages.ApproveRequest{
		Epoch: view.GetEpoch(), Plan: &messages.ApprovedPlan{Id: id, Since: time.Now().UnixNano(), Assignments: view.GetPlan()},
	})
	if err != nil {
		return nil, s.problemOf(asError(err), nil)
	}
	out.Epoch = change.GetEpoch()
	return out, nil
}

// CancelView is the response of POST /v1/rebalance/cancel.
type CancelView struct {
	Node string `json:"node"`
	// ID is the canceled plan; empty: there was none.
	ID    string `json:"id"`
	Epoch uint64 `json:"epoch"`
	// UnderWay counts the running moves, which continue.
	UnderWay int `json:"under_way"`
}

// serveCancel cancels the applied plan.
func (s *Server) serveCancel(w http.ResponseWriter, r *http.Request) {
	if _, p := parseQuery(r); p != nil {
		p.write(w)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), s.cfg.Limits.CallTimeout)
	defer cancel()
	table, p := s.newest(ctx)
	if p != nil {
		p.write(w)
		return
	}
	change, err := s.engine.Approve(ctx, &messages.ApproveRequest{Epoch: table.GetEpoch()})
	if err != nil {
		s.problemOf(asError(err), nil).write(w)
		return
	}
	view := CancelView{Node: s.self(), ID: table.GetApproved().GetId(), Epoch: change.GetEpoch()}
	for _, a := range table.GetAssignments() {
		if len(a.GetTarget()) > 0 {
			view.UnderWay++
		}
	}
	writeJSON(w, http.StatusOK, view)
}

// outdated explains why a plan no longer applies, and what to do.
func (s *Server) outdated(ctx context.Context, id string, view *messages.OwnerView) *Problem {
	p := &Problem{Code: actors.CodeName(messages.Code_CODE_CONFLICT), status: http.StatusConflict}
	if len(view.GetPlan()) == 0 {
		p.Message = fmt.Sprintf("plan %.60q is outdated: no moves are needed now", id)
	} else {
		p.Known = []string{view.GetPlanId()}
		p.Message = fmt.Sprintf("plan %.60q is outdated: the current plan is %s and moves %s. Review it with 'ringmaster rebalance plan' and apply it",
			id, view.GetPlanId(), count(len(view.GetPlan()), "partition"))
	}
	if event := s.newestEvent(ctx); event != "" {
		p.Message += ". Last event: " + event
	}
	return p
}
