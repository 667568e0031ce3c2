package operatecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// action is what a repair does with an actor.
type action int

const (
	replaced action = iota
	created
	deleted
	// undone and split are for transactions.
	undone
	split
	unchanged
	kept
	// spared is for an actor that --except names.
	spared
	// skipped is for an actor that has changed again, and erased for one that was erased.
	skipped
	erased
	failed
)

// actionNames are the words of a repair and of its dry run.
var actionNames = [...][2]string{
	replaced: {"replaced", "would replace"}, created: {"created", "would create"}, deleted: {"deleted", "would delete"},
	unchanged: {"unchanged", "unchanged"}, kept: {"kept", "would keep"}, skipped: {"skipped", "would skip"},
	erased: {"left out", "would leave out"}, failed: {"failed", "would fail"},
	undone: {"undid", "would undo"}, split: {"split", "would split"}, spared: {"excluded", "would exclude"},
}

var outcomeActions = map[actordata.Outcome]action{
	actordata.Unchanged: unchanged, actordata.Created: created, actordata.Replaced: replaced, actordata.Deleted: deleted,
	actordata.Conflict: skipped,
}

// The limits of the actors in flight: their number, and the size of their states in bytes. Each
// also has up to one step of bucket entries in memory.
const repairsMax, repairBytesMax = 128, 8 << 20

// repair gives actors of a running cluster their earlier data, and prints each change.
type repair struct {
	env     *cli.Env
	nodes   *nodeapi.Client
	cluster actors.Directory
	// types is by kind.
	types map[string]*actordata.Types
	// id has no key for a whole kind.
	id actors.ActorID
	// options has the ID of the repair if the cluster archives its log. undo is then the command that undoes the repair.
	options actordata.Options
	undo    string
	// again says how to do the same repair again. The same flags may not do, because they can have relative times.
	again    string
	progress *term.Progress
	// format is that of --output.
	format string
	// counts is for actors.
	counts, transactions tally
	// putBack, if not nil, collects the actors that the repair changes.
	putBack map[actors.ActorID]bool
	revived revivals
	// served is what a node says about its kinds. Only a dry run asks.
	served func() (apitypes.KindsView, error)
	// The remaining fields sum up the results.
	held       []*heldDeletion
	postponed  []postponedWatch
	mismatches map[actors.ActorID]bool
	// unrestored counts relations, and watchedDeletions actors.
	unrestored, watchedDeletions int
	// earlier has the IDs of the repairs that have done a part of this one, such as an interrupted run.
	earlier map[string]bool
}

// tally counts the results by their action.
type tally [len(actionNames)]int

// repairJob is the work for one actor, which keeps that many bytes in memory.
type repairJob struct {
	bytes int
	run   func(context.Context) repaired
	actor actors.ActorID
	// deletes is set if the job may delete its actor.
	deletes bool
}

// repaired is the result for one actor. An unchanged actor without a detail is not printed.
type repaired struct {
	// kind is empty for the kind of the repair.
	kind, key string
	action    action
	detail    string
	err       error
	// printTurns, if not nil, prints the turns that stay if the actor is skipped.
	printTurns func() error
	postponed  []postponedWatch
	// mismatch is set if the actor's relations differ from those of its earlier data.
	mismatch bool
	// unrestored counts the relations that the actor can't get back.
	unrestored int
	// held is set, instead of all other fields, if the job must run later.
	held *heldDeletion
	// repairedBy is the ID of an earlier repair that has put the actor back.
	repairedBy string
	// watched is set if the actor had watchers before its deletion.
	watched bool
}

// repairedBy describes the result of a write.
func repairedBy(key string, result actordata.Result, err error) repaired {
	var details []string
	if result.StateChanged {
		details = append(details, "state")
	}
	if result.Written+result.Removed > 0 {
		details = append(details, fmt.Sprintf("bucket entries (%d written, %d removed)", result.Written, result.Removed))
	}
	return repaired{key: key, action: outcomeActions[result.Outcome], detail: strings.Join(details, ", "), err: err}
}

// run does the work, and prints a summary that starts with source.
func (p *repair) run(ctx context.Context, source string, work func() error) error {
	if p.undo != "" && !p.options.DryRun {
		p.env.Say("starting repair %s", p.options.Repair) // a killed command prints nothing later
	}
	p.mismatches = map[actors.ActorID]bool{}
	p.earlier = map[string]bool{}
	p.served = sync.OnceValues(func() (apitypes.KindsView, error) { return nodeapi.Get[apitypes.KindsView](ctx, p.nodes, "/v1/kinds") })
	err := p.finishRelations(ctx, work())
	p.warnOfNotices()
	return errors.Join(err, p.printSummary(source, err))
}

// interruptGrace is how long the jobs in flight continue after an interrupt. A canceled write may take effect without being reported.
const interruptGrace = 5 * time.Second

