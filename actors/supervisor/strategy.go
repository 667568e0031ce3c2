package supervisor

import (
	"github.com/asynkron/protoactor-go/actor"
)

// Directive is the reaction to a failure.
type Directive uint8

// There is no directive to escalate or resume: an actor that failed in the middle of a
// message is in an unknown state.
const (
	// RestartHere stops the child and lets the parent spawn it again after a wait, within
	// the policy.
	RestartHere Directive = iota
	// StopAndReport stops the child for good and reports it, because a restart would not
	// help.
	StopAndReport
)

// Decider selects the directive for a failure of the named child. nil always selects
// RestartHere.
type Decider func(child string, reason any) Directive

// Strategy is an actor.SupervisorStrategy that stops a failed child and tells the parent
// when to spawn it again. It belongs to one parent and is called in that parent's mailbox
// only. Children uses it. A parent without Children passes it to actor.WithSupervisor and
// calls Advance on every tick.
type Strategy struct {
	policy Policy
	decide Decider
	draw   func() float64
	now    int64
	// budgets are keyed by PID ID, so a child keeps its failures when it is restarted
	// under its name. Looked up, never iterated.
	budgets map[string]*Budget
}

// NewStrategy returns a strategy. draw returns numbers in [0, 1) for the jitter; nil: no
// jitter.
func NewStrategy(p Policy, decide Decider, draw func() float64) *Strategy {
	return &Strategy{policy: p.WithDefaults(), decide: decide, draw: draw, budgets: make(map[string]*Budget)}
}

// Advance sets the strategy's time, in nanoseconds. It never goes back.
func (s *Strategy) Advance(now int64) { s.now = max(s.now, now) }

// Forget removes the failures of a child that will not be restarted.
func (s *Strategy) Forget(pid *actor.PID) { delete(s.budgets, pid.GetId()) }

// HandleFailure implements actor.SupervisorStrategy. The parent gets a *Failed.
func (s *Strategy) HandleFailure(
	system *actor.ActorSystem, parent actor.Supervisor, child *actor.PID, _ *actor.RestartStatistics, reason, _ any,
) {
	failed := s.react(child, reason)
	parent.StopChildren(child)
	if self, ok := parent.(interface{ Self() *actor.PID }); ok {
		system.Root.Send(self.Self(), failed)
	}
}

// react counts a failure and selects the reaction.
func (s *Strategy) react(child *actor.PID, reason any) *Failed {
	budget := s.budgets[child.GetId()]
	if budget == nil {
		budget = s.policy.NewBudget()
		s.budgets[child.GetId()] = budget
	}
	verdict := budget.Record(s.now)
	f := &Failed{PID: child, Reason: reason, Attempt: budget.Attempt()}
	if verdict == Exhausted || (s.decide != nil && s.decide(child.GetId(), reason) == StopAndReport) {
		f.GiveUp = true
		return f
	}
	f.RestartAtNanos = s.now + int64(s.policy.Backoff(f.Attempt, s.draw))
	return f
}
