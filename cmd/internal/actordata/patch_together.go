package actordata

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// JointPatch changes several actors in one transaction, if each has the expected data.
type JointPatch struct {
	Client  actors.Client
	Options Options

	parts []*putter
}

// Add adds the change of an actor from one snapshot to another, and reports whether the actor has the expected data now.
// undoes identifies the turn that this reverts.
func (j *JointPatch) Add(ctx context.Context, from, to *Snapshot, undoes string) (expected bool, err error) {
	patch := &messages.PutPatch{ExpectedState: protocol.DigestAbsent}
	if from.Exists {
		stored := &messages.ActorState{State: from.State, BehaviorVersion: from.Version}
		patch.ExpectedState, err = stateDigest(ctx, j.Client, from.Actor, stored)
		if err != nil {
			return false, err
		}
	}
	for pair, err := range changedEntries(from, to) {
		if err != nil {
			return false, err
		}
		if len(patch.GetEntries()) == protocol.PatchEntriesMax {
			return false, invalid("%s needs more than the %d bucket writes that fit into a turn", to.ID(), protocol.PatchEntriesMax)
		}
		patch.Entries = append(patch.Entries, pair.patch())
	}
	p := &putter{client: j.Client, actor: to.Actor, options: Options{DryRun: true, Repair: j.Options.Repair}, step: &messages.PutStep{
		State: to.State, BehaviorVersion: to.Version, Delete: !to.Exists, Patch: patch, Undoes: undoes,
	}}
	if size := proto.Size(p.step); size > messageBytesMax {
		return false, invalid("%s needs a write of %d bytes; at most %d fit into a turn", to.ID(), size, messageBytesMax)
	}
	j.parts = append(j.parts, p)
	return p.try(ctx)
}

// Send changes all actors or none, and reports whether all had the expected data. A dry run checks only the limits.
func (j *JointPatch) Send(ctx context.Context) (expected bool, err error) {
	// The first step does not count toward the size of a transaction.
	slices.SortStableFunc(j.parts, func(a, b *putter) int { return proto.Size(b.step) - proto.Size(a.step) })
	first, size := j.parts[0], 0
	for _, p := range j.parts[1:] {
		payload, err := encode(p.step)
		if err != nil {
			return false, err
		}
		size += len(payload)
		first.step.Together = append(first.step.Together, &messages.Send{Kind: p.actor.Kind, Key: p.actor.Key, Payload: payload})
	}
	if size > actors.TransactionBytesMax {
		return false, invalid("the actors besides the largest need %d bytes; at most %d fit into a transaction",
			size, actors.TransactionBytesMax)
	}
	if j.Options.DryRun {
		return true, nil
	}
	first.options.DryRun = false
	return first.try(ctx)
}

// try sends a patch, and reports whether it met no conflict.
func (p *putter) try(ctx context.Context) (bool, error) {
	result, err := p.send(ctx)
	switch {
	case actors.RejectionOf(err).GetCode() == protocol.PutConflict:
		return false, nil
	case err == nil && result.GetUndoes() != p.step.GetUndoes(): // that master would write only its own part
		return false, invalid("repairs of transactions %s", protocol.NeedFinalizedUpgrade)
	}
	return err == nil, err
}
