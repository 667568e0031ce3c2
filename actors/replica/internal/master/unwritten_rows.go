package master

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
)

// unwrittenRow is an actor's state that is not in the store yet.
type unwrittenRow struct {
	state           []byte
	version         uint64
	behaviorVersion uint64
	batch           *batch // nil: committed at index
	index           uint64
	offset          uint32
	// damage is set instead of the state if a delta has changed a damaged row.
	damage error
}

// writtenBy reports whether a write of the rows up to an entry includes this row.
func (u *unwrittenRow) writtenBy(index uint64) bool {
	if u.batch != nil {
		return u.batch.index != 0 && u.batch.index <= index
	}
	return u.index <= index
}

// unwrittenRows tracks the actor states that are newer than the store's rows.
//
// A warm actor continues from its own state, so its row needs no map entry until the actor is released. Most
// rows are written before that.
type unwrittenRows struct {
	// byActor holds the rows of all actors that are not warm. The rows of warm actors may be outdated or missing.
	byActor map[actors.ActorID]*unwrittenRow
	// bytes estimates the size of the states in byActor.
	bytes int
	// changed are the activations with an unwritten row.
	changed []*activation
}

// get returns the row of an actor that is not warm; nil if the store has its newest state.
func (u *unwrittenRows) get(id actors.ActorID) *unwrittenRow { return u.byActor[id] }

func (u *unwrittenRows) put(id actors.ActorID, row *unwrittenRow) {
	if u.byActor == nil {
		u.byActor = map[actors.ActorID]*unwrittenRow{}
	}
	if old := u.byActor[id]; old != nil {
		u.bytes -= len(old.state)
	}
	u.byActor[id] = row
	u.bytes += len(row.state)
}

// record notes that a batch changes the state of an activation.
func (u *unwrittenRows) record(a *activation, b *batch, behaviorVersion uint64) {
	if a.unwritten.batch == nil {
		u.changed = append(u.changed, a)
	}
	a.unwritten = unwrittenRow{state: a.state, version: a.version, behaviorVersion: behaviorVersion, batch: b, offset: a.pt.Offset}
	if !a.warm {
		u.publish(a)
	}
}

// publish lets get find the row of an activation.
func (u *unwrittenRows) publish(a *activation) {
	if a.unwritten.batch != nil {
		u.put(a.ID, &a.unwritten)
	}
}

// all returns the rows of all actors, warm or not.
func (u *unwrittenRows) all() map[actors.ActorID]*unwrittenRow {
	for _, a := range u.changed {
		if a.warm {
			u.publish(a)
		}
	}
	return u.byActor
}

// written forgets the rows that the store has now.
func (u *unwrittenRows) written(index uint64) {
	u.bytes = 0
	maps.DeleteFunc(u.byActor, func(_ actors.ActorID, row *unwrittenRow) bool {
		written := row.writtenBy(index)
		if !written {
			u.bytes += len(row.state)
		}
		return written
	})
	u.changed = slices.DeleteFunc(u.changed, func(a *activation) bool {
		if a.unwritten.writtenBy(index) {
			a.unwritten = unwrittenRow{}
		}
		return a.unwritten.batch == nil
	})
}
