package committed

import (
	"bytes"

	"github.com/ringmaster/ringmaster/actors"
)

// Attempt is one run of a task's function. It has reached the outside, whether or not the log has its outcome.
type Attempt struct {
	Task    actors.TaskInfo
	Request []byte
	// Began and Ended are virtual times. Ended is negative if the function never returned.
	Began, Ended int64
	Result       []byte
	Err          error
	// By is the turn that started the task; nil for a task from before level 3.
	By *Turn
}

// Attempted records that a task's function begins. Call end when it returns.
func (l *Log) Attempted(task actors.TaskInfo, request []byte) (end func(result []byte, err error)) {
	a := &Attempt{Task: task, Request: bytes.Clone(request), Began: l.World.Now(), Ended: -1}
	if record := l.tasksByUID[task.ID]; record != nil {
		a.By = record.by
	}
	l.attempts = append(l.attempts, a)
	return func(result []byte, err error) {
		a.Ended = l.World.Now()
		a.Result, a.Err = result, err
		if err == nil {
			l.Returned(task, result)
		}
	}
}

// Attempts returns all attempts of tasks, in the order in which they began.
func (l *Log) Attempts() []*Attempt { return l.attempts }
