package committed

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/simview"
)

// replace records that a replica has applied another entry in place of the first of these. The others follow from
// that one, so they are gone too.
func (l *Log) replace(entries []*Entry) {
	if entries[0].replacedAt != 0 {
		return // a further replica applies the new entries
	}
	for _, e := range entries {
		if e.replacedAt == 0 {
			e.replacedAt = l.World.Now()
			l.replaced++
		}
	}
}

// isReplaced reports whether the log's entry at an index was replaced.
func (l *Log) isReplaced(partition, index uint64) bool {
	b := l.partitions[partition]
	return index >= b.first && index <= l.LastIndex(partition) && b.entries[index-b.first].replacedAt != 0
}

// WriteCounter compares the commands that clients got an answer to with the log, while the run continues. It looks at
// each command once, unless entries were replaced. Only clients may change the actors of its Kind.
type WriteCounter struct {
	Log  *Log
	Kind string

	// ops and turns count what it has seen of the history and the log. open has the operations that were still running then.
	ops, turns int
	open       []*consistency.Op
	// writes has the figures, as if no entry was replaced.
	writes simview.Writes
	// unused counts each actor's commands that have not changed it yet. A change without one is a repetition, whatever its request ID.
	unused map[actors.ActorID]int
}

// Count returns the figures so far. It reports a repetition as a violation.
func (c *WriteCounter) Count() simview.Writes {
	c.countCommands()
	c.countTurns()
	w := c.writes
	if c.Log.replaced > 0 {
		c.countLosses(&w)
	}
	return w
}

func (c *WriteCounter) countCommands() {
	if c.unused == nil {
		c.unused = map[actors.ActorID]int{}
	}
	ops := c.Log.History.Ops()
	for _, op := range ops[c.ops:] {
		if op.Actor.Kind == c.Kind && !op.Method.Query {
			c.unused[op.Actor]++
			c.open = append(c.open, op)
		}
	}
	c.ops = len(ops)
	c.open = slices.DeleteFunc(c.open, func(op *consistency.Op) bool {
		if c.isAcked(op) {
			c.writes.Acknowledged++
		}
		return op.ReturnTime >= 0
	})
}

func (c *WriteCounter) countTurns() {
	l := c.Log
	for _, t := range l.ordered[c.turns:] {
		if !c.isWrite(t) {
			continue
		}
		c.writes.Stored++
		if c.unused[t.Actor] > 0 {
			c.unused[t.Actor]--
		} else if l.replaced == 0 { // a command whose entry is gone must run again
			c.writes.Twice++
			l.World.Violate("a request takes effect once", "%s: the actor has changed more often than it was called", t.Place())
		}
	}
	c.turns = len(l.ordered)
}

func (c *WriteCounter) isAcked(op *consistency.Op) bool {
	return op.Actor.Kind == c.Kind && op.Outcome == consistency.Acked && !op.Method.Query && !op.Failed && op.Rejection == nil
}

func (c *WriteCounter) isWrite(t *Turn) bool {
	return t.Actor.Kind == c.Kind && t.Message.GetState() != nil
}

// countLosses corrects the figures for replaced entries. The log does not read the entries that took their place, so the
// answers to clients stand in for those.
func (c *WriteCounter) countLosses(w *simview.Writes) {
	l := c.Log
	for _, t := range l.ordered {
		if c.isWrite(t) && t.replacedAt != 0 {
			w.Stored--
		}
	}
	for _, op := range l.History.Ops() {
		if !c.isAcked(op) || len(op.Requests) == 0 {
			continue
		}
		t := l.Request(op.Partition, op.Requests[len(op.Requests)-1])
		replaced := t != nil && t.replacedAt != 0
		switch {
		case replaced && op.ReturnTime < t.replacedAt:
			w.Lost++
		case t == nil, replaced && l.isReplaced(op.Partition, op.Index):
			w.Stored++
		}
	}
}
