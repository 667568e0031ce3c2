package master

import (
	"iter"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// indexes maintains the indexes of a partition on its master. After each log entry, an index
// has exactly the entries of the actors that it covers.
//
// The definition of an index is a replicated row, and entries are computed from encoded states.
// A master therefore maintains all indexes of its partition, including those that its program
// does not declare. Slaves only store the changes.
type indexes struct {
	env       *shared.Env
	state     *apply.State
	log       Log
	pipeline  *pipeline
	unwritten *unwrittenRows
	pt        *apply.Partition
	// all are the indexes as of the newest recorded change.
	all []*liveIndex
	// missing are the declared indexes that the partition lacks, by kind. They are created once
	// the kind has an actor, so an empty partition stays empty and accepts a restore.
	missing map[string][]*index.Index
	// checked caches a behavior whose kind is not in missing. It saves most turns the lookup.
	checked *actors.Behavior
	// searched is set once the store was searched for actors of the kinds in missing.
	searched bool
	// onLists is set once a tick has seen that indexes on lists are allowed. Until then, they may have stayed in missing.
	onLists  bool
	loadedAt uint64 // tick
}

// liveIndex is an index as of the newest recorded change.
type liveIndex struct {
	id  uint64
	row *messages.IndexRow
	// unused is set if this program serves the kind but does not declare the index.
	unused bool
	cache  query.IndexCache
}

// load reads the committed indexes and compares them with the declared ones.
func (ix *indexes) load() error {
	stored, err := ix.pt.IndexRows(rows.IndexPrefix())
	if err != nil {
		return err
	}
	ix.missing, ix.loadedAt = map[string][]*index.Index{}, ix.env.Tick
	for kind, b := range ix.env.Cfg.Behaviors {
		ix.missing[kind] = b.Indexes()
	}
	for _, row := range stored {
		x := &liveIndex{id: index.ID(row.GetFields()), row: row}
		if declared, served := ix.missing[row.GetKind()]; served {
			others := slices.DeleteFunc(declared, func(d *index.Index) bool { return d.ID == x.id })
			ix.missing[row.GetKind()], x.unused = others, len(others) == len(declared)
		}
		if ix.plantedIndexUnmaintained(x) {
			continue
		}
		ix.all = append(ix.all, x)
	}
	maps.DeleteFunc(ix.missing, func(_ string, list []*index.Index) bool { return len(list) == 0 })
	return nil
}

// record adds the index changes of a turn to the open entry, before its state is recorded.
func (ix *indexes) record(a *activation, done *actors.Effects) {
	if len(ix.all)+len(ix.missing) == 0 || (!done.Deleted && !writesState(a, done)) {
		return
	}
	// Creating an index closes the open entry, which would split a local transaction.
	if !done.Deleted && !ix.pipeline.keepsOpen {
		ix.createFor(a)
	}
	if a.damaged {
		// The old state is unknown, so its entries can't be computed.
		ix.removeEntriesOf(a.ID)
	}
	existed, exists := a.version > 0 && !a.damaged, !done.Deleted
	for _, x := range ix.all {
		// A build indexes the actors beyond its position when it gets there. Unchanged fields have the same entries.
		if x.row.GetKind() != a.ID.Kind || !rows.IndexCovers(x.row, a.ID.Key) ||
			(existed && exists && index.Unchanged(x.row.GetFields(), a.state, done.State)) {
			continue
		}
		if existed && !plantedIndexEntryLeft(ix.env) {
			ix.changeEntry(x, ix.pipeline.open, apply.IndexDelete, a.ID.Key, a.state)
		}
		if exists {
			ix.changeEntry(x, ix.pipeline.open, apply.IndexPut, a.ID.Key, done.State)
		}
	}
}

// changedBytes returns at least the size of the changes that record will add for a turn, also if a build reaches the actor
// before that. It computes the entries only if they could take more than exactFrom bytes.
func (ix *indexes) changedBytes(a *activation, done *actors.Effects, exactFrom int) int {
	if len(ix.all)+len(ix.missing) == 0 || (!done.Deleted && !writesState(a, done)) {
		return 0
	}
	perEntry := len(a.ID.Kind) + indexChangeOverhead + 2 // see rows.IndexEntryKey
	size := 0
	for fields := range ix.fieldsOf(a.ID.Kind) {
		size += index.BytesMax(fields, a.ID.Key, a.state, perEntry) + index.BytesMax(fields, a.ID.Key, done.State, perEntry)
	}
	if size <= exactFrom {
		return size
	}
	var states [][]byte
	if a.version > 0 {
		states = append(states, a.state)
	}
	if !done.Deleted {
		states = append(states, done.State)
	}
	size = 0
	for fields := range ix.fieldsOf(a.ID.Kind) {
		if len(states) == 2 && index.Unchanged(fields, a.state, done.State) {
			continue
		}
		for _, state := range states {
			for entry := range index.Entries(0, fields, a.ID.Key, state) {
				size += len(entry) + perEntry
			}
		}
	}
	return size
}

// fieldsOf iterates over the indexes of a kind, including the missing ones.
func (ix *indexes) fieldsOf(kind string) iter.Seq[[]*messages.IndexField] {
	return func(yield func([]*messages.IndexField) bool) {
		for _, x := range ix.all {
			if x.row.GetKind() == kind && !yield(x.row.GetFields()) {
				return
			}
		}
		for _, x := range ix.missing[kind] {
			if !yield(x.Fields) {
				return
			}
		}
	}
}

// createFor adds the missing indexes of an actor that is about to be written. That closes the open entry.
func (ix *indexes) createFor(a *activation) {
	if len(ix.missing) > 0 && ix.checked != a.Behavior && feature.Indexes.InUse(ix.env.Table()) {
		ix.create(a.ID.Kind)
		ix.checked = a.Behavior
	}
}

// changeEntry puts or deletes the index entries of a state.
func (ix *indexes) changeEntry(x *liveIndex, b *batch, operation messages.IndexOperation, key string, state []byte) {
	for entry := range index.Entries(x.id, x.row.GetFields(), key, state) {
		ix.change(b, operation, rows.IndexEntryKey(x.row.GetKind(), entry), nil)
	}
}

func (ix *indexes) change(b *batch, operation messages.IndexOperation, key, value []byte) {
	b.entry.Indexes = append(b.entry.Indexes, &messages.IndexChange{
		Operation: operation, Key: key, Value: value, Offset: ix.pt.Offset,
	})
	b.bytes += len(key) + len(value) + indexChangeOverhead
}

// ticked creates, builds or drops indexes, one step at a time.
func (ix *indexes) ticked() {
	if len(ix.all)+len(ix.missing) == 0 || (ix.env.Tick+ix.pt.Number)%buildTicks != 0 {
		return
	}
	if !ix.onLists && ix.env.Writes(feature.ListIndexes) {
		ix.onLists, ix.searched, ix.checked = true, false, nil
	}
	if !ix.searched && feature.Indexes.InUse(ix.env.Table()) {
		ix.searched = true
		for _, kind := range slices.Sorted(maps.Keys(ix.missing)) {
			if states, complete := ix.statesAfter(kind, "", &shared.Budget{Rows: 1, Bytes: 1}); len(states) > 0 || !complete {
				ix.create(kind)
			}
		}
		return
	}
	for i, x := range ix.all {
		switch {
		case x.unused && ix.env.Tick-ix.loadedAt >= ix.env.Cfg.Limits.UnusedIndexTicks:
			// The delay saves a new build if a master with another program needs the index again, as in a rolling upgrade.
			ix.all = slices.Delete(ix.all, i, i+1)
			ix.drop(x)
			return
		case !x.unused && !x.row.GetReady() && ix.log.NoSpace() == "":
			ix.build(x)
			return
		}
	}
}

// create adds the missing indexes of a kind, as far as the feature level allows. With few actors, the first step
// completes them.
func (ix *indexes) create(kind string) {
	var waiting []*index.Index
	for _, declared := range ix.missing[kind] {
		if !ix.env.WritesIndex(declared) {
			waiting = append(waiting, declared)
			continue
		}
		x := &liveIndex{id: declared.ID, row: &messages.IndexRow{Kind: kind, Name: declared.Name, Fields: declared.Fields}}
		ix.all = append(ix.all, x)
		ix.build(x)
	}
	delete(ix.missing, kind)
	if len(waiting) > 0 {
		ix.missing[kind] = waiting
	}
}

func (ix *indexes) drop(x *liveIndex) {
	b := ix.pipeline.queueBatch()
	kind := x.row.GetKind()
	ix.change(b, apply.IndexDelete, rows.IndexKey(kind, x.id), nil)
	ix.change(b, apply.IndexDeletePrefix, rows.IndexEntryKey(kind, index.Prefix(x.id)), nil)
	b.report(func() {
		ix.env.Logger.Info("dropping an index that this program does not declare", "kind", kind, "index", x.row.GetName())
	})
}
