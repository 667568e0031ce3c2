package operatecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// restoreGuard keeps a restore of actors from splitting transactions unnoticed. A restore writes each actor separately
// and without a condition, so it must include all actors of each later transaction, and none may run meanwhile.
type restoreGuard struct {
	restore *actorRestore
	repair  *repair
	data    *actordata.KindCopy
	// cluster is the one that the data is from. The transactions after since are not checked yet.
	cluster string
	since   time.Time
	// transacts is set if any actor of the kind has taken part in a transaction since the base backup.
	transacts bool
	refusal   error
}

// before lists the transactions that the restore would split, and refuses them. A dry run goes on.
func (g *restoreGuard) before(ctx context.Context) error {
	r, p := g.restore, g.repair
	later, asked, err := g.read(ctx)
	if err != nil {
		// A cluster must be restorable without an archive.
		g.warn(err)
		return ctx.Err()
	}
	restored, err := g.restoredOf(later)
	if err != nil {
		return err
	}
	dryRun, running := p.options.DryRun, false
	p.options.DryRun = dryRun || !r.split // for the wording of the list
	for _, tx := range later {
		running = running || tx.Decided.After(asked)
		if how := splitText(tx, func(id actors.ActorID) bool { return restored[id] }); how != "" {
			err = cmp.Or(err, p.recordTransaction(split, tx, how))
		}
	}
	p.options.DryRun = dryRun
	const choice = "use 'ringmaster actor undo', which keeps transactions whole, or add --split-transactions"
	switch n := p.transactions[split]; {
	case r.split:
	case n > 0:
		g.refusal = exit.Errorf(exit.Check, "this would split %s, so nothing was changed\n  restore all their actors, %s",
			term.Quantity(n, "transaction"), choice)
	case running:
		g.refusal = exit.Errorf(exit.Check, "transactions still change these actors, so nothing was changed\n  stop them, %s", choice)
	}
	if dryRun {
		return err
	}
	return cmp.Or(err, g.refusal)
}

// after lists the transactions that ran during the restore.
func (g *restoreGuard) after(ctx context.Context) error {
	p := g.repair
	if p.options.DryRun || g.restore.split || !g.transacts || p.changes() == 0 {
		return g.refusal
	}
	during, asked, err := g.read(ctx)
	if err != nil {
		g.warn(err)
		return ctx.Err()
	}
	during = slices.DeleteFunc(during, func(tx *pointintime.Transaction) bool { return tx.Decided.After(asked) })
	for _, tx := range during {
		if err := p.recordTransaction(split, tx, "it ran during the restore"); err != nil {
			return err
		}
	}
	if len(during) == 0 {
		return nil
	}
	return exit.Errorf(exit.Failed, "%s ran during the restore; stop the commands of these actors, and %s",
		term.Quantity(len(during), "transaction"), p.again)
}

func (g *restoreGuard) warn(why error) {
	if !g.restore.split {
		fmt.Fprintln(g.repair.env.Err, "warning: cannot check whether this splits transactions:", why)
	}
}

// read returns the unchecked transactions that changed a named actor, at least up to the time asked.
func (g *restoreGuard) read(ctx context.Context) (found []*pointintime.Transaction, asked time.Time, err error) {
	r := g.restore
	archive, asked, err := g.open(ctx)
	if err != nil {
		return nil, asked, err
	}
	defer archive.Close()
	if archive.ClusterID() != g.cluster {
		return nil, asked, errors.New("the backup is of another cluster")
	}
	from := g.since
	if earliest := archive.Earliest(); from.Before(earliest) {
		from = earliest
		g.warn(errors.New("the archive lacks those before " + clockText(earliest)))
	}
	if archive.Latest().Before(asked) {
		g.warn(errors.New("the archive lacks those after " + clockText(archive.Latest())))
	}
	named := func(p pointintime.Part) bool { return p.Changed && r.names(p.Actor) && !r.spares(p.Actor) }
	ofKind := func(p pointintime.Part) bool { return p.Actor.Kind == r.id.Kind }
	state, err := archive.Replay(ctx, pointintime.Config{
		Since: from, At: archive.Latest(), Only: r.id, Keep: func(pointintime.Turn) (bool, error) { return false, nil },
		Transactions: func(tx *pointintime.Transaction) {
			g.transacts = g.transacts || slices.ContainsFunc(tx.Parts, ofKind)
			if tx.Decided.After(g.since) && slices.ContainsFunc(tx.Parts, named) {
				found = append(found, tx)
			}
		},
	})
	if err != nil {
		return nil, asked, cli.ExplainBackupError(err)
	}
	defer state.Close()
	g.since = state.Reached
	return found, asked, nil
}

// open waits for the cluster's archive, and opens it.
func (g *restoreGuard) open(ctx context.Context) (archive *pointintime.Archive, asked time.Time, err error) {
	r, nodes := g.restore, g.repair.nodes
	a, err := askArchiving(ctx, nodes)
	if err != nil {
		return nil, asked, err
	}
	location := ""
	switch {
	case r.source.At.IsSet() && (a.Archive == nil || !strings.HasPrefix(r.from, a.Schedule.Location)):
		location = r.from
	case a.Archive == nil:
		return nil, asked, errors.New("the cluster does not archive its log")
	}
	if a.Archive != nil {
		if err := a.await(ctx, r.env, nodes); err != nil {
			return nil, asked, err
		}
	}
	archive, err = r.source.OpenOwnArchive(ctx, nodes, location)
	return archive, a.now, err
}

// restoredOf returns the actors of some transactions that the restore rolls back.
func (g *restoreGuard) restoredOf(transactions []*pointintime.Transaction) (map[actors.ActorID]bool, error) {
	r, restored := g.restore, map[actors.ActorID]bool{}
	for _, tx := range transactions {
		for _, part := range tx.Parts {
			if r.names(part.Actor) && !r.spares(part.Actor) {
				restored[part.Actor] = r.deleteNew
			}
		}
	}
	for a, err := range g.data.Actors() {
		if err != nil {
			return nil, err
		}
		if _, named := restored[a.ID()]; named {
			restored[a.ID()] = r.includeErased || !r.wasErased(a.ID())
		}
	}
	return restored, nil
}
