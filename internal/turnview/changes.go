package turnview

import (
	"bytes"
	"cmp"
	"fmt"
	"unicode"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// changesMax limits the listed changes of a turn's state, and those of its buckets.
const changesMax = 40

// State follows an actor's state through its turns. Large states are logged as differences, so the zero value stays
// unknown until a turn has the whole state.
type State struct {
	Data          []byte
	Exists, Known bool
}

// After returns the state after a turn.
func (s State) After(t *messages.Turn) State {
	if t.GetState() == nil || (t.GetState().GetDelta() != nil && !s.Known) {
		return s
	}
	row, err := RowAfter(&messages.ActorRow{State: s.Data}, t)
	if err != nil {
		return State{Exists: true}
	}
	return State{Data: row.GetState(), Exists: row != nil, Known: true}
}

// RowAfter returns an actor's row after a turn. A row is nil while the actor does not exist. Every reader of turns
// outside the engine uses this function, except the checkers, which must not share its mistakes.
func RowAfter(before *messages.ActorRow, t *messages.Turn) (after *messages.ActorRow, err error) {
	change := t.GetState()
	switch {
	case change == nil:
		return before, nil
	case change.GetDeleted():
		return nil, nil
	}
	after = &messages.ActorRow{State: change.GetWhole(), BehaviorVersion: t.GetBehaviorVersion(), Version: t.GetVersion()}
	if delta := change.GetDelta(); delta != nil {
		after.State, err = rows.ApplyDelta(before.GetState(), delta)
	}
	return after, err
}

// AddChanges adds what a turn changed to its view, and with withState also the state that it wrote.
func (k *Types) AddChanges(v *apitypes.TurnView, t *messages.Turn, before State, withState bool) {
	if t.GetVersion() == 1 {
		before = State{Known: true}
	}
	after := before.After(t)
	switch {
	case t.GetState() == nil:
	case t.GetState().GetDeleted():
		if before.Exists || !before.Known {
			v.Changes = append(v.Changes, apitypes.TurnChange{Action: "deleted"})
		}
	case !after.Known:
		v.Note = "the node's recent log has only differences of this large state"
	case !before.Known:
		v.Note = "the previous state is not in the node's recent log"
	default:
		if !before.Exists {
			v.Changes = append(v.Changes, apitypes.TurnChange{Action: "created"})
		}
		k.addDifferences(v, before.Data, after.Data)
	}
	for _, w := range clip(v, t.GetBuckets()) {
		c := apitypes.TurnChange{Action: "removed", Path: EntryPath(w)}
		if !w.GetDeleted() {
			c.Action, c.After = "set", schema.TextOf(k.Buckets[w.GetBucket()], w.GetValue())
		}
		v.Changes = append(v.Changes, c)
	}
	if withState && t.GetState() != nil && after.Known && after.Exists {
		k.addState(v, after.Data)
	}
}

func (k *Types) addDifferences(v *apitypes.TurnView, before, after []byte) {
	for _, d := range clip(v, schema.DiffEncoded(k.State, before, after)) {
		c := apitypes.TurnChange{Action: "changed", Path: d.Path, Before: d.Before, After: d.After}
		if d.Before == "" {
			c.Action = "added"
		} else if d.After == "" {
			c.Action = "removed"
		}
		v.Changes = append(v.Changes, c)
	}
}

func (k *Types) addState(v *apitypes.TurnView, data []byte) {
	if k.State == nil {
		v.Note = "this node does not serve the kind, so it cannot decode the state"
		return
	}
	content := apitypes.ContentOf(string(k.State.Descriptor().FullName()), k.State.New().Interface(), data)
	v.State, v.Note = content.JSON, cmp.Or(v.Note, content.Note)
}

// clip returns the changes to list, and counts the others.
func clip[T any](v *apitypes.TurnView, changes []T) []T {
	listed := min(len(changes), changesMax)
	v.MoreChanges += len(changes) - listed
	return changes[:listed]
}

// EntryPath names a bucket entry, with a binary key in hexadecimal.
func EntryPath(w *messages.BucketWrite) string {
	if key := w.GetKey(); !utf8.Valid(key) || bytes.ContainsFunc(key, unicode.IsControl) {
		return fmt.Sprintf("bucket %s[%#x]", w.GetBucket(), key)
	}
	return fmt.Sprintf("bucket %s[%q]", w.GetBucket(), w.GetKey())
}
