package actors

import (
	"context"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Task is the token of a function that is slow or has side effects outside the cluster: a call to
// another system, a computation of seconds. A turn starts the task with [Task.Go]. The task runs outside of
// any turn once that turn is committed, and its result comes back as a command.
//
//	var Charge = actors.NewTask[*pb.ChargeRequest, *pb.ChargeResult]("order", "Charge")
//
// A task runs at least once, not exactly once. After a failover it runs again, possibly while the
// first run still continues, so its side effects must be idempotent: pass the other system the ID
// from [RunningTask]. The command with the result takes effect exactly once.
type Task[Req, Rep proto.Message] struct{ kind, name string }

// NewTask returns the token of a task. kind is the behavior's name, name the task's.
func NewTask[Req, Rep proto.Message](kind, name string) Task[Req, Rep] {
	return Task[Req, Rep]{kind: kind, name: name}
}

// Kind is the kind of the actors that have the task.
func (task Task[Req, Rep]) Kind() string { return task.kind }

// Name is the task's name.
func (task Task[Req, Rep]) Name() string { return task.name }

// String returns kind.Name.
func (task Task[Req, Rep]) String() string { return task.kind + "." + task.name }

// Taker is any command whose request is an M. It takes the result of a task, the messages of a topic, or notices.
type Taker[M proto.Message] interface {
	takes(M) (kind, name string)
}

func (c Command[Req, Rep]) takes(Req) (kind, name string) { return c.kind, c.name }

// TaskOption is an option of [Task.Go]: [IfFailed], [OnProgress] or [Labeled].
type TaskOption interface{ task(s *taskSpec) }

type taskOption func(s *taskSpec)

func (o taskOption) task(s *taskSpec) { o(s) }

type taskSpec struct {
	kind     string
	failed   *messages.Compensation
	label    string
	progress *method
	err      error
}

// LabelBytesMax limits the label of a task, which is stored with it; see [Labeled].
const LabelBytesMax = 128

// Labeled gives a task a label of 1 to 128 bytes, by which [Task.Cancel] finds the task. The label is unique
// among an actor's tasks of one token: a new task with the same label cancels its predecessor.
func Labeled(label string) TaskOption {
	return taskOption(func(s *taskSpec) {
		s.label = label
		if label == "" || len(label) > LabelBytesMax || !utf8.ValidString(label) {
			s.err = fmt.Errorf("the label %.40q is not 1 to %d bytes of UTF-8", label, LabelBytesMax)
		}
	})
}

// OnProgress names the command that takes the task's reports; see [Report]. The command belongs to the
// actor's own kind.
func OnProgress[Req, Rep proto.Message](c Command[Req, Rep]) TaskOption {
	return taskOption(func(s *taskSpec) { s.progress = &method{c.kind, c.name, false} })
}

// IfFailed names the command that the actor gets if the task's last attempt returns an error or
// panics. In that command, [Tx.Failure] returns the error. Without IfFailed, the failure is only logged.
func IfFailed[Req, Rep proto.Message](c Command[Req, Rep], msg Req) TaskOption {
	return taskOption(func(s *taskSpec) {
		payload, err := encode(msg)
		if err != nil {
			s.err = fmt.Errorf("the message of IfFailed(%s) does not encode: %s", c, plainText(err))
		}
		s.kind, s.failed = c.kind, &messages.Compensation{Method: c.name, Payload: payload}
	})
}

// Go starts the task as an effect of the turn. done, a command of the actor's own kind, takes
// the result.
//
// While a cluster is being upgraded from a version without [Labeled] and [OnProgress], these options
// fail the turn.
func (task Task[Req, Rep]) Go(tx Turn, msg Req, done Taker[Rep], options ...TaskOption) {
	t := inTurn(tx, "Go")
	spec := taskSpec{kind: t.actor.Kind}
	for _, o := range options {
		o.task(&spec)
	}
	if done == nil {
		t.misuse("task %s: no command takes its result: done is nil", task)
	}
	var none Rep
	doneKind, doneName := done.takes(none)
	if err := t.checkTask(task.kind, task.name, doneKind, doneName, &spec); err != nil {
		t.fail("task %s: %w", task, err)
	}
	payload, err := t.activation.encode(msg)
	if err != nil {
		t.fail("task %s: the request does not encode: %s", task, plainText(err))
	}
	row := &messages.Work{Name: task.name, Payload: payload, Done: doneName, IfFailed: spec.failed, Label: spec.label}
	if spec.progress != nil {
		t.requireTaskUpgrade()
		row.OnProgress = spec.progress.name
	}
	if spec.label != "" {
		t.cancelTask(CanceledTask{task.name, spec.label})
	}
	p := t.addMessage(len(payload) + len(spec.failed.GetPayload()) + len(spec.label))
	p.tasks = append(p.tasks, row)
}

// Cancel cancels the actor's task with this label, as an effect of the turn; see [Labeled]. After
// the turn, no result, failure or report of the task takes effect, no attempt follows, and the context
// of a running attempt ends. What the task has done in other systems remains. If there is no such task,
// Cancel does nothing.
func (task Task[Req, Rep]) Cancel(tx Turn, label string) {
	t := inTurn(tx, "Cancel")
	var spec taskSpec
	Labeled(label).task(&spec)
	switch {
	case task.kind != t.actor.Kind:
		t.misuse("cancellation of task %s: %s can cancel only its own tasks", task, t.actor)
	case spec.err != nil:
		t.fail("cancellation of task %s: %w", task, spec.err)
	}
	t.cancelTask(CanceledTask{task.name, label})
}

// cancelTask ends a task, whether this turn or an earlier turn started it.
func (t *turn) cancelTask(c CanceledTask) {
	t.requireTaskUpgrade()
	p := t.addEffect(len(c.Name) + len(c.Label))
	p.tasks = slices.DeleteFunc(p.tasks, func(row *messages.Work) bool { return c == CanceledTask{row.GetName(), row.GetLabel()} })
	p.stopped = slices.DeleteFunc(p.stopped, func(s library.StoppedTask) bool { return c == CanceledTask(s) })
	if !slices.Contains(p.canceled, c) {
		p.canceled = append(p.canceled, c)
	}
}

// TaskOptions is for the engine: it sets the function that decides whether a turn may use [Labeled], [OnProgress] and
// [Task.Cancel] now; see [Activation.Replies].
func (a *Activation) TaskOptions(allowed func() *Error) { a.checkTaskUpgrade = allowed }

// requireTaskUpgrade fails the turn while nodes that lack labels and reports may read its effects.
func (t *turn) requireTaskUpgrade() {
	if check := t.activation.checkTaskUpgrade; check != nil {
		if e := check(); e != nil {
			t.refuse(e)
		}
	}
}

// checkTask returns an error if a task cannot be started.
func (t *turn) checkTask(kind, name, doneKind, doneName string, s *taskSpec) error {
	switch own := t.actor.Kind; {
	case s.err != nil:
		return s.err
	case kind != own || t.activation.behavior.tasks[name] == nil:
		return fmt.Errorf("the behavior of %s does not define it; add actors.Do", t.actor)
	case doneKind != own || s.kind != own || (s.progress != nil && s.progress.kind != own):
		return fmt.Errorf("its result goes to %s, so it takes commands of kind %s", t.actor, own)
	}
	if s.progress != nil {
		if err := t.checkMethod(*s.progress); err != nil {
			return err
		}
	}
	if err := t.checkMethod(method{doneKind, doneName, false}); err != nil || s.failed == nil {
		return err
	}
	return t.checkMethod(method{s.kind, s.failed.GetMethod(), false})
}

// Do sets the function of a task. The function may block, use the network and start goroutines. It
// runs concurrently with the node's turns and has no access to the actor. It should return when its
// context ends: then the task was canceled, or another node runs it. An error ends the task; for retries, use [DoWith].
//
// For a function in another process or language, use Do of package cluster/webhook.
//
// [context.Cause] says why the context has ended. A node logs the stack of a panic at most once a minute for each task
// name.
func Do[Req, Rep proto.Message](task Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) Option {
	return DoWith(task, TaskPolicy{}, do)
}

// DoWith is [Do] with a policy for retries, timeouts and concurrency.
//
//	actors.DoWith(Charge, actors.TaskPolicy{MaxAttempts: 5, Timeout: 30 * time.Second}, charge)
func DoWith[Req, Rep proto.Message](task Task[Req, Rep], policy TaskPolicy, do func(ctx context.Context, msg Req) (Rep, error)) Option {
	return option(func(b *Behavior) {
		if err := attempt.Policy(policy).Check(); err != nil {
			programmerError(b.kind, "the policy of task %s: %v", task, err)
		}
		switch {
		case do == nil:
			programmerError(b.kind, "the function of task %s is nil", task)
		case task.kind != b.kind:
			programmerError(b.kind, "the task %s belongs to another kind", task)
		case !validMethod(task.name):
			programmerError(b.kind, "%q is not a task's name: use letters, digits and _, and start with a letter", task.name)
		case b.tasks[task.name] != nil:
			programmerError(b.kind, "task %s is defined twice", task.name)
		}
		request := definedType[Req](b.kind, "the request of "+task.name)
		result := definedType[Rep](b.kind, "the result of "+task.name)
		if b.tasks == nil {
			b.tasks = make(map[string]*WorkMethod)
		}
		b.tasks[task.name] = &WorkMethod{Kind: b.kind, Name: task.name, Request: request, Result: result, Policy: policy, method: b.Method}
		b.tasks[task.name].run = func(ctx context.Context, payload []byte) ([]byte, error) {
			req := request.New().Interface()
			if err := protocol.DecodeStored(payload, req); err != nil {
				return nil, fmt.Errorf("task %s: its stored request is not a %s: %s", task, request.Descriptor().FullName(), plainText(err))
			}
			rep, err := do(ctx, req.(Req))
			if err != nil {
				return nil, err
			}
			reply, err := encode(rep)
			if err != nil {
				return nil, Permanent(fmt.Errorf("task %s: its result does not encode: %s", task, plainText(err)))
			}
			return reply, nil
		}
	})
}

// WorkMethod is for the engine: it is a task of a behavior.
type WorkMethod struct {
	Kind, Name string
	// Request and Result are the types of its messages.
	Request, Result protoreflect.MessageType
	// Report is the type given to [Reports], or nil.
	Report protoreflect.MessageType
	// Policy is the policy given to [DoWith].
	Policy TaskPolicy
	// Limits is nil without [Limit] and [LimitBy].
	Limits *attempt.Limits

	run func(ctx context.Context, payload []byte) ([]byte, error)
	// method finds a method of the task's behavior.
	method func(name string) (*Method, bool)
}

// Replace is for the engine: it replaces the task's function with do, which takes the encoded request and returns the
// encoded result. Replace is for simulations, which must not have side effects. Call it before the behavior is used.
func (w *WorkMethod) Replace(do func(ctx context.Context, payload []byte) ([]byte, error)) {
	w.run = do
}

// Run is for the engine: it runs the task on an encoded request and returns the encoded result. A panic becomes an
// error. Run may be called concurrently.
func (w *WorkMethod) Run(ctx context.Context, payload []byte) (reply []byte, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = &attempt.Error{
				Code: attempt.CodePanic, Err: fmt.Errorf("task %s.%s panicked: %v", w.Kind, w.Name, p), Stack: debug.Stack(),
			}
		}
	}()
	if a := attempt.From(ctx); a != nil && w.method != nil {
		a.Limited = w.Policy.Concurrency > 0 || (w.Limits != nil && (w.Limits.All.Concurrency > 0 || w.Limits.ByKey.Concurrency > 0))
		if m, ok := w.method(a.Row.GetOnProgress()); ok {
			a.ReportType = m.Request.Descriptor().FullName()
		} else if w.Report != nil {
			a.ReportType = w.Report.Descriptor().FullName()
		}
	}
	reply, err = w.run(ctx, payload)
	return reply, attemptError(ctx, err)
}

// Works is for the engine: it returns all tasks of the behavior, sorted by name.
func (b *Behavior) Works() []*WorkMethod {
	list := slices.Collect(maps.Values(b.tasks))
	slices.SortFunc(list, func(a, b *WorkMethod) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// Work is for the engine: it finds a task by its exact name.
func (b *Behavior) Work(name string) (*WorkMethod, bool) {
	w, ok := b.tasks[name]
	return w, ok
}
