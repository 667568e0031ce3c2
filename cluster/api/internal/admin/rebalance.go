package admin

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/messages"
)

const rebalancePath = "/v1/rebalance"

// Rebalance shows the moves of the ring owner, and applies and cancels plans.
type Rebalance struct {
	Engine Ring
	Events *Events
	Status *Status
	Names  *httpio.Names
	// Timeout limits each wait for the ring owner.
	Timeout time.Duration
}

// Endpoints returns the paths below /v1/rebalance.
func (rb *Rebalance) Endpoints() httpio.Endpoints {
	return httpio.Endpoints{
		rebalancePath:             httpio.Get(httpio.JSON(rb.serveMoves)),
		rebalancePath + "/plan":   httpio.Get(httpio.JSON(rb.servePlan)),
		rebalancePath + "/apply":  httpio.Post(httpio.JSON(rb.serveApply)),
		rebalancePath + "/cancel": httpio.Post(httpio.JSON(rb.serveCancel)),
	}
}

// owner queries the ring owner, within the timeout of a call.
func (rb *Rebalance) owner(ctx context.Context, plan bool) (*messages.OwnerView, *messages.Table, *httpio.Problem) {
	ctx, cancel := context.WithTimeout(ctx, rb.Timeout)
	defer cancel()
	table, p := newestTable(ctx, rb.Engine, rb.Names)
	if p != nil {
		return nil, nil, p
	}
	view, err := rb.Engine.Owner(ctx, plan)
	if err != nil {
		return nil, nil, httpio.ProblemOf(err, rb.Names)
	}
	return view, table, nil
}

func (rb *Rebalance) serveMoves(r *http.Request) (any, *httpio.Problem) {
	view, table, p := rb.owner(r.Context(), false)
	if p != nil {
		return nil, p
	}
	out := apitypes.RebalanceOf(rb.Names.Self(), table, view)
	var members []apitypes.MemberStatus
	if status, err := rb.Status.read(r.Context()); err == nil { // the ring owner's list is enough otherwise
		members = status.Members
	}
	out.Joining = apitypes.JoiningOf(view.GetJoining(), members, table, time.Now())
	return out, nil
}

func (rb *Rebalance) servePlan(r *http.Request) (any, *httpio.Problem) {
	view, table, p := rb.owner(r.Context(), true)
	if p != nil {
		return nil, p
	}
	return apitypes.PlanOf(rb.Names.Self(), table, view), nil
}

// serveApply applies a plan, unless the current plan differs from it.
func (rb *Rebalance) serveApply(r *http.Request) (*apitypes.ApplyView, *httpio.Problem) {
	values, p := httpio.ParseQuery(r, "plan")
	if p != nil {
		return nil, p
	}
	id := values.Get("plan")
	if id == "" {
		return nil, httpio.Invalid("the plan ID is missing: POST %s/apply?plan=ID, with the ID from GET %s/plan",
			rebalancePath, rebalancePath)
	}
	view, table, p := rb.owner(r.Context(), true)
	if p != nil {
		return nil, p
	}
	out := &apitypes.ApplyView{Node: rb.Names.Self(), ID: id, Epoch: view.GetEpoch(), Moving: len(view.GetPlan())}
	if approved := table.GetApproved(); approved.GetId() == id {
		out.Already = true
		out.Moving = len(approved.GetAssignments())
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
		return nil, httpio.ProblemOf(err, rb.Names)
	}
	out.Epoch = change.GetEpoch()
	return out, nil
}

// outdated explains why a plan no longer applies, and what to do.
func (rb *Rebalance) outdated(ctx context.Context, id string, view *messages.OwnerView) *httpio.Problem {
	p := httpio.Conflict("")
	if len(view.GetPlan()) == 0 {
		p.Message = fmt.Sprintf("plan %.60q is outdated: no moves are needed now", id)
	} else {
		p.Known = []string{view.GetPlanId()}
		p.Message = fmt.Sprintf("plan %.60q is outdated: the current plan is %s and moves %s. "+
			"Review it with 'ringmaster rebalance plan' and apply it",
			id, view.GetPlanId(), english.Count(len(view.GetPlan()), "partition"))
	}
	if event := rb.Events.newest(ctx); event != "" {
		p.Message += ". Last event: " + event
	}
	return p
}

// serveCancel cancels the applied plan.
func (rb *Rebalance) serveCancel(r *http.Request) (any, *httpio.Problem) {
	if _, p := httpio.ParseQuery(r); p != nil {
		return nil, p
	}
	ctx, cancel := context.WithTimeout(r.Context(), rb.Timeout)
	defer cancel()
	table, p := newestTable(ctx, rb.Engine, rb.Names)
	if p != nil {
		return nil, p
	}
	change, err := rb.Engine.Approve(ctx, &messages.ApproveRequest{Epoch: table.GetEpoch()})
	if err != nil {
		return nil, httpio.ProblemOf(err, rb.Names)
	}
	view := apitypes.CancelView{Node: rb.Names.Self(), ID: table.GetApproved().GetId(), Epoch: change.GetEpoch()}
	for _, a := range table.GetAssignments() {
		if len(a.GetTarget()) > 0 {
			view.UnderWay++
		}
	}
	return view, nil
}
