package scenario

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/attempt"
)

// Fake replaces the function of one task. The task keeps its [actors.TaskPolicy]. Create it with
// [Task] or [TasksOf].
type Fake struct {
	// Kind and Task name the task.
	Kind, Task string
	// Run turns an encoded request into an encoded result.
	Run func(ctx context.Context, payload []byte) ([]byte, error)
}

// Task returns a fake that runs do. As with a real task, one request may arrive several times, and
// [actors.RunningTask] describes it.
func Task[Req, Rep proto.Message](task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) Fake {
	return Fake{Kind: task.Kind(), Task: task.Name(), Run: func(ctx context.Context, payload []byte) ([]byte, error) {
		var none Req
		msg := none.ProtoReflect().Type().New().Interface()
		if err := proto.Unmarshal(payload, msg); err != nil {
			return nil, err
		}
		result, err := do(ctx, msg.(Req))
		if err != nil {
			return nil, err
		}
		encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(result)
		return encoded, actors.Permanent(err)
	}}
}

// TasksOf returns all tasks of the behaviors as fakes. It suits behaviors that take their services
// as arguments, and also tests the code between the task and the service:
//
//	Fakes: scenario.TasksOf(Order(bank))
//
// The program's own handlers still run.
func TasksOf(behaviors ...*actors.Behavior) []Fake {
	var fakes []Fake
	for _, b := range behaviors {
		for _, task := range b.Works() {
			fakes = append(fakes, Fake{Kind: task.Kind, Task: task.Name, Run: unprotected(task)})
		}
	}
	return fakes
}

// unprotected returns the function of a task. It does not hide a panic as a failed attempt.
func unprotected(task *actors.WorkMethod) func(ctx context.Context, payload []byte) ([]byte, error) {
	return func(ctx context.Context, payload []byte) ([]byte, error) {
		result, err := task.Run(ctx, payload)
		if e, ok := errors.AsType[*attempt.Error](err); ok && e.Stack != nil {
			panic(panicError{e, e.Stack})
		}
		return result, err
	}
}

// panicError is a panic with the stack at which it first occurred.
type panicError struct {
	error
	stack []byte
}

func (p panicError) Stack() []byte { return p.stack }
