package bootstrap

import (
	"fmt"
	"strconv"

	"github.com/ringmaster/ringmaster/messages"
)

// onOffer answers the plan of another node.
func (b *bootstrap) onOffer(plan *messages.BootstrapPlan) {
	if plan.GetProposer() == "" || plan.GetProposer() == b.self || b.writing {
		return
	}
	if b.plan != nil && b.plan.GetClusterId() == plan.GetClusterId() {
		b.answer(plan, true, "")
		return
	}
	reason := b.rejection(plan)
	if reason == "" && b.holdsOwnPlan() && plan.GetProposer() < b.self {
		b.yieldTo(plan.GetProposer())
		return
	}
	if reason == "" {
		reason = b.temporaryRejection()
	}
	if reason != "" {
		b.report(plan.GetProposer(), Event{Kind: Refused, ClusterID: plan.GetClusterId(), Node: plan.GetProposer(), Detail: reason})
		b.answer(plan, false, reason)
		return
	}
	b.accept(plan)
}

// rejection returns the reason why this node would never accept a plan; empty: there is
// none.
func (b *bootstrap) rejection(plan *messages.BootstrapPlan) string {
	members := plan.GetTable().GetMembers()
	switch {
	case b.clusterID != "":
		return fmt.Sprintf("node %s is a member of cluster %s; start new nodes with --join to join it", b.name(), b.clusterID)
	case b.cfg.Expect == 0:
		return fmt.Sprintf("node %s has no --expect; start it with --expect %d to take part", b.name(), len(members))
	case int(b.cfg.Expect) != len(members):
		return fmt.Sprintf("node %s has --expect %d, the proposer has --expect %d; start all first nodes with the same number",
			b.name(), b.cfg.Expect, len(members))
	case plan.GetClusterId() == "" || !memberOf(plan, b.self) || members[0].GetNodeId() != plan.GetProposer():
		return fmt.Sprintf("the plan of node %s is invalid; run the same version on all nodes", plan.GetProposer())
	}
	return ""
}

// temporaryRejection returns the reason why this node cannot accept any plan now; empty: there is
// none.
func (b *bootstrap) temporaryRejection() string {
	foreign := b.otherClusters()
	switch {
	case b.plan != nil:
		return fmt.Sprintf("node %s has accepted the plan of node %s; wait for its outcome", b.name(), b.plan.GetProposer())
	case len(foreign) > 0:
		return fmt.Sprintf("node %s found cluster %s and will join it", b.name(), foreign[0])
	}
	return ""
}

func (b *bootstrap) answer(plan *messages.BootstrapPlan, accepted bool, reason string) {
	held := ""
	if !accepted {
		held = b.plan.GetProposer()
	}
	b.send(plan.GetProposer(), &messages.BootstrapAnswer{
		NodeId: b.self, ClusterId: b.clusterID, Accepted: accepted, Reason: reason,
		Plan: plan.GetClusterId(), HeldProposer: held,
	})
}

// onAnswer counts the members that hold this node's plan, and handles refusals.
func (b *bootstrap) onAnswer(m *messages.BootstrapAnswer) {
	if !b.holdsOwnPlan() || b.writing || m.GetPlan() != b.plan.GetClusterId() || !memberOf(b.plan, m.GetNodeId()) {
		return
	}
	switch {
	case m.GetAccepted():
		b.accepted[m.GetNodeId()] = true
		if b.complete() {
			b.form(b.plan)
		}
	case m.GetClusterId() != "":
		b.release(m.GetReason())
	case m.GetHeldProposer() != "" && m.GetHeldProposer() < b.self:
		b.yieldTo(m.GetHeldProposer())
	default:
		b.report(m.GetNodeId(), Event{Kind: Refused, ClusterID: m.GetPlan(), Node: m.GetNodeId(), Detail: m.GetReason()})
	}
}

// yieldTo withdraws this node's plan in favor of the plan of a node with a lower ID.
func (b *bootstrap) yieldTo(to string) {
	b.release("node " + to + ", which has a lower ID, also made a plan")
}

// onAsk replies with the outcome of a plan if this node knows it. Every member of the
// plan's cluster knows that it was formed.
func (b *bootstrap) onAsk(m *messages.BootstrapAsk) {
	switch {
	case b.writing || m.GetPlan() == "":
	case b.clusterID == m.GetPlan():
		b.send(m.GetNodeId(), &messages.BootstrapDone{Plan: &messages.BootstrapPlan{ClusterId: m.GetPlan()}})
	case m.GetProposer() == b.self && b.plan.GetClusterId() != m.GetPlan():
		b.send(m.GetNodeId(), &messages.BootstrapRelease{Plan: m.GetPlan()})
	}
}

// onDone forms the cluster of a plan that all members accepted. This node already has the
// plan, so the message only needs to name the cluster.
func (b *bootstrap) onDone(plan *messages.BootstrapPlan) {
	held := b.plan != nil && b.plan.GetClusterId() == plan.GetClusterId()
	if b.writing || b.clusterID != "" || !held {
		return
	}
	b.form(b.plan)
}

// onRelease deletes a plan that its proposer withdrew.
func (b *bootstrap) onRelease(m *messages.BootstrapRelease) {
	if b.writing || b.clusterID != "" || b.plan == nil || b.plan.GetClusterId() != m.GetPlan() {
		return
	}
	b.release("its proposer withdrew it")
}

func (b *bootstrap) name() string {
	if name := b.cfg.Self.GetName(); name != "" {
		return name
	}
	return b.self
}

func itoa(n uint32) string { return strconv.FormatUint(uint64(n), 10) }
