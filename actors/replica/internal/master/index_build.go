package master

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// A build visits the actors of a kind in the order of their keys. Each step is a log entry
// with index entries and the new position, so the next master continues there. Turns maintain
// the entries up to that position.

const (
	// buildTicks is the interval between the steps of a partition.
	buildTicks = 4
	// countAhead is how much faster than the build the count of actors advances.
	countAhead = 8
)

// stepBudget limits a step. All partitions of a node share the budget of one question.
func (ix *indexes) stepBudget(factor int) *shared.Budget {
	whole := ix.env.Budget()
	shares := max(ix.state.ForAll(ix.env.Groups.Load()), countAhead)
	return &shared.Budget{Rows: factor * max(whole.Rows/shares, 1), Bytes: factor * max(whole.Bytes/shares, 1)}
}

// build queues the next step of an index build.
func (ix *indexes) build(x *liveIndex) {
	row := x.row
	b := ix.pipeline.queueBatch()
	states, complete := ix.statesAfter(row.GetKind(), row.GetBuiltTo(), ix.stepBudget(1))
	for _, key := range slices.Sorted(maps.Keys(states)) {
		if b.bytes > ix.env.Cfg.Limits.EntryBytes {
			complete = false
			break
		}
		row.BuiltTo = key
		if actor := states[key]; actor.GetVersion() > 0 {
			ix.changeEntry(x, b, apply.IndexPut, key, actor.GetState())
			row.Built++
		}
	}
	switch {
	case complete:
		row.Ready = true
		row.Total = row.GetBuilt()
		row.BuiltTo, row.CountedTo = "", ""
	case !row.GetCounted():
		row.Counted = ix.scan(row.GetKind(), row.GetCountedTo(), ix.stepBudget(countAhead), func(key string, _ []byte) error {
			row.CountedTo = key
			row.Total++
			return nil
		})
	}
	put := rows.PutMessage(rows.IndexKey(row.GetKind(), x.id), row)
	ix.change(b, apply.IndexPut, put.Key, put.Value)
}

// statesAfter returns the next actors after a key as of the newest recorded turn, and whether no further
// actors follow. Deleted actors have version 0.
func (ix *indexes) statesAfter(kind, after string, left *shared.Budget) (states map[string]*messages.ActorRow, complete bool) {
	states = map[string]*messages.ActorRow{}
	last := after
	complete = ix.scan(kind, after, left, func(key string, value []byte) error {
		last, states[key] = key, &messages.ActorRow{}
		return proto.Unmarshal(value, states[key])
	})
	if plantedIndexBuiltFromRows(ix.env) {
		return states, complete
	}
	for id, unwritten := range ix.unwritten.all() {
		// Only keys in the range of this scan count. A later key would move the build past stored actors that it has not seen.
		if unwritten.offset == ix.pt.Offset && id.Kind == kind && id.Key > after && (complete || id.Key <= last) {
			if unwritten.damage != nil {
				return nil, false
			}
			states[id.Key] = &messages.ActorRow{State: unwritten.state, Version: unwritten.version}
		}
	}
	return states, complete
}

// scan visits the stored actors after a key, and reports whether the budget covered all. It ends at a damaged
// actor, so a build waits until the actor is repaired or deleted.
func (ix *indexes) scan(kind, after string, left *shared.Budget, visit func(key string, value []byte) error) (complete bool) {
	err := ix.pt.ScanActors(kind, after, func(key string, value []byte, damage error) error {
		if left.Spent() || damage != nil {
			return rows.ErrStop
		}
		left.Spend(len(value))
		return visit(key, value)
	})
	if err != nil && !errors.Is(err, rows.ErrStop) && !rows.IsDamage(err) {
		panic(fmt.Errorf("partition %d: build an index of %s: %w", ix.pt.Number, kind, err))
	}
	return err == nil
}
