package admin

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/parse"
	"github.com/ringmaster/ringmaster/cluster/api/internal/respond"
	"github.com/ringmaster/ringmaster/cluster/api/internal/routing"
	"github.com/ringmaster/ringmaster/cluster/api/internal/views"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/messages"
)

const rebalancePath = "/v1/rebalance"

// Rebalance shows the moves of the ring owner, and applies and cancels plans.
type Rebalance struct {
	Engine Ring
	Events *Events
	Status *Status
	Names  *respond.Names
	// Timeout limits each wait for the ring owner.
	Timeout time.Duration
}

// Endpoints returns the paths below /v1/rebalance.
func (rb *Rebalance) Endpoints() routing.Endpoints {
	return routing.Endpoints{
		rebalancePath:             routing.Get(rb.serveMoves),
		rebalancePath + "/plan":   routing.Get(rb.servePlan),
		rebalancePath + "/apply":  routing.Post(rb.serveApply),
		rebalancePath + "/cancel": routing.Post(rb.serveCancel),
	}
}

// owner queries the ring owner, within the timeout of a call.
func (rb *Rebalance) owner(ctx context.Context, plan bool) (*messages.OwnerView, *messages.Table, *respond.Problem) {
	ctx, cancel := context.WithTimeout(ctx, rb.Timeout)
	defer cancel()
	table, p := newestTable(ctx, rb.Engine, rb.Names)
	if p != nil {
		return nil, nil, p
	}
	view, err := rb.Engine.Owner(ctx, plan)
	if err != nil {
		return nil, nil, respond.ProblemOf(err, rb.Names)
	}
	return view, table, nil
}

func (rb *Rebalance) serveMoves(w http.ResponseWriter, r *http.Request) {
	view, table, p := rb.owner(r.Context(), false)
	if p != nil {
		p.Write(w)
		return
	}
	out := views.RebalanceOf(rb.Names.Self(), table, view)
	var members []views.MemberStatus
	if status, err := rb.Status.read(r.Context()); err == nil { // the ring owner's list is enough otherwise
		members = status.Members
	}
	out.Joining = views.JoiningOf(view.GetJoining(), members, table, time.Now())
	respond.JSON(w, http.StatusOK, out)
}

func (rb *Rebalance) servePlan(w http.ResponseWriter, r *http.Request) {
	view, table, p := rb.owner(r.Context(), true)
	if p != nil {
		p.Write(w)
		return
	}
	respond.JSON(w, http.StatusOK, views.PlanOf(rb.Names.Self(), table, view))
}

// serveApply applies a plan, unless the current plan differs from it.
func (rb *Rebalance) serveApply(w http.ResponseWriter, r *http.Request) {
	view, p := rb.apply(r)
	if p != nil {
		p.Write(w)
		return
	}
	respond.JSON(w, http.StatusOK, view)
}

func (rb *Rebalance) apply(r *http.Request) (*views.ApplyView, *respond.Problem) {
	values, p := parse.Query(r, "plan")
	if p != nil {
		return nil, p
	}
	id := values.Get("plan")
	if id == "" {
		return nil, respond.Invalid("the plan ID is missing: POST %s/apply?plan=ID, with the ID from GET %s/plan", rebalancePath, rebalancePath)
	}
	view, table, p := rb.owner(r.Context(), true)
	if p != nil {
		return nil, p
	}
	out := &views.ApplyView{Node: rb.Names.Self(), ID: id, Epoch: view.GetEpoch(), Moving: len(view.GetPlan())}
	if approved := table.GetApproved(); approved.GetId() == id {
		out.Already, out.Moving = true, len(approved.GetAssignments())
		return out, nil
	}
	if view.GetPlanId() != id || len(view.GetPlan()) == 0 {
		return nil, rb.outdated(r.Context(), id, view)
	}
	ctx, cancel := context.WithTimeout(r.Context(), rb.Timeout)
	defer cancel()
	change, err := rb.Engine.Approve(ctx, &messages.ApproveRequest{
		Epoch: view.GetEpoch(), Plan: &messages.ApprovedPlan{Id: id, Since: time.Now().UnixNano(), Assignments: view.GetPlan()},
	})
	if err != nil {
		return nil, respond.ProblemOf(err, rb.Names)
	}
	out.Epoch = change.GetEpoch()
	return out, nil
}

// outdated explains why a plan no longer applies, and what to do.
func (rb *Rebalance) outdated(ctx context.Context, id string, view *messages.OwnerView) *respond.Problem {
	p := respond.Conflict("")
	if len(view.GetPlan()) == 0 {
		p.Message = fmt.Sprintf("plan %.60q is outdated: no moves are needed now", id)
	} else {
		p.Known = []string{view.GetPlanId()}
		p.Message = fmt.Sprintf("plan %.60q is outdated: the current plan is %s and moves %s. Review it with 'ringmaster rebalance plan' and apply it",
			id, view.GetPlanId(), english.Count(len(view.GetPlan()), "partition"))
	}
	if event := rb.Events.newest(ctx); event != "" {
		p.Message += ". Last event: " + event
	}
	return p
}

// serveCancel cancels the applied plan.
func (rb *Rebalance) serveCancel(w http.ResponseWriter, r *http.Request) {
	if _, p := parse.Query(r); p != nil {
		p.Write(w)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), rb.Timeout)
	defer cancel()
	table, p := newestTable(ctx, rb.Engine, rb.Names)
	if p != nil {
		p.Write(w)
		return
	}
	change, err := rb.Engine.Approve(ctx, &messages.ApproveRequest{Epoch: table.GetEpoch()})
	if err != nil {
		respond.ProblemOf(err, rb.Names).Write(w)
		return
	}
	view := views.CancelView{Node: rb.Names.Self(), ID: table.GetApproved().GetId(), Epoch: change.GetEpoch()}
	for _, a := range table.GetAssignments() {
		if len(a.GetTarget()) > 0 {
			view.UnderWay++
		}
	}
	respond.JSON(w, http.StatusOK, view)
}
