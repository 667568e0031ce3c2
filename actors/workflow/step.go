package workflow

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// StepOption is an option of [Task], [Call], [Child], [Start] and [Map]: a [Compensation]. Map also takes
// [Concurrency] and [CollectErrors].
type StepOption interface {
	apply(c *cursor, s *runpb.Step)
}

// Task starts a task of the workflow's kind, with the policy given to [actors.DoWith]. The step
// fails when no attempt is left.
//
// A task runs at least once. Its ID in [actors.RunningTask] is the same in every attempt and retry
// of the step: pass it to other systems as the idempotency key.
func Task[Req, Rep proto.Message](r *Run, name string, task actors.Task[Req, Rep], msg Req, options ...StepOption) *Future[Rep] {
	c := &r.cursor
	return newFuture[Rep](r, c.stepWithRequest(target{name: name, typ: journal.Task, method: task.Name()}, msg, func(s *runpb.Step) {
		c.checkTask(name, task.Kind(), task.Name())
		c.fill(s, msg, typeURL[Rep](), options)
	}))
}

// Call sends a command to the actor with this key. The command takes effect exactly once. The step
// fails if the actor rejects the command, or if the handler fails eight times; then the command has had
// no effect.
func Call[Req, Rep proto.Message](
	r *Run, name string, command actors.Command[Req, Rep], key string, msg Req, options ...StepOption,
) *Future[Rep] {
	c := &r.cursor
	return newFuture[Rep](r, c.stepWithRequest(target{name, journal.Call, command.Kind(), key, command.Name()}, msg, func(s *runpb.Step) {
		c.fill(s, msg, typeURL[Rep](), options)
	}))
}

// Query is [Call] for a query. Every replay sees the first reply.
func Query[Req, Rep proto.Message](r *Run, name string, query actors.Query[Req, Rep], key string, msg Req) *Future[Rep] {
	c := &r.cursor
	return newFuture[Rep](r, c.stepWithRequest(target{name, journal.Call, query.Kind(), key, query.Name()}, msg, func(s *runpb.Step) {
		s.Query = true
		c.fill(s, msg, typeURL[Rep](), nil)
	}))
}

// Child starts a run of a workflow, as a step that ends when the child run ends. The child is canceled
// with its parent. If a run with this ID exists, the step fails with [CodeAlreadyStarted], so derive
// the ID from [Run.ID] and, in a loop, [Run.Round]. The ended child of an earlier run with the parent's ID is replaced,
// and so is that of a fork's source.
func Child[In, Out proto.Message](r *Run, name string, w Workflow[In, Out], id string, in In, options ...StepOption) *Future[Out] {
	c := &r.cursor
	return newFuture[Out](r, c.stepWithRequest(target{name: name, typ: journal.Child, kind: w.Kind(), key: id}, in, func(s *runpb.Step) {
		c.fill(s, in, typeURL[Out](), options)
	}))
}

// Start starts an independent run of a workflow, as a step that ends once the start is durable. It returns that run's
// status. The run is not canceled with this one, and no round waits for it. As with [Workflow.Start], a run that exists
// with the same input counts as started.
func Start[In, Out proto.Message](r *Run, name string, w Workflow[In, Out], id string, in In, options ...StepOption) *Future[*runpb.Info] {
	return Call(r, name, w.start(), id, in, options...)
}

// fill completes a new task, call or child.
func (c *cursor) fill(s *runpb.Step, request proto.Message, resultType string, options []StepOption) {
	s.Request = c.encode(s.GetName(), "the request", request)
	s.ResultType = resultType
	for _, o := range options {
		o.apply(c, s)
	}
}

// checkTask parks the run unless its workflow has the task.
func (c *cursor) checkTask(step, kind, name string) {
	b := c.t.def.behavior
	if _, ok := b.Work(name); !ok || kind != b.Kind() {
		c.park(parkedInvalid, step, "%s.%s is not a task of workflow %s. Create its token with that kind, "+
			"and pass actors.Do to workflow.Define", kind, name, b.Kind())
	}
}
