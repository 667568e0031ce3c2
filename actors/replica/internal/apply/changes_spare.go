package apply

import (
	"sync"

	"github.com/ringmaster/ringmaster/actors"
)

// spareChanges holds the memory of finished changes. With many partitions, each has a small and varying number of
// changes, so their maps and lists would otherwise grow again for every write.
var spareChanges sync.Pool

// Larger changes are not kept: after a while, each spare would have served the busiest partition.
const spareActorsMax, spareRowsMax = 256, 1024

// emptyChanges returns changes with room for about that many actors and other operations.
func emptyChanges(actorCount, rowCount int) *changes {
	if actorCount <= spareActorsMax && rowCount <= spareRowsMax {
		if c, ok := spareChanges.Get().(*changes); ok {
			return c
		}
	}
	return &changes{
		states: make(map[actors.ActorID]stateRow, actorCount), ops: opList{points: make([]listedOp, 0, rowCount)},
		sessions: map[string]*Session{}, soleAnswers: map[string][]byte{}, tasks: map[uint64]taskRow{},
		prepared: map[actors.ActorID]preparedRow{},
	}
}

// release leaves the memory of finished changes to later ones.
func (c *changes) release() {
	if max(len(c.states), len(c.sessions), len(c.soleAnswers), len(c.tasks)) > spareActorsMax ||
		max(cap(c.ops.points), cap(c.sent), cap(c.arrivals)) > spareRowsMax {
		return
	}
	clear(c.states)
	clear(c.sessions)
	clear(c.soleAnswers)
	clear(c.tasks)
	clear(c.prepared)
	clear(c.ops.points)
	*c = changes{
		states: c.states, sessions: c.sessions, soleAnswers: c.soleAnswers, tasks: c.tasks, prepared: c.prepared,
		ops: opList{points: c.ops.points[:0]}, sent: c.sent[:0], arrivals: c.arrivals[:0],
	}
	spareChanges.Put(c)
}
