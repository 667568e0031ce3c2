package workflows

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// The methods that all workflows have.
const (
	// Start starts a run for a client.
	Start = "Start"
	// Cancel stops a run.
	Cancel = "Cancel"
	// Retry starts a task or compensation again.
	Retry = "Retry"
	// Erase erases a run that has ended.
	Erase = protocol.EraseRunMethod
	// Status is the query for a run's Info.
	Status = "Status"
	// StepEnded takes the end of a task or call.
	StepEnded = "StepEnded"
	// ChildEnded takes the end of a child.
	ChildEnded = "ChildEnded"
	// ItemEnded takes the end of an item of a map.
	ItemEnded = "MapItemEnded"
	// StartItem starts an item at a worker of a map.
	StartItem = protocol.StartMapItemMethod
	// Wake takes the run's timer.
	Wake = "Wake"
	// Launch starts a run for another actor.
	Launch       = "Launch"
	cancelChild  = "CancelChild"
	stopItems    = "StopMapItems"
	itemReturned = "MapItemReturned"
)

// IsFromLibrary reports whether only the library sends this method to a run, without a way for the
// program to handle a rejection.
func IsFromLibrary(method string) bool {
	return method == Cancel || method == StepEnded || method == ChildEnded || method == Launch || method == cancelChild
}

// The types of steps.
const (
	// Task runs a task.
	Task = "task"
	// Call sends a command or query.
	Call = "call"
	// Child starts another run.
	Child = "child"
	// Map runs a task for each of many items.
	Map = "map"
	// Signal waits for a signal.
	Signal = "signal"
	sleep  = "sleep"
	commit = "commit"
)

// The statuses of runs.
const (
	// Running means that the function waits for a step.
	Running = "running"
	// Completed means that it has returned a result.
	Completed = "completed"
)

// The statuses of steps.
const (
	open        = "open"
	done        = "done"
	failed      = "failed"
	canceled    = "canceled"
	interrupted = "interrupted"
	skipped     = "skipped"
)

// The buckets of a run.
const journalBucket, itemsBucket, signalsBucket = protocol.JournalBucket, protocol.ItemsBucket, protocol.SignalsBucket

// decode returns as much of a message as it can decode. What is missing fails the checks.
func decode[M proto.Message](m M, encoded []byte) M {
	_ = proto.Unmarshal(encoded, m)
	return m
}

// State returns the state of a run. It has no Info if the run does not exist, or the actor is a schedule or a worker of a map.
func State(s *consistency.ActorState) *runpb.Run { return decode(&runpb.Run{}, s.State) }

// Journal returns the steps of a run's current round.
func Journal(s *consistency.ActorState) (steps []*runpb.Step) {
	end := actors.OrderedKey(uint64(State(s).GetInfo().GetSteps()))                 // rows of earlier rounds may follow
	_ = s.Scan(journalBucket, nil, []byte(end), false, func(_, value []byte) bool { // it never fails
		steps = append(steps, decode(&runpb.Step{}, value))
		return true
	})
	return steps
}

// Written returns the steps that a turn adds or changes.
func Written(writes []*messages.BucketWrite) (steps []*runpb.Step) {
	for _, w := range writes {
		if w.GetBucket() == journalBucket && !w.GetDeleted() {
			steps = append(steps, decode(&runpb.Step{}, w.GetValue()))
		}
	}
	return steps
}

// receivable is queued for the signals that a step may still receive. After a run's end, those are for the next run.
func receivable(s *consistency.ActorState) map[string][]string {
	switch state := State(s); {
	case !state.GetInfo().GetEnded():
		return queued(s, 0)
	case state.GetNext() != nil:
		return queued(s, state.GetNext().GetAfterSignal())
	}
	return map[string][]string{}
}

// queued returns the messages of the stored signals with numbers above after, by name and oldest first.
func queued(s *consistency.ActorState, after uint64) map[string][]string {
	byName := map[string][]string{}
	_ = s.Scan(signalsBucket, nil, nil, false, func(key, value []byte) bool { // it never fails
		signal := decode(&runpb.Signal{}, value)
		if actors.KeyNumber(strings.TrimPrefix(string(key), signal.GetName()+"/")) > after {
			byName[signal.GetName()] = append(byName[signal.GetName()], string(signal.GetMessage().GetValue()))
		}
		return true
	})
	return byName
}

// isExternal reports whether a step has an effect outside its run.
func isExternal(s *runpb.Step) bool {
	return runsTasks(s) || s.GetType() == Call || s.GetType() == Child
}

// runsTasks reports whether a step may have had an effect, whatever its status.
func runsTasks(s *runpb.Step) bool { return s.GetType() == Task || s.GetType() == Map }
