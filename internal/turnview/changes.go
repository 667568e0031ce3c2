package turnview

import (
	"cmp"
	"fmt"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// changesMax limits the listed changes of a turn's state, and those of its buckets.
const changesMax = 40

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
	for _, w := range clip(v, protocol.DataWrites(t)) {
		c := apitypes.TurnChange{Action: "removed", Path: EntryPath(w)}
		if !w.GetDeleted() {
			c.Action = "set"
			c.After = schema.TextOf(k.Buckets[w.GetBucket()], w.GetValue())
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
	v.State = content.JSON
	v.Note = cmp.Or(v.Note, content.Note)
}

// clip returns the changes to list, and counts the others.
func clip[T any](v *apitypes.TurnView, changes []T) []T {
	listed := min(len(changes), changesMax)
	v.MoreChanges += len(changes) - listed
	return changes[:listed]
}

// EntryPath names a bucket entry, with a binary key in hexadecimal.
func EntryPath(w *messages.BucketWrite) string {
	if key := w.GetKey(); !protocol.IsTextKey(key) {
		return fmt.Sprintf("bucket %s[%#x]", w.GetBucket(), key)
	}
	return fmt.Sprintf("bucket %s[%q]", w.GetBucket(), w.GetKey())
}
