package operatecmd

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// actorUndo is the command 'actor undo'.
type actorUndo struct {
	env                    *cli.Env
	remote                 nodeapi.Remote
	turns                  turnSelection
	yes, dryRun, overwrite bool
	// end is the time up to which the archive was read.
	end time.Time
}

// UndoTurns returns the command 'actor undo'.
func UndoTurns(env *cli.Env) *cobra.Command {
	u := &actorUndo{env: env, turns: turnSelection{env: env}}
	c := &cobra.Command{
		Use:   "undo KIND[/KEY] {--method METHOD --since TIME --until TIME | --repair ID}",
		Short: "Put back the actors that a method has changed in a period",
		Long: `Finds, in the archive of the log, the actors that a method has changed in a
period. It gives each one the state and buckets that it had before its first
such turn. Nothing else rolls back: sends, events, timers, tasks and other
actors stay as they are, even those of the same transaction.

Without --yes, the command only lists the actors. It skips those that have
changed again since, unless --overwrite is set, and leaves out erased ones.
After an interruption, run the command again. Each repair prints the command
that undoes it.`,
		Example: "  ringmaster actor undo order --method Discount --since 14:05 --dry-run\n" +
			"  ringmaster actor undo order --method Discount --since 14:05 \\\n    --until 14:40 --yes\n" +
			"  ringmaster actor undo order/1042 --method Discount --since 14:05 \\\n    --until now --overwrite --yes",
		Args: cli.Between(1, 1, "a kind, or one actor as KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := u.turns.check(args[0]); err != nil {
				return err
			}
			if u.yes && !u.dryRun && u.turns.repair == "" && !u.turns.until.IsSet() {
				return exit.Errorf(exit.Usage, "--until is missing, so the method's turns after the fix would be undone too; "+
					"pass the time of the fix, or --until now")
			}
			return u.run(c.Context())
		},
		ValidArgsFunction: env.CompleteActor,
	}
	cli.RemoteFlags(c, &u.remote, repairTimeout, "time limit of each request")
	u.turns.addFlags(c)
	f := c.Flags()
	f.BoolVar(&u.dryRun, "dry-run", false, "only list the actors")
	f.BoolVar(&u.yes, "yes", false, "confirm")
	f.BoolVar(&u.overwrite, "overwrite", false, "also put back the actors that have changed again; they lose those changes")
	cli.DisableVariables(f, "yes", "overwrite")
	return c
}

func (u *actorUndo) run(ctx context.Context) error {
	id := u.turns.id
	nodes, err := u.remote.NewClient()
	if err != nil {
		return err
	}
	defer nodes.Close()
	types, err := actordata.FetchTypes(ctx, nodes, id.Kind, u.env.Behavior(id.Kind))
	if err != nil {
		return err
	}
	cluster, err := u.remote.Dial(ctx)
	if err != nil {
		return err
	}
	defer cluster.Close()
	if err := actordata.CheckPut(ctx, cluster, id.Kind); err != nil {
		return err
	}
	// The whole period is read and verified before the first change.
	found, err := u.turns.read(ctx, nodes)
	if err != nil {
		return err
	}
	defer found.close()
	u.end = found.end
	archiving, err := askArchiving(ctx, nodes)
	if err != nil {
		return err
	}
	p := &repair{
		env: u.env, nodes: nodes, cluster: cluster, types: types, id: id, progress: u.env.Progress(),
		options: actordata.Options{DryRun: u.dryRun || !u.yes},
	}
	flags := u.turns.exactFlags(found.end)
	if u.overwrite {
		flags = append(flags, "--overwrite")
	}
	p.again = undoCommand(id, &u.remote, &u.turns.source, u.turns.from, flags...)
	p.makeUndoable(archiving, &u.remote, &u.turns.source, u.turns.from)
	if p.undo == "" {
		fmt.Fprintln(u.env.Err, "warning: the cluster does not archive its log now, so this repair cannot be undone")
	}
	err = p.run(u.jobs(ctx, p, actordata.FindDamage(found.base, found.turns, u.turns.selects)), u.turns.text(found.end))
	if p.counts[created] > 0 || u.overwrite && p.counts[replaced] > 0 {
		p.warnOfErasures(ctx, found.end, "run the same command again, which names the erased ones")
	}
	return cmp.Or(err, u.advise(p, found))
}

