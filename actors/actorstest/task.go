package actorstest

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Task is a task that a turn started and that has not ended.
type Task struct {
	ID    uint64
	Actor actors.ActorID
	Name  string
	// Payload is the request in protobuf's binary form; see Decode.
	Payload []byte

	done   string
	failed *messages.Compensation
}

// Decode reads the request.
func (t *Task) Decode(into proto.Message) error { return proto.Unmarshal(t.Payload, into) }

// String returns the actor and the task: order/7 Charge.
func (t *Task) String() string { return fmt.Sprintf("%s %s", t.Actor, t.Name) }

// Tasks returns the pending tasks, oldest first.
func (w *World) Tasks() []*Task { return slices.Clone(w.tasks) }

// RunTask runs a task with the behavior's function and gives the result to its actor.
func (w *World) RunTask(k *Task) {
	w.t.Helper()
	if !w.isPending(k) {
		return
	}
	method, ok := w.behaviors[k.Actor.Kind].Work(k.Name)
	if !ok {
		w.end(k, nil, fmt.Errorf("%s has no task %q", k.Actor.Kind, k.Name))
		return
	}
	reply, err := method.Run(w.t.Context(), k.Payload)
	w.end(k, reply, err)
}

// RunTasks runs all pending tasks, and those that their results start, oldest first. It does
// not deliver sends.
func (w *World) RunTasks() {
	w.t.Helper()
	for n := 0; len(w.tasks) > 0; n++ {
		if n >= deliveriesMax {
			w.t.Fatalf("actorstest: RunTasks: still not done after %d tasks, now at %s; does its result start it again?", n, w.tasks[0])
			return
		}
		w.RunTask(w.tasks[0])
	}
}

// Finish ends a task with the given result, without running the behavior's function.
func (w *World) Finish(k *Task, result proto.Message) {
	w.t.Helper()
	if !w.isPending(k) {
		return
	}
	reply, err := proto.MarshalOptions{Deterministic: true}.Marshal(result)
	if err != nil {
		w.t.Fatalf("actorstest: Finish %s: %v", k, err)
	}
	w.end(k, reply, nil)
}

// Fail ends a task with an error. The actor gets the command that IfFailed names.
func (w *World) Fail(k *Task, err error) {
	w.t.Helper()
	if w.isPending(k) {
		w.end(k, nil, err)
	}
}

func (w *World) isPending(k *Task) bool {
	w.t.Helper()
	if slices.Contains(w.tasks, k) {
		return true
	}
	w.t.Fatalf("actorstest: the task %s has already ended", k)
	return false
}

// end gives a task's result to its actor, as a command. If that command keeps failing, it
// discards the result. A node would keep it for an operator.
func (w *World) end(k *Task, reply []byte, err error) {
	w.tasks = slices.DeleteFunc(w.tasks, func(other *Task) bool { return other == k })
	method, payload := k.done, reply
	if err != nil {
		w.t.Logf("the task %s failed: %v", k, err)
		method, payload = k.failed.GetMethod(), k.failed.GetPayload()
	}
	if method == "" {
		return
	}
	for range failuresMax {
		s, m, r := w.method(k.Actor, method)
		if r == nil {
			r = w.run(s, actors.Input{Method: m, Payload: payload})
		}
		if isDurable(r) {
			return
		}
		w.t.Logf("the command that takes the result of the task %s failed: %s", k, r.GetMessage())
	}
	w.t.Logf("the result of the task %s is discarded; a cluster would keep it for 'ringmaster failing'", k)
}
