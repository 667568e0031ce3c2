package operatecmd

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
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

// revivals has the actors that an earlier repair has brought back, and that have not changed their relations since. That repair may
// have been interrupted before it gave them all.
type revivals map[actors.ActorID]bool

// add takes an actor's next turn, unless that precedes a time.
func (all revivals) add(t pointintime.Turn, since time.Time) {
	id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	switch {
	case t.Time.Before(since):
	case t.GetState().GetDeleted():
		delete(all, id)
	case protocol.RepairOf(t.Turn) != "":
		if result := (&messages.PutResult{}); proto.Unmarshal(t.GetReply(), result) == nil && result.GetCreated() {
			all[t.Part().Actor] = true
		}
	case all[id] && len(turnview.RelationChanges(t.Turn)) > 0:
		delete(all, id)
	}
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
		p.relateAgain(ctx, &done, former, nil)
		return done
	}
	current, err := actordata.ReadRelations(ctx, p.cluster, former.actor)
	switch {
	case endsRepair(err), err != nil && len(former.known) > 0:
		done.addMismatch("cannot check its subscriptions and watches: " + err.Error())
	case err != nil: // the cluster may be too old to have any
	default:
		if p.revived[former.actor] {
			p.relateAgain(ctx, &done, former, current)
		} else if lost := former.known.Without(current); len(lost) > 0 {
			done.addMismatch("it no longer has " + relationsText(lost))
		}
		if later := current.Without(former.known); former.complete && len(later) > 0 {
			done.addMismatch("it keeps " + relationsText(later))
		}
	}
	return done
}

// relateAgain gives an actor the former relations that it lacks.
func (p *repair) relateAgain(ctx context.Context, done *repaired, former formerRelations, current actordata.Relations) {
	ctx = context.WithoutCancel(ctx) // without an archive, the next run can't tell that the actor was deleted
	var back []actordata.Relation
	var err error
	for _, r := range former.known.Without(current) {
		switch {
		case endsRepair(err): // each further request would take its whole timeout
		case p.watchesMissingActor(ctx, r):
			done.postponed = append(done.postponed, postponedWatch{former.actor, r, former.known[r]})
			err = nil
		default:
			err = actordata.Relate(ctx, p.cluster, former.actor, r, former.known[r], p.options)
		}
		if err != nil {
			done.addMismatch(fmt.Sprintf("cannot restore its %s: %v", r, err))
		} else {
			back = append(back, r)
		}
	}
	if len(back) > 0 {
		done.addLine("it gets back " + relationsText(back))
	}
}

func (p *repair) watchesMissingActor(ctx context.Context, r actordata.Relation) bool {
	watched, isWatch := r.Watched()
	if !isWatch || p.options.DryRun || p.types[watched.Kind] == nil {
		return false
	}
	_, err := p.cluster.ReadActor(ctx, watched)
	return actors.CodeOf(err) == actors.CodeNotFound
}

// finishRelations starts the postponed watches, and warns even with --quiet. After an error, the watches would only report that their
// actors are gone, so it names them instead. It returns the error that has ended the repair, or nil.
func (p *repair) finishRelations(ctx context.Context, ended error) error {
	for _, w := range p.postponed {
		err := ended
		if err == nil {
			err = actordata.Relate(ctx, p.cluster, w.watcher, w.relation, w.command, p.options)
		}
		if endsRepair(err) {
			ended = err
		}
		if err != nil {
			fmt.Fprintln(p.env.Err, term.Printable(fmt.Sprintf("warning: %s did not get back its %s: %v", w.watcher, w.relation, err)))
		}
	}
	if p.mismatches > 0 {
		fmt.Fprintf(p.env.Err, "warning: the subscriptions or watches of %s may not fit the earlier data; "+
			"correct them with your own commands\n", term.Quantity(p.mismatches, "actor"))
	}
	return ended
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
