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
	// Name is the task's name in its behavior, and Label the label that its turn gave it, if any.
	Name, Label string
	Partition   uint64
	// State is one of the constants of package node, such as TaskRunning.
	State string
	// Limited is set if a waiting task waits for a cluster-wide limit.
	Limited bool
	// Attempt is the number of the newest attempt; 0: none has started. Failures counts the failed attempts,
	// and LastError is the error of the last failure, or nil. LastError must not be changed.
	Attempt, Failures int
	LastError         *messages.Rejection
	// Since is when the attempt started, or when the task began to wait on this node.
	Since time.Time
	// RetryAt is when a retrying task may start again.
	RetryAt time.Time
	// Stopping is set if a workflow has canceled the task, which ends once its function has returned.
	Stopping bool
}

// TaskClass is what the counts of tasks distinguish.
type TaskClass struct {
	Kind, Name, State string
	Limited           bool
}

// Class returns the class in which a task is counted.
func (t *Task) Class() TaskClass { return TaskClass{t.Actor.Kind, t.Name, t.State, t.Limited} }

// TaskCounts counts open tasks.
type TaskCounts map[TaskClass]int

// TaskQuery has the fields of node.TaskQuery, which converts to it.
type TaskQuery struct {
	Kind, Key, Name, State string
	Limit                  int
}

// Selects reports whether tasks of a class can match the query.
func (q *TaskQuery) Selects(c TaskClass) bool {
	matches := func(want, got string) bool { return want == "" || want == got }
	return matches(q.Kind, c.Kind) && matches(q.Name, c.Name) && matches(q.State, c.State)
}

// TaskStall is a name whose tasks wait on a node, while none has started or reported for half a minute.
type TaskStall struct {
	Kind, Name string
	// Reason names the limit, and says what the attempts do that fill it.
	Reason string
}

// The states of a task, and the outcomes of an attempt. Package node explains them.
const (
	TaskRunning   = "running"
	TaskWaiting   = "waiting"
	TaskRetrying  = "retrying"
	TaskFinishing = "finishing"
	TaskStuck     = "stuck"

	AttemptSucceeded = "succeeded"
	AttemptFailed    = "failed"
	AttemptTimedOut  = "timed_out"
	AttemptCanceled  = "canceled"
)
