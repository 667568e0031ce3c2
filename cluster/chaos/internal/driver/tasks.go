package driver

import (
	"context"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/explore"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// taskClient is the index of the connection that fakes use.
const taskClient = 1 << 20

// RunTask runs an attempt that a node has forwarded. It is a scenarios.RelayHandler.
func (d *Driver) RunTask(ctx context.Context, a *attempt.Attempt) ([]byte, error) {
	name := scenarios.TaskName(a.Row.GetKind(), a.Row.GetName())
	run := d.fakes[name]
	if run == nil && d.cfg.OwnTasks {
		return nil, scenarios.ErrOwnTask
	}
	behavior, task := d.task(a.Row.GetKind(), a.Row.GetName())
	if task == nil {
		return nil, actors.Permanent(fmt.Errorf("the chaos run does not know the task %s", name))
	}
	if run == nil {
		d.count(d.counts.MadeUp, name)
		known := explore.KnownTask{Step: runlist.IsWorkflow(behavior), Retry: int(a.Row.GetId())}
		known.Progress, _ = behavior.Method(a.Row.GetOnProgress())
		run = func(ctx context.Context, payload []byte) ([]byte, error) {
			return explore.PretendTask(ctx, task, payload, known)
		}
	}
	c := &client{d: d, directory: d.cfg.Directory(taskClient)}
	a.Client = actors.Directory(c)
	a.Wait = func(ctx context.Context, start func(wake func())) (err error) {
		c.wait(false, func() { err = attempt.Waiter(nil).Wait(ctx, start) })
		return err
	}
	replaced := *task // its Run classifies the error, as on a node
	replaced.Replace(run)
	d.turn.take()
	defer d.turn.release()
	return replaced.Run(a.Into(ctx), a.Row.GetPayload())
}

func (d *Driver) task(kind, name string) (*actors.Behavior, *actors.WorkMethod) {
	for _, b := range d.cfg.Behaviors {
		if task, ok := b.Work(name); ok && b.Kind() == kind {
			return b, task
		}
	}
	return nil, nil
}

// sleepInFake is scenario.Env.Sleep. Outside a task it returns at once, as in a simulation.
func (d *Driver) sleepInFake(ctx context.Context, length time.Duration) error {
	if c, ok := actors.RunningTask(ctx).Client.(*client); ok {
		c.wait(false, func() { _ = d.cfg.Clock.Sleep(ctx, length) })
	}
	return ctx.Err()
}
