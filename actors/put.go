package actors

import (
	"bytes"
	"cmp"
	"hash/fnv"

	"github.com/ringmaster/ringmaster/messages"
)

// Builtin finds a method with which admins store, compare or upgrade an actor's data. It is for the engine.
func (b *Behavior) Builtin(name string) (*Method, bool) {
	for _, m := range b.builtins {
		if m.Name == name {
			return m, true
		}
	}
	return nil, false
}

func (b *Behavior) defineBuiltins() {
	for i, name := range []string{messages.MethodPut, messages.MethodCompare, messages.MethodUpgrade} {
		run := (*Activation).put
		if name == messages.MethodUpgrade {
			run = (*Activation).storeUpgraded
		}
		b.builtins[i] = &Method{
			Kind: b.kind, Name: name, Query: name == messages.MethodCompare, behavior: b, run: run,
			Request: messageType[*messages.PutStep](), Reply: messageType[*messages.PutResult](),
		}
	}
}

// put runs a step of storing an actor's data. It writes only what differs, so a step that is
// repeated changes nothing. Timers and tasks stay as they are: any that ran since the data was
// saved must not run again.
func (a *Activation) put(in Input) (Effects, error) {
	step := &messages.PutStep{}
	if err := decodePayload(in.Method, in.Payload, step); err != nil {
		return Effects{}, err
	}
	if err := a.checkPut(step); err != nil {
		return Effects{}, err
	}
	result, next, first := &messages.PutResult{}, a, step.StateDigest == nil
	var effects Effects
	if first {
		var err error
		next, effects.State, err = a.withState(step)
		if err != nil {
			return Effects{}, err
		}
		result.Created = !a.exists
		result.StateChanged = !a.exists || a.withheld || a.older && !next.older || !bytes.Equal(a.last, next.last)
	}
	result.StateDigest = digestOf(next.last)
	if !first && !in.Method.Query && (!a.exists || a.withheld || result.GetStateDigest() != step.GetStateDigest()) {
		return Effects{}, failed(nil,
			"%s changed while its buckets were stored, so it has only a part of the entries; stop its commands and store it again", a.id)
	}
	diff := bucketDiff{given: step.GetEntries(), position: string(step.GetAfter()), toEnd: step.GetToEnd()}
	if err := diff.compare(a); CodeOf(err) == CodeUnavailable {
		return Effects{}, err
	} else if err != nil {
		return Effects{}, failed(err, "%s: %v", a.id, err)
	}
	result.Written, result.Removed = uint32(len(diff.writes)-diff.removed), uint32(diff.removed)
	result.Partial = diff.partial
	if diff.partial || !diff.toEnd {
		result.Position = []byte(diff.position)
	}
	differs := result.GetStateChanged() || len(diff.writes) > 0
	// Without Replace, a step may only continue an actor that has exactly the data before it.
	if a.exists && !step.GetReplace() && (first && differs || diff.inserted || diff.removed+diff.overwritten > 0) {
		result, differs = &messages.PutResult{Exists: true}, false
	}
	reply, err := encode(result)
	if err != nil || !differs || in.Method.Query {
		return Effects{Reply: reply}, err
	}
	writes := &pendingEffects{writes: diff.writes, bytes: diff.bytes}
	if err := a.checkSize(in.Method, len(effects.State), len(reply), writes); err != nil {
		return Effects{}, err
	}
	writes.moveTo(a, &effects)
	effects.Reply, effects.Changed = reply, result.GetStateChanged()
	if !effects.Changed {
		effects.State = nil
		return effects, nil
	}
	a.state, a.last, a.dirty, a.older = next.state, next.last, next.dirty, next.older
	a.exists, a.withheld = true, false
	if next.older {
		effects.Version = step.GetBehaviorVersion()
	}
	return effects, nil
}

// checkPut returns an error if the behavior can't take a step.
func (a *Activation) checkPut(step *messages.PutStep) error {
	b := a.behavior
	switch version := step.GetBehaviorVersion(); {
	case ReservedKind(b.kind):
		return invalidf("the kind %s belongs to the cluster itself, so its data cannot be replaced", b.kind)
	case b.hints.NoPut != "":
		return invalidf("actors of kind %s cannot be imported or restored one by one: %s", b.kind, b.hints.NoPut)
	case version > b.version:
		return invalidf("%s: version %d of its behavior wrote the given state, "+
			"but its master runs version %d; deploy a program with version %[2]d or later",
			a.id, version, b.version)
	}
	last := string(step.GetAfter())
	for _, e := range step.GetEntries() {
		position := messages.EntryPosition(e.GetBucket(), e.GetKey())
		switch {
		case ValidateKind(e.GetBucket()) != nil:
			return invalidf("%s: %.80q is not the name of a bucket: use a-z, 0-9, _ and -, and start with a letter", a.id, e.GetBucket())
		case len(e.GetKey()) == 0 || len(e.GetKey()) > BucketKeyBytesMax:
			return invalidf("%s: bucket %q: a key has 1 to %d bytes, and this one %d",
				a.id, e.GetBucket(), BucketKeyBytesMax, len(e.GetKey()))
		case len(e.GetValue()) > b.valueBytesMax:
			return invalidf("%s: bucket %q: the value of %q has %d bytes, more than the %d that actors.MaxValue allows",
				a.id, e.GetBucket(), e.GetKey(), len(e.GetValue()), b.valueBytesMax)
		case position <= last || e.GetDeleted():
			return invalidf("%s: bucket %q: the entry %q is out of order, repeated or marked as deleted", a.id, e.GetBucket(), e.GetKey())
		}
		last = position
	}
	return nil
}

// withState returns the actor as it would be activated from the state of a step, and that state's
// deterministic encoding. An older state is stored as it is, so that an export returns it unchanged.
// It is upgraded here too, to refuse a state with which the actor could not be activated.
func (a *Activation) withState(step *messages.PutStep) (next *Activation, state []byte, err error) {
	b := a.behavior
	version := cmp.Or(step.GetBehaviorVersion(), b.version)
	next = &Activation{behavior: b, id: a.id, state: b.state.New().Interface(), encoder: a.encoder, older: version < b.version}
	err = decodePartial(step.GetState(), next.state)
	if err == nil {
		state, err = a.encoder(next.state, nil)
	}
	switch {
	case err != nil:
		return nil, nil, invalidf("%s: the given state is not a %s: %s", a.id, b.state.Descriptor().FullName(), plainText(err))
	case len(state) > b.stateBytesMax:
		return nil, nil, invalidf("%s: the given state has %d bytes, more than the %d that actors.MaxState allows",
			a.id, len(state), b.stateBytesMax)
	}
	next.last = state
	return next, state, next.upgrade(version)
}

func digestOf(state []byte) uint64 {
	hash := fnv.New64a()
	hash.Write(state)
	return hash.Sum64()
}
