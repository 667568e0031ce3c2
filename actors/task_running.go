package actors

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// TaskInfo describes one attempt of a task.
type TaskInfo struct {
	// ID identifies the task, as a UUID. The ID is the same in all attempts, on any node and after a
	// restore, and unique across all tasks and clusters. Use it as the idempotency key for other
	// systems.
	ID string
	// Actor started the task.
	Actor ActorID
	// Name is the name of the task's token, such as "Charge".
	Name string
	// Label is the label given with [Labeled], or empty.
	Label string
	// Attempt is 1, 2, 3, ... Attempts that a failover interrupted are counted too.
	// A failover may skip a number, but never repeats one.
	Attempt int
	// Client calls actors, including the task's own, through the node that runs the task. It needs no
	// credentials, has no [Caller], and cannot call internal commands. It is nil in [Tx.Task].
	Client Directory
}

// RunningTask describes the task whose function was given ctx or a parent of ctx. With any other
// context, it returns the zero value.
func RunningTask(ctx context.Context) TaskInfo {
	a := attempt.From(ctx)
	if a == nil {
		return TaskInfo{}
	}
	client, _ := a.Client.(Directory)
	return TaskInfo{
		ID: a.ID, Actor: ActorID{a.Row.GetKind(), a.Row.GetKey()},
		Name: a.Row.GetName(), Label: a.Row.GetLabel(), Attempt: int(a.Number), Client: client,
	}
}

// ReportBytesMax is the maximum size of a message for [Report]: 256 KiB. The last report is stored with
// its task.
const ReportBytesMax = 256 << 10

// Reports declares that the reports of a task are of the type M; see [Report]. A task that runs in another process
// needs this option to report, and its generated types have M.
//
//	actors.Reports[*pb.Progress](Embed)
func Reports[M, Req, Rep proto.Message](task Task[Req, Rep]) Option {
	return option(func(b *Behavior) {
		switch {
		case task.kind != b.kind:
			programmerError(b.kind, "the task %s belongs to another kind", task)
		case b.reports[task.name] != nil:
			programmerError(b.kind, "the reports of task %s are declared twice", task.name)
		case b.reports == nil:
			b.reports = map[string]protoreflect.MessageType{}
		}
		b.reports[task.name] = definedType[M](b.kind, "the report of "+task.name)
	})
}

// bindReports gives the tasks the types of their reports.
func (b *Behavior) bindReports() {
	for _, name := range slices.Sorted(maps.Keys(b.reports)) {
		if b.tasks[name] == nil {
			programmerError(b.kind, "task %s has reports, but no function; add actors.Do", name)
		}
		b.tasks[name].Report = b.reports[name]
	}
}

// errNoTask is the error of the functions that need a task's context.
var errNoTask = errors.New("the context is not that of a task; in tests, run the task with actorstest")

// Report sends a task's progress to the command that [OnProgress] names, and stores it for
// [LastReport] in the same turn. Without OnProgress, Report only stores the progress. Report returns when that
// turn is committed, so an attempt's reports take effect in order, once, and before its result.
//
// If the command rejects the report or fails, Report returns that error and stores nothing. If the
// context ends first, the report may still take effect. In both cases the task should return the
// error. The reports of an attempt that another has replaced are refused.
func Report(ctx context.Context, msg proto.Message) error {
	a := attempt.From(ctx)
	switch {
	case a == nil:
		return fmt.Errorf("actors.Report: %w", errNoTask)
	case msg == nil:
		return Permanent(errors.New("actors.Report: the message is nil"))
	}
	if name := msg.ProtoReflect().Descriptor().FullName(); a.ReportType != "" && name != a.ReportType {
		if a.Row.GetOnProgress() == "" {
			return Permanent(fmt.Errorf("actors.Report: the message is a %s, and actors.Reports declares a %s", name, a.ReportType))
		}
		return Permanent(fmt.Errorf("actors.Report: the message is a %s, and OnProgress names %s.%s, which takes a %s",
			name, a.Row.GetKind(), a.Row.GetOnProgress(), a.ReportType))
	}
	payload, err := encode(msg)
	switch {
	case err != nil:
		return Permanent(fmt.Errorf("actors.Report: the message does not encode: %s", plainText(err)))
	case len(payload) > ReportBytesMax:
		return Permanent(fmt.Errorf("actors.Report: the message has %d bytes, more than the limit of %d; report only what is new",
			len(payload), ReportBytesMax))
	}
	return a.Report(ctx, payload)
}

// LastReport reads the task's last [Report] that took effect into msg, so that an attempt can resume
// where an earlier attempt stopped. If there was no report, LastReport leaves msg unchanged and returns false.
func LastReport(ctx context.Context, msg proto.Message) (found bool, err error) {
	a := attempt.From(ctx)
	if a == nil {
		return false, fmt.Errorf("actors.LastReport: %w", errNoTask)
	}
	payload, found := a.LastReport()
	if !found {
		return false, nil
	}
	if err := protocol.DecodeStored(payload, msg); err != nil {
		return false, fmt.Errorf("actors.LastReport: the report is not a %s: %s",
			msg.ProtoReflect().Descriptor().FullName(), plainText(err))
	}
	return true, nil
}

// Task describes the task whose result, failure or report this turn handles. In other turns, it
// returns the zero value.
func (t *turn) Task() TaskInfo {
	t.check("Task")
	if t.task == nil {
		return TaskInfo{}
	}
	return *t.task
}

// Failure returns the error of the task's last attempt in the command of [IfFailed], and the
// receiver's rejection in the command of [IfRejected]. In other turns it returns nil, on which GetCode
// and GetMessage are safe to call. A task's code is [FailureError], [FailureTimeout], [FailurePanic],
// or the code of the rejection that the task returned. The message has at most 1,024 bytes.
//
// The result is nil for sends that were rejected before the upgrade to this version was finalized.
func (t *turn) Failure() *messages.Rejection {
	t.check("Failure")
	if t.failure == nil {
		return nil
	}
	return proto.CloneOf(t.failure) // the original is part of the log entry
}
