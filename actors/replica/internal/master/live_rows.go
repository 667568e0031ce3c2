package master

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
)

// liveRow is an actor's state that is not in the store yet.
type liveRow struct {
	state           []byte
	version         uint64
	behaviorVersion uint64
	batch           *batch // nil: committed at index
	index           uint64
	offset          uint32
	// damage is set instead of the state if a delta has changed a damaged row.
	damage error
}

// writtenBy reports whether the rows up to an entry include this one.
func (l *liveRow) writtenBy(index uint64) bool {
	if l.batch != nil {
		return l.batch.index != 0 && l.batch.index <= index
	}
	return l.index <= index
}

// liveRows has a master's states that are newer than the store's rows.
//
// A warm actor continues from its own state, so it needs no entry in a map until it is released.
// Most are written before that.
type liveRows struct {
	// byActor has the rows of all actors that are not warm. Those of warm ones may be old or missing.
	byActor map[actors.ActorID]*liveRow
	// bytes is about the size of their states.
	bytes int
	// changed are the activations with a live row.
	changed []*activation
}

// get returns the row of an actor that is not warm; nil if the store has its newest state.
func (l *liveRows) get(id actors.ActorID) *liveRow { return l.byActor[id] }

func (l *liveRows) put(id actors.ActorID, row *liveRow) {
	if l.byActor == nil {
		l.byActor = map[actors.ActorID]*liveRow{}
	}
	if old := l.byActor[id]; old != nil {
		l.bytes -= len(old.state)
	}
	l.byActor[id] = row
	l.bytes += len(row.state)
}

// record notes that a batch changes the state of an activation.
func (l *liveRows) record(a *activation, b *batch, behaviorVersion uint64) {
	if a.live.batch == nil {
		l.changed = append(l.changed, a)
	}
	a.live = liveRow{state: a.state, version: a.version, behaviorVersion: behaviorVersion, batch: b, offset: a.pt.Offset}
	if !a.warm {
		l.publish(a)
	}
}

// publish lets get find the row of an activation.
func (l *liveRows) publish(a *activation) {
	if a.live.batch != nil {
		l.put(a.ID, &a.live)
	}
}

// all returns the rows of all actors, warm or not.
func (l *liveRows) all() map[actors.ActorID]*liveRow {
	for _, a := range l.changed {
		if a.warm {
			l.publish(a)
		}
	}
	return l.byActor
}

// written forgets the rows that the store has now.
func (l *liveRows) written(index uint64) {
	l.bytes = 0
	maps.DeleteFunc(l.byActor, func(_ actors.ActorID, row *liveRow) bool {
		written := row.writtenBy(index)
		if !written {
			l.bytes += len(row.state)
		}
		return written
	})
	l.changed = slices.DeleteFunc(l.changed, func(a *activation) bool {
		if a.live.writtenBy(index) {
			a.live = liveRow{}
		}
		return a.live.batch == nil
	})
}
