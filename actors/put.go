package actors

import (
	"bytes"
	"cmp"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Builtin is for the engine: it finds a method with which admins store, compare or upgrade an actor's data.
func (b *Behavior) Builtin(name string) (*Method, bool) {
	for _, m := range b.builtins {
		if m.Name == name {
			return m, true
		}
	}
	return nil, false
}

func (b *Behavior) defineBuiltins() {
	b.defineRelationMethods()
	b.definePresenceMethods()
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
	if err := decodePayload(in.Method, &in, step); err != nil {
		return Effects{}, err
	}
	if err := a.checkPut(step); err != nil {
		return Effects{}, err
	}
	if step.GetListRelations() || step.Relate != nil {
		return a.putRelations(in, step)
	}
	if step.Patch != nil || step.GetDelete() {
		return a.patchTogether(in, step)
	}
	if in.Atomic != nil {
		return Effects{}, invalidf("%s: a step of a transaction needs a patch", a.id)
	}
	first := step.StateDigest == nil
	plan, err := a.planPut(step, first)
	if err != nil {
		return Effects{}, err
	}
	result := plan.result
	if step.GetShowUpgraded() && in.Method.Query {
		result.UpgradedState = append([]byte{}, plan.next.last...)
	}
	if !first && !in.Method.Query && (!a.exists || a.withheld || result.GetStateDigest() != step.GetStateDigest()) {
		return Effects{}, failed(nil,
			"%s changed while its buckets were stored, so it has only a part of the entries; stop its commands and store it again", a.id)
	}
	diff := &plan.diff
	diff.given = step.GetEntries()
	diff.position = string(step.GetAfter())
	diff.toEnd = step.GetToEnd()
	if err := a.readBuckets(diff.compare); err != nil {
		return Effects{}, err
	}
	result.Partial = diff.partial
	if diff.partial || !diff.toEnd {
		result.Position = []byte(diff.position)
	}
	// Without Replace, a step may only continue an actor that has exactly the data before it.
	if a.exists && !step.GetReplace() && ((first && plan.differs()) || diff.inserted || diff.removed+diff.overwritten > 0) {
		plan = &putPlan{result: &messages.PutResult{Exists: true}}
	}
	return a.carryOut(in.Method, plan)
}

// putPlan is what a step changes.
type putPlan struct {
	result *messages.PutResult
	// next is the actor after the step, and state and version are what it stores; see withState.
	next    *Activation
	state   []byte
	version uint64
	diff    bucketDiff
}

func (p *putPlan) differs() bool { return p.result.GetStateChanged() || len(p.diff.writes) > 0 }

// planPut compares the state of a step, if it has one, with the actor's.
func (a *Activation) planPut(step *messages.PutStep, hasState bool) (*putPlan, error) {
	p := &putPlan{result: &messages.PutResult{Repair: step.GetRepair(), Undoes: step.GetUndoes()}, next: a}
	p.version = step.GetBehaviorVersion()
	if hasState {
		var err error
		p.next, p.state, err = a.withState(step)
		if err != nil {
			return nil, err
		}
		p.result.Created = !a.exists
		p.result.StateChanged = !a.exists || a.withheld || (a.older && !p.next.older) || !bytes.Equal(a.last, p.next.last)
	}
	p.result.StateDigest = protocol.PutDigest(p.next.last)
	return p, nil
}

// carryOut returns the effects of a plan; for a query, only its reply.
func (a *Activation) carryOut(m *Method, p *putPlan) (Effects, error) {
	p.result.Written, p.result.Removed = uint32(len(p.diff.writes)-p.diff.removed), uint32(p.diff.removed)
	reply, err := encode(p.result)
	if err != nil || m.Query || (!p.differs() && !p.result.GetDeleted()) {
		return Effects{Reply: reply}, err
	}
	if p.result.GetDeleted() {
		if err := a.Deletable(); err != nil {
			return Effects{}, err
		}
		effects := a.Delete()
		effects.Reply = reply
		return effects, nil
	}
	writes := &pendingEffects{writes: p.diff.writes, bytes: p.diff.bytes}
	if err := a.checkSize(m, len(p.state), len(reply), writes); err != nil {
		return Effects{}, err
	}
	effects := Effects{Reply: reply, Changed: p.result.GetStateChanged()}
	writes.moveTo(a, &effects)
	if !effects.Changed {
		return effects, nil
	}
	effects.State = p.state
	a.state = p.next.state
	a.last = p.next.last
	a.dirty = p.next.dirty
	a.older = p.next.older
	a.exists, a.withheld = true, false
	if p.next.older {
		effects.Version = p.version
	}
	return effects, nil
}

// checkPut returns an error if the behavior can't take a step.
func (a *Activation) checkPut(step *messages.PutStep) error {
	b := a.behavior
	undoes := step.GetUndoes() != "" || len(step.GetTogether()) > 0
	switch version := step.GetBehaviorVersion(); {
	case ReservedKind(b.kind):
		return invalidf("the kind %s belongs to the cluster itself, so its data cannot be replaced", b.kind)
	case b.hints.NoPut != "":
		return invalidf("actors of kind %s cannot be imported or restored one by one: %s", b.kind, b.hints.NoPut)
	case version > b.version:
		return invalidf("%s: version %d of its behavior wrote the given state, "+
			"but its master runs version %d; deploy a program with version %[2]d or later",
			a.id, version, b.version)
	case step.GetRepair() != "" && ValidateKind(step.GetRepair()) != nil:
		return invalidf("%.80q is not the ID of a repair: use a-z, 0-9, _ and -, and start with a letter", step.GetRepair())
	case (step.GetRepair() != "" || step.GetDelete() || step.Patch != nil) && !a.allows(feature.Repairs):
		return failed(nil, "repairs need a finalized upgrade: once every node runs the new version, run 'ringmaster upgrade finalize'")
	case len(step.GetUndoes()) > undoesBytesMax, undoes && step.Patch == nil:
		return invalidf("%s: a step that undoes a change needs a patch, and an ID of at most %d bytes", a.id, undoesBytesMax)
	case undoes && !a.allows(feature.TransactionRepairs):
		return failed(nil, "repairs of transactions %s", protocol.NeedFinalizedUpgrade)
	}
	last := string(step.GetAfter())
	for _, e := range step.GetEntries() {
		position := messages.EntryPosition(e.GetBucket(), e.GetKey())
		if err := a.checkEntry(e); err != nil {
			return err
		}
		if position <= last || e.GetDeleted() {
			return invalidf("%s: bucket %q: the entry %q is out of order, repeated or marked as deleted", a.id, e.GetBucket(), e.GetKey())
		}
		last = position
	}
	return nil
}

func (a *Activation) checkEntry(e *messages.BucketWrite) error {
	switch limit := a.behavior.valueBytesMax; {
	case ValidateKind(e.GetBucket()) != nil:
		return invalidf("%s: %.80q is not the name of a bucket: use a-z, 0-9, _ and -, and start with a letter", a.id, e.GetBucket())
	case len(e.GetKey()) == 0 || len(e.GetKey()) > BucketKeyBytesMax:
		return invalidf("%s: bucket %q: a key has 1 to %d bytes, and this one %d", a.id, e.GetBucket(), BucketKeyBytesMax, len(e.GetKey()))
	case len(e.GetValue()) > limit:
		return invalidf("%s: bucket %q: the value of %q has %d bytes, more than the %d that actors.MaxValue allows",
			a.id, e.GetBucket(), e.GetKey(), len(e.GetValue()), limit)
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
	if err == nil && a.checkStateDepth(next.state, state) != nil {
		return nil, nil, invalidf("%s: the given state can't be stored: %v", a.id, protocol.ErrTooDeep)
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
