package actordata

import (
	"context"
	"fmt"
	"iter"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// stepBytes is the size of the entries of one turn. Each counts entryBytes more than its key and
	// value.
	stepBytes, entryBytes = 512 << 10, 32
	// messageBytesMax limits a state or value, because a step must fit into a frame of the Go client.
	messageBytesMax = 3 << 20
)

// Options say how an actor is stored.
type Options struct {
	// Replace allows changes to an actor that exists.
	Replace bool
	// DryRun only finds out what would change.
	DryRun bool
	// Repair is the ID that marks the turns as those of a repair. It needs feature level 4.
	Repair string
}

// Outcome is what happened to an actor.
type Outcome int

const (
	// Unchanged means that the actor had the given data already.
	Unchanged Outcome = iota
	// Created means that the actor did not exist.
	Created
	// Replaced means that the actor had other data.
	Replaced
	// Exists means that the actor has other data, which stays because Options.Replace is not set.
	Exists
	// Deleted means that the actor existed, and should not.
	Deleted
	// Conflict means that the actor has other data than [Patch] expects.
	Conflict
)

// Result describes what changed, or would change in a dry run.
type Result struct {
	Outcome      Outcome
	StateChanged bool
	// Written and Removed count bucket entries.
	Written, Removed int
}

func (r *Result) add(step *messages.PutResult) {
	r.StateChanged = r.StateChanged || step.GetStateChanged()
	r.Written += int(step.GetWritten())
	r.Removed += int(step.GetRemoved())
	switch {
	case step.GetExists():
		r.Outcome = Exists
	case step.GetCreated():
		r.Outcome = Created
	case step.GetDeleted():
		r.Outcome = Deleted
	case r.Outcome == Unchanged && (r.StateChanged || r.Written+r.Removed > 0):
		r.Outcome = Replaced
	}
}

// Put makes an actor's state and buckets equal to the given ones. entries must be sorted by bucket
// and key, and may be nil if there are none.
//
// It takes one turn unless the buckets are large. After an error, the actor may have the state and
// a part of the entries; a repetition stores the rest, even without Options.Replace.
func Put(ctx context.Context, c actors.Client, a Actor, entries iter.Seq2[*Entry, error], o Options) (Result, error) {
	p := &putter{
		client: c, actor: a, options: o,
		step: &messages.PutStep{State: a.State, BehaviorVersion: a.Version, Replace: o.Replace}, bytes: len(a.State),
	}
	if err := p.checkSize("the state", a.State); err != nil {
		return Result{}, err
	}
	count := 0
	if entries != nil {
		for e, err := range entries {
			count++
			if err == nil && count <= a.Entries {
				err = p.add(ctx, e)
			}
			if err != nil || p.result.Outcome == Exists {
				return p.result, err
			}
		}
	}
	if count != a.Entries { // the last step would remove the entries that a file has lost
		return p.result, invalid(`%s/%s has "entries":%d, but the number of its entry lines is %d; is the file complete?`,
			a.Kind, a.Key, a.Entries, count)
	}
	p.step.ToEnd = !a.KeepBuckets
	err := p.flush(ctx)
	return p.result, err
}

// putter sends the steps of one actor.
type putter struct {
	client  actors.Client
	actor   Actor
	options Options
	// step is the next one, which has bytes so far.
	step   *messages.PutStep
	bytes  int
	result Result
}

func (p *putter) add(ctx context.Context, e *Entry) error {
	if err := p.checkSize("an entry", e.GetValue()); err != nil {
		return err
	}
	size := sizeOf(e)
	if p.full(len(p.step.GetEntries()), size) {
		if err := p.flush(ctx); err != nil {
			return err
		}
	}
	p.step.Entries = append(p.step.Entries, e)
	p.bytes += size
	return nil
}

func sizeOf(e *Entry) int {
	return len(e.GetBucket()) + len(e.GetKey()) + len(e.GetValue()) + entryBytes
}

// full reports whether the next step, which has some entries, lacks room for one of this size.
func (p *putter) full(entries, size int) bool {
	return (entries > 0 && p.bytes+size > stepBytes) || (p.bytes > 0 && p.bytes+size > messageBytesMax)
}

// send runs the next step.
func (p *putter) send(ctx context.Context) (*messages.PutResult, error) {
	p.step.Repair = p.options.Repair
	payload, err := encode(p.step)
	if err != nil {
		return nil, err
	}
	inv := actors.Invocation{Actor: p.actor.ID(), Method: messages.MethodPut, Payload: payload}
	if p.options.DryRun {
		inv.Method, inv.Query = messages.MethodCompare, true
	}
	reply, err := p.client.Invoke(ctx, inv)
	if err != nil {
		return nil, err
	}
	result := &messages.PutResult{}
	if err := proto.Unmarshal(reply, result); err != nil {
		return nil, fmt.Errorf("invalid reply of %s: %w", inv.Actor, err)
	}
	if result.GetRepair() != p.options.Repair && !result.GetExists() {
		return nil, fmt.Errorf("the master of %s runs a release without repairs; upgrade all nodes first", inv.Actor)
	}
	p.result.add(result)
	return result, nil
}

// flush sends the next step, and again what a turn has left of it.
func (p *putter) flush(ctx context.Context) error {
	for {
		result, err := p.send(ctx)
		if err != nil {
			return err
		}
		left := p.step.GetEntries()
		for len(left) > 0 &&
			(!result.GetPartial() || messages.EntryPosition(left[0].GetBucket(), left[0].GetKey()) <= string(result.GetPosition())) {
			left = left[1:]
		}
		p.step = &messages.PutStep{
			Replace: p.options.Replace, ToEnd: p.step.GetToEnd(),
			StateDigest: new(result.GetStateDigest()), After: result.GetPosition(), Entries: left,
		}
		p.bytes = 0
		if !result.GetPartial() {
			return nil
		}
	}
}

func (p *putter) checkSize(what string, message []byte) error {
	if len(message) > messageBytesMax {
		return invalid("%s of %s/%s has %d bytes; at most %d can be stored without a command",
			what, p.actor.Kind, p.actor.Key, len(message), messageBytesMax)
	}
	return nil
}

func invalid(format string, args ...any) error {
	return &actors.Error{Code: actors.CodeInvalid, Message: fmt.Sprintf(format, args...)}
}

// Delete deletes an actor. Unlike a plain deletion, it can be part of a repair.
func Delete(ctx context.Context, c actors.Client, a Actor, o Options) (Result, error) {
	p := &putter{client: c, actor: a, options: o, step: &messages.PutStep{Delete: true}}
	_, err := p.send(ctx)
	return p.result, err
}

// CheckPut returns an error if no actor of a kind can be stored: because of the caller's role, the
// cluster's feature level, or the kind itself. It changes nothing.
func CheckPut(ctx context.Context, c actors.Client, kind string) error {
	_, err := Put(ctx, c, Actor{Kind: kind, Key: "*", KeepBuckets: true}, nil, Options{DryRun: true})
	return err
}

// Upgraded returns a state as the handlers on its actor's master would see it, or false if the master does not say.
func Upgraded(ctx context.Context, c actors.Client, a Actor) ([]byte, bool) {
	p := &putter{client: c, actor: a, options: Options{DryRun: true}, step: &messages.PutStep{
		State: a.State, BehaviorVersion: a.Version, Replace: true, ShowUpgraded: true,
	}}
	if len(a.State) > messageBytesMax {
		return nil, false
	}
	result, err := p.send(ctx)
	return result.GetUpgradedState(), err == nil && result.UpgradedState != nil
}
