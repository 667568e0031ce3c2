package operatecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// run undoes the selected steps, and prints each transaction and each skipped turn.
func (plan *undoPlan) run(ctx context.Context, p *repair) error {
	plan.holdDeletions(ctx, p)
	for _, step := range plan.steps {
		if plan.check(step) == "" {
			if err := plan.undoStep(ctx, p, step); err != nil {
				return err
			}
		}
		wanted := slices.ContainsFunc(step.changes, func(c *change) bool { return !plan.selection.spares(c.Actor) })
		if !step.done && wanted {
			if err := p.recordSkipped(ctx, step); err != nil {
				return err
			}
		}
	}
	return nil
}

// undoSteps carries out a plan, and then prints each of its actors that is finished.
func (u *actorUndo) undoSteps(ctx context.Context, p *repair, plan *undoPlan) error {
	if err := plan.run(ctx, p); err != nil {
		return err
	}
	for _, id := range plan.sortedActors() {
		a := plan.members[id]
		for _, earlier := range a.repairedBy {
			p.earlier[earlier] = true
		}
		if u.awaitsDeletion(id, a) {
			continue
		}
		former := formerRelations{actor: id, known: a.endedRelations()}
		result := p.withRelations(ctx, u.describePlanned(ctx, p, id, a), former)
		result.kind, result.key = id.Kind, id.Key
		if err := p.record(result); err != nil {
			return err
		}
	}
	return nil
}

// undoStep undoes the later steps of a step's actors and then the step itself, or sets its obstacle.
func (plan *undoPlan) undoStep(ctx context.Context, p *repair, step *undoStep) error {
	if step.done || step.obstacle != "" {
		return nil
	}
	for _, c := range step.changes {
		if c.next == nil {
			continue
		}
		if err := plan.undoStep(ctx, p, c.next.step); err != nil {
			return err
		}
		if !c.next.step.done {
			step.obstacle = c.next.staysText()
			return nil
		}
	}
	obstacle, err := plan.revert(ctx, p, step)
	switch {
	case endsRepair(err):
		return fmt.Errorf("%s: %w", term.Printable(step.changes[0].Actor.String()), err)
	case err != nil:
		step.obstacle = term.Printable(err.Error())
		return nil
	case obstacle != "":
		step.obstacle = obstacle
		return nil
	}
	step.done = true
	for _, c := range step.changes {
		c.actor.first = cmp.Or(c.actor.first, c)
		c.actor.last = c
		c.actor.exists = c.afterUndo().Exists
	}
	switch tx := step.changes[0].transaction; {
	case tx == nil:
		return nil
	case step.selected:
		return p.recordTransaction(undone, tx, "")
	default:
		return p.recordTransaction(undone, tx, "a later change that --overwrite discards")
	}
}

// revert gives the actors of a step their data from before it, unless one has changed since the archive's end.
func (plan *undoPlan) revert(ctx context.Context, p *repair, step *undoStep) (obstacle string, err error) {
	changed := " changed again after " + clockText(plan.end)
	patch := &actordata.JointPatch{Client: p.cluster, Options: p.options}
	for _, c := range step.changes {
		expected, err := patch.Add(ctx, c.beforeUndo(), c.afterUndo(), c.id)
		if err != nil {
			return "", err
		}
		// A dry run has not written the actor's earlier steps.
		if !expected && (!p.options.DryRun || c.actor.first == nil) {
			return term.Printable(c.Actor.String()) + changed, nil
		}
	}
	if expected, err := patch.Send(ctx); !expected {
		return "one of its actors" + changed, err
	}
	return "", nil
}

// recordSkipped prints a step that stays, with its changes.
func (p *repair) recordSkipped(ctx context.Context, step *undoStep) error {
	var changes []actordata.Change
	for _, c := range step.changes {
		if c.erased() {
			continue
		}
		change, err := c.actor.history.Change(c.position)
		if err != nil {
			return err
		}
		changes = append(changes, change)
	}
	switch first := step.changes[0]; {
	case first.transaction != nil:
		p.transactions[skipped]++
		return p.printSkipped(ctx, "transaction", first.transaction.Parts, step.obstacle, changes)
	case first.erased():
		return nil
	default:
		return p.printSkipped(ctx, "turn", []pointintime.Part{first.Part}, step.obstacle, changes)
	}
}

// describePlanned sums up the steps of one actor.
func (u *actorUndo) describePlanned(ctx context.Context, p *repair, id actors.ActorID, a *plannedActor) repaired {
	left, overwritten, obstacle := 0, 0, ""
	for _, c := range a.changes {
		switch {
		case c.erased() && c.canceled && a.revives(c):
			return revived(id.Key, a.erasure.Time, "a repair")
		case c.step == nil, c.erased():
		case c.step.selected && !c.step.done:
			left++
			obstacle = c.step.obstacle
		case !c.step.selected && c.step.done:
			overwritten++
		}
	}
	stays := "it keeps " + term.Quantity(left, "selected turn") + ": " + obstacle
	switch {
	case u.turns.spares(id):
		return repaired{action: spared, detail: sparedText}
	case a.first == nil && left > 0:
		return repaired{action: skipped, detail: stays}
	case a.first == nil && a.erasure != nil:
		return repaired{action: erased, detail: "it was erased at " + clockText(a.erasure.Time)}
	case a.first == nil:
		return repaired{action: unchanged, detail: "an earlier repair has put it back"}
	}
	d := &actordata.Damage{Newest: emptyIfAbsent(a.history.After(a.first.position), a.existed), Before: a.last.afterUndo()}
	if u.awaitsDeletion(id, a) {
		d.Before.Exists = false
	}
	result, err := actordata.Difference(d.Newest, d.Before)
	done := describeUndo(ctx, p, d, result, err)
	if overwritten > 0 {
		done.detail = "overwriting " + term.Quantity(overwritten, "later change") + "; " + done.detail
	}
	if left > 0 {
		u.partial++
		done.detail += "\n  " + stays
	}
	return done
}

// revives reports whether a repair has undone a change after the actor's erasure.
func (a *plannedActor) revives(c *change) bool {
	return slices.ContainsFunc(a.changes[a.erasure.position:], func(later *change) bool { return later.undoes == c.id })
}
