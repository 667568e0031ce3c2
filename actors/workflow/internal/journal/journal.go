// Package journal stores the steps of a run and the signals that wait for a step, in buckets of
// the run's actor.
package journal

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"iter"
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Tx is a turn of a run.
type Tx = *actors.Tx[*runpb.Run]

// The types of steps.
const (
	// Task runs a task.
	Task = "task"
	// Call sends a command or query to an actor.
	Call = "call"
	// Child starts another run.
	Child = "child"
	// Sleep waits for a time.
	Sleep = "sleep"
	// Signal waits for a signal.
	Signal = "signal"
	// First stores the winner of a race.
	First = "first"
	// Compensate only registers a compensation.
	Compensate = "compensate"
	// Commit drops the compensations before it.
	Commit = "commit"
)

// The statuses of steps. Only an open step changes.
const (
	// Open means that the step has not ended.
	Open = "open"
	// Done means that the step has succeeded.
	Done = "done"
	// Failed means that the step has a failure.
	Failed = "failed"
	// Canceled means that the function has canceled the step, or has returned without it.
	Canceled = "canceled"
	// Interrupted means that the run has failed, was canceled or timed out during the step. The
	// function never gets past a wait for such a step.
	Interrupted = "interrupted"
	// Skipped means that an operator has given up a compensation, or a call of a forced run.
	Skipped = "skipped"
)

// stepBytes is what a step counts for, besides its messages.
const stepBytes = 256

// decodedBytes is about what a step takes in memory, besides its [Size].
const decodedBytes = 768

// rows has the steps of the current round, by their positions.
var rows = actors.NewBucket[*runpb.Step]("journal")

// Journal is the decoded journal of a run's current round.
type Journal struct {
	// Steps are in the order of their start. Call [Journal.Changed] after changing one.
	Steps []*runpb.Step
	// Bytes is the size of all steps.
	Bytes int

	packed  packed
	changed []int
	// stored is the number of rows in the bucket.
	stored int
	// nonce and revision identify the state that the journal was saved with.
	nonce    []byte
	revision uint64
}

// Load returns the journal of a run. It takes it out of the activation's cache if it is that of the
// current state, so the changes of a turn that fails never reach the next one.
func Load(tx Tx) *Journal {
	cache, state := actors.ForLibrary(tx).Cache(), tx.State
	j, _ := (*cache).(*Journal)
	if !actors.ForLibrary(tx).Planted("workflow-cache-kept") {
		*cache = nil
	}
	if j != nil && j.revision == state.GetRevision() && bytes.Equal(j.nonce, state.GetNonce()) {
		return j
	}
	j = &Journal{stored: int(state.GetInfo().GetSteps())}
	if j.stored > 0 {
		for _, s := range rows.All(tx) {
			j.Steps = append(j.Steps, s)
			j.Bytes += Size(s)
			j.packTarget()
			j.packEnd(len(j.Steps) - 1)
		}
	}
	return j
}

// Read iterates over the stored steps from a position on.
func Read(from actors.Reader, offset uint32) iter.Seq2[string, *runpb.Step] {
	return rows.Range(from, key(int(offset)), "")
}

func key(position int) string { return actors.OrderedKey(uint64(position)) }

// Size is what a step counts for in [Journal.Bytes].
func Size(s *runpb.Step) int {
	return stepBytes + len(s.GetRequest().GetValue()) + len(s.GetResult().GetValue()) + len(s.GetUndo().GetRequest().GetValue())
}

// MemoryBytes estimates the memory of the decoded journal.
func (j *Journal) MemoryBytes() int { return j.Bytes + len(j.Steps)*decodedBytes }

// Add appends a step, gives it its ID and returns its position.
func (j *Journal) Add(state *runpb.Run, s *runpb.Step) int {
	position := len(j.Steps)
	s.Id = stepID(state.GetNonce(), s, state.GetStepBase()+uint64(position))
	j.Steps = append(j.Steps, s)
	j.Bytes += Size(s)
	j.packTarget()
	j.Changed(position)
	return position
}

// stepID returns a UUID of version 8 that ends with the low half of the step's number in its run. It
// also depends on the step's name and method: a restored run may take another step at a position
// than the original did, and other systems must not take that one for a repetition.
func stepID(nonce []byte, s *runpb.Step, number uint64) string {
	var u [16]byte
	seed := binary.BigEndian.AppendUint64(append(make([]byte, 0, 128), nonce...), number)
	sum := sha256.Sum256(append(append(append(seed, s.GetMethod()...), ' '), s.GetName()...))
	copy(u[:12], sum[:])
	binary.BigEndian.PutUint32(u[12:], uint32(number))
	u[6], u[8] = u[6]&0x0f|0x80, u[8]&0x3f|0x80
	text := hex.AppendEncode(make([]byte, 0, 36), u[:4])
	for _, group := range [][]byte{u[4:6], u[6:8], u[8:10], u[10:]} {
		text = hex.AppendEncode(append(text, '-'), group)
	}
	return string(text)
}

// FindOpen returns the position of the open step with this ID. It finds nothing for a late message:
// to a step that has ended, to an earlier round, or to an earlier run with the same ID.
func (j *Journal) FindOpen(state *runpb.Run, id string) (position int, ok bool) {
	number, err := strconv.ParseUint(id[max(len(id)-8, 0):], 16, 32)
	offset := uint64(uint32(number) - uint32(state.GetStepBase()))
	if err != nil || offset >= uint64(len(j.Steps)) {
		return 0, false
	}
	s := j.Steps[offset]
	return int(offset), s.GetId() == id && s.GetStatus() == Open
}

// Changed marks a step for [Journal.Save].
func (j *Journal) Changed(position int) {
	j.changed = append(j.changed, position)
	j.packed.steps[position].ended, j.packed.steps[position].succeeded = false, false
}

// Clear removes all steps, for a new round.
func (j *Journal) Clear(state *runpb.Run) {
	state.StepBase += uint64(len(j.Steps))
	j.Steps, j.Bytes, j.packed, j.changed = nil, 0, packed{}, j.changed[:0]
}

// Save writes the changes. It caches the journal unless the run has ended.
func (j *Journal) Save(tx Tx) {
	slices.Sort(j.changed)
	for _, position := range slices.Compact(j.changed) {
		rows.Put(tx, key(position), j.Steps[position])
		j.packEnd(position)
	}
	for position := len(j.Steps); position < j.stored; position++ {
		rows.Delete(tx, key(position))
	}
	state := tx.State
	state.Revision++
	state.Info.Steps = uint32(len(j.Steps))
	j.changed, j.stored, j.nonce, j.revision = j.changed[:0], len(j.Steps), state.GetNonce(), state.GetRevision()
	if !state.GetInfo().GetEnded() {
		*actors.ForLibrary(tx).Cache() = j
	}
}
