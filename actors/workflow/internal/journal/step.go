package journal

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"

	"github.com/ringmaster/ringmaster/messages/runpb"
)

// The types of steps.
const (
	// Task runs a task.
	Task = "task"
	// Call sends a command or query to an actor.
	Call = "call"
	// Child starts another run.
	Child = "child"
	// Map runs a task for each of many items.
	Map = "map"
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

// Size is the size of a step's row.
func Size(s *runpb.Step) int {
	return stepBytes + len(s.GetRequest().GetValue()) + len(s.GetResult().GetValue()) + len(s.GetUndo().GetRequest().GetValue())
}

// stepID returns a UUID of version 8 that ends with the low half of the step's number in its run. It
// also depends on the step's name and method: a restored run may take another step at a position
// than the original did, and other systems must not take that one for a repetition.
func stepID(nonce []byte, s *runpb.Step, number uint64) string {
	seed := binary.BigEndian.AppendUint64(append(make([]byte, 0, 128), nonce...), number)
	return uuid(append(append(append(seed, s.GetMethod()...), ' '), s.GetName()...), uint32(number))
}

// ItemID returns the ID of the task for one item of a map.
func ItemID(stepID string, index uint32) string {
	return uuid(binary.BigEndian.AppendUint32([]byte(stepID), index), index)
}

func uuid(seed []byte, last uint32) string {
	var u [16]byte
	sum := sha256.Sum256(seed)
	copy(u[:12], sum[:])
	binary.BigEndian.PutUint32(u[12:], last)
	u[6], u[8] = u[6]&0x0f|0x80, u[8]&0x3f|0x80
	text := hex.AppendEncode(make([]byte, 0, 36), u[:4])
	for _, group := range [][]byte{u[4:6], u[6:8], u[8:10], u[10:]} {
		text = hex.AppendEncode(append(text, '-'), group)
	}
	return string(text)
}

// Mark returns the mark of the map with this step ID. It is not 0.
func Mark(stepID string) uint64 { return hash(stepID) | 1 }
