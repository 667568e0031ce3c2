package apitypes

import "time"

// TasksView is the response of GET /v1/tasks.
type TasksView struct {
	// Tasks are the oldest tasks that match the query. Total and Counts include the others.
	Tasks []TaskView `json:"tasks"`
	Total uint64     `json:"total"`
	// Counts are sorted by kind and name.
	Counts []TaskCount `json:"counts"`
	// Unanswered are the nodes that did not answer, and Problem is the error of the first.
	// The other fields leave out their tasks.
	Unanswered []string `json:"unanswered,omitempty"`
	Problem    string   `json:"problem,omitempty"`
}

// TaskView is a task that has not ended.
type TaskView struct {
	// ID is the task ID that the task's function sees.
	ID string `json:"id"`
	// Actor is KIND/KEY. Label is the label, if any, that the turn gave the task.
	Actor string `json:"actor"`
	Name  string `json:"name"`
	Label string `json:"label,omitempty"`
	// State is TaskRunning, TaskWaiting, TaskRetrying, TaskFinishing or TaskStuck.
	State string `json:"state"`
	// Stopping is set if a workflow has canceled the task, which ends once its function has returned.
	Stopping bool `json:"stopping,omitempty"`
	// Limited is set if a waiting task waits for a cluster-wide limit of its name or key.
	Limited bool `json:"limited,omitempty"`
	// Node runs the task or, between attempts, is its actor's master.
	Node string `json:"node"`
	// Attempt is the number of the newest attempt. Failures counts the attempts that failed.
	Attempt  uint32 `json:"attempt"`
	Failures uint32 `json:"failures"`
	// Since is when the task entered its state, RetryAt when a retrying task runs again.
	Since   time.Time `json:"since"`
	RetryAt time.Time `json:"retry_at,omitzero"`
	// LastError is the error of the newest attempt that failed, or of the command that takes the outcome.
	LastError string `json:"last_error,omitempty"`
}

// Values of TaskView.State.
const (
	// TaskRunning: an attempt runs on the master of the task's actor.
	TaskRunning = "running"
	// TaskWaiting: the task waits for a limit of concurrency or rate, or for a node that can run it.
	TaskWaiting = "waiting"
	// TaskRetrying: an attempt failed, or the command that takes its outcome did. The task waits for the next try.
	TaskRetrying = "retrying"
	// TaskFinishing: an attempt runs on a node that is no longer the actor's master.
	TaskFinishing = "finishing"
	// TaskStuck: an attempt's function has not returned, although its context has ended. Its task may
	// have ended, or have another entry.
	TaskStuck = "stuck"
)

// TaskStates counts tasks by state.
type TaskStates struct {
	Running   uint64 `json:"running"`
	Waiting   uint64 `json:"waiting"`
	Retrying  uint64 `json:"retrying"`
	Finishing uint64 `json:"finishing"`
	Stuck     uint64 `json:"stuck,omitempty"`
	// Limited is the part of Waiting that waits for a cluster-wide limit.
	Limited uint64 `json:"limited,omitempty"`
}

// Add adds other counts.
func (s *TaskStates) Add(o TaskStates) {
	s.Running += o.Running
	s.Waiting += o.Waiting
	s.Retrying += o.Retrying
	s.Finishing += o.Finishing
	s.Stuck, s.Limited = s.Stuck+o.Stuck, s.Limited+o.Limited
}

// Total returns the number of tasks in all states.
func (s *TaskStates) Total() uint64 {
	return s.Running + s.Waiting + s.Retrying + s.Finishing + s.Stuck
}

// TaskCount counts the tasks of one kind and name.
type TaskCount struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	TaskStates
}

// TaskQuery selects tasks. Each text narrows the selection unless it is empty.
type TaskQuery struct {
	Kind, Key, Name, State string
	// Limit is the maximum number of tasks to list; 0: only count them.
	Limit int
}
