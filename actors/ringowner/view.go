package ringowner

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/health"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// view returns what the owner knows and plans, for operators and health checks.
func (o *owner) view(m *messages.OwnerAsk) *messages.OwnerView {
	v := &messages.OwnerView{Id: m.GetId(), NodeId: o.cfg.Self, Owner: o.hasTable(), Automatic: !o.cfg.Manual}
	if !v.GetOwner() {
		return v
	}
	if m.GetHealth() {
		v.Epoch = o.cluster.table.GetEpoch()
		v.Health = o.health()
		return v
	}
	if o.cluster.awaitsReports() {
		v.Owner = false // don't mark members silent before they had a chance to report
		return v
	}
	v.Epoch = o.cluster.table.GetEpoch()
	v.Waits = o.planner.movesBlocked()
	v.Wishes = o.planner.advice()
	masters := o.cluster.masters()
	for _, a := range o.cluster.groups {
		if len(a.GetTarget()) > 0 {
			addMove(o.cluster.table, v, o.mover.viewMove(a, masters[protocol.GroupOf(a)]))
		}
	}
	steps := o.planner.dueSteps()
	if id := o.planner.allWaitFor(steps); id != "" && v.GetWaits() == "" {
		v.Waits = fmt.Sprintf("%s has not reported for %v", o.cluster.name(id), o.cluster.sinceReport(id).Round(time.Second))
	}
	for _, s := range steps {
		if s.reorder || len(v.GetMoves()) >= movesShown {
			continue
		}
		wait := assignmentFor(o.cluster.table, s, &messages.MoveRequest{})
		state := "queued"
		if id := o.planner.waitsFor(s); id != "" {
			state = "waiting for " + o.cluster.name(id) + " to report"
		}
		addMove(o.cluster.table, v, &messages.OwnerMove{
			Partition: s.group.First(), From: wait.GetReplicas(), To: wait.GetTarget(), Reason: s.reason, Step: state,
		})
	}
	viewMembers(o.cluster, v, masters)
	v.Joining = joining(o.planner, o.membership)
	if m.GetPlan() {
		v.PlanId, v.Plan = o.planner.planned()
	}
	return v
}

// health returns the verdict. Any node may ask for it at any time, so a large cluster reuses it for a quarter of
// the reports' interval.
func (o *owner) health() *messages.ClusterHealth {
	c := o.cluster
	if c.assessed == nil || len(c.table.GetMembers()) < protocol.ManyMembers || o.now-c.assessedAt >= int64(o.cfg.Limits.Interval)/4 {
		c.assessed = verdict(c, o.planner)
		c.assessedAt = o.now
		if c.assessed != nil {
			c.assessed.Joining = joining(o.planner, o.membership)
		}
	}
	return c.assessed
}

// addMove adds the move of a group, once for each partition.
func addMove(table *messages.Table, v *messages.OwnerView, move *messages.OwnerMove) {
	for _, a := range ring.Group(table, move.GetPartition()) {
		own := proto.CloneOf(move)
		own.Partition = a.GetPartition()
		v.Moves = append(v.Moves, own)
	}
}

// movesShown stops a reply from listing more queued moves, so that it fits into a message.
const movesShown = 4096

func (mv *mover) viewMove(a *messages.Assignment, m master) *messages.OwnerMove {
	move := &messages.OwnerMove{
		Partition: a.GetPartition(), From: a.GetReplicas(), To: a.GetTarget(), Reason: a.GetReason(), Since: a.GetSince(),
		Copies: m.GetCopies(),
	}
	switch {
	case m.ReplicaReport == nil:
		move.Step = "waiting for a master"
	case m.GetTableEpoch() < mv.targetSince(a):
		move.Step = "waiting for its master to read the table"
	case len(m.GetOutgoing()) > 0:
		move.Step = "switching to the new replicas"
	case len(m.GetCopies()) > 0:
		move.Step = m.GetCopies()[0].GetStep()
	case mv.arrived(a, m):
		move.Step = "arrived"
	default:
		move.Step = "starting"
	}
	return move
}

func viewMembers(c *clusterState, v *messages.OwnerView, masters map[protocol.GroupID]master) {
	mastered := map[string]uint32{}
	for _, m := range masters {
		mastered[m.node] += 1 + m.GetOthers()
	}
	for _, m := range c.table.GetMembers() {
		id := m.GetNodeId()
		view := &messages.OwnerMember{
			NodeId: id, State: c.memberState(id), Silent: !c.reporting(id),
			Replicas: uint32(c.replicasOn(id)), Masters: mastered[id], Failures: uint32(c.failures(id)),
		}
		if view.GetReplicas() == 0 || c.contactOf(id).interruptions > 0 {
			view.SettlesMs = uint64(c.stableIn(id).Milliseconds())
		}
		if !view.GetSilent() {
			view.ReportAgeMs = uint64((c.now - c.contacts[id].reportedAt) / 1e6)
		}
		v.Members = append(v.Members, view)
	}
}

// verdict assesses the cluster's health. It is nil while the owner waits for reports.
func verdict(c *clusterState, p *planner) *messages.ClusterHealth {
	if c.awaitsReports() {
		return nil
	}
	in := &health.Input{
		Table: c.table, Reports: map[string]*messages.NodeReport{}, Fresh: map[string]bool{},
		TrustTable: fault.Planted(c.cfg.Faults, "verdict-by-table"),
	}
	for _, m := range c.table.GetMembers() {
		if id := m.GetNodeId(); c.reporting(id) {
			in.Reports[id] = c.reports[id].NodeReport
			in.Fresh[id] = c.replicasOn(id) == 0 && c.now-c.contactOf(id).since < int64(c.cfg.Limits.ReportAge)
		}
	}
	in.Plan = p.plan().nodes
	v := health.Judge(in)
	c.addOutages(v)
	return v
}