func (u *actorUndo) jobs(ctx context.Context, p *repair, all iter.Seq2[*actordata.Damage, error]) iter.Seq2[repairJob, error] {
	return func(yield func(repairJob, error) bool) {
		for d, err := range all {
			var job repairJob
			if err == nil {
				job.bytes = d.Before.MemoryBytes() + d.After.MemoryBytes() + d.Newest.MemoryBytes()
				job.run = func() repaired { return u.one(ctx, p, d) }
			}
			if !yield(job, err) {
				return
			}
		}
	}
}

// one puts an actor back.
func (u *actorUndo) one(ctx context.Context, p *repair, d *actordata.Damage) repaired {
	key := d.Before.Key
	switch {
	case d.RevivedBy != "":
		return repaired{key: key, err: &actors.Error{Code: actors.CodeFailed, Message: fmt.Sprintf(
			"it was erased at %s, but repair %s has brought it back; erase it again", clockText(d.Erased), d.RevivedBy)}}
	case !d.Erased.IsZero():
		return repaired{key: key, action: erased, detail: "it was erased at " + clockText(d.Erased)}
	case d.RepairedBy != "":
		return repaired{key: key, action: unchanged, detail: "repair " + d.RepairedBy + " has put it back"}
	case d.Later.Turn != nil:
		return u.changedAgain(ctx, p, d, d.Later)
	}
	result, err := actordata.Patch(ctx, p.cluster, d.After, d.Before, p.options)
	switch {
	case err != nil || result.Outcome != actordata.Conflict:
		return describeUndo(p, d, result, err)
	case !u.overwrite && (result.StateChanged || result.Written+result.Removed > 0):
		return repaired{key: key, err: &actors.Error{Code: actors.CodeFailed, Message: "it changed while its buckets were put back, " +
			"so it has only a part of the entries; stop its commands, and add --overwrite"}}
	}
	return u.changedAgain(ctx, p, d, d.Repair)
}

// changedAgain handles an actor that has changed after the selected turns: by a turn that the archive has, or if that
// turn has no message, by a newer one.
func (u *actorUndo) changedAgain(ctx context.Context, p *repair, d *actordata.Damage, by actordata.Turn) repaired {
	how := "after " + clockText(u.end)
	if repair := protocol.RepairOf(by.Turn); repair != "" {
		how = "by repair " + repair + " or later"
	} else if by.Turn != nil {
		how = "by " + term.Printable(by.GetMethod()) + " at " + clockText(by.Time)
	}
	options := p.options
	options.DryRun = options.DryRun || !u.overwrite
	result, err := actordata.Overwrite(ctx, p.cluster, d.Before, options)
	done := describeUndo(p, d, result, err)
	switch {
	case err != nil || done.action == unchanged:
	case u.overwrite:
		done.detail = "overwriting its changes " + how + "; " + done.detail
	default:
		done.action, done.detail = skipped, "changed again "+how
	}
	return done
}

func describeUndo(p *repair, d *actordata.Damage, result actordata.Result, err error) repaired {
	done := repairedBy(d.Before.Key, result, err)
	switch done.action {
	case unchanged:
		done.detail = "it has its earlier data"
	case deleted:
		done.detail = "it did not exist before"
	case created:
		done.detail += "; it gets no timers back"
	default:
		done.detail += p.fieldChanges(d.Newest.State, d.Before.State)
	}
	return done
}

// advise says what is left to do, and returns the command's error.
func (u *actorUndo) advise(p *repair, found *selectedTurns) error {
	if effects := found.effectsText(); effects != "" {
		u.env.Say("a repair does not undo the other effects of these turns: %s", effects)
	}
	if found.inTransactions > 0 {
		fmt.Fprintf(u.env.Err, "warning: transactions include %s of these turns; their other actors are put back only if they are listed\n",
			term.Thousands(int64(found.inTransactions)))
	}
	const choice = "see 'ringmaster actor history KIND/KEY --diff'; --overwrite puts back a kind or one actor without those changes"
	switch n := p.counts[skipped]; {
	case p.counts[failed] > 0:
		return p.failure()
	case n > 0 && !p.options.DryRun:
		return exit.Errorf(exit.Failed, "skipped %s with later changes\n  %s", term.Quantity(n, "actor"), choice)
	case n > 0:
		u.env.Say("for the actors that changed again, %s", choice)
	}
	switch {
	case p.changes() == 0:
	case u.dryRun:
		u.env.Say("to repair these actors: %s", p.again)
	case !u.yes:
		return exit.Errorf(exit.Usage, "this changes %s; to confirm: %s", term.Quantity(p.changes(), "actor"), p.again)
	}
	return nil
}
