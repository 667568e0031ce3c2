package actors

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/messages"
)

// Task is the token of work that is slow or has side effects outside the cluster: a call to
// another system, a computation of seconds. A turn starts it with [Task.Go]. It runs outside of
// any turn once that turn is committed, and its result comes back as a command.
//
//	var Charge = actors.NewTask[*pb.ChargeRequest, *pb.ChargeResult]("order", "Charge")
//
// A task runs at least once, not exactly once. After a failover it runs again, possibly while the
// first run still continues, so its side effects must be idempotent: pass the other system a key
// that is derived from the actor. The command with the result takes effect exactly once.
type Task[Req, Rep proto.Message] struct{ kind, name string }

// NewTask returns the token of a task. kind is the behavior's name, name the task's.
func NewTask[Req, Rep proto.Message](kind, name string) Task[Req, Rep] {
	return Task[Req, Rep]{kind: kind, name: name}
}

// String returns kind.Name.
func (task Task[Req, Rep]) String() string { return task.kind + "." + task.name }

// Taker is any command whose request is an M. [Task.Go] delivers a task's result to one.
type Taker[M proto.Message] interface {
	takes(M) (kind, name string)
}

func (c Command[Req, Rep]) takes(Req) (kind, name string) { return c.kind, c.name }

// TaskOption is an option of [Task.Go]; see [IfFailed].
type TaskOption interface{ task(s *taskSpec) }

type taskOption func(s *taskSpec)

func (o taskOption) task(s *taskSpec) { o(s) }

type taskSpec struct {
	kind   string
	failed *messages.Compensation
	err    error
}

// IfFailed names the command that the actor gets if the task returns an error or panics.
// Without it, the failure is only logged.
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
func (task Task[Req, Rep]) Go(tx Turn, msg Req, done Taker[Rep], options ...TaskOption) {
	t := inTurn(tx, "Go")
	spec := taskSpec{kind: t.actor.Kind}
	for _, o := range options {
		o.task(&spec)
	}
	if done == nil {
		t.fail("task %s: no command takes its result: done is nil", task)
	}
	var none Rep
	doneKind, doneName := done.takes(none)
	if err := t.checkTask(task.kind, task.name, doneKind, doneName, &spec); err != nil {
		t.fail("task %s: %w", task, err)
	}
	payload, err := encode(msg)
	if err != nil {
		t.fail("task %s: the request does not encode: %s", task, plainText(err))
	}
	p := t.addMessage(len(payload) + len(spec.failed.GetPayload()))
	p.tasks = append(p.tasks, &messages.Work{Name: task.name, Payload: payload, Done: doneName, IfFailed: spec.failed})
}

// checkTask returns an error if a task cannot be started.
func (t *turn) checkTask(kind, name, doneKind, doneName string, s *taskSpec) error {
	switch own := t.actor.Kind; {
	case s.err != nil:
		return s.err
	case kind != own || t.activation.behavior.tasks[name] == nil:
		return fmt.Errorf("the behavior of %s does not define it; add actors.Do", t.actor)
	case doneKind != own || s.kind != own:
		return fmt.Errorf("its result goes to %s, so it takes commands of kind %s", t.actor, own)
	}
	if err := t.checkMethod(method{doneKind, doneName, false}); err != nil || s.failed == nil {
		return err
	}
	return t.checkMethod(method{s.kind, s.failed.GetMethod(), false})
}

// Do sets the function of a task. The function may block, use the network and start goroutines. It
// runs concurrently with the node's turns and has no access to the actor. It should return when its
// context ends: then the node is no longer the actor's master, and another node has started the
// task again.
func Do[Req, Rep proto.Message](task Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) Option {
	return option(func(b *Behavior) {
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
		b.tasks[task.name] = &WorkMethod{Kind: b.kind, Name: task.name, Result: result, run: func(ctx context.Context, payload []byte) ([]byte, error) {
			req := request.New().Interface()
			if err := proto.Unmarshal(payload, req); err != nil {
				return nil, fmt.Errorf("task %s: its stored request is not a %s: %s", task, request.Descriptor().FullName(), plainText(err))
			}
			rep, err := do(ctx, req.(Req))
			if err != nil {
				return nil, err
			}
			return encode(rep)
		}}
	})
}

// WorkMethod is a task of a behavior, for the engine.
type WorkMethod struct {
	Kind, Name string
	// Result is the type of the result message.
	Result protoreflect.MessageType

	run func(ctx context.Context, payload []byte) ([]byte, error)
}

// Replace sets another function for the task, from its encoded request to its encoded result.
// It is for simulations, which must not have side effects. Call it before the behavior is used.
func (w *WorkMethod) Replace(do func(ctx context.Context, payload []byte) ([]byte, error)) {
	w.run = do
}

// Run runs the task, from its encoded request to its encoded result. A panic becomes an error.
// Run may be called concurrently.
func (w *WorkMethod) Run(ctx context.Context, payload []byte) (reply []byte, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("task %s.%s panicked: %v", w.Kind, w.Name, p)
		}
	}()
	return w.run(ctx, payload)
}

// Works returns all tasks of the behavior, sorted by name.
func (b *Behavior) Works() []*WorkMethod {
	list := slices.Collect(maps.Values(b.tasks))
	slices.SortFunc(list, func(a, b *WorkMethod) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// Work finds a task by its exact name.
func (b *Behavior) Work(name string) (*WorkMethod, bool) {
	w, ok := b.tasks[name]
	return w, ok
}
