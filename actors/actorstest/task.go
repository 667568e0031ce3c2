package actorstest

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Task is a task that a turn started and that has not ended.
type Task struct {
	ID    uint64
	Actor actors.ActorID
	Name  string
	// Label is the label given with [actors.Labeled], or empty.
	Label string
	// Payload is the request in protobuf's binary form; see Decode.
	Payload []byte
	// Attempts counts the attempts that have started.
	Attempts int
	// LastError is the error of the last attempt that failed, or nil.
	LastError *messages.Rejection
	// RetryAt is when the next attempt may start. It is zero unless the task waits for a retry.
	RetryAt time.Time

	// row is the task as a node stores it, with its last report.
	row      *messages.Work
	failures uint32
	// running is nil unless the task's function runs.
	running *run
	// fault is what Explore does to the next attempt, and late a result that Explore delays until RetryAt.
	fault fault
	late  *result
	// seen is set once the test has got the task, or knows that it keeps failing.
	seen bool
}

// info describes the task and its newest attempt to handlers.
func (t *Task) info() *actors.TaskInfo {
	return &actors.TaskInfo{
		ID:    cmp.Or(t.row.GetUid(), protocol.NewTaskID("actorstest", 0, t.ID, 0)),
		Actor: t.Actor, Name: t.Name, Label: t.Label, Attempt: t.Attempts,
	}
}

// Decode reads the request.
func (t *Task) Decode(into proto.Message) error { return proto.Unmarshal(t.Payload, into) }

// String returns the actor and the task: order/7 Charge.
func (t *Task) String() string { return fmt.Sprintf("%s %s", t.Actor, t.Name) }

// Tasks returns the pending tasks, oldest first.
func (w *World) Tasks() []*Task {
	for _, k := range w.tasks {
		k.seen = true
	}
	return slices.Clone(w.tasks)
}

// changeTasks applies the cancellations and stops of a turn, and then adds its tasks.
func (w *World) changeTasks(id actors.ActorID, e actors.Effects) {
	cancels := func(k *Task) bool {
		return k.Actor == id && (e.Erased || slices.Contains(e.Canceled, actors.CanceledTask{Name: k.Name, Label: k.Label}))
	}
	w.failing = slices.DeleteFunc(w.failing, func(work *failingWork) bool { return work.task != nil && cancels(work.task) })
	w.tasks = slices.DeleteFunc(w.tasks, func(k *Task) bool {
		canceled := cancels(k)
		if canceled && k.running != nil {
			k.running.cancel(nil)
		}
		return canceled
	})
	for _, k := range w.tasks {
		if k.Actor == id && slices.Contains(e.Stopped, library.StoppedTask{Name: k.Name, Label: k.Label}) {
			k.row.Stopped = true
			if k.running != nil {
				k.running.cancel(attempt.ErrStopped)
			}
		}
	}
	for _, m := range e.Works {
		w.lastTask++
		row := proto.CloneOf(m)
		row.Kind, row.Key = id.Kind, id.Key
		w.tasks = append(w.tasks,
			&Task{ID: w.lastTask, Actor: id, Name: m.GetName(), Label: m.GetLabel(), Payload: m.GetPayload(), row: row})
	}
}

// endStopped ends the stopped tasks whose functions don't run, oldest first.
func (w *World) endStopped() {
	for {
		k := first(w.tasks, func(k *Task) bool { return k.row.GetStopped() && k.running == nil })
		switch {
		case k == nil:
			return
		case k.late != nil:
			w.attemptEnded(k, k.late.reply, k.late.err)
		default:
			w.attemptEnded(k, nil, attempt.ErrStopped)
		}
	}
}

// report gives a report to the task's actor, and stores it if the actor accepts it.
func (w *World) report(k *Task, info *actors.TaskInfo, report []byte) error {
	if method := k.row.GetOnProgress(); method != "" {
		s, m, r := w.method(k.Actor, method)
		if r == nil {
			r = w.runAs(s, actors.Input{Method: m, Payload: report, Task: info}, true)
		}
		if err := actors.FromReply(r); err != nil {
			return err
		}
	}
	k.row.State = &messages.TaskState{Checkpoint: append([]byte{}, report...)} // an empty report is not nil
	return nil
}

func (w *World) isPending(k *Task) bool {
	w.t.Helper()
	if slices.Contains(w.tasks, k) {
		return true
	}
	w.t.Fatalf("actorstest: the task %s has already ended", k)
	return false
}

// end gives a task's result or failure to its actor, as a command.
func (w *World) end(k *Task, method string, payload []byte, failure *messages.Rejection) {
	w.tasks = slices.DeleteFunc(w.tasks, func(other *Task) bool { return other == k })
	if method == "" {
		return
	}
	w.attempt(&failingWork{actor: k.Actor, task: k, what: "the result of the task " + k.String(), try: func() *messages.Reply {
		s, m, r := w.method(k.Actor, method)
		if r == nil {
			r = w.run(s, actors.Input{Method: m, Payload: payload, Task: k.info(), Failure: failure})
		}
		return r
	}})
}
