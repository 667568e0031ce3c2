package operatecmd

import (
	"slices"

	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
)

// An actor's way back may lead through a time in which it did not exist. Deleting it there would end its timers, relations and
// members, and tell its watchers that it is gone. So an actor that survives the repair is only emptied. Handlers can't tell that
// from a deleted actor, so transactions stay whole.

// findSurvivors marks the actors that exist once the plan has run.
func (plan *undoPlan) findSurvivors() {
	blocked := func(step *undoStep) bool { return plan.check(step) != "" }
	for _, step := range slices.DeleteFunc(slices.Clone(plan.steps), blocked) {
		step.markPlanned()
	}
	for _, a := range plan.members {
		a.existed = a.history.Newest().Exists
		a.exists = a.existed
		oldest := slices.IndexFunc(a.changes, func(c *change) bool { return c.step != nil && c.step.planned })
		if oldest >= 0 && a.history.Before(oldest).Exists {
			a.survives = true
		}
	}
}

// markPlanned marks a step, and the later steps of its actors.
func (step *undoStep) markPlanned() {
	if step.planned {
		return
	}
	step.planned = true
	step.checked = false // a later step may still meet a conflict
	for _, c := range step.changes {
		if c.next != nil {
			c.next.step.markPlanned()
		}
	}
}

// beforeUndo returns the actor as the undoing of a change must find it. An interrupted run may have emptied it.
func (c *change) beforeUndo() *actordata.Snapshot {
	return emptyIfAbsent(c.actor.history.After(c.position), c.actor.exists)
}

// afterUndo returns the actor as the undoing of a change leaves it.
func (c *change) afterUndo() *actordata.Snapshot {
	return emptyIfAbsent(c.actor.history.Before(c.position), c.actor.exists && c.actor.survives)
}

// emptyIfAbsent turns an absent actor into an empty one, if it exists.
func emptyIfAbsent(s *actordata.Snapshot, exists bool) *actordata.Snapshot {
	s.Exists = s.Exists || exists
	return s
}

// endedRelations returns the relations that the oldest undone deletion has ended.
func (a *plannedActor) endedRelations() actordata.Relations {
	for _, c := range a.changes {
		undone := (c.canceled && c.selected) || (c.step != nil && c.step.done)
		if ended := a.history.Ended(c.position); undone && ended != nil && a.exists && !c.erased() {
			return ended
		}
	}
	return nil
}
