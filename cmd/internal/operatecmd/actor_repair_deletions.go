package operatecmd

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A deletion sends Gone to the actor's watchers. Their handlers would change them before the repair has put them back, so it would
// skip them. A repair therefore deletes watched actors last, each after its watchers.

// heldDeletion is the job of a watched actor.
type heldDeletion struct {
	job repairJob
	// watches has the actors that this one watches.
	watches []actors.ActorID
}

// runJobs runs all jobs of a repair, and prints their results.
func (p *repair) runJobs(ctx context.Context, jobs iter.Seq2[repairJob, error]) error {
	if err := p.runInOrder(ctx, jobs); err != nil {
		return err
	}
	slices.SortFunc(p.held, func(a, b *heldDeletion) int { return rows.CompareActors(a.job.actor, b.job.actor) })
	for len(p.held) > 0 {
		var round []*heldDeletion
		round, p.held = nextDeletions(p.held)
		err := p.runInOrder(ctx, func(yield func(repairJob, error) bool) {
			for _, h := range round {
				if !yield(repairJob{bytes: h.job.bytes, run: h.run}, nil) {
					return
				}
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (h *heldDeletion) run(ctx context.Context) repaired {
	done := h.job.run(ctx)
	done.watched = true
	return done
}

// nextDeletions picks the actors that none of the others watches.
func nextDeletions(held []*heldDeletion) (now, later []*heldDeletion) {
	watched := map[actors.ActorID]bool{}
	for _, h := range held {
		for _, id := range h.watches {
			watched[id] = true
		}
	}
	for _, h := range held {
		if watched[h.job.actor] {
			later = append(later, h)
		} else {
			now = append(now, h)
		}
	}
	if len(now) == 0 { // no order suits a cycle
		return later, nil
	}
	return now, later
}

// runOrHold runs a job, unless it would delete a watched actor.
func (p *repair) runOrHold(ctx context.Context, job repairJob) repaired {
	if !job.deletes || !p.isWatched(ctx, job.actor) {
		return job.run(ctx)
	}
	held := &heldDeletion{job: job}
	relations, _ := actordata.ReadRelations(ctx, p.cluster, job.actor) // they only improve the order
	for r := range relations {
		if id, isWatch := r.Watched(); isWatch {
			held.watches = append(held.watches, id)
		}
	}
	return repaired{held: held}
}

// isWatched reports whether an actor has watchers. It leaves errors to the write that follows.
func (p *repair) isWatched(ctx context.Context, id actors.ActorID) bool {
	stored, err := p.cluster.ReadActor(ctx, id)
	ofWatchers := func(b *messages.BucketSize) bool { return b.GetBucket() == protocol.WatchersBucket }
	return err == nil && slices.ContainsFunc(stored.GetBuckets(), ofWatchers)
}

// warnOfNotices warns even with --quiet, because handlers can reverse a part of the repair.
func (p *repair) warnOfNotices() {
	if p.watchedDeletions > 0 {
		fmt.Fprintf(p.env.Err, "warning: this deletes %s; the remaining watchers handle Gone, which can change them "+
			"and create the deleted actors again\n", term.Quantity(p.watchedDeletions, "watched actor"))
	}
}
