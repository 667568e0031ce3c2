package actorstest

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
)

// Fake replaces the function of a task in this World, also after [World.Deploy]. The task keeps its
// [actors.TaskPolicy], and other Worlds with the same behavior keep their function.
//
//	actorstest.Fake(w, charge, func(ctx context.Context, p *pb.Payment) (*pb.Receipt, error) {
//		return nil, actors.Reject("declined", "the card has expired")
//	})
//
// It fails the test if no behavior of the World has the task.
func Fake[Req, Rep proto.Message](w *World, task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) {
	w.t.Helper()
	if _, ok := w.taskMethod(task.Kind(), task.Name()); !ok {
		w.t.Fatalf("actorstest.Fake: no behavior of this World has the task %s; give its behavior to New, or to Deploy first", task)
		return
	}
	w.fakes[task.String()] = scenario.Task(task, do).Run
}

// taskMethod finds a task, with the function of its fake if it has one.
func (w *World) taskMethod(kind, name string) (*actors.WorkMethod, bool) {
	if w.behaviors[kind] == nil {
		return nil, false
	}
	method, ok := w.behaviors[kind].Work(name)
	if fake := w.fakes[kind+"."+name]; ok && fake != nil {
		faked := *method
		faked.Replace(fake)
		return &faked, true
	}
	return method, ok
}
