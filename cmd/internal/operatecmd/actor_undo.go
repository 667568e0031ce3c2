package operatecmd

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// actorUndo is the command 'actor undo'.
type actorUndo struct {
	env         *cli.Env
	remote      nodeapi.Remote
	turns       turnSelection
	yes, dryRun bool
	// end is the time up to which the archive was read.
	end time.Time
	// guarded is set if an unconditional write could split a transaction, or undo an erasure, that the archive lacks.
	guarded bool
	// partial counts the changed actors that keep some selected turns.
	partial int
}

// UndoTurns returns the command 'actor undo'.
func UndoTurns(env *cli.Env) *cobra.Command {
	u := &actorUndo{env: env, turns: turnSelection{env: env}}
	c := &cobra.Command{
		Use:   "undo KIND[/KEY] {--method METHOD | --release NAME | --repair ID}",
		Short: "Put back the actors that a method or an application release changed",
		Long: `Finds, in the archive of the log, the actors that a method has changed in a
period. It gives each one the state and buckets that it had before its first
such turn. Sends, events, timers and tasks stay as they are. So do an actor's
subscriptions to topics and its watches of other actors. If the command brings
back a deleted actor, that actor's earlier subscriptions and watches start
again.

--release selects the turns that a release ran, and needs no period. With
--if-different, the fixed program runs them again, and selects only those for
which it would store different data than the release did. For that, the kind's
behavior needs the option actors.KeepInputs, which keeps the inputs of turns
in the log.

If a selected turn is part of a transaction, the command undoes that
transaction for all its actors, even those of other kinds. If it can't, it
skips the whole transaction and lists it. Only with --split-transactions does
it undo a transaction for just some of its actors.

Without --yes, the command only lists the actors. It skips those that have
changed again since, unless --overwrite is set, and leaves out erased ones.
After an interruption, run the command again. Each repair prints the command
that undoes it.`,
		Example: "  ringmaster actor undo order --method Discount --since 14:05 --dry-run\n" +
			"  ringmaster actor undo order --release v1.5.0 --if-different\n" +
			"  ringmaster actor undo order --method Discount --since 14:05 \\\n    --until 14:40 --yes\n" +
			"  ringmaster actor undo order/1042 --method Discount --since 14:05 \\\n    --until now --overwrite --yes",
		Args: cli.Between(1, 1, "a kind, or one actor as KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := u.turns.check(args[0]); err != nil {
				return err
			}
			defer u.turns.byRelease.close()
			defer exit.ForbidSuccess()()
			if err := u.checkUntil(); err != nil {
				return err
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
	f.BoolVar(&u.turns.overwrite, "overwrite", false, "also put back the actors that have changed again; they lose those changes")
	cli.DisableVariables(f, "yes", "overwrite")
	return c
}

// clockTolerance is how far this machine's clock may be behind the one from which the user took a time.
const clockTolerance = time.Minute

// checkUntil rejects a confirmed repair whose period has no end. It warns of a time in the future, which usually has the
// wrong zone.
func (u *actorUndo) checkUntil() error {
	const advice = "so the method's turns after the fix would be undone too; pass the time of the fix, or --until now"
	until := u.turns.until
	if time.Until(until.Time) > clockTolerance {
		fmt.Fprintf(u.env.Err, "warning: --until %s is in the future (%s), %s\n", until.Text, cli.DescribeTime(until.Time), advice)
	}
	if u.yes && !u.dryRun && u.turns.repair == "" && u.turns.byRelease.name == "" && !until.IsSet() {
		return exit.Errorf(exit.Usage, "--until is missing, %s", advice)
	}
	return nil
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
	found, err := u.turns.read(ctx, nodes, cluster)
	if err != nil {
		return err
	}
	defer found.close()
	u.end = found.end
	u.guarded = u.needsGuard(found)
	if err := u.turns.checkNames(ctx, cluster); err != nil {
		return err
	}
	if err := u.checkWholeRepair(ctx, found); err != nil {
		return err
	}
	kinds := map[string]*actordata.Types{id.Kind: types}
	for _, kind := range found.plan.kinds() {
		kinds[kind], err = actordata.FetchTypes(ctx, nodes, kind, u.env.Behavior(kind))
		if err != nil {
			return err
		}
	}
	archiving, err := askArchiving(ctx, nodes)
	if err != nil {
		return err
	}
	p := &repair{
		env: u.env, nodes: nodes, cluster: cluster, types: kinds, id: id, progress: u.env.Progress(), format: u.turns.output.Format,
		options: actordata.Options{DryRun: u.dryRun || !u.yes}, revived: u.turns.revived,
	}
	if u.turns.split {
		p.putBack = map[actors.ActorID]bool{}
	}
	flags := append(u.turns.exactFlags(found.end), u.turns.scopeFlags()...)
	if u.turns.overwrite {
		flags = append(flags, "--overwrite")
	}
	p.again = undoCommand(id, &u.turns.source, u.turns.from, flags...)
	p.makeUndoable(ctx, archiving, &u.turns.source, u.turns.from)
	if p.undo == "" {
		fmt.Fprintln(u.env.Err, "warning: the cluster does not archive its log now, so this repair cannot be undone")
	}
	u.warn(found)
	err = p.run(ctx, u.turns.text(found.end), func() error {
		if err := u.undoSteps(ctx, p, found.plan); err != nil {
			return err
		}
		changes := actordata.NewChangeReader(found.base, found.turns, u.turns.selectsSorted)
		defer changes.Close()
		err := p.runJobs(ctx, u.jobs(ctx, p, found, changes))
		return cmp.Or(err, found.splits.report(p))
	})
	if p.counts[created] > 0 || (u.turns.overwrite && p.counts[replaced] > 0) {
		p.warnOfErasures(ctx, found.end, u.erasureAdvice())
	}
	return cmp.Or(err, u.advise(p, found), found.ofRelease.incomplete(), p.relationsFailure())
}

func (u *actorUndo) needsGuard(found *selectedTurns) bool {
	if unread := u.turns.unread; unread != nil { // the kind's first transaction can be among them
		return unread.mayErase || !u.turns.split
	}
	return found.transacts && !u.turns.split
}

func (u *actorUndo) erasureAdvice() string {
	if u.turns.unread != nil {
		return checkErasedText
	}
	return "run the same command again, which names the erased ones"
}

// warn names what the repair leaves inconsistent.
func (u *actorUndo) warn(found *selectedTurns) {
	u.warnOfSends(found)
	found.relations.warn(u.env)
	if u.turns.unread != nil && u.turns.overwrite && !u.guarded {
		fmt.Fprintf(u.env.Err, "warning: this repair cannot list the transactions after %s that it splits\n", clockText(u.end))
	}
}

// jobs has a job for each actor that the plan lacks, or has left to delete.
func (u *actorUndo) jobs(ctx context.Context, p *repair, found *selectedTurns, reader *actordata.ChangeReader) iter.Seq2[repairJob, error] {
	return func(yield func(repairJob, error) bool) {
		for _, id := range found.plan.sortedActors() {
			if u.awaitsDeletion(id, found.plan.members[id]) && !yield(u.deletionJob(ctx, p, found.plan, id), nil) {
				return
			}
		}
		for d, err := range u.turns.damage(found) {
			if err == nil && found.plan.members[d.Before.ID()] != nil {
				continue
			}
			var job repairJob
			if err == nil {
				job.bytes = d.Before.MemoryBytes() + d.After.MemoryBytes() + d.Newest.MemoryBytes()
				job.actor = d.Before.ID()
				job.deletes = !d.Before.Exists
				job.run = func(ctx context.Context) repaired {
					done := u.one(ctx, p, d)
					if d.Before.Exists {
						done = p.withRelations(ctx, done, formerRelations{actor: d.Before.ID(), known: d.Ended})
					}
					done.printTurns = func() error { return u.printTurns(ctx, p, reader, d) }
					return done
				}
			}
			if !yield(job, err) {
				return
			}
		}
	}
}

// printTurns prints the selected turns of a skipped actor.
func (u *actorUndo) printTurns(ctx context.Context, p *repair, changes *actordata.ChangeReader, d *actordata.Damage) error {
	return changes.Visit(d, func(t actordata.Turn, c actordata.Change) error {
		return p.printSkipped(ctx, "turn", []pointintime.Part{u.turns.partOf(t)}, "", []actordata.Change{c})
	})
}

// one puts an actor back.
func (u *actorUndo) one(ctx context.Context, p *repair, d *actordata.Damage) repaired {
	key, unread := d.Before.Key, u.turns.unread
	if unread != nil && !unread.erased[d.Before.ID()].IsZero() {
		d.Erased = unread.erased[d.Before.ID()]
		d.RevivedBy = ""
	}
	switch {
	case d.RevivedBy != "":
		return revived(key, d.Erased, "repair "+d.RevivedBy)
	case u.turns.spares(d.Before.ID()):
		return repaired{key: key, action: spared, detail: sparedText}
	case !d.Erased.IsZero():
		return repaired{key: key, action: erased, detail: "it was erased at " + clockText(d.Erased)}
	case d.RepairedBy != "":
		return repaired{key: key, action: unchanged, detail: "repair " + d.RepairedBy + " has put it back", repairedBy: d.RepairedBy}
	}
	if unread != nil {
		done, settled := unread.check(ctx, d)
		if done.action == skipped && u.turns.overwrite && !u.guarded {
			return u.changedAgain(ctx, p, d, d.Later)
		}
		if settled {
			return done
		}
	}
	if d.Later.Turn != nil {
		return u.changedAgain(ctx, p, d, d.Later)
	}
	if later, found := u.turns.related.first(d.Before.ID()); found && !d.Before.Exists {
		return u.changedAgain(ctx, p, d, actordata.Turn{Turn: &messages.Turn{Method: later.Method}, Time: later.Time})
	}
	result, err := actordata.Patch(ctx, p.cluster, d.After, d.Before, p.options)
	switch {
	case err != nil || result.Outcome != actordata.Conflict:
		return describeUndo(ctx, p, d, result, err)
	case !u.turns.overwrite && (result.StateChanged || result.Written+result.Removed > 0):
		return repaired{key: key, err: &actors.Error{Code: actors.CodeFailed, Message: "it changed while its buckets were put back, " +
			"so it has only a part of the entries; stop its commands, and add --overwrite"}}
	}
	return u.changedAgain(ctx, p, d, d.Repair)
}

func revived(key string, erased time.Time, by string) repaired {
	return repaired{key: key, err: &actors.Error{Code: actors.CodeFailed, Message: fmt.Sprintf(
		"it was erased at %s, but %s has brought it back; erase it again", clockText(erased), by)}}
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
	options.DryRun = options.DryRun || !u.turns.overwrite
	var result actordata.Result
	var err error
	if u.guarded && u.turns.overwrite {
		result, err = actordata.Patch(ctx, p.cluster, d.Newest, d.Before, options)
	} else {
		if u.turns.overwrite {
			d = withStoredState(ctx, p, d)
		}
		result, err = actordata.Overwrite(ctx, p.cluster, d.Before, options)
	}
	done := describeUndo(ctx, p, d, result, err)
	switch {
	case err != nil || done.action == unchanged:
	case result.Outcome == actordata.Conflict:
		done.detail = "changed again after " + clockText(u.end) + ", perhaps in a transaction"
	case u.turns.overwrite:
		done.detail = "overwriting its changes " + how + "; " + done.detail
	default:
		done.action, done.detail = skipped, "changed again "+how
	}
	return done
}

// withStoredState returns what describeUndo needs, with the state that a write replaces. The archive may have an older one.
func withStoredState(ctx context.Context, p *repair, d *actordata.Damage) *actordata.Damage {
	stored, err := p.cluster.ReadActor(ctx, d.Before.ID())
	if err != nil { // the actor does not exist, or the write reports the error too
		return d
	}
	now := d.Newest.Actor
	now.Version = stored.GetBehaviorVersion()
	now.State = stored.GetState()
	return &actordata.Damage{Before: d.Before, Newest: &actordata.Snapshot{Actor: now, Exists: true}}
}

const notBeforeText, earlierDataText = "it did not exist before", "it has its earlier data"

func describeUndo(ctx context.Context, p *repair, d *actordata.Damage, result actordata.Result, err error) repaired {
	done := repairedBy(d.Before.Key, result, err)
	switch done.action {
	case unchanged:
		done.detail = earlierDataText
	case deleted:
		done.detail = notBeforeText
	case created:
		done.detail += "; it gets no timers, watchers or members back"
	default:
		done.detail += p.fieldChanges(ctx, d.Newest.Actor, d.Before.Actor)
	}
	return done
}

// warnOfSends warns, even with --quiet, because undoing only the sender of a transfer creates money.
func (u *actorUndo) warnOfSends(found *selectedTurns) {
	const shown = 10
	if found.sends > 0 {
		fmt.Fprintf(u.env.Err, "warning: the receivers keep the effects of %s by these turns: %s\n",
			english.Count(found.sends, "send"), term.Printable(english.List(slices.Sorted(maps.Keys(found.receivers)), shown)))
	}
}

// advise says what is left to do, and returns the command's error.
func (u *actorUndo) advise(p *repair, found *selectedTurns) error {
	if effects := found.effectsText(); effects != "" {
		u.env.Say("a repair does not undo the other effects of these turns: %s", effects)
	}
	choice := "see 'ringmaster actor history KIND/KEY --diff'; --overwrite puts back a kind or one actor without those changes"
	why := "with later changes"
	if len(found.plan.members) > 0 || (u.guarded && u.turns.overwrite) {
		why = "in whole or in part"
		choice = "correct what they keep with your own commands; --overwrite discards later changes, but no part of a transaction"
	}
	if u.turns.unread != nil {
		choice = u.turns.unread.advice()
	}
	switch n := p.counts[skipped] + u.partial; {
	case p.counts[failed] > 0:
		return p.failure()
	case n > 0 && !p.options.DryRun:
		return exit.Errorf(exit.Failed, "skipped %s %s\n  %s", term.Quantity(n, "actor"), why, choice)
	case n > 0:
		u.env.Say("for the skipped actors, %s", choice)
	}
	switch {
	case p.changes()+p.transactions[undone] == 0:
	case u.dryRun:
		u.env.Say("to repair these actors: %s", p.again)
	case !u.yes:
		return exit.Errorf(exit.Usage, "this changes %s; to confirm: %s", term.Quantity(p.changes(), "actor"), p.again)
	}
	return nil
}
