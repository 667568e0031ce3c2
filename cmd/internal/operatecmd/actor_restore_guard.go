package operatecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// restoreGuard keeps a restore of actors from splitting transactions unnoticed. The restore must include all actors of each
// later transaction.
type restoreGuard struct {
	restore *actorRestore
	repair  *repair
	data    *actordata.KindCopy
	// cluster is the one that the data is from. The transactions after since are not checked yet.
	cluster string
	since   time.Time
	// checked is set once the archive was read.
	checked bool
	// warned is the last warning. The checks before and after the restore often have the same one.
	warned string
	// whole does the restore if the kind has transactions, and they must stay whole.
	whole   *wholeRestore
	refusal error
}

// laterTransactions is what the archive has after the restored data.
type laterTransactions struct {
	archive *pointintime.Archive
	// state has the actors at the archive's end, which should not be before asked. It has their turns since from.
	state       *pointintime.State
	from, asked time.Time
	// list has the transactions that changed a named actor.
	list []*pointintime.Transaction
	// transacts is set if any actor of the kind has taken part in a transaction since the base backup.
	transacts bool
}

func (l *laterTransactions) close() {
	l.state.Close()
	l.archive.Close()
}

func (g *restoreGuard) close() {
	if g.whole != nil {
		g.whole.close()
	}
}

// before lists the transactions that the restore would split, and refuses them. A dry run goes on.
func (g *restoreGuard) before(ctx context.Context) error {
	r := g.restore
	later, err := g.read(ctx)
	if err != nil {
		// A cluster must be restorable without an archive.
		g.warn(err)
		return ctx.Err()
	}
	defer later.close()
	g.checked = true
	if !later.transacts {
		return nil
	}
	if err := r.memory.check(); err != nil && !r.split {
		return err
	} else if err != nil {
		fmt.Fprintln(r.env.Err, "warning: not all split transactions are listed, because they exceed --memory")
	}
	newest, err := actordata.NewKindCopy(r.id.Kind, r.id.Key, "")
	if err != nil {
		return err
	}
	// With --overwrite, a plan also undoes the single turns between the transactions.
	turns := &turnSelection{env: r.env, repairScope: r.repairScope, overwrite: true, since: cli.TimeFlag{Time: later.from}}
	g.whole = &wholeRestore{plan: newUndoPlan(turns), newest: newest}
	if err := copyBackup(ctx, r.env, later.state, newest, r.id); err != nil {
		return err
	}
	if err := g.selectOrRefuse(later); err != nil {
		return err
	}
	if g.refusal == nil && !r.split {
		g.whole.plan.end = later.state.Reached
		return g.whole.load(ctx, later.archive, g.data)
	}
	g.close()
	g.whole = nil
	if g.repair.options.DryRun {
		return nil
	}
	return g.refusal
}

// selectOrRefuse adds the transactions that the restore undoes to the plan, and lists those that it splits.
func (g *restoreGuard) selectOrRefuse(later *laterTransactions) error {
	r, p := g.restore, g.repair
	restored, err := g.restoredOf(later.list)
	if err != nil {
		return err
	}
	dryRun, running := p.options.DryRun, false
	p.options.DryRun = dryRun || !r.split // for the wording of the list
	for _, tx := range later.list {
		running = running || tx.Decided.After(later.asked)
		if how := splitText(tx, func(id actors.ActorID) bool { return restored[id] }); how != "" {
			err = cmp.Or(err, p.recordTransaction(split, tx, how))
		} else if slices.ContainsFunc(tx.Parts, func(part pointintime.Part) bool { return part.Changed && restored[part.Actor] }) {
			g.whole.plan.selectTransaction(tx)
		}
	}
	p.options.DryRun = dryRun
	switch n := p.transactions[split]; {
	case r.split:
	case n > 0:
		g.refusal = exit.Errorf(exit.Check, "this would split %s, so nothing was changed\n"+
			"  restore all their actors, or use 'ringmaster actor undo', which keeps transactions whole across kinds\n"+
			"  to restore several kinds, stop their commands, and restore each to the same time with --split-transactions",
			term.Quantity(n, "transaction"))
	case running:
		g.refusal = exit.Errorf(exit.Check, "transactions still change these actors, so nothing was changed\n"+
			"  stop them, use 'ringmaster actor undo', which works beside them, or add --split-transactions")
	}
	return err
}

