package replica

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// groupChanges collects the effects of many entries on the rows of a group. Entries are
// added in the order of the log.
type groupChanges struct {
	w *rowWriter
	// next is the group's future applied row.
	next *messages.AppliedRow
	// parts has the changes by offset; nil for partitions without any.
	parts []*changes
	kinds map[string]uint64
	// actors counts the changed actors.
	actors int
}

func newGroupChanges(w *rowWriter) *groupChanges {
	g := &groupChanges{w: w, next: proto.CloneOf(w.base), parts: make([]*changes, len(w.partitions)), kinds: map[string]uint64{}}
	for _, k := range g.next.GetKinds() {
		g.kinds[k.GetKind()] = k.GetVersion()
	}
	return g
}

// of returns the changes of a partition; nil if a recovery has removed it from the group.
func (g *groupChanges) of(offset uint32) *changes {
	if int(offset) >= len(g.parts) {
		return nil
	}
	if g.parts[offset] == nil {
		g.parts[offset] = newChanges(g, g.w.partitions[offset])
	}
	return g.parts[offset]
}

// add adds the effects of one entry.
func (g *groupChanges) add(e *messages.Entry, index uint64) {
	g.next.Time = max(g.next.GetTime(), e.GetTime())
	g.next.Leaps += e.GetLeap()
	g.next.Measured = max(g.next.GetMeasured(), g.sessionTime())
	for _, t := range e.GetTurns() {
		if c := g.of(t.GetOffset()); c != nil {
			c.turn(t, e.GetTime(), index)
		}
	}
	for _, change := range e.GetIndexes() {
		if c := g.of(change.GetOffset()); c != nil {
			c.index(change)
		}
	}
	for _, d := range e.GetDelivered() {
		if c := g.of(d.GetOffset()); c != nil {
			c.delivered(d)
		}
	}
	if s := e.GetRestore(); s != nil {
		if c := g.of(rows.RestoreOffset(s, g.w.r.env.Group.First())); c != nil {
			c.restore(s, index)
		}
	}
}

// sessionTime is the time by which sessions age.
func (g *groupChanges) sessionTime() int64 { return g.next.GetTime() - g.next.GetLeaps() }

// expire removes old events and sessions.
func (g *groupChanges) expire() {
	w := g.w
	sweep := g.sessionTime()/sessionSweep != (w.base.GetTime()-w.base.GetLeaps())/sessionSweep
	for _, pt := range w.partitions {
		if g.parts[pt.offset] != nil || pt.base.GetEvents() > 0 {
			w.expireEvents(g.of(pt.offset))
		}
		if sweep {
			w.expireSessions(g.sessionTime(), g.of(pt.offset))
		}
	}
}

// finish completes the applied row, makes it the base of further changes, and returns the
// operations on the rows.
func (g *groupChanges) finish() []rows.Op {
	ops := make([]rows.Op, 0, g.actors+2*len(g.parts))
	for offset, c := range g.parts {
		if c == nil {
			continue
		}
		ops, c.pt.base = c.finish(ops), c.next
		if offset > 0 {
			g.next.Others[offset-1] = rows.PutMessage(nil, c.next).Value
		}
	}
	g.next.Kinds = nil
	for _, kind := range slices.Sorted(maps.Keys(g.kinds)) {
		g.next.Kinds = append(g.next.Kinds, &messages.KindVersion{Kind: kind, Version: g.kinds[kind]})
	}
	g.w.base, g.w.partitions[0].base = g.next, g.next
	return ops
}
