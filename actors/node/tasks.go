package node

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
)

// Task describes an open task on a node.
type Task = call.Task

// TaskStall is a name whose tasks wait on a node without progress.
type TaskStall = call.TaskStall

// The states of a [Task].
const (
	// TaskRunning has an attempt on this node, which is its master.
	TaskRunning = call.TaskRunning
	// TaskWaiting waits for the limit of its name or of the node, or for another program.
	TaskWaiting = call.TaskWaiting
	// TaskRetrying waits for the time of its next attempt, or for another try of the command that takes its outcome.
	TaskRetrying = call.TaskRetrying
	// TaskFinishing has an attempt on this node, which is no longer its master.
	TaskFinishing = call.TaskFinishing
	// TaskStuck is an attempt whose function has not returned, although its context has ended. Its task may
	// have ended, or have another entry.
	TaskStuck = call.TaskStuck
)

// The outcomes of an attempt; see Observer.TaskAttempt.
const (
	// AttemptSucceeded returned a result.
	AttemptSucceeded = call.AttemptSucceeded
	// AttemptFailed returned an error, or panicked.
	AttemptFailed = call.AttemptFailed
	// AttemptTimedOut failed after its timeout.
	AttemptTimedOut = call.AttemptTimedOut
	// AttemptCanceled was canceled by a turn, or interrupted.
	AttemptCanceled = call.AttemptCanceled
)

// TaskQuery selects tasks. An empty string selects all.
type TaskQuery struct {
	Kind, Key, Name, State string
	// Limit is the length of the list at most; 0: only count. Only a list or a Key makes the node
	// look at each waiting task.
	Limit int
}

// Tasks are the selected tasks of a node: the tasks whose attempts run on the node, and the tasks without an
// attempt whose master is on the node. No two nodes therefore list the same task, except during a failover.
type Tasks struct {
	// Counts are sorted by kind and name.
	Counts []TaskCount
	// List holds the tasks with the oldest Since, oldest first.
	List []Task
	// Stalled does not depend on the query.
	Stalled []TaskStall
}

// TaskCount counts the tasks of one name by state.
type TaskCount struct {
	Kind, Name                            string
	Running, Waiting, Retrying, Finishing int
	Stuck                                 int
	// Limited counts the waiting tasks that wait for a cluster-wide limit.
	Limited int
}

type (
	tasksRequest struct {
		query TaskQuery
		reply func(*Tasks)
	}
	finishTasks struct{ done func() }
)

// Tasks calls reply once, on the loop, with the node's open tasks.
func (n *Node) Tasks(q TaskQuery, reply func(*Tasks)) { n.send(&tasksRequest{q, reply}) }

// FinishTasks makes a stopping node start no more attempts. done is called once, on the loop, when the
// outcome of each remaining attempt is committed, here or by another master. Attempts are canceled
// after Config.TaskHandover, and after ten seconds without a master.
func (n *Node) FinishTasks(done func()) { n.send(&finishTasks{done}) }

func (r *root) onTasks(m *tasksRequest) {
	q := call.TaskQuery(m.query)
	counts := call.TaskCounts{}
	tasks := &Tasks{Stalled: r.host.StalledTasks()}
	if q.Limit <= 0 && q.Key == "" {
		r.host.CountTasks(counts)
	} else {
		counts, tasks.List = r.host.SelectTasks(q)
	}
	for class, n := range counts {
		if n > 0 && q.Selects(class) {
			tasks.add(class, n)
		}
	}
	m.reply(tasks)
}

// add counts n tasks of a class.
func (t *Tasks) add(class call.TaskClass, n int) {
	i, found := slices.BinarySearchFunc(t.Counts, class, func(a TaskCount, b call.TaskClass) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	if !found {
		t.Counts = slices.Insert(t.Counts, i, TaskCount{Kind: class.Kind, Name: class.Name})
	}
	switch c := &t.Counts[i]; class.State {
	case TaskRunning:
		c.Running += n
	case TaskWaiting:
		c.Waiting += n
		if class.Limited {
			c.Limited += n
		}
	case TaskRetrying:
		c.Retrying += n
	case TaskFinishing:
		c.Finishing += n
	case TaskStuck:
		c.Stuck += n
	}
}
