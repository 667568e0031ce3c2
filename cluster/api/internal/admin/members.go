package admin

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/messages"
)

// decision is a change that an operator can make to the state of a member.
type decision struct {
	name  string
	state messages.StandingState
	// undoes are the states that the decision ends; nil if it sets one.
	undoes []messages.StandingState
	// opposite is the decision that reverts it.
	opposite string
}

// decisions are all decisions, in the order in which errors list them.
var decisions = [...]decision{
	{name: "drain", state: messages.StandingState_STANDING_STATE_DRAINED, opposite: "undrain"},
	{name: "undrain", undoes: []messages.StandingState{messages.StandingState_STANDING_STATE_DRAINED}},
	{name: "decommission", state: messages.StandingState_STANDING_STATE_LEAVING, opposite: "recommission"},
	{name: "recommission", undoes: []messages.StandingState{
		messages.StandingState_STANDING_STATE_LEAVING, messages.StandingState_STANDING_STATE_DEAD,
		messages.StandingState_STANDING_STATE_QUARANTINED,
	}},
}

// Members changes the states of members, with requests such as POST /v1/members/{name}/drain.
type Members struct {
	Engine Ring
	Status *Status
	Names  *httpio.Names
	// Timeout limits the wait for the ring owner.
	Timeout time.Duration
}

// Match returns the route of a request; rest is its percent-encoded path after /v1/members/.
func (ms *Members) Match(r *http.Request, rest string) httpio.Match {
	given, verb, _ := strings.Cut(rest, "/")
	name, err := url.PathUnescape(given)
	d, p := decisionOf(verb)
	on := httpio.Target{Name: name}
	switch {
	case err != nil:
		return httpio.MatchRejected(httpio.Invalid("invalid percent-encoding in the path: %v", err))
	case p != nil:
		return httpio.MatchRejected(p)
	case r.Method == http.MethodGet:
		return httpio.MatchTo(httpio.RouteDecisionPreview, on, httpio.JSON(func(r *http.Request) (any, *httpio.Problem) {
			return ms.servePreview(r, name, d)
		}))
	case r.Method != http.MethodPost:
		return httpio.MatchRejected(httpio.NotAllowed(r.Method, r.URL.Path, "GET, POST"))
	}
	return httpio.MatchTo(httpio.RouteDecision(d.name), on, httpio.JSON(func(r *http.Request) (any, *httpio.Problem) {
		return ms.decide(r, name, d)
	}))
}

func decisionOf(verb string) (*decision, *httpio.Problem) {
	var names []string
	for i := range decisions {
		if decisions[i].name == verb {
			return &decisions[i], nil
		}
		names = append(names, decisions[i].name)
	}
	return nil, httpio.NotFound(httpio.Unknown("decision about a member", verb, "POST "+httpio.MembersPath+"{name}/ takes", names))
}

func (ms *Members) decide(r *http.Request, name string, d *decision) (*apitypes.StandView, *httpio.Problem) {
	values, p := httpio.ParseQuery(r, "reason")
	if p != nil {
		return nil, p
	}
	ctx, cancel := context.WithTimeout(r.Context(), ms.Timeout)
	defer cancel()
	table, p := newestTable(ctx, ms.Engine, ms.Names)
	if p != nil {
		return nil, p
	}
	member, p := memberOf(table, name)
	if p != nil {
		return nil, ms.notMemberYet(ctx, name, p)
	}
	return ms.setMemberState(ctx, table, member, d, values.Get("reason"))
}

// notMemberYet returns the problem of a node that is up but not a member yet; for others it
// returns p.
func (ms *Members) notMemberYet(ctx context.Context, name string, p *httpio.Problem) *httpio.Problem {
	status, err := ms.Status.read(ctx)
	if err != nil {
		return p
	}
	for i := range status.Members {
		if m := &status.Members[i]; m.Name == name && m.State == "alive" && m.Standing == "" {
			p := httpio.NotReady(fmt.Sprintf("%s is running but not a member yet; retry in a few seconds", name))
			p.Code = actors.CodeName(messages.Code_CODE_UNAVAILABLE)
			return p
		}
	}
	return p
}

func (ms *Members) servePreview(r *http.Request, name string, d *decision) (any, *httpio.Problem) {
	table := ms.Engine.Table()
	if _, p := httpio.ParseQuery(r); p != nil {
		return nil, p
	}
	m, p := memberOf(table, name)
	if p == nil {
		p = d.conflict(m.GetName(), ring.MemberState(table, m.GetNodeId()))
	}
	if p != nil {
		return nil, p
	}
	return apitypes.StakeView{
		Stake:   d.stake(outlookOf(r.Context(), ms.Status, table, m), ms.Engine.Route().GetMasters()),
		Command: "ringmaster node " + d.name + " " + ring.Quoted(m.GetName()),
	}, nil
}

