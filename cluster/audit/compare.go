package audit

import (
	"bytes"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// compareWithLog compares the rows of one replica with the log: each actor must be as its
// newest turn left it, and sessions must name the right entries. Receipts whose entries are
// cut off are looked up in the sessions.
func (g *group) compareWithLog(r *rowReader) error {
	defer r.stop()
	left := maps.Clone(g.turns.settled)
	versions := map[actors.ActorID]uint64{}
	waiting := map[request][]*Receipt{}
	for _, one := range g.turns.later {
		id := request{one.Partition, string(one.Client), one.Sequence}
		waiting[id] = append(waiting[id], one)
		versions[one.actor()] = 0
	}
	indexes := make([]rows.IndexCheck, g.count)
	for one := r.next(); one != nil; one = r.next() {
		g.report.Rows++
		parsed, err := rows.Parse(&messages.Row{Key: one.key, Value: one.value})
		if err != nil {
			g.report.violate("partition %d: %s: %v", one.partition, r.of.node, err)
			continue
		}
		indexes[one.partition-g.partition].Add(one.key, parsed)
		switch v := parsed.Value.(type) {
		case *messages.ActorRow:
			id := actors.ActorID{Kind: parsed.Kind, Key: parsed.Key}
			g.state(id, v, left[id])
			delete(left, id)
			if _, asked := versions[id]; asked {
				versions[id] = v.GetVersion()
			}
		case *messages.SessionRow:
			for _, a := range v.GetAnswers() {
				g.answer(request{one.partition, parsed.Client, a.GetSequence()}, a, waiting)
			}
		}
	}
	if r.err != nil {
		return r.err
	}
	for i := range indexes {
		if err := indexes[i].Err(); err != nil {
			g.report.violate("partition %d: %s: %v", g.partition+uint64(i), r.of.node, err)
		}
	}
	for _, id := range slices.SortedFunc(maps.Keys(left), rows.CompareActors) {
		if c := left[id]; !c.gone {
			g.report.violate("partition %d: entry %d made version %d of %s/%s, but the actor has no row",
				c.partition, c.index, c.version, id.Kind, id.Key)
		}
	}
	g.byVersion(slices.Concat(slices.Collect(maps.Values(waiting))...), versions)
	return nil
}

// byVersion checks receipts that are neither in the log nor in a session. An actor's
// version counts its changes, so a version at least as high as the receipt's includes the
// change, unless another receipt has the same version. That happens if a command changed
// nothing, or if the actor was deleted and recreated.
func (g *group) byVersion(receipts []*Receipt, versions map[actors.ActorID]uint64) {
	type claim struct {
		id      actors.ActorID
		version uint64
	}
	claims := map[claim]int{}
	for _, r := range receipts {
		claims[claim{r.actor(), r.Version}]++
	}
	for _, r := range receipts {
		if r.Version > 0 && r.Version <= versions[r.actor()] && claims[claim{r.actor(), r.Version}] == 1 {
			g.report.ByVersion++
		} else {
			g.report.Covered++
		}
	}
}

// state compares an actor's row with the newest turn that changed it.
func (g *group) state(id actors.ActorID, row *messages.ActorRow, c *change) {
	switch {
	case c == nil: // before the oldest remaining entry
	case c.gone:
		g.report.violate("partition %d: entry %d deleted %s/%s, but it has a row", c.partition, c.index, id.Kind, id.Key)
	case row.GetVersion() != c.version:
		g.report.violate("partition %d: entry %d made version %d of %s/%s, but its row has version %d",
			c.partition, c.index, c.version, id.Kind, id.Key, row.GetVersion())
	case len(c.whole) > 0 && !bytes.Equal(c.whole, row.GetState()):
		g.report.violate("partition %d: the row of %s/%s differs from the state that entry %d wrote", c.partition, id.Kind, id.Key, c.index)
	}
}

// answer compares a stored answer with the log, and with the receipts of entries that are
// cut off.
func (g *group) answer(id request, a *messages.Answer, waiting map[request][]*Receipt) {
	index := a.GetIndex()
	if e := g.log.at(index); e != nil && !g.turns.restored[index] {
		if where, known := g.ledger.requests[id]; !known || where.index != index {
			g.report.violate("partition %d: request %d of %x was answered by entry %d according to its session, "+
				"but the entry does not have it", id.partition, id.sequence, id.client, index)
		}
	} else if where, again := g.ledger.requests[id]; again && where.index > index && where.index <= g.committed {
		g.report.violate("partition %d: TWICE: request %d of %x took effect in entry %d and in entry %d",
			id.partition, id.sequence, id.client, index, where.index)
	}
	for _, r := range waiting[id] {
		if r.Index != index || a.GetFenced() {
			g.report.violate("partition %d: %s: according to its session, entry %d has the answer", r.Partition, r, index)
			continue
		}
		g.report.BySession++
	}
	delete(waiting, id)
}
