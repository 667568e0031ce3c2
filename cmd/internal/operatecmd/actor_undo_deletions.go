package operatecmd

import (
	"context"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
)

// holdDeletions makes the steps only empty a watched actor. A job deletes it after its watchers are repaired.
func (plan *undoPlan) holdDeletions(ctx context.Context, p *repair) {
	planned := func(c *change) bool { return c.step != nil && c.step.planned }
	for id, a := range plan.members {
		if a.exists && !a.survives && slices.ContainsFunc(a.changes, planned) && p.isWatched(ctx, id) {
			a.survives, a.deletedLast = true, true
		}
	}
}

// undoDeletes reports whether a change has created its actor, and the repair goes no further back.
func (c *change) undoDeletes() bool {
	continues := c.position > 0 && c.actor.changes[c.position-1].selected
	return !continues && !c.actor.history.Before(c.position).Exists
}

// awaitsDeletion reports whether the steps of this run, or of an interrupted one, have emptied an actor instead of deleting it.
func (u *actorUndo) awaitsDeletion(id actors.ActorID, a *plannedActor) bool {
	if !a.exists || (a.survives && !a.deletedLast) || u.turns.spares(id) {
		return false
	}
	var oldest *change
	for _, c := range slices.Backward(a.changes) {
		if c.step != nil && !c.step.done {
			break
		}
		if c.step != nil || (c.canceled && c.selected) {
			oldest = c
		}
	}
	return oldest != nil && !oldest.erased() && !a.history.Before(oldest.position).Exists
}

// deletionJob deletes an emptied actor, unless it has changed since.
func (u *actorUndo) deletionJob(ctx context.Context, p *repair, plan *undoPlan, id actors.ActorID) repairJob {
	done := repaired{action: deleted, detail: notBeforeText}
	if a := plan.members[id]; a.first != nil {
		done = u.describePlanned(ctx, p, id, a)
	} else if later, found := plan.related.first(id); found && !u.turns.overwrite {
		done = repaired{action: skipped, detail: (&change{Part: later}).staysText()}
	}
	done.kind, done.key = id.Kind, id.Key
	return repairJob{actor: id, deletes: true, run: func(ctx context.Context) repaired {
		if p.options.DryRun || done.action != deleted {
			return done
		}
		absent := &actordata.Snapshot{Actor: actordata.Actor{Kind: id.Kind, Key: id.Key}}
		empty := &actordata.Snapshot{Actor: absent.Actor, Exists: true}
		result, err := actordata.Patch(ctx, p.cluster, empty, absent, p.options)
		done.err = err
		if result.Outcome == actordata.Conflict {
			done.action = skipped
			done.detail = "its turns are undone, but it changed again before its deletion"
		}
		return done
	}}
}
