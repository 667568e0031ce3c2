package cluster

import (
	"context"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
)

// taskReportInterval is how often a stopping node logs the tasks that it waits for.
const taskReportInterval = 10 * time.Second

// awaitTasks waits until the engine closes finished, which takes at most TaskHandover. It returns
// early enough before the context's deadline for pending calls to be answered.
func (p *parts) awaitTasks(ctx context.Context, finished <-chan struct{}) {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-min(callsTimeout, time.Until(deadline)/2)))
		defer cancel()
	}
	next := time.NewTicker(taskReportInterval)
	defer next.Stop()
	for {
		running, names, err := p.runningTasks()
		if err != nil {
			return // an engine that does not answer commits no results
		}
		if running > 0 {
			p.logger.Info("waiting for running tasks before stopping",
				"running", running, "names", names, "task_handover", p.cfg.TaskHandover)
		}
		select {
		case <-next.C:
		case <-finished:
			return
		case <-p.failure.happened:
			return
		case <-ctx.Done():
			if running > 0 {
				p.logger.Warn("no time left to wait for tasks; unfinished ones run again", "names", names)
			}
			return
		}
	}
}

// runningTasks counts the attempts on this node, and returns their kinds and names.
func (p *parts) runningTasks() (running uint64, names string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), engineTimeout)
	defer cancel()
	view, err := p.status.Tasks(ctx, api.TaskQuery{})
	if err != nil {
		return 0, "", err
	}
	var list []string
	for _, c := range view.Counts {
		if n := c.Running + c.Finishing; n > 0 {
			running += n
			list = append(list, c.Kind+"."+c.Name)
		}
	}
	return running, strings.Join(list, ","), nil
}
