package driver

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/pretend"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/fielddiff"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/scenarios"
	"github.com/ringmaster/ringmaster/internal/taskrelay"
)

// taskClient is the index of the connection that fakes use.
const taskClient = 1 << 20

// RunTask runs an attempt that a node has forwarded. It is a taskrelay.Handler.
func (d *Driver) RunTask(ctx context.Context, a *attempt.Attempt) ([]byte, error) {
	name := scenarios.TaskName(a.Work.GetKind(), a.Work.GetName())
	run := d.fakes[name]
	if run == nil && d.cfg.OwnTasks {
		return nil, taskrelay.ErrOwn
	}
	behavior, task := d.task(a.Work.GetKind(), a.Work.GetName())
	if task == nil {
		return nil, actors.Permanent(fmt.Errorf("the chaos run does not know the task %s", name))
	}
	if run == nil {
		d.count(d.counts.MadeUp, name)
		known := pretend.Known{Step: runlist.IsWorkflow(behavior), Retry: int(a.Work.GetId())}
		known.Progress, _ = behavior.Method(a.Work.GetOnProgress())
		run = func(ctx context.Context, payload []byte) ([]byte, error) {
			return pretend.Run(ctx, task, payload, known)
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
	ctx = a.Into(ctx)
	d.turn.take()
	defer d.turn.release()
	end := d.attempts.begin(task, actors.RunningTask(ctx), a.Work.GetPayload())
	result, err := replaced.Run(ctx, a.Work.GetPayload())
	end(result, err)
	return result, err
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

// Attempts describes the last attempts of the actors' tasks, one on each line. Times count from zero.
func (d *Driver) Attempts(ids []actors.ActorID, zero time.Time, most int) (lines []string) {
	d.attempts.mu.Lock()
	defer d.attempts.mu.Unlock()
	for _, a := range slices.Backward(d.attempts.list) {
		if len(lines) < most && slices.Contains(ids, a.info.Actor) {
			lines = append(lines, fmt.Sprintf("%7.3f s  %s %s%s  task %.8s, attempt %d -> %s", a.at.Sub(zero).Seconds(), a.info.Actor,
				a.task.Name, fielddiff.TextOf(a.task.Request, a.request), a.info.ID, a.info.Attempt, a.outcome()))
		}
	}
	slices.Reverse(lines)
	return lines
}

// attemptLog has the newest attempts.
type attemptLog struct {
	mu    sync.Mutex
	list  []*loggedAttempt
	bytes int
}

const (
	// loggedBytesMax limits the memory of the log.
	loggedBytesMax = 64 << 20
	// loggedOverhead is the memory of an attempt without its messages.
	loggedOverhead = 400
)

type loggedAttempt struct {
	task            *actors.WorkMethod
	info            actors.TaskInfo
	at              time.Time
	request, result []byte
	ended           bool
	err             error
	// dropped: it no longer counts toward the log's memory.
	dropped bool
}

func (a *loggedAttempt) outcome() string {
	switch f := attempt.Failure(a.err); {
	case !a.ended:
		return "still running"
	case f != nil:
		return fmt.Sprintf("%s: %.200q", f.GetCode(), f.GetMessage())
	}
	return fielddiff.TextOf(a.task.Result, a.result)
}

func (l *attemptLog) begin(task *actors.WorkMethod, info actors.TaskInfo, request []byte) (end func([]byte, error)) {
	info.Client = nil
	a := &loggedAttempt{task: task, info: info, at: time.Now(), request: request}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list, l.bytes = append(l.list, a), l.bytes+loggedOverhead+len(request)
	for l.bytes > loggedBytesMax {
		oldest := l.list[0]
		l.bytes -= loggedOverhead + len(oldest.request) + len(oldest.result)
		oldest.dropped, l.list[0], l.list = true, nil, l.list[1:]
	}
	return func(result []byte, err error) {
		l.mu.Lock()
		defer l.mu.Unlock()
		if a.ended, a.result, a.err = true, result, err; !a.dropped {
			l.bytes += len(result)
		}
	}
}

// actors returns the actor of each attempt.
func (l *attemptLog) actors() []actors.ActorID {
	l.mu.Lock()
	defer l.mu.Unlock()
	ids := make([]actors.ActorID, len(l.list))
	for i, a := range l.list {
		ids[i] = a.info.Actor
	}
	return ids
}
