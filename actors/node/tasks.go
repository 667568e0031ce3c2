package node

import (
	"cmp"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
)

// Task describes an open task on a node.
type Task = call.Task

// The states of a [Task].
const (
	// TaskRunning has an attempt on this node, which is its master.
	TaskRunning = call.TaskRunning
	// TaskWaiting waits for the limit of its name or of the node, or for another program.
	TaskWaiting = call.TaskWaiting
	// TaskRetrying waits for the time of its next attempt.
	TaskRetrying = call.TaskRetrying
	// TaskFinishing has an attempt on this node, which is no longer its master.
	TaskFinishing = call.TaskFinishing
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
	// Limit is the length of the list at most; 0: only count.
	Limit int
}

// Tasks are the selected tasks of a node: those whose attempts run on it, and those without an attempt
// whose master it is. No two nodes therefore list the same task, except during a failover.
type Tasks struct {
	// Counts are sorted by kind and name.
	Counts []TaskCount
	// List has the tasks with the oldest Since, oldest first.
	List []Task
}

// TaskCount counts the tasks of one name by state.
type TaskCount struct {
	Kind, Name                            string
	Running, Waiting, Retrying, Finishing int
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
	q, counts, list := m.query, map[[2]string]*TaskCount{}, []Task(nil)
	r.host.EachTask(func(t Task) {
		if !q.selects(&t) {
			return
		}
		name := [2]string{t.Actor.Kind, t.Name}
		if counts[name] == nil {
			counts[name] = &TaskCount{Kind: t.Actor.Kind, Name: t.Name}
		}
		counts[name].add(t.State)
		if q.Limit <= 0 {
			return
		}
		if list = append(list, t); len(list)/2 >= q.Limit {
			list = oldestTasks(list, q.Limit)
		}
	})
	tasks := &Tasks{List: oldestTasks(list, max(q.Limit, 0))}
	for _, name := range slices.SortedFunc(maps.Keys(counts), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		tasks.Counts = append(tasks.Counts, *counts[name])
	}
	m.reply(tasks)
}

func (q *TaskQuery) selects(t *Task) bool {
	matches := func(want, got string) bool { return want == "" || want == got }
	return matches(q.Kind, t.Actor.Kind) && matches(q.Key, t.Actor.Key) && matches(q.Name, t.Name) && matches(q.State, t.State)
}

func (c *TaskCount) add(state string) {
	switch state {
	case TaskRunning:
		c.Running++
	case TaskWaiting:
		c.Waiting++
	case TaskRetrying:
		c.Retrying++
	case TaskFinishing:
		c.Finishing++
	}
}

func oldestTasks(list []Task, limit int) []Task {
	slices.SortFunc(list, func(a, b Task) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.ID, b.ID)) })
	return list[:min(len(list), limit)]
}
