// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_workflow "github.com/ringmaster/ringmaster/actors/workflow"
	messages_runpb "github.com/ringmaster/ringmaster/messages/runpb"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	google_golang_org_protobuf_types_known_emptypb "google.golang.org/protobuf/types/known/emptypb"
	io "io"
	iter "iter"
	log_slog "log/slog"
	math_rand_v2 "math/rand/v2"
	time "time"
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

const _ = actors_workflow.CodeCannotFork
const _ = actors_workflow.CodeNoReport
const _ = actors_workflow.CodeNotEnded

var _ func() actors_workflow.StepOption = actors_workflow.CollectErrors
var _ func(n int) actors_workflow.StepOption = actors_workflow.Concurrency

const _ = actors_workflow.ConcurrencyMax
const _ = actors_workflow.DefaultConcurrency

func _[In google_golang_org_protobuf_proto.Message, Out google_golang_org_protobuf_proto.Message]() {
	var _ func(w actors_workflow.Workflow[In, Out], run func(r *actors_workflow.Run, in In) (Out, error), options ...actors.Option) *actors.Behavior = actors_workflow.Define[In, Out]
}
func _(v *actors_workflow.Filter) {
	var _ *[]string = &v.Statuses
	var _ *time.Time = &v.Since
	var _ *time.Time = &v.Before
	var _ *map[string]string = &v.Attributes
}

const _ = actors_workflow.ItemsMax

func _[In google_golang_org_protobuf_proto.Message, Out google_golang_org_protobuf_proto.Message]() {
	var _ func(n uint32, run func(r *actors_workflow.Run, in In) (Out, error)) actors.Option = actors_workflow.KeepVersion[In, Out]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(r *actors_workflow.Run, name string, task actors.Task[Req, Rep], items []Req, options ...actors_workflow.StepOption) ([]Rep, error) = actors_workflow.Map[Req, Rep]
}
func _(v *actors_workflow.MapError) {
	var _ *[]error = &v.Errors
	var _ func() string = v.Error
	var _ func() error = v.Unwrap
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

const _ = actors_workflow.ReportsBytesMax
const _ = actors_workflow.ReportsMax

func _(v *actors_workflow.Run) {
	var _ func(name string) = v.Commit
	var _ func(name string, undo actors_workflow.Compensation) = v.Compensate
	var _ func() string = v.ID
	var _ func() *log_slog.Logger = v.Logger
	var _ func(name string) bool = v.NextStepIs
	var _ func() time.Time = v.Now
	var _ func() *math_rand_v2.Rand = v.Rand
	var _ func() int = v.Round
	var _ func(name string, value string) = v.SetAttribute
	var _ func(name string, d time.Duration) = v.Sleep
	var _ func(name string, t time.Time) = v.SleepUntil
	var _ func(name string, d time.Duration) *actors_workflow.Future[*google_golang_org_protobuf_types_known_emptypb.Empty] = v.Timer
}
func _[In google_golang_org_protobuf_proto.Message]() {
	var _ func(name string, in In, options ...actors.SendOption) actors.Option = actors_workflow.Schedule[In]
}
func _[In google_golang_org_protobuf_proto.Message]() {
	var _ func(name string, in In, options ...actors.SendOption) actors.Option = actors_workflow.ScheduleWithoutOverlap[In]
}
func _[M google_golang_org_protobuf_proto.Message](v *actors_workflow.Signal[M]) {
	var _ *actors.Command[M, *messages_runpb.Info] = &v.Command
	var _ func(ctx context.Context, client actors.Client, key string, msg M, options ...actors.CommandOption) (*messages_runpb.Info, error) = v.Call
	var _ func() string = v.Kind
	var _ func() string = v.Name
	var _ func(r *actors_workflow.Run, name string) *actors_workflow.Future[M] = v.Next
	var _ func(ctx context.Context, d actors.Directory, r *actors.Request) (*messages_runpb.Info, error) = v.Outcome
	var _ func(r *actors_workflow.Run, name string, timeout time.Duration) (msg M, ok bool) = v.Receive
	var _ func(r *actors_workflow.Run, name string, deadline time.Time) (msg M, ok bool) = v.ReceiveUntil
	var _ func(tx actors.Turn, msg M, options ...actors.SendOption) = v.Schedule
	var _ func(tx actors.Turn, key string, msg M, options ...actors.SendOption) = v.Send
	var _ func() string = v.String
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
func _[In google_golang_org_protobuf_proto.Message, Out google_golang_org_protobuf_proto.Message](v *actors_workflow.Workflow[In, Out]) {
	var _ func(ctx context.Context, client actors.Client, id string, request *messages_runpb.CancelRequest) (*messages_runpb.Info, error) = v.Cancel
	var _ func(r *actors_workflow.Run, in In) (Out, error) = v.Continue
	var _ func(ctx context.Context, client actors.Client, id string) error = v.Erase
	var _ func(ctx context.Context, client actors.Client, id string, in In) (Out, error) = v.Execute
	var _ func(ctx context.Context, client actors.Client, id string) iter.Seq2[*messages_runpb.Info, error] = v.Follow
	var _ func(ctx context.Context, client actors.Client, id string, newID string, step string) (*messages_runpb.Info, error) = v.Fork
	var _ func() string = v.Kind
	var _ func(ctx context.Context, d actors.Directory, f actors_workflow.Filter) iter.Seq2[*messages_runpb.Info, error] = v.List
	var _ func(ctx context.Context, client actors.Client, id string, after uint64) iter.Seq2[*messages_runpb.Report, error] = v.Progress
	var _ func(info *messages_runpb.Info) (Out, error) = v.Result
	var _ func(ctx context.Context, client actors.Client, id string, request *messages_runpb.RetryRequest) (*messages_runpb.Info, error) = v.Retry
	var _ func(ctx context.Context, client actors.Client, id string, to io.Writer) error = v.Save
	var _ func(tx actors.Turn, id string, in In, options ...actors.SendOption) = v.Send
	var _ func(tx actors.Turn, id string, in In, done actors.Taker[*messages_runpb.Info]) = v.SendAndNotify
	var _ func(tx actors.Turn, id string, reason string) = v.SendCancel
	var _ func(ctx context.Context, client actors.Client, id string, in In) (*messages_runpb.Info, error) = v.Start
	var _ func(ctx context.Context, client actors.Client, id string) (*messages_runpb.Info, error) = v.Status
	var _ func() string = v.String
	var _ func(ctx context.Context, client actors.Client, id string) (*messages_runpb.Timeline, error) = v.Timeline
	var _ func(ctx context.Context, client actors.Client, id string) (Out, error) = v.Wait
}
