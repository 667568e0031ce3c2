package operatecmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// An actor that exists keeps its subscriptions and watches, like its timers, and the repair names those that may not fit its
// earlier data. An actor that the repair brings back subscribes and watches again. It does so after its last write, because a
// message would conflict with the remaining ones.

// relationsShown limits the relations in a line.
const relationsShown = 10

// formerRelations is what a repair knows about the relations that belong to an actor's earlier data.
type formerRelations struct {
	actor actors.ActorID
	known actordata.Relations
	// complete is set if the actor had no others.
	complete bool
}

// postponedWatch waits for the end of the repair, which may bring the watched actor back too.
type postponedWatch struct {
	watcher  actors.ActorID
	relation actordata.Relation
	command  string
}

// withRelations completes the result of an actor whose data is written.
func (p *repair) withRelations(ctx context.Context, done repaired, former formerRelations) repaired {
	exists := done.err == nil && (done.action == created || done.action == replaced || done.action == unchanged)
	// Most actors of a large kind are unchanged, and not worth a second request.
	findsLater := former.complete && (done.action == replaced || p.id.Key != "")
	if !exists || (len(former.known) == 0 && !findsLater) {
		return done
	}
	if done.action == created {
		p.relateAgain(ctx, &done, former, former.known.Without(nil))
		return done
	}
	current, err := actordata.ReadRelations(ctx, p.cluster, former.actor)
	switch {
	case endsRepair(err), err != nil && len(former.known) > 0:
		done.addMismatch("cannot check its subscriptions and watches: " + err.Error())
	case err != nil: // the cluster may be too old to have any
	default:
		owed, lost := p.revived.divide(former, former.known.Without(current))
		p.relateAgain(ctx, &done, former, owed)
		if len(lost) > 0 {
			done.addMismatch("it no longer has " + relationsText(lost))
		}
		if later := current.Without(former.known); former.complete && len(later) > 0 {
			done.addMismatch("it keeps " + relationsText(later))
		}
	}
	return done
}

// relateAgain gives an actor some of its former relations.
func (p *repair) relateAgain(ctx context.Context, done *repaired, former formerRelations, missing []actordata.Relation) {
	if !p.options.DryRun {
		ctx = context.WithoutCancel(ctx) // without an archive, the next run can't tell that the actor was deleted
	}
	var back, later []actordata.Relation
	var err error
	for _, r := range missing {
		switch {
		case endsRepair(err): // each further request would take its whole timeout
		case p.options.DryRun:
			err = p.checkRelate(ctx, former.actor, former.known[r])
		case p.watchesMissingActor(ctx, r):
			done.postponed = append(done.postponed, postponedWatch{former.actor, r, former.known[r]})
			later = append(later, r)
			continue
		default:
			err = actordata.Relate(ctx, p.cluster, former.actor, r, former.known[r], p.options)
		}
		if err != nil {
			done.unrestored++
			done.addMismatch(fmt.Sprintf("cannot restore its %s: %v", r, err))
		} else {
			back = append(back, r)
		}
	}
	if len(back) > 0 {
		done.addLine("it gets back " + relationsText(back))
	}
	if len(later) > 0 {
		done.addLine("once the repair is complete, it gets back " + relationsText(later))
	}
}

// checkRelate returns the reason why an actor could not subscribe or watch with a command, or nil.
func (p *repair) checkRelate(ctx context.Context, id actors.ActorID, command string) error {
	// A listing needs the same version and the same rights.
	if _, err := actordata.ReadRelations(ctx, p.cluster, id); err != nil {
		return err
	}
	served, err := p.served()
	isCommand := func(m apitypes.MethodView) bool { return m.Name == command && !m.Query }
	for _, k := range served.Kinds {
		if k.Kind == id.Kind && !slices.ContainsFunc(k.Methods, isCommand) {
			return &actors.Error{Code: actors.CodeFailed, Message: "the behavior has no handler for " + id.Kind + "." + command}
		}
	}
	return err
}

func (p *repair) watchesMissingActor(ctx context.Context, r actordata.Relation) bool {
	watched, isWatch := r.Watched()
	if !isWatch || p.types[watched.Kind] == nil {
		return false
	}
	_, err := p.cluster.ReadActor(ctx, watched)
	return actors.CodeOf(err) == actors.CodeNotFound
}

// finishRelations starts the postponed watches, and warns even with --quiet. After an error, the watches would only report that their
// actors are gone, so it names them instead. It returns the error that has ended the repair, or nil.
func (p *repair) finishRelations(ctx context.Context, ended error) error {
	for _, w := range p.postponed {
		if ended != nil {
			p.warnOfWatch(w, "the repair is incomplete")
			continue
		}
		err := actordata.Relate(ctx, p.cluster, w.watcher, w.relation, w.command, p.options)
		if err != nil {
			p.warnOfWatch(w, err.Error())
		}
		if endsRepair(err) {
			ended = err
		}
	}
	if len(p.mismatches) > 0 {
		advice := "correct them with your own commands"
		if ended != nil {
			advice = "continue the repair, which restores or names them"
		}
		fmt.Fprintf(p.env.Err, "warning: the subscriptions or watches of %s may not fit the earlier data; %s\n",
			term.Quantity(len(p.mismatches), "actor"), advice)
	}
	return ended
}

func (p *repair) warnOfWatch(w postponedWatch, why string) {
	p.unrestored++
	p.mismatches[w.watcher] = true
	fmt.Fprintln(p.env.Err, term.Printable(fmt.Sprintf("warning: %s still lacks its %s: %s", w.watcher, w.relation, why)))
}

// relationsFailure returns the error for the relations that the repair has failed to start, or nil.
func (p *repair) relationsFailure() error {
	if p.unrestored == 0 || p.options.DryRun {
		return nil
	}
	return exit.Errorf(exit.Failed, "the data is back, but %d of the subscriptions and watches could not be restored", p.unrestored)
}

func (r *repaired) addMismatch(text string) {
	r.mismatch = true
	r.addLine(text)
}

func (r *repaired) addLine(text string) {
	if r.detail != "" {
		r.detail += "\n  "
	}
	r.detail += term.Printable(text)
}

func relationsText(relations []actordata.Relation) string {
	var names []string
	for _, r := range relations {
		names = append(names, "its "+r.String())
	}
	return english.List(names, relationsShown)
}
