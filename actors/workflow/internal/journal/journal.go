// Package journal stores the steps of a run, the outcomes of its maps' items, and the signals that wait for a
// step, in buckets of the run's actor.
//
// A journal can be larger than a node's memory. So a [Journal] has only a [Summary] of each step, and reads a
// step's row when it is needed.
package journal

import (
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Tx is a turn of a run.
type Tx = *actors.Tx[*runpb.Run]

// Journal is the journal of a run's current round. The zero value is empty.
type Journal struct {
	totals
	summaries []Summary
	// running are the positions of the external steps that are open, in order.
	running []int
	// names maps the hashes of the function's step names to positions. It is nil while the journal has few steps.
	names map[uint64]int32

	// used are the rows of this turn, and kept the open rows of the last turn. A short journal has all its rows
	// in used.
	used, kept map[int]*runpb.Step
	rowBytes   int

	// saved, savedLen and replaced describe the journal as it is stored, for Rollback.
	saved    totals
	savedLen int
	replaced []replacement
}

// totals are sums over the steps.
type totals struct {
	// Bytes is the size of all rows and items.
	Bytes int
	// Items is the number of items of all maps.
	Items uint64
	// Undos counts the steps that have a compensation.
	Undos int
	// compensations counts the steps that revert another. They are the last rows.
	compensations int
}

// replacement is a summary from before a change.
type replacement struct {
	position int
	summary  Summary
}

// A journal is long from longSteps steps or longBytes on.
const longSteps, longBytes = 32, 64 << 10

// Long reports whether a replay costs clearly more than the rest of a turn.
func (j *Journal) Long() bool { return j.Len() >= longSteps || j.Bytes >= longBytes || j.Items > 0 }

// Len is the number of steps.
func (j *Journal) Len() int { return len(j.summaries) }

// FunctionSteps is the number of steps without the compensations that follow them.
func (j *Journal) FunctionSteps() int { return j.Len() - j.compensations }

// Summary returns the summary of the step at a position.
func (j *Journal) Summary(position int) Summary { return j.summaries[position] }

// Running returns the positions of the open tasks, calls, children and maps, in order. The next change
// of a step invalidates the slice.
func (j *Journal) Running() []int { return j.running }

// MemoryBytes estimates the memory of the journal.
func (j *Journal) MemoryBytes() int { return j.Len()*summaryBytes + j.rowBytes }

// Matches reports whether the step at a position has this target: what must be equal for a step of the
// function to match a row.
func (j *Journal) Matches(position int, name, typ, kind, key, method string) bool {
	m := j.summaries[position]
	return m.target == m.targetHash(name, typ, kind, key, method)
}

// Named returns the position of the function's step with this name, or -1.
func (j *Journal) Named(name string) int {
	h := hash(name)
	if j.names == nil {
		return slices.IndexFunc(j.summaries[:j.FunctionSteps()], func(s Summary) bool { return s.name == h })
	}
	if position, ok := j.names[h]; ok {
		return int(position)
	}
	return -1
}

// FindOpen returns the position of the open step with this ID. It finds nothing for a late message:
// to a step that has ended, to an earlier round, or to an earlier run with the same ID.
func (j *Journal) FindOpen(tx Tx, id string) (position int, ok bool) {
	number, err := strconv.ParseUint(id[max(len(id)-8, 0):], 16, 32)
	offset := uint64(uint32(number) - uint32(tx.State.GetStepBase()))
	if err != nil || offset >= uint64(j.Len()) || !j.summaries[offset].Any(IsOpen) {
		return 0, false
	}
	return int(offset), j.Step(tx, int(offset)).GetId() == id
}

// Add appends a step, gives it its ID and returns its position.
func (j *Journal) Add(state *runpb.Run, s *runpb.Step) int {
	position := j.Len()
	s.Id = stepID(state.GetNonce(), s, state.GetStepBase()+uint64(position))
	if items := s.GetItems(); items != nil {
		items.Base = j.Items
	}
	j.append(s)
	j.use(position, s)
	return position
}

// append adds the summary of a step.
func (j *Journal) append(s *runpb.Step) {
	position := j.Len()
	m := summarize(s)
	if m.Any(IsCompensation) {
		if undone := j.Named(s.GetCompensates()); undone >= 0 {
			j.replaced = append(j.replaced, replacement{undone, j.summaries[undone]})
			j.summaries[undone].flags |= IsCompensated
		}
		j.compensations++
	} else if j.names != nil {
		j.names[m.name] = int32(position)
	}
	j.summaries = append(j.summaries, m)
	j.Bytes += int(m.size) + int(s.GetItems().GetBytes())
	j.Items += uint64(s.GetItems().GetTotal())
	if m.Any(HasUndo) {
		j.Undos++
	}
	if m.Running() {
		j.running = append(j.running, position)
	}
	if j.names == nil && j.Len() >= longSteps {
		j.indexNames()
	}
}

func (j *Journal) indexNames() {
	j.names = make(map[uint64]int32, j.Len())
	for position, m := range j.summaries[:j.FunctionSteps()] {
		j.names[m.name] = int32(position)
	}
}

// Changed takes the changes of an open step that [Journal.Step] has returned in this turn.
func (j *Journal) Changed(position int) {
	now := summarize(j.used[position])
	was := j.summaries[position]
	if last := len(j.replaced) - 1; position < j.savedLen && (last < 0 || j.replaced[last].position != position) {
		j.replaced = append(j.replaced, replacement{position, was})
	}
	j.summaries[position] = now
	j.Bytes += int(now.size - was.size)
	if was.Running() && !now.Running() {
		i, _ := slices.BinarySearch(j.running, position)
		j.running = slices.Delete(j.running, i, i+1)
	}
}

// Rollback discards the changes since the journal was loaded or saved.
func (j *Journal) Rollback() {
	for _, r := range slices.Backward(j.replaced) {
		j.summaries[r.position] = r.summary
	}
	j.summaries, j.totals, j.replaced = j.summaries[:j.savedLen], j.saved, nil
	j.used, j.kept, j.running = nil, nil, nil
	for position, m := range j.summaries {
		if m.Running() {
			j.running = append(j.running, position)
		}
	}
	if j.names != nil {
		j.indexNames()
	}
}
