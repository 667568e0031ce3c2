package bootstrap

import (
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/messages"
)

// change is the type of a write.
type change uint8

const (
	changeAccept change = iota
	changeRelease
	changeForm
	changeJoin
)

// stored carries the result of a write into the mailbox.
type stored struct {
	incarnation uint64
	change      change
	// plan is the plan that was accepted, withdrawn or formed.
	plan *messages.BootstrapPlan
	// clusterID is the joined cluster.
	clusterID string
	why       string
	err       error
}

func (b *bootstrap) accept(plan *messages.BootstrapPlan) {
	fault.Here(b.cfg.Faults, "bootstrap.accept")
	b.cfg.Ports.Accept(plan, b.write(stored{change: changeAccept, plan: plan}))
}

func (b *bootstrap) release(why string) {
	fault.Here(b.cfg.Faults, "bootstrap.release")
	b.cfg.Ports.Release(b.write(stored{change: changeRelease, plan: b.plan, why: why}))
}

func (b *bootstrap) form(plan *messages.BootstrapPlan) {
	fault.Here(b.cfg.Faults, "bootstrap.form")
	b.cfg.Ports.Form(plan, b.write(stored{change: changeForm, plan: plan}))
}

func (b *bootstrap) join(clusterID string) {
	fault.Here(b.cfg.Faults, "bootstrap.join")
	b.cfg.Ports.Join(clusterID, b.write(stored{change: changeJoin, clusterID: clusterID}))
}

// write starts a change. It returns the port's done function.
func (b *bootstrap) write(s stored) func(error) {
	b.writing = true
	b.shared.pending++
	s.incarnation = b.incarnation
	root := b.ctx.ActorSystem().Root
	self := b.ctx.Self()
	return func(err error) {
		s.err = err
		root.Send(self, &s)
	}
}

// onStored continues after a write. After a failed write the node stops, and reads the outcome from its disk
// at the next start.
func (b *bootstrap) onStored(s *stored) {
	b.shared.pending--
	fault.Here(b.cfg.Faults, "bootstrap.stored")
	if s.incarnation != b.incarnation {
		b.load()
		return
	}
	if s.err != nil {
		b.cfg.Logger.Error("cannot store the bootstrap state; check the data directory and restart the node",
			"error", s.err)
		return
	}
	b.writing = false
	b.nextTry, b.tries = b.now, 0
	switch s.change {
	case changeAccept:
		b.onAccepted(s.plan)
	case changeRelease:
		b.onReleased(s)
	case changeForm:
		b.onFormed(s.plan)
	case changeJoin:
		b.clusterID = s.clusterID
		b.report("", Event{Kind: Joined, ClusterID: b.clusterID})
	}
}

func (b *bootstrap) onAccepted(plan *messages.BootstrapPlan) {
	b.plan = plan
	b.report("", Event{Kind: Accepted, ClusterID: plan.GetClusterId(), Node: plan.GetProposer()})
	if !b.holdsOwnPlan() {
		b.answer(plan, true, "")
		b.nextTry = b.now + int64(b.cfg.Retry)
		return
	}
	b.accepted = map[string]bool{b.self: true}
	b.pursuePlan(b.otherClusters())
}

// onReleased informs the members that this node's plan was withdrawn. Members that miss
// the message will ask.
func (b *bootstrap) onReleased(s *stored) {
	b.plan, b.accepted = nil, map[string]bool{}
	b.report("", Event{Kind: Released, ClusterID: s.plan.GetClusterId(), Node: s.plan.GetProposer(), Detail: s.why})
	if s.plan.GetProposer() != b.self {
		return
	}
	b.yieldUntil = b.now + yieldRetries*int64(b.cfg.Retry)
	for _, m := range s.plan.GetTable().GetMembers() {
		if m.GetNodeId() != b.self {
			b.send(m.GetNodeId(), &messages.BootstrapRelease{Plan: s.plan.GetClusterId()})
		}
	}
}

func (b *bootstrap) onFormed(plan *messages.BootstrapPlan) {
	b.clusterID = plan.GetClusterId()
	b.report("", Event{Kind: Formed, ClusterID: b.clusterID, Node: plan.GetProposer(), Count: len(plan.GetTable().GetMembers())})
	if plan.GetProposer() != b.self {
		return
	}
	for _, m := range plan.GetTable().GetMembers() {
		if m.GetNodeId() != b.self {
			b.send(m.GetNodeId(), &messages.BootstrapDone{Plan: plan})
		}
	}
}

// report reports and logs a step, unless it repeats the last report about the node.
func (b *bootstrap) report(about string, e Event) {
	text := string(e.Kind) + itoa(uint32(e.Count)) + e.ClusterID + e.Detail
	if about != "" {
		text = e.Detail
	}
	if b.reported[about] == text {
		return
	}
	b.reported[about] = text
	if b.cfg.Observe != nil {
		b.cfg.Observe(e)
	}
	log := b.cfg.Logger
	switch e.Kind {
	case Waiting:
		log.Info("waiting for nodes to form a cluster", "seen", e.Count, "expect", b.cfg.Expect)
	case Proposed:
		log.Info("proposing a cluster", "cluster", e.ClusterID, "members", e.Count)
	case Accepted:
		log.Info("cluster plan accepted", "cluster", e.ClusterID, "proposer", e.Node)
	case Refused:
		log.Warn("cluster plan refused", "cluster", e.ClusterID, "other", e.Node, "reason", e.Detail)
	case Released:
		log.Info("cluster plan withdrawn", "cluster", e.ClusterID, "proposer", e.Node, "reason", e.Detail)
	case Formed:
		log.Info("cluster formed", "cluster", e.ClusterID, "members", e.Count)
	case Joined:
		log.Info("joined cluster", "cluster", e.ClusterID)
	}
}
