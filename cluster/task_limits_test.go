package cluster

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

type nesting = *wrapperspb.Int32Value

// The outer tasks take all slots of their name, and wait for runs that need a task of the same name.
func TestTasksThatWaitForTasksFinish(t *testing.T) {
	inVirtualTime(t, testTasksThatWaitForTasksFinish)
}

func testTasksThatWaitForTasksFinish(t *testing.T) {
	flow := workflow.New[nesting, nesting]("nest")
	task := actors.NewTask[nesting, nesting]("nest", "Inner")
	cfg := testConfig(t)
	cfg.Works = 4
	cfg.Behaviors = append(cfg.Behaviors, workflow.Define(flow,
		func(r *workflow.Run, depth nesting) (nesting, error) {
			return workflow.Task(r, "inner", task, depth).Get()
		},
		actors.Do(task, func(ctx context.Context, depth nesting) (nesting, error) {
			if depth.GetValue() == 0 {
				return depth, nil
			}
			info := actors.RunningTask(ctx)
			return flow.Execute(ctx, info.Client, info.ID, wrapperspb.Int32(depth.GetValue()-1))
		})))
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	ended := make(chan error, 4)
	for i := range cap(ended) {
		go func() {
			_, err := flow.Execute(t.Context(), n.Client(), fmt.Sprint(i), wrapperspb.Int32(2))
			ended <- err
		}()
	}
	for range cap(ended) {
		if err := await(t, "a run to end", ended); err != nil {
			t.Error(err)
		}
	}
}

func TestStatusNamesStuckTasks(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testStatusNamesStuckTasks)
}

func testStatusNamesStuckTasks(t *testing.T) {
	flow := workflow.New[nesting, nesting]("hang")
	task := actors.NewTask[nesting, nesting]("hang", "Forever")
	cfg := testConfig(t)
	cfg.Behaviors = append(cfg.Behaviors, workflow.Define(flow,
		func(r *workflow.Run, in nesting) (nesting, error) { return workflow.Task(r, "hang", task, in).Get() },
		actors.DoWith(task, actors.TaskPolicy{Timeout: 1}, func(context.Context, nesting) (nesting, error) {
			<-t.Context().Done()
			return nil, nil
		})))
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	if _, err := flow.Start(t.Context(), n.Client(), "a", nil); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "an alert", func() bool {
		s, err := n.status.Status(t.Context())
		return err == nil && s.Tasks.Stuck == 1 && slices.ContainsFunc(s.Alerts, func(a api.Alert) bool { return a.Name == "stuck_tasks" })
	})
}
