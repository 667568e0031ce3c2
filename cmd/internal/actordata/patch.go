package actordata

import (
	"context"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Reader calls actors and reads their stored states.
type Reader interface {
	actors.Client
	ReadActor(ctx context.Context, id actors.ActorID) (*messages.ActorState, error)
}

// Overwrite makes an actor equal to a snapshot, whatever data it has.
func Overwrite(ctx context.Context, c actors.Client, to *Snapshot, o Options) (Result, error) {
	if !to.Exists {
		return Delete(ctx, c, to.Actor, o)
	}
	a := to.Actor
	for _, err := range to.entries {
		if err != nil {
			return Result{}, err
		}
		a.Entries++
	}
	o.Replace = true
	return Put(ctx, c, a, to.entries, o)
}

// Patch changes an actor from one snapshot to another, and overwrites no other data. The actor's master checks, in the
// turn that writes them, that the state and each differing entry still have the value of one of the snapshots.
// Otherwise the outcome is [Conflict].
//
// It takes one turn unless many entries differ. Only then can a conflict leave a part of the changes, which the result
// counts. A repetition after an error stores the rest.
func Patch(ctx context.Context, c Reader, from, to *Snapshot, o Options) (Result, error) {
	stored, err := c.ReadActor(ctx, to.ID())
	exists := err == nil
	if !exists && actors.CodeOf(err) != actors.CodeNotFound {
		return Result{}, err
	}
	if !from.hasState(exists, stored.GetState()) && !to.hasState(exists, stored.GetState()) {
		return Result{Outcome: Conflict}, nil
	}
	expected := uint64(protocol.DigestAbsent)
	if exists {
		expected, err = stateDigest(ctx, c, to.Actor, stored)
		if err != nil {
			return Result{}, err
		}
	}
	// The comparison finds conflicts in late steps before the first write, and keeps needless turns out of the log.
	result, err := sendPatch(ctx, c, from, to, expected, Options{DryRun: true, Repair: o.Repair})
	switch {
	case err != nil || result.Outcome == Unchanged:
		return Result{}, err
	case result.Outcome == Conflict:
		return Result{Outcome: Conflict}, nil
	case o.DryRun:
		return result, nil
	}
	return sendPatch(ctx, c, from, to, expected, o)
}

// stateDigest asks an actor's master for the digest of a stored state. Only the master can compute it, because an
// activation upgrades the state and encodes it again.
func stateDigest(ctx context.Context, c actors.Client, a Actor, stored *messages.ActorState) (uint64, error) {
	p := &putter{client: c, actor: a, options: Options{DryRun: true}, step: &messages.PutStep{
		State: stored.GetState(), BehaviorVersion: stored.GetBehaviorVersion(), Replace: true,
	}}
	if err := p.checkSize("the state", stored.GetState()); err != nil {
		return 0, err
	}
	result, err := p.send(ctx)
	if code := actors.CodeOf(err); code == actors.CodeInvalid || code == actors.CodeFailed {
		return protocol.DigestUnreadable, nil // as after the rollback of the release that wrote it
	}
	return result.GetStateDigest(), err
}

// Unreadable reports whether an actor's master says that it cannot read the stored state.
func Unreadable(ctx context.Context, c actors.Client, a Actor) bool {
	p := &putter{client: c, actor: a, options: Options{DryRun: true}, step: &messages.PutStep{
		Patch: &messages.PutPatch{ExpectedState: protocol.DigestUnreadable, KeepState: true},
	}}
	_, err := p.send(ctx)
	return err == nil
}

// patcher sends the steps of a patch.
type patcher struct {
	putter
	// steps counts those that were sent.
	steps int
}

func sendPatch(ctx context.Context, c actors.Client, from, to *Snapshot, expected uint64, o Options) (Result, error) {
	p := &patcher{putter: putter{client: c, actor: to.Actor, options: o, bytes: len(to.State), step: &messages.PutStep{
		State: to.State, BehaviorVersion: to.Version, Patch: &messages.PutPatch{ExpectedState: expected, KeepState: !to.Exists},
	}}}
	err := p.run(ctx, from, to)
	if actors.RejectionOf(err).GetCode() == protocol.PutConflict {
		p.result.Outcome, err = Conflict, nil
	}
	return p.result, err
}

func (p *patcher) run(ctx context.Context, from, to *Snapshot) error {
	if err := p.checkSize("the state", to.State); err != nil {
		return err
	}
	for pair, err := range changedEntries(from, to) {
		if err == nil {
			err = p.addChange(ctx, pair)
		}
		if err != nil {
			return err
		}
	}
	// A deletion conflicts with entries that its step does not list, and the earlier steps of a dry run have removed none.
	p.step.Delete = !to.Exists && (p.steps == 0 || !p.options.DryRun)
	err := p.next(ctx)
	if !to.Exists && p.result.Outcome == Replaced {
		p.result.Outcome = Deleted
	}
	return err
}

func (pair entryPair) patch() *messages.EntryPatch {
	e := &messages.EntryPatch{Write: pair.to, Expected: protocol.DigestAbsent}
	if pair.from != nil {
		e.Expected = protocol.PutDigest(pair.from.GetValue())
	}
	if pair.to == nil {
		e.Write = &Entry{Bucket: pair.from.GetBucket(), Key: pair.from.GetKey(), Deleted: true}
	}
	return e
}

func (p *patcher) addChange(ctx context.Context, pair entryPair) error {
	e := pair.patch()
	if err := p.checkSize("an entry", e.GetWrite().GetValue()); err != nil {
		return err
	}
	size := max(sizeOf(e.GetWrite()), sizeOf(pair.from)) // the turn reads the old value
	if count := len(p.step.GetPatch().GetEntries()); count == protocol.PatchEntriesMax || p.full(count, size) {
		if err := p.next(ctx); err != nil {
			return err
		}
	}
	p.step.Patch.Entries = append(p.step.Patch.Entries, e)
	p.bytes += size
	return nil
}

// next sends the next step, and starts another one that expects the state after it.
func (p *patcher) next(ctx context.Context) error {
	result, err := p.send(ctx)
	expected := p.step.GetPatch().GetExpectedState()
	if result.GetStateChanged() && !p.options.DryRun {
		expected = result.GetStateDigest()
	}
	p.step, p.bytes = &messages.PutStep{Patch: &messages.PutPatch{ExpectedState: expected, KeepState: true}}, 0
	p.steps++
	return err
}
