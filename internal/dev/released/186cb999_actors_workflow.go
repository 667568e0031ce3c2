// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	actors_workflow "github.com/ringmaster/ringmaster/actors/workflow"
	messages_runpb "github.com/ringmaster/ringmaster/messages/runpb"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	iter "iter"
)

func _[M google_golang_org_protobuf_proto.Message]() {
	var _ func(s actors_workflow.Signal[M]) actors.Option = actors_workflow.Accept[M]
}
func _[M google_golang_org_protobuf_proto.Message, In google_golang_org_protobuf_proto.Message]() {
	var _ func(s actors_workflow.Signal[M], input func(id string, signal M) (In, error)) actors.Option = actors_workflow.AcceptAndStart[M, In]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(r *actors_workflow.Run, name string, command actors.Command[Req, Rep], key string, msg Req, options ...actors_workflow.StepOption) *actors_workflow.Future[Rep] = actors_workflow.Call[Req, Rep]
}
func _[In google_golang_org_protobuf_proto.Message, Out google_golang_org_protobuf_proto.Message]() {
	var _ func(r *actors_workflow.Run, name string, w actors_workflow.Workflow[In, Out], id string, in In, options ...actors_workflow.StepOption) *actors_workflow.Future[Out] = actors_workflow.Child[In, Out]
}
func _[In google_golang_org_protobuf_proto.Message, Out google_golang_org_protobuf_proto.Message]() {
	var _ func(w actors_workflow.Workflow[In, Out], run func(r *actors_workflow.Run, in In) (Out, error), options ...actors.Option) *actors.Behavior = actors_workflow.Define[In, Out]
}
func _[In google_golang_org_protobuf_proto.Message, Out google_golang_org_protobuf_proto.Message]() {
	var _ func(n uint32, run func(r *actors_workflow.Run, in In) (Out, error)) actors.Option = actors_workflow.KeepVersion[In, Out]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(r *actors_workflow.Run, name string, task actors.Task[Req, Rep], items []Req, options ...actors_workflow.StepOption) ([]Rep, error) = actors_workflow.Map[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(r *actors_workflow.Run, name string, task actors.Task[Req, Rep], items []Req, options ...actors_workflow.StepOption) (iter.Seq2[Rep, error], error) = actors_workflow.MapSeq[Req, Rep]
}
func _[In google_golang_org_protobuf_proto.Message, Out google_golang_org_protobuf_proto.Message]() {
	var _ func(name string) actors_workflow.Workflow[In, Out] = actors_workflow.New[In, Out]
}
func _[M google_golang_org_protobuf_proto.Message]() {
	var _ func(workflow string, name string) actors_workflow.Signal[M] = actors_workflow.NewSignal[M]
}
func _[M google_golang_org_protobuf_proto.Message, Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep]) actors.Option = actors_workflow.Progress[M, Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(r *actors_workflow.Run, name string, query actors.Query[Req, Rep], key string, msg Req) *actors_workflow.Future[Rep] = actors_workflow.Query[Req, Rep]
}
func _[In google_golang_org_protobuf_proto.Message]() {
	var _ func(name string, in In, options ...actors.SendOption) actors.Option = actors_workflow.Schedule[In]
}
func _[In google_golang_org_protobuf_proto.Message]() {
	var _ func(name string, in In, options ...actors.SendOption) actors.Option = actors_workflow.ScheduleWithoutOverlap[In]
}
func _[In google_golang_org_protobuf_proto.Message, Out google_golang_org_protobuf_proto.Message]() {
	var _ func(r *actors_workflow.Run, name string, w actors_workflow.Workflow[In, Out], id string, in In, options ...actors_workflow.StepOption) *actors_workflow.Future[*messages_runpb.Info] = actors_workflow.Start[In, Out]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(r *actors_workflow.Run, name string, task actors.Task[Req, Rep], msg Req, options ...actors_workflow.StepOption) *actors_workflow.Future[Rep] = actors_workflow.Task[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(command actors.Command[Req, Rep], key string, msg Req) actors_workflow.Compensation = actors_workflow.UndoCall[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], msg Req) actors_workflow.Compensation = actors_workflow.UndoTask[Req, Rep]
}
