package status

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/api"
)

// Tasks returns the node's tasks that match a query. It waits for the engine until the context ends.
func (r *Reader) Tasks(ctx context.Context, q api.TaskQuery) (*api.TasksView, error) {
	got := make(chan *node.Tasks, 1)
	r.cfg.Engine.Tasks(node.TaskQuery(q), func(t *node.Tasks) { got <- t })
	select {
	case tasks := <-got:
		return tasksView(tasks, r.cfg.Self.GetName()), nil
	case <-ctx.Done():
		return nil, fmt.Errorf("node %s: %w", r.cfg.Self.GetName(), ctx.Err())
	}
}

func tasksView(tasks *node.Tasks, name string) *api.TasksView {
	view := &api.TasksView{Tasks: []api.TaskView{}, Counts: []api.TaskCount{}}
	for _, c := range tasks.Counts {
		states := api.TaskStates{Running: uint64(c.Running), Waiting: uint64(c.Waiting), Retrying: uint64(c.Retrying), Finishing: uint64(c.Finishing)}
		view.Counts, view.Total = append(view.Counts, api.TaskCount{Kind: c.Kind, Name: c.Name, TaskStates: states}), view.Total+states.Total()
	}
	for i := range tasks.List {
		t := &tasks.List[i]
		view.Tasks = append(view.Tasks, api.TaskView{
			ID: t.ID, Actor: t.Actor.Kind + "/" + t.Actor.Key, Name: t.Name, Label: t.Label, State: t.State, Node: name,
			Attempt: uint32(t.Attempt), Failures: uint32(t.Failures), Since: t.Since.UTC(), RetryAt: t.RetryAt.UTC(),
			LastError: t.LastError.GetMessage(),
		})
	}
	return view
}
