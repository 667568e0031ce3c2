package operatecmd

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// action is what a repair does with an actor.
type action int

const (
	replaced action = iota
	created
	deleted
	unchanged
	kept
	failed
)

// actionNames are the words of a repair and of its dry run.
var actionNames = [...][2]string{
	replaced: {"replaced", "would replace"}, created: {"created", "would create"}, deleted: {"deleted", "would delete"},
	unchanged: {"unchanged", "unchanged"}, kept: {"kept", "would keep"}, failed: {"failed", "would fail"},
}

// The limits of the actors in flight: their number, and the size of their states in bytes. Each
// also has up to one step of bucket entries in memory.
const repairsMax, repairBytesMax = 128, 8 << 20

// repair makes the actors of a cluster equal to the actors in a backup, and prints each change.
type repair struct {
	env               *cli.Env
	cluster           actors.Directory
	types             *actordata.Types
	id                actors.ActorID
	dryRun, deleteNew bool
	progress          *term.Progress
	counts            [len(actionNames)]int
}

// repaired is the result for one actor.
type repaired struct {
	key    string
	action action
	detail string
	// bytes is the size of its state in the backup.
	bytes int
	err   error
}

// run handles several actors at a time, and prints them in the order of their keys. After an error
// that is not an actor's own, it only waits for the actors in flight.
func (p *repair) run(ctx context.Context, data *actordata.KindCopy) (err error) {
	defer p.progress.Clear()
	var running []chan repaired
	size := 0
	finishOldest := func() {
		r := <-running[0]
		running, size, err = running[1:], size-r.bytes, cmp.Or(err, p.record(r))
	}
	for a, listErr := range p.allActors(ctx, data) {
		for len(running) >= repairsMax || size > repairBytesMax {
			finishOldest()
		}
		err = cmp.Or(err, listErr)
		if err != nil {
			break
		}
		done := make(chan repaired, 1)
		running, size = append(running, done), size+len(a.State)
		go func() { done <- p.one(ctx, a) }()
	}
	for len(running) > 0 {
		finishOldest()
	}
	return err
}

// allActors merges the backup's actors with the actors that only the cluster has, which have nil Buckets.
func (p *repair) allActors(ctx context.Context, data *actordata.KindCopy) iter.Seq2[actordata.CopiedActor, error] {
	return func(yield func(actordata.CopiedActor, error) bool) {
		next, stop := iter.Pull2(data.Actors())
		defer stop()
		saved, savedErr, more := next()
		for listed, err := range actors.List(ctx, p.cluster, p.id.Kind, p.id.Key) {
			if err != nil {
				yield(actordata.CopiedActor{}, err)
				return
			}
			key, found := listed.GetKey(), false
			if p.id.Key != "" && key != p.id.Key { // the actor itself comes before others with its key as prefix
				break
			}
			for ; more && (saved.Key <= key || savedErr != nil); saved, savedErr, more = next() {
				found = saved.Key == key
				if !yield(saved, savedErr) || savedErr != nil {
					return
				}
			}
			if !found && !yield(actordata.CopiedActor{Actor: actordata.Actor{Kind: p.id.Kind, Key: key}}, nil) {
				return
			}
		}
		for more && yield(saved, savedErr) {
			saved, savedErr, more = next()
		}
	}
}

func (p *repair) one(ctx context.Context, a actordata.CopiedActor) repaired {
	r, id := repaired{key: a.Key, bytes: len(a.State)}, actors.ActorID{Kind: a.Kind, Key: a.Key}
	if a.Buckets == nil {
		r.action, r.detail = kept, "not in the backup"
		if p.deleteNew {
			r.action = deleted
		}
		if p.deleteNew && !p.dryRun {
			r.err = p.cluster.DeleteActor(ctx, id)
		}
		return r
	}
	fields := ""
	if p.id.Key != "" {
		fields = p.fieldChanges(ctx, id, a.State)
	}
	result, err := actordata.Put(ctx, p.cluster, a.Actor, a.Buckets, actordata.Options{Replace: true, DryRun: p.dryRun})
	var details []string
	if result.StateChanged {
		details = append(details, "state")
	}
	if result.Written+result.Removed > 0 {
		details = append(details, fmt.Sprintf("bucket entries (%d written, %d removed)", result.Written, result.Removed))
	}
	r.action = map[actordata.Outcome]action{
		actordata.Unchanged: unchanged, actordata.Created: created, actordata.Replaced: replaced,
	}[result.Outcome]
	r.detail, r.err = strings.Join(details, ", ")+fields, err
	return r
}

// fieldsShown limits the changed fields of an actor that are listed.
const fieldsShown = 40

// fieldChanges returns a line for each field in which an actor's state differs from a saved one.
func (p *repair) fieldChanges(ctx context.Context, id actors.ActorID, saved []byte) string {
	stored, err := p.cluster.ReadActor(ctx, id)
	if err != nil {
		return "" // it does not exist, or Put reports the error
	}
	var lines strings.Builder
	for _, line := range p.types.StateChanges(stored.GetState(), saved).Lines(fieldsShown) {
		lines.WriteString("\n  " + line)
	}
	return lines.String()
}

// record counts and prints a result. It returns the errors that would repeat for other actors.
func (p *repair) record(r repaired) error {
	if r.err != nil {
		if code := actors.CodeOf(r.err); code != actors.CodeInvalid && code != actors.CodeFailed {
			return fmt.Errorf("%s/%s: %w", p.id.Kind, term.Printable(r.key), r.err)
		}
		r.action, r.detail = failed, term.Printable(r.err.Error())
	}
	p.counts[r.action]++
	if r.action == unchanged {
		p.progress.Update(term.Quantity(p.counts[unchanged], "actor") + " unchanged so far")
		return nil
	}
	p.progress.Clear()
	_, err := fmt.Fprintf(p.env.Out, "%s %s/%s: %s\n", p.name(r.action), p.id.Kind, term.Printable(r.key), r.detail)
	return err
}

func (p *repair) name(a action) string {
	if p.dryRun {
		return actionNames[a][1]
	}
	return actionNames[a][0]
}

func (p *repair) summary(backupTime string) string {
	var parts []string
	for a, n := range p.counts {
		if n > 0 {
			parts = append(parts, p.name(action(a))+" "+term.Thousands(int64(n)))
		}
	}
	text := fmt.Sprintf("from the backup of %s: %s", backupTime, cmp.Or(strings.Join(parts, ", "), "no actors"))
	if p.dryRun {
		text += "; nothing was changed"
	}
	return text
}