// runInOrder runs several jobs at a time, and prints their results in order. After an error that is not an actor's own,
// it only waits for the jobs in flight.
func (p *repair) runInOrder(ctx context.Context, jobs iter.Seq2[repairJob, error]) (err error) {
	inFlight, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(interruptGrace, cancel) })
	defer stop()
	defer p.progress.Clear()
	type started struct {
		bytes int
		done  chan repaired
	}
	var running []started
	size := 0
	finishOldest := func() {
		oldest := running[0]
		err = cmp.Or(err, p.record(<-oldest.done))
		running, size = running[1:], size-oldest.bytes
	}
	for job, listErr := range jobs {
		for len(running) >= repairsMax || size > repairBytesMax {
			finishOldest()
		}
		err = cmp.Or(err, listErr, ctx.Err())
		if err != nil {
			break
		}
		done := make(chan repaired, 1)
		running = append(running, started{job.bytes, done})
		size += job.bytes
		go func() { done <- p.runOrHold(inFlight, job) }()
	}
	for len(running) > 0 {
		finishOldest()
	}
	return err
}

// record counts and prints a result. It returns the errors that would repeat for other actors.
func (p *repair) record(r repaired) error {
	if r.held != nil {
		p.held = append(p.held, r.held)
		return nil
	}
	id := actors.ActorID{Kind: cmp.Or(r.kind, p.id.Kind), Key: r.key}
	if r.err != nil {
		if endsRepair(r.err) {
			return fmt.Errorf("%s/%s: %w", id.Kind, term.Printable(id.Key), r.err)
		}
		r.action = failed
		r.detail = term.Printable(r.err.Error())
	}
	p.counts[r.action]++
	p.postponed = append(p.postponed, r.postponed...)
	if r.mismatch {
		p.mismatches[id] = true
	}
	if r.repairedBy != "" {
		p.earlier[r.repairedBy] = true
	}
	p.unrestored += r.unrestored
	if r.watched && r.action == deleted {
		p.watchedDeletions++
		r.addLine("its remaining watchers get Gone, and may start it again")
	}
	if p.putBack != nil && (r.action == replaced || r.action == created || r.action == deleted) {
		p.putBack[id] = true
	}
	if r.action == unchanged && r.detail == "" {
		p.progress.Update(term.Quantity(p.counts[unchanged], "actor") + " unchanged so far")
		return nil
	}
	line := repairLine{Type: "actor", Action: actionNames[r.action][0], Actor: id.String(), Detail: r.detail}
	err := p.print(line, fmt.Sprintf("%s %s/%s: %s", p.name(r.action), id.Kind, term.Printable(id.Key), r.detail))
	if err != nil || r.action != skipped || r.printTurns == nil {
		return err
	}
	return r.printTurns()
}

// endsRepair reports whether an error would repeat for other actors.
func endsRepair(err error) bool {
	code := actors.CodeOf(err)
	return err != nil && code != actors.CodeInvalid && code != actors.CodeFailed
}

// changes counts the actors that the repair changes.
func (p *repair) changes() int { return p.counts[replaced] + p.counts[created] + p.counts[deleted] }

// failure returns the error for the actors that failed, or nil.
func (p *repair) failure() error {
	if p.counts[failed] == 0 {
		return nil
	}
	return exit.Errorf(exit.Failed, "%s could not be restored; fix the reported problems and run the command again",
		term.Quantity(p.counts[failed], "actor"))
}

// warnOfErasures warns, even with --quiet, if the cluster has erased any actor after the time up to which the repair
// knows of erasures. The cluster keeps no list of them.
func (p *repair) warnOfErasures(ctx context.Context, known time.Time, advice string) {
	// An interrupted repair may have brought one back too.
	finding := erasuresAfter(context.WithoutCancel(ctx), p.nodes, known)
	if finding == "" {
		return
	}
	fmt.Fprintf(p.env.Err, "warning: this can bring back actors that were erased after %s: %s\n  %s\n", clockText(known), finding, advice)
}

// checkErasedText is the advice if no archive can name the erased actors.
const checkErasedText = "check the actors above against your own list, and erase those again"

// erasuresAfter says why the cluster may have erased an actor after a time; empty if it has erased none.
func erasuresAfter(ctx context.Context, nodes *nodeapi.Client, known time.Time) string {
	status, err := nodeapi.Get[protocol.ErasureStatus](ctx, nodes, protocol.ErasuresPath)
	switch {
	case status.Newest.After(known):
		return "the cluster last erased an actor at " + clockText(status.Newest) + ", and keeps no list of erased actors"
	case err != nil || len(status.Unanswered) > 0:
		return "the cluster did not report all its erasures"
	}
	return ""
}

func clockText(t time.Time) string { return t.Local().Format(time.DateTime) }
