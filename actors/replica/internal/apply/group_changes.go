package apply

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// groupChanges collects the effects of many entries on the rows of a group. Entries are
// added in the order of the log.
type groupChanges struct {
	groupTotals
	env *shared.Env
	// base is the applied row before the changes.
	base       *messages.AppliedRow
	partitions []*Partition
	// parts holds the changes by offset; nil for a partition without changes.
	parts       []*changes
	sessionPass sessionPass
}

// groupTotals is what the changes of all partitions of a group add to.
type groupTotals struct {
	// next is the group's applied row after the changes.
	next  *messages.AppliedRow
	kinds map[string]uint64
	// actors counts the changed actors, and created those that did not exist before.
	actors, created int
	// patched is the size of what the entries change without showing it: sessions, and states that were computed from deltas.
	patched int
	// fed is set if a change feed has a new change.
	fed bool
	// entry is the log entry that is being added.
	entry loggedEntry
	// tagsAnswers is Entry.TagsAnswers of that entry.
	tagsAnswers bool
	// spareTasks are the rows of tasks that have ended. A workflow's turn ends one task and starts the next.
	spareTasks []*messages.Work
	// newSends has the undelivered sends without rows. One map for all partitions stays in the processor's cache.
	newSends map[sendID]newSend
	// storedSend, sole and arrivalMemory are reused.
	storedSend    messages.Send
	sole          soleAnswer
	arrivalMemory arrivalMemory
}

func newGroupChanges(env *shared.Env, base *messages.AppliedRow, partitions []*Partition) *groupChanges {
	g := &groupChanges{env: env, base: base, partitions: partitions, parts: make([]*changes, len(partitions))}
	g.next = cloneApplied(base)
	g.kinds = map[string]uint64{}
	g.newSends = make(map[sendID]newSend, partitions[0].undeliveredInGroup)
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
		g.parts[offset] = newChanges(&g.groupTotals, g.partitions[offset])
	}
	return g.parts[offset]
}

// add adds the effects of one entry.
func (g *groupChanges) add(e *messages.Entry, index uint64) {
	g.next.Time = max(g.next.GetTime(), e.GetTime())
	g.next.Leaps += e.GetLeap()
	g.next.Reconciled = max(g.next.GetReconciled(), e.GetReconciled())
	g.tagsAnswers = e.GetTagsAnswers()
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
			c.next.Erasures = afterDelivery(c.next.GetErasures(), d, e.GetTime(), index)
		}
	}
	if s := e.GetRestore(); s != nil {
		if c := g.of(rows.RestoreOffset(s, g.env.Group.First())); c != nil {
			c.restore(s, index)
		}
	}
}

// sessionTime is the time by which sessions age.
func (g *groupTotals) sessionTime() int64 { return g.next.GetTime() - g.next.GetLeaps() }

// expire removes old events and sessions, and erases stored answers.
func (g *groupChanges) expire() {
	sweep := g.sweeps()
	g.finishSessions(sweep)
	for _, pt := range g.partitions {
		// Events age with the group's time, even in a partition without changes.
		if g.parts[pt.Offset] != nil || pt.Base.GetEvents() > 0 {
			g.of(pt.Offset).expireEvents()
		}
		if sweep {
			g.of(pt.Offset).expireSessions()
		}
	}
}

// finish completes the applied row and returns the operations on the rows.
func (g *groupChanges) finish(arena *rows.Arena) []rows.Op {
	count := g.actors + len(g.newSends) + 2*len(g.parts)
	for _, c := range g.parts {
		if c != nil {
			count += len(c.ops.points) + len(c.ops.ranges) + len(c.tasks) + len(c.sessions) + len(c.soleAnswers) + len(c.arrivals)
		}
	}
	ops := make([]rows.Op, 0, count)
	for offset, c := range g.parts {
		if c == nil {
			continue
		}
		ops = c.finish(ops, arena)
		c.pt.Base = c.next
		if offset > 0 {
			g.next.Others[offset-1] = c.pt.lastSends.encodeIn(c.next)
		}
		c.release()
		g.parts[offset] = nil
	}
	g.next.Kinds = nil
	for _, kind := range slices.Sorted(maps.Keys(g.kinds)) {
		g.next.Kinds = append(g.next.Kinds, &messages.KindVersion{Kind: kind, Version: g.kinds[kind]})
	}
	g.partitions[0].Base, g.partitions[0].undeliveredInGroup = g.next, len(g.newSends)
	return ops
}
