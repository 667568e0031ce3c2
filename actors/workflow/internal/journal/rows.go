package journal

import (
	"iter"
	"maps"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

var (
	// rows has the steps of the current round, by their positions.
	rows = actors.NewBucket[*runpb.Step](protocol.JournalBucket)
	// items has the outcomes of the items of the round's maps, numbered across the maps.
	items = actors.NewBucket[*runpb.Item](protocol.ItemsBucket)
)

const (
	// SliceBytes is how much of a journal one turn reads at a time, which takes a few milliseconds.
	SliceBytes = 2 << 20
	// ReadBytes is what the read of a row or item counts for in a slice, besides its size.
	ReadBytes = 2 << 10
	// decodedBytes is about what a row takes in memory, besides its [Size].
	decodedBytes = 768
	// itemBytes is what an item counts for, besides its result or failure.
	itemBytes = 32
	// sweptMax limits the rows, and also the items, of earlier rounds that one turn deletes. It covers any round
	// from before feature level 4, whose programs expect no such rows.
	sweptMax = 2000
)

func key(position int) string { return actors.OrderedKey(uint64(position)) }

// Read iterates over the stored steps of a run's round, from a position on.
func Read(from actors.Reader, state *runpb.Run, offset uint32) iter.Seq2[string, *runpb.Step] {
	return rows.Range(from, key(int(offset)), key(int(state.GetInfo().GetSteps())))
}

// ReadBackward iterates over the stored steps before a position, newest first.
func ReadBackward(from actors.Reader, end uint32) iter.Seq2[string, *runpb.Step] {
	return rows.Backward(from, key(0), key(int(end)))
}

// Load reads the next slice of the stored steps, and reports whether the journal is complete.
func (j *Journal) Load(tx Tx) (complete bool) {
	if j.Len() == int(tx.State.GetInfo().GetSteps()) {
		return true
	}
	defer j.markSaved()
	left := SliceBytes
	for _, s := range Read(tx, tx.State, uint32(j.Len())) {
		j.append(s)
		if !j.Long() {
			j.use(j.Len()-1, s)
		}
		left -= ReadBytes + Size(s)
		if left <= 0 {
			return false
		}
	}
	return true
}

func (j *Journal) markSaved() {
	j.saved = j.totals
	j.savedLen = j.Len()
	j.replaced = j.replaced[:0]
}

// Step returns the row of a step. Call [Journal.Changed] after changing it.
func (j *Journal) Step(tx Tx, position int) *runpb.Step {
	if s := j.used[position]; s != nil {
		return s
	}
	s := j.kept[position]
	if s == nil {
		s, _ = rows.Get(tx, key(position))
	}
	if j.summaries[position].Any(IsOpen) || !j.Long() {
		j.use(position, s)
	}
	return s
}

func (j *Journal) use(position int, s *runpb.Step) {
	if j.used == nil {
		j.used = map[int]*runpb.Step{}
	}
	j.used[position] = s
}

// PutItem stores the outcome of an item, and counts its size in the map's row.
func (j *Journal) PutItem(tx Tx, of *runpb.Items, index uint32, item *runpb.Item) {
	size := itemBytes + len(item.GetResult()) + len(item.GetFailure().GetMessage())
	of.Bytes += uint64(size)
	j.Bytes += size
	item.Mark = of.GetMark()
	items.Put(tx, actors.OrderedKey(of.GetBase()+uint64(index)), item)
}

// Item returns the outcome of an item that has ended.
func Item(from actors.Reader, of *runpb.Items, index int) *runpb.Item {
	item, _ := items.Get(from, actors.OrderedKey(of.GetBase()+uint64(index)))
	return item
}

// NextRound returns an empty journal. The following turns delete the rows of this one.
func (j *Journal) NextRound(state *runpb.Run) *Journal {
	state.StepBase += uint64(j.Len())
	state.StaleSteps = max(state.GetStaleSteps(), uint32(j.savedLen))
	state.StaleItems = max(state.GetStaleItems(), j.Items)
	return &Journal{}
}

// Save writes the changes, and reports whether rows of earlier rounds remain.
func (j *Journal) Save(tx Tx) (stale bool) {
	for _, r := range j.replaced {
		if r.summary.Any(IsOpen) {
			rows.Put(tx, key(r.position), j.used[r.position])
		}
	}
	for position := j.savedLen; position < j.Len(); position++ {
		rows.Put(tx, key(position), j.used[position])
	}
	j.markSaved()
	j.releaseRows()
	state := tx.State
	state.Revision++
	state.Info.Steps = uint32(j.Len())
	state.StaleSteps = uint32(sweep(tx, rows.Delete, uint64(j.Len()), uint64(state.GetStaleSteps())))
	state.StaleItems = sweep(tx, items.Delete, j.Items, state.GetStaleItems())
	return state.GetStaleSteps() > 0 || state.GetStaleItems() > 0
}

// releaseRows makes a long journal forget all rows but the open ones of this turn.
func (j *Journal) releaseRows() {
	held := j.used
	if j.Long() {
		maps.DeleteFunc(held, func(position int, _ *runpb.Step) bool { return !j.summaries[position].Any(IsOpen) })
		j.used, j.kept = nil, held
	}
	j.rowBytes = 0
	for position := range held {
		j.rowBytes += decodedBytes + int(j.summaries[position].size)
	}
}

// sweep deletes the last of the entries from start up to end. It returns the new end, or 0 if none is left.
func sweep(tx Tx, remove func(actors.Turn, string), start, end uint64) uint64 {
	for range sweptMax {
		if end <= start {
			break
		}
		end--
		remove(tx, actors.OrderedKey(end))
	}
	if end <= start {
		return 0
	}
	return end
}