// after lists the transactions that ran during a restore without conditions, in a kind that had none before.
func (g *restoreGuard) after(ctx context.Context) error {
	p := g.repair
	if p.options.DryRun || g.restore.split || g.whole != nil || !g.checked || p.changes() == 0 {
		return g.refusal
	}
	during, err := g.read(ctx)
	if err != nil {
		g.warn(err)
		return ctx.Err()
	}
	defer during.close()
	ran := slices.DeleteFunc(during.list, func(tx *pointintime.Transaction) bool { return tx.Decided.After(during.asked) })
	for _, tx := range ran {
		if err := p.recordTransaction(split, tx, "possibly, because it ran during the restore"); err != nil {
			return err
		}
	}
	if len(ran) == 0 {
		return nil
	}
	return exit.Errorf(exit.Failed, "%s ran during the restore; stop the commands of these actors, and %s",
		term.Quantity(len(ran), "transaction"), p.again)
}

func (g *restoreGuard) warn(why error) {
	warning := fmt.Sprintln("warning: cannot check whether this splits transactions:", why)
	if !g.restore.split && warning != g.warned {
		g.warned = warning
		fmt.Fprint(g.repair.env.Err, warning)
	}
}

// read finds the unchecked transactions. The caller closes the result.
func (g *restoreGuard) read(ctx context.Context) (*laterTransactions, error) {
	archive, asked, err := g.open(ctx)
	if err != nil {
		return nil, err
	}
	later := &laterTransactions{archive: archive, from: g.since, asked: asked}
	if err := g.replay(ctx, later); err != nil {
		archive.Close()
		return nil, err
	}
	g.since = later.state.Reached
	return later, nil
}

func (g *restoreGuard) replay(ctx context.Context, later *laterTransactions) (err error) {
	r, archive := g.restore, later.archive
	if archive.ClusterID() != g.cluster {
		return errors.New("the backup is of another cluster")
	}
	if earliest := archive.Earliest(); later.from.Before(earliest) {
		later.from = earliest
		g.warn(errors.New("the archive lacks those before " + clockText(earliest)))
	}
	if archive.Latest().Before(later.asked) {
		g.warn(errors.New("the archive lacks those after " + clockText(archive.Latest())))
	}
	named := func(p pointintime.Part) bool { return p.Changed && r.names(p.Actor) && !r.spares(p.Actor) }
	ofKind := func(p pointintime.Part) bool { return p.Actor.Kind == r.id.Kind }
	later.state, err = r.env.Replay(ctx, archive, pointintime.Config{
		Since: later.from, At: archive.Latest(), Only: r.id,
		Keep: func(t pointintime.Turn) (bool, error) {
			r.revived.add(t, later.from)
			return true, nil
		},
		Transactions: func(tx *pointintime.Transaction) {
			later.transacts = later.transacts || slices.ContainsFunc(tx.Parts, ofKind)
			if tx.Decided.After(g.since) && slices.ContainsFunc(tx.Parts, named) && r.memory.take(partBytes*len(tx.Parts)) {
				later.list = append(later.list, tx)
			}
		},
	})
	return err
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

// restoredOf returns the actors of some transactions that the restore rolls back. There are none if all have the saved data.
func (g *restoreGuard) restoredOf(transactions []*pointintime.Transaction) (map[actors.ActorID]bool, error) {
	r, restored := g.restore, map[actors.ActorID]bool{}
	for _, tx := range transactions {
		for _, part := range tx.Parts {
			if r.names(part.Actor) && !r.spares(part.Actor) {
				restored[part.Actor] = true
			}
		}
	}
	saved := g.data.Lookup()
	newest := g.whole.newest.Lookup()
	defer saved.Close()
	defer newest.Close()
	differs := false
	for _, id := range slices.SortedFunc(maps.Keys(restored), rows.CompareActors) {
		to, errTo := saved.Find(id.Key)
		from, errFrom := newest.Find(id.Key)
		if err := cmp.Or(errTo, errFrom); err != nil {
			return nil, err
		}
		change, err := actordata.Difference(from, to)
		if err != nil {
			return nil, err
		}
		restored[id] = (to.Exists || r.deleteNew) && (r.includeErased || !r.wasErased(id))
		differs = differs || (restored[id] && change.Outcome != actordata.Unchanged)
	}
	if !differs {
		clear(restored)
	}
	return restored, nil
}
