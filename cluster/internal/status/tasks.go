package status

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// Tasks returns the node's tasks that match a query. It waits for the engine until the context ends.
func (r *Reader) Tasks(ctx context.Context, q apitypes.TaskQuery) (*apitypes.TasksView, error) {
	tasks, err := r.tasksOfEngine(ctx, q)
	if err != nil {
		return nil, err
	}
	return tasksView(tasks, r.cfg.Self.GetName()), nil
}

func (r *Reader) tasksOfEngine(ctx context.Context, q apitypes.TaskQuery) (*node.Tasks, error) {
	return await(ctx, r.cfg.Self, func(answer func(*node.Tasks)) { r.cfg.Engine.Tasks(node.TaskQuery(q), answer) })
}

func tasksView(tasks *node.Tasks, name string) *apitypes.TasksView {
	view := &apitypes.TasksView{Tasks: []apitypes.TaskView{}, Counts: []apitypes.TaskCount{}}
	for _, c := range tasks.Counts {
		states := statesOf(c)
		view.Counts = append(view.Counts, apitypes.TaskCount{Kind: c.Kind, Name: c.Name, TaskStates: states})
		view.Total = view.Total + states.Total()
	}
	for i := range tasks.List {
		t := &tasks.List[i]
		view.Tasks = append(view.Tasks, apitypes.TaskView{
			ID: t.ID, Actor: t.Actor.Kind + "/" + t.Actor.Key, Name: t.Name, Label: t.Label, State: t.State, Node: name,
			Attempt: uint32(t.Attempt), Failures: uint32(t.Failures), Since: t.Since.UTC(), RetryAt: t.RetryAt.UTC(),
			LastError: t.LastError.GetMessage(), Stopping: t.Stopping, Limited: t.Limited,
		})
	}
	return view
}

func statesOf(c node.TaskCount) apitypes.TaskStates {
	return apitypes.TaskStates{
		Running: uint64(c.Running), Waiting: uint64(c.Waiting), Retrying: uint64(c.Retrying), Finishing: uint64(c.Finishing),
		Stuck: uint64(c.Stuck), Limited: uint64(c.Limited),
	}
}

// taskAlerts names the tasks of a node that make no progress.
func taskAlerts(tasks *node.Tasks, name string) []apitypes.Alert {
	var alerts []apitypes.Alert
	for _, c := range tasks.Counts {
		if c.Stuck > 0 {
			alerts = append(alerts, apitypes.Alert{
				Name: "stuck_tasks",
				Message: fmt.Sprintf("task %s.%s has %s on %s: the function has not returned after its context ended",
					c.Kind, c.Name, english.Count(c.Stuck, "stuck attempt"), name),
				Fix: "pass the task's context to every call that can block. " +
					"To free the slots now, restart the affected nodes one at a time",
			})
		}
	}
	for _, s := range tasks.Stalled {
		alerts = append(alerts, apitypes.Alert{
			Name:    "stalled_tasks",
			Message: fmt.Sprintf("tasks %s.%s wait on %s, and none has started for more than 30 s: %s", s.Kind, s.Name, name, s.Reason),
			Fix:     "see 'ringmaster tasks' and 'ringmaster failing'; give the task a Timeout, or raise the limit",
		})
	}
	return alerts
}
