package scenarios

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"

	"github.com/ringmaster/ringmaster/actors/scenario"
)

// PanicError is a panic in the code of a scenario.
type PanicError struct {
	Value any
	// Site is the file and line.
	Site string
}

// Error returns the site and the value.
func (p *PanicError) Error() string { return fmt.Sprintf("panic at %s: %v", p.Site, p.Value) }

// Protect runs a function of a scenario, and returns its panic as a [*PanicError].
func Protect(f func() error) (err error) {
	defer func() {
		if value := recover(); value != nil {
			stack := debug.Stack()
			if earlier, ok := value.(interface{ Stack() []byte }); ok { // see scenario.TasksOf
				stack = earlier.Stack()
			}
			err = &PanicError{Value: value, Site: site(stack)}
		}
	}()
	return f()
}

// site returns the first place below the panic in a stack that is not in the runtime.
func site(stack []byte) string {
	_, below, _ := strings.Cut(string(stack), "\npanic(")
	lines := strings.Split(below, "\n") // each frame has a line for its function, and one for its file
	for i := 2; i+1 < len(lines); i += 2 {
		if !strings.HasPrefix(lines[i], "runtime.") && !strings.HasPrefix(lines[i], "internal/runtime/") {
			place, _, _ := strings.Cut(strings.TrimSpace(lines[i+1]), " +0x")
			return place
		}
	}
	return "an unknown place"
}

// TaskFunc turns the encoded request of a task into its encoded result.
type TaskFunc = func(ctx context.Context, payload []byte) ([]byte, error)

// TaskName returns "kind.Task".
func TaskName(kind, task string) string { return kind + "." + task }

// Tasks returns the functions of fakes by [TaskName]. If one panics, it calls panicked, and its
// attempt fails.
func Tasks(fakes []scenario.Fake, panicked func(ctx context.Context, task string, p *PanicError)) map[string]TaskFunc {
	tasks := map[string]TaskFunc{}
	for _, f := range fakes {
		name := TaskName(f.Kind, f.Task)
		tasks[name] = func(ctx context.Context, payload []byte) (result []byte, err error) {
			err = Protect(func() (err error) {
				result, err = f.Run(ctx, payload)
				return err
			})
			if p, ok := errors.AsType[*PanicError](err); ok {
				panicked(ctx, name, p)
			}
			return result, err
		}
	}
	return tasks
}