// stake describes what a decision would do.
func (d *decision) stake(o *outlook, masters []string) string {
	name := o.member.GetName()
	move, stay := o.masterships(masters)
	moving := fmt.Sprintf("%s gives %s to other nodes", name, english.Count(move, "mastership"))
	const calls = " Calls to their actors wait for some milliseconds; none fails."
	switch why := o.whyCannotLeave(); {
	case d.name == "drain" && move == 0 && stay > 0:
		return fmt.Sprintf("%s cannot be drained now: %s. They move once there is such a node.", name, whyStay(stay))
	case d.name == "drain" && stay > 0:
		return fmt.Sprintf("%s.%s But %s.", moving, calls, whyStay(stay))
	case d.name == "drain":
		return moving + "." + calls +
			" Its running tasks finish there. Its replicas stay, and it gets no masterships until you end the drain."
	case d.name == "decommission" && why != "" && move > 0:
		return fmt.Sprintf("%s cannot leave now: %s. Meanwhile, %s.", name, why, moving)
	case d.name == "decommission" && why != "":
		return fmt.Sprintf("%s cannot leave now: %s.", name, why)
	case d.name == "decommission":
		return fmt.Sprintf("%s and %s of %s move to other nodes, a few at a time. "+
			"Then the node is removed from the cluster for good. You can cancel until then.",
			english.Count(move+stay, "mastership"), english.Count(len(o.partitions()), "replica"), name)
	case o.down[o.member.GetNodeId()]:
		return name + " stays a member, and accepts replicas and masterships once it is reachable again."
	case d.name == "undrain":
		return name + " gets its share of the masterships again, within seconds." + calls
	}
	return name + " stays a member and receives replicas and masterships again."
}

// masterships counts the partitions that a member masters.
func (ms *Members) masterships(m *messages.Member) (count int) {
	for _, node := range ms.Engine.Route().GetMasters() {
		if node == m.GetNodeId() {
			count++
		}
	}
	return count
}

// setMemberState applies a decision through the ring owner, unless it conflicts with the current
// state of the member.
func (ms *Members) setMemberState(
	ctx context.Context, table *messages.Table, m *messages.Member, d *decision, reason string,
) (*apitypes.StandView, *httpio.Problem) {
	before := ring.MemberState(table, m.GetNodeId())
	view := &apitypes.StandView{
		Node: ms.Names.Self(), Member: m.GetName(), NodeID: m.GetNodeId(),
		Standing: apitypes.StandingName(d.state), Epoch: table.GetEpoch(),
		Copies: len(ring.PartitionsOn(table, m.GetNodeId())), Masters: ms.masterships(m),
	}
	if p := d.conflict(m.GetName(), before); p != nil {
		return nil, p
	}
	masters := ms.Engine.Route().GetMasters()
	reason = cmp.Or(reason, "requested by an operator")
	change, err := ms.Engine.Stand(ctx, &messages.StandRequest{Node: m.GetNodeId(), State: d.state, Reason: reason})
	if err != nil {
		return nil, httpio.ProblemOf(err, ms.Names)
	}
	view.Changed = before.GetState() != d.state
	view.Epoch = change.GetEpoch()
	view.Message = d.message(view, outlookOf(ctx, ms.Status, table, m), masters)
	return view, nil
}

// conflict returns the conflict between a decision and the current state, or nil.
func (d *decision) conflict(name string, current *messages.Standing) *httpio.Problem {
	state := current.GetState()
	conflictf := func(format string, args ...any) *httpio.Problem {
		return httpio.Conflict(fmt.Sprintf(format, args...))
	}
	switch {
	case slices.Contains(d.undoes, state):
		return nil
	case d.undoes != nil && state == 0, state == d.state:
		return nil
	case d.undoes != nil:
		undo := "recommission"
		if state == messages.StandingState_STANDING_STATE_DRAINED {
			undo = "undrain"
		}
		return conflictf("%s is %s (%s); %s does not end that, use %s",
			name, apitypes.StandingName(state), apitypes.ReasonOrUnknown(current.GetReason()), d.name, undo)
	case state == messages.StandingState_STANDING_STATE_LEAVING && d.name == "drain":
		return conflictf("%s is already being decommissioned (%s), which includes a drain",
			name, apitypes.ReasonOrUnknown(current.GetReason()))
	}
	return nil
}

// message describes what happens after a decision.
func (d *decision) message(v *apitypes.StandView, o *outlook, masters []string) string {
	already := ""
	if !v.Changed {
		already = " already"
	}
	undo := "ringmaster node " + d.opposite + " " + ring.Quoted(v.Member)
	switch d.name {
	case "drain":
		move, stay := o.masterships(masters)
		switch {
		case stay > 0:
			return fmt.Sprintf("%s is%s being drained, but %s. To undo: %s", v.Member, already, whyStay(stay), undo)
		case move == 0:
			return fmt.Sprintf("%s is%s drained. To undo: %s", v.Member, already, undo)
		}
		return fmt.Sprintf("%s is%s being drained: its %s move to other nodes, its %s stay. To undo: %s",
			v.Member, already, english.Count(move, "mastership"), english.Count(len(o.partitions()), "replica"), undo)
	case "decommission":
		if why := o.whyCannotLeave(); why != "" {
			return fmt.Sprintf("%s is%s being decommissioned, but cannot leave now: %s. To undo: %s", v.Member, already, why, undo)
		}
		return fmt.Sprintf("%s is%s being decommissioned: its %s move to other nodes, then it is removed. To undo until then: %s",
			v.Member, already, english.Count(len(o.partitions()), "replica"), undo)
	case "undrain":
		if !v.Changed {
			return v.Member + " was not drained"
		}
		return v.Member + " accepts masterships again and gets its share within seconds"
	}
	if !v.Changed {
		return v.Member + " stays a member; nothing changed"
	}
	return v.Member + " stays a member and accepts replicas and masterships again; moves away from it are canceled"
}
