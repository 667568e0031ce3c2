package deploy

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/workflows"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

const (
	guaranteeState = "stored states survive the deploy"
	guaranteeRun   = "open runs survive the deploy"
)

// stateCheck loads each committed state with the release that did not write it.
type stateCheck struct {
	log    *committed.Log
	plan   Plan
	actors map[actors.ActorID]*actorState
	// checked counts the turns so far.
	checked int
}

type actorState struct {
	consistency.ActorState
	// writers are the releases that have changed it.
	writers map[committed.Release]bool
}

func newStateCheck(log *committed.Log, plan Plan) *stateCheck {
	return &stateCheck{log: log, plan: plan, actors: map[actors.ActorID]*actorState{}}
}

// finding is a violation about the actor of a turn.
type finding struct {
	*committed.Turn
	guarantee, text string
	// happened: a node has met it.
	happened bool
}

// check reports the turns since its last call. Of those with the same problem, it prefers a run that is
// parked, and then the newest.
func (c *stateCheck) check() {
	var happened, possible []*finding
	for _, t := range c.log.Ordered()[c.checked:] {
		if f := c.take(t); f != nil && f.happened {
			happened = append(happened, f)
		} else if f != nil {
			possible = append(possible, f)
		}
		c.checked++
	}
	slices.Reverse(possible)
	for _, f := range append(happened, possible...) {
		c.log.Mistake(f.guarantee, f.Actor, "", c.log.World.Now(), "%s", f.text)
	}
}

func (c *stateCheck) take(t *committed.Turn) *finding {
	b := c.log.BehaviorOf(t)
	to := other(t.Release())
	if b == nil {
		return nil
	}
	s := c.actors[t.Actor]
	if s == nil || t.Message.GetState().GetDeleted() {
		s = &actorState{writers: map[committed.Release]bool{}}
		c.actors[t.Actor] = s
	}
	if !s.Apply(t.Message) || t.Message.GetState() == nil || t.Message.GetState().GetDeleted() {
		return nil
	}
	s.writers[t.Release()] = true
	switch next := c.log.BehaviorsOf(to)[t.Actor.Kind]; {
	case next == nil:
		return nil
	case runlist.IsWorkflow(b) && runlist.IsWorkflow(next):
		return c.takeRun(t, s, next)
	case next.Version() < b.Version() || (next.Version() == b.Version() && next.State() == b.State()):
		return nil
	default:
		_, err := next.Activate(t.Actor, s.Stored(next), s)
		if err == nil {
			return nil
		}
		return &finding{
			Turn: t, guarantee: guaranteeState,
			text: fmt.Sprintf("the %s can't load the state that %s of the %s has stored: %s",
				to, cmp.Or(t.Method, "a turn"), t.Release(), actors.ToReply(err).GetMessage()),
		}
	}
}

// takeRun finds a run that a release parks, or would park. The previous release may do that unless the
// plan returns to it.
func (c *stateCheck) takeRun(t *committed.Turn, s *actorState, next *actors.Behavior) *finding {
	by := t.Release()
	verb := "parks"
	info := workflows.State(&s.ActorState).GetInfo()
	parked := info.GetParked()
	if parked == nil {
		by = other(by)
		verb = "would park"
	}
	if info == nil || info.GetEnded() || t.Restored() || !s.writers[other(by)] || (by == committed.PreviousRelease && !c.plan.rollsBack()) {
		return nil
	}
	if parked == nil {
		parked = c.replay(t, &s.ActorState, next)
		if parked == nil {
			return nil
		}
	}
	where := "before its first step"
	reason := parked.GetReason()
	if parked.GetStep() != "" {
		where = fmt.Sprintf("at step %q", parked.GetStep())
	}
	if by == committed.PreviousRelease { // the advice of the library is about an upgrade
		reason = errtext.WithoutAdvice(reason)
		reason += ". To allow a rollback, deploy the new function with workflow.KeepVersion one release earlier. " + forwardAdvice
	}
	return &finding{Turn: t, guarantee: guaranteeRun, happened: info.GetParked() != nil, text: fmt.Sprintf(
		"the %s %s %s, a run of the %s, %s (%s): %s", by, verb, t.Actor, other(by), where, parked.GetCode(), reason)}
}

// replay wakes a run with the other release, and returns why that parks it; nil: it continues.
func (c *stateCheck) replay(t *committed.Turn, s *consistency.ActorState, b *actors.Behavior) *runpb.Parked {
	a, err := b.Activate(t.Actor, s.Stored(b), s)
	if err != nil {
		return nil // both releases have the library's state
	}
	a.Among(c.log.BehaviorsOf(other(t.Release())), true)
	wake, _ := b.Method(workflows.Wake)
	effects, _ := a.Command(actors.Input{Method: wake, Now: time.Unix(0, t.Time())}) // a turn that fails parks nothing
	return workflows.State(&consistency.ActorState{State: effects.State}).GetInfo().GetParked()
}

// needsNew reports whether the previous release can't serve an actor.
func (c *stateCheck) needsNew(id actors.ActorID) bool {
	s := c.actors[id]
	b := c.log.BehaviorsOf(committed.PreviousRelease)[id.Kind]
	switch {
	case s == nil || !s.writers[committed.NewRelease]:
		return false
	case b == nil || s.Version > b.Version():
		return true
	case !runlist.IsWorkflow(b):
		return false
	}
	info := workflows.State(&s.ActorState).GetInfo()
	return info != nil && !info.GetEnded() && (info.GetParked() != nil || !slices.Contains(b.Hints().Workflow.Versions, info.GetVersion()))
}
