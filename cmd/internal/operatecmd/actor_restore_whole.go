package operatecmd

import (
	"context"
	"iter"

	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/messages"
)

// wholeRestore restores actors that take part in transactions, and splits none, whether calls interfere or the command is
// killed. It first undoes their later transactions with a plan. Each actor then gets the remaining difference to the backup,
// unless it has changed since the archive's end.
type wholeRestore struct {
	plan *undoPlan
	// newest has the actors at the archive's end.
	newest *actordata.KindCopy
}

func (w *wholeRestore) close() {
	w.plan.close()
	w.newest.Close()
}

// load completes the plan. The backup decides which actors survive it.
func (w *wholeRestore) load(ctx context.Context, archive *pointintime.Archive, saved *actordata.KindCopy) error {
	if err := w.plan.load(ctx, archive, func(*messages.Turn) {}); err != nil {
		return err
	}
	for a, err := range saved.Actors() {
		if err != nil {
			return err
		}
		if planned := w.plan.members[a.ID()]; planned != nil {
			planned.survives = true
		}
	}
	return nil
}

// keys iterates over the actors at the archive's end, and those that the plan may bring back. An error is the last element.
func (w *wholeRestore) keys(yield func(string, error) bool) {
	planned := w.plan.sortedActors()
	for a, err := range w.newest.Actors() {
		for ; err == nil && len(planned) > 0 && planned[0].Key <= a.Key; planned = planned[1:] {
			if planned[0].Key != a.Key && !yield(planned[0].Key, nil) {
				return
			}
		}
		if !yield(a.Key, err) || err != nil {
			return
		}
	}
	for _, id := range planned {
		if !yield(id.Key, nil) {
			return
		}
	}
}

// run does the restore.
func (w *wholeRestore) run(ctx context.Context, r *actorRestore, p *repair, saved iter.Seq2[actordata.CopiedActor, error]) error {
	if err := w.plan.run(ctx, p); err != nil {
		return err
	}
	lookup := w.newest.Lookup()
	defer lookup.Close()
	return p.runJobs(ctx, func(yield func(repairJob, error) bool) {
		for a, err := range saved {
			var newest *actordata.Snapshot
			if err == nil {
				newest, err = lookup.Find(a.Key)
			}
			job := r.job(p, a, func(ctx context.Context) repaired { return w.write(ctx, p, newest, a.Snapshot()) })
			job.bytes += newest.MemoryBytes()
			if !yield(job, err) {
				return
			}
		}
	})
}

// write gives an actor its saved data.
func (w *wholeRestore) write(ctx context.Context, p *repair, newest, saved *actordata.Snapshot) repaired {
	a := w.plan.members[saved.ID()]
	if a == nil {
		return w.patch(ctx, p, newest, saved)
	}
	if left, obstacle := a.staying(); left > 0 {
		detail := "it keeps " + term.Quantity(left, "transaction") + ": " + obstacle
		if a.last != nil {
			detail += "; it is back before its turn of " + clockText(a.last.Time)
		}
		return repaired{key: saved.Key, action: skipped, detail: detail}
	}
	if a.last == nil {
		return w.patch(ctx, p, newest, saved)
	}
	current := a.last.afterUndo()
	rest, err := actordata.Difference(current, saved)
	if err != nil {
		return repaired{key: saved.Key, err: err}
	}
	if rest.Outcome != actordata.Unchanged && !p.options.DryRun { // a dry run has not undone the transactions
		if done := w.patch(ctx, p, current, saved); done.err != nil || done.action == skipped {
			return done
		}
	}
	total, err := actordata.Difference(newest, saved)
	return p.restored(ctx, newest.Actor, saved.Actor, total, err)
}

// patch writes an actor if it has the expected data.
func (w *wholeRestore) patch(ctx context.Context, p *repair, from, to *actordata.Snapshot) repaired {
	result, err := actordata.Patch(ctx, p.cluster, from, to, p.options)
	// The archive does not know of damage on a disk. No transaction can have changed such an actor.
	if (err != nil || result.Outcome == actordata.Conflict) && actordata.Unreadable(ctx, p.cluster, to.Actor) {
		result, err = actordata.Overwrite(ctx, p.cluster, to, p.options)
	}
	if err != nil || result.Outcome != actordata.Conflict {
		return p.restored(ctx, from.Actor, to.Actor, result, err)
	}
	done := repaired{key: to.Key, action: skipped, detail: "changed again after " + clockText(w.plan.end) + ", perhaps in a transaction"}
	if result.StateChanged || result.Written+result.Removed > 0 {
		done.detail += "; it has only a part of the entries"
	}
	return done
}

// staying counts the actor's selected steps that were not undone, and returns the obstacle of the newest.
func (a *plannedActor) staying() (left int, obstacle string) {
	for _, c := range a.changes {
		if c.step != nil && c.step.selected && !c.step.done {
			left++
			obstacle = c.step.obstacle
		}
	}
	return left, obstacle
}
