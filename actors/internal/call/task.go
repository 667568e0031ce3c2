package call

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Task describes an open task on a node.
type Task struct {
	// ID is the ID that the task's function sees.
	ID    string
	Actor actors.ActorID
	// Name is the task's name in its behavior, and Label the one that its turn gave it, if any.
	Name, Label string
	Partition   uint64
	// State is one of the constants of package node, such as TaskRunning.
	State string
	// Attempt is the number of the newest attempt; 0: none has started. Failures counts those that
	// failed, and LastError is the error of the last one, or nil. Nobody may change it.
	Attempt, Failures int
	LastError         *messages.Rejection
	// Since is when the attempt started, or when the task began to wait on this node.
	Since time.Time
	// RetryAt is when a retrying task may start again.
	RetryAt time.Time
}

// TaskClass is what the counts of tasks distinguish.
type TaskClass struct{ Kind, Name, State string }

// Class returns the class in which a task is counted.
func (t *Task) Class() TaskClass { return TaskClass{t.Actor.Kind, t.Name, t.State} }

// TaskCounts counts open tasks.
type TaskCounts map[TaskClass]int

// The states of a task, and the outcomes of an attempt. Package node explains them.
const (
	TaskRunning   = "running"
	TaskWaiting   = "waiting"
	TaskRetrying  = "retrying"
	TaskFinishing = "finishing"

	AttemptSucceeded = "succeeded"
	AttemptFailed    = "failed"
	AttemptTimedOut  = "timed_out"
	AttemptCanceled  = "canceled"
)
