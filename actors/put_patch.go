package actors

import (
	"bytes"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// undoesBytesMax limits PutStep.undoes, which the log stores.
const undoesBytesMax = 64

// patchTogether runs a patch, which may start or continue a transaction of patches.
func (a *Activation) patchTogether(in Input, step *messages.PutStep) (Effects, error) {
	if in.Atomic != nil && len(step.GetTogether()) > 0 { // the client's permissions were checked only for the first step's list
		return Effects{}, invalidf("%s: only the first step of a transaction may name others", a.id)
	}
	t := &turn{actor: a.id, atomic: in.Atomic, effects: &pendingEffects{}}
	for _, other := range step.GetTogether() {
		s := &messages.Send{
			Kind: other.GetKind(), Key: other.GetKey(), Method: messages.MethodPut, Payload: other.GetPayload(),
			FromKind: a.id.Kind, FromKey: a.id.Key,
		}
		if ValidateKind(s.GetKind()) != nil || ReservedKind(s.GetKind()) || ValidateKey(s.GetKey()) != nil {
			return Effects{}, invalidf("%.80q is not an actor that a repair can change", s.GetKind()+"/"+s.GetKey())
		}
		if e := t.checkAtomic(s); e != nil {
			return Effects{}, e
		}
		t.effects.atomic = append(t.effects.atomic, s)
	}
	effects, err := a.patch(in.Method, step)
	if err == nil && effects.Rejection == nil && !in.Method.Query {
		effects.Atomic = t.remainingAtomic()
	}
	return effects, err
}

// patch runs a step of a put that is conditional, deletes its actor, or both.
//
// The condition is the data itself. An actor's version would not do: it ignores writes to buckets, and starts again
// after a deletion.
func (a *Activation) patch(m *Method, step *messages.PutStep) (Effects, error) {
	patch := step.GetPatch()
	if len(patch.GetEntries()) > protocol.PatchEntriesMax {
		return Effects{}, invalidf("%s: a patch has %d entries; the limit is %d", a.id, len(patch.GetEntries()), protocol.PatchEntriesMax)
	}
	for _, e := range patch.GetEntries() {
		if err := a.checkEntry(e.GetWrite()); err != nil {
			return Effects{}, err
		}
	}
	plan, err := a.planPut(step, !step.GetDelete() && !patch.GetKeepState())
	if err != nil {
		return Effects{}, err
	}
	plan.result.Deleted = step.GetDelete() && a.exists
	if patch == nil {
		return a.carryOut(m, plan)
	}
	expected := patch.GetExpectedState() == a.stateDigest()
	err = a.readBuckets(func(read *bucketReader) (err error) {
		expected = expected && plan.diff.patch(read, patch.GetEntries(), step.GetUndoes() != "")
		if expected && plan.result.GetDeleted() {
			expected, err = plan.diff.coversAll(read)
		}
		return err
	})
	if err != nil {
		return Effects{}, err
	}
	if !expected {
		return Effects{Rejection: &messages.Rejection{
			Code: protocol.PutConflict, Message: "the actor has other data than the repair expects",
		}}, nil
	}
	return a.carryOut(m, plan)
}

// stateDigest is the value that a patch must expect.
func (a *Activation) stateDigest() uint64 {
	switch {
	case !a.exists:
		return protocol.DigestAbsent
	case a.withheld:
		return protocol.DigestUnreadable
	}
	return protocol.PutDigest(a.last)
}

// patch finds the writes that entries need, and reports whether all of those entries have the expected values. Unless
// strict is set, an entry may also have its new value already.
func (d *bucketDiff) patch(read *bucketReader, entries []*messages.EntryPatch, strict bool) bool {
	for _, e := range entries {
		w := e.GetWrite()
		digest := uint64(protocol.DigestAbsent)
		value, found := read.get(w.GetBucket(), string(w.GetKey()))
		if found {
			digest = protocol.PutDigest(value)
		}
		if !strict && found != w.GetDeleted() && (!found || bytes.Equal(value, w.GetValue())) {
			continue
		}
		if digest != e.GetExpected() {
			return false
		}
		d.write(w)
		if w.GetDeleted() {
			d.removed++
		}
	}
	return true
}

// coversAll reports whether the actor has no entries besides those with a write.
func (d *bucketDiff) coversAll(read *bucketReader) (bool, error) {
	names, err := read.names()
	covered := true
	for _, bucket := range names {
		read.scan(bucket, "", "", false, func(key string, _ []byte) bool {
			_, written := d.writes[entry{bucket, key}]
			covered = covered && written
			return covered
		})
	}
	return covered, err
}
