package workflow

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// definition is a workflow's code and settings. It is immutable after Define.
type definition struct {
	methods       methods
	inURL, outURL string
	in            protoreflect.MessageType
	// functions maps each version to its function. New runs and rounds use version.
	functions           map[uint32]function
	version             uint32
	deadline, retention time.Duration
	signals             []string
	// options are for actors.Define.
	options  []actors.Option
	behavior *actors.Behavior
}

// function is a version of a workflow's function, without its types.
type function func(r *Run, input *anypb.Any) (proto.Message, error)

func untyped[In, Out proto.Message](f func(*Run, In) (Out, error)) function {
	return func(r *Run, input *anypb.Any) (proto.Message, error) {
		return f(r, decode[In](r, "", input))
	}
}

// setting is an option of this package. It embeds an actors.Option only to implement that interface, so
// that Define takes the options of both packages in one list.
type setting struct {
	actors.Option
	set func(d *definition)
}

// LibraryOption makes actors.Define refuse the option.
func (setting) LibraryOption() {}

// Define returns the behavior that runs a workflow. It takes the options of this package, and the
// options of [actors.Define], such as [actors.DoWith] for the workflow's tasks. It panics on
// programming errors.
func Define[In, Out proto.Message](w Workflow[In, Out], run func(r *Run, in In) (Out, error), options ...actors.Option) *actors.Behavior {
	var in In
	d := &definition{
		methods: w.methods, in: in.ProtoReflect().Type(), inURL: typeURL[In](), outURL: typeURL[Out](),
		functions: map[uint32]function{}, version: 1, retention: DefaultRetention,
	}
	d.options = append(handlers{d}.options(),
		actors.On(w.start(), reported(func(tx journal.Tx, in In) (*runpb.Info, error) { return handlers{d}.start(tx, in) })),
		actors.Index("info.status", "reverse_start"), actors.IdleAfter(idleAfter),
		actors.Index("attribute_pairs", "info.status", "reverse_start"),
		actors.MaxState(stateBytesMax), actors.MaxValue(rowBytesMax), actors.MaxEffects(effectsBytesMax), actors.MaxReply(replyBytesMax))
	d.options = append(d.options, handlers{d}.debugOptions()...)
	for i, o := range options {
		switch o := o.(type) {
		case nil:
			d.fail("option %d is nil", i+1)
		case setting:
			o.set(d)
		default:
			d.options = append(d.options, o)
		}
	}
	switch {
	case run == nil:
		d.fail("the function is nil")
	case d.functions[d.version] != nil:
		d.fail("KeepVersion(%d) has the version of the main function; give that one its own with workflow.Version", d.version)
	}
	d.functions[d.version] = untyped(run)
	d.behavior = actors.Define(w.Kind(), d.options...)
	if d.behavior.Version() != 1 {
		d.fail("actors.Version would prevent rollbacks; use workflow.Version")
	}
	if d.behavior.ExpireAfter() > 0 {
		d.fail("actors.ExpireAfter would delete runs that wait; use workflow.Retention for those that have ended")
	}
	if d.behavior.Hints().KeepsInputs {
		d.fail("actors.KeepInputs is for 'actor undo', which cannot change runs")
	}
	if d.behavior.Hints().Declared.Around {
		d.fail("actors.Around wraps handlers, and a workflow has none of its own; check the input in the workflow's function")
	}
	var result Out
	*d.behavior.Hints() = library.Hints{
		CachedBuckets:    journal.Parts(),
		NoPut:            "a run of a workflow depends on its timers, tasks and messages; only 'ringmaster restore' brings those back",
		TimersNeedState:  func(key string) bool { return !strings.HasPrefix(key, schedulePrefix) },
		EmptyUntilTimers: d.methods.status().Name(), // see turn.save
		Removal:          d.removal,
		Failure:          failureOfRun,
		Declared:         d.behavior.Hints().Declared,
		Workflow: &library.Workflow{
			Version: d.version, Versions: slices.Sorted(maps.Keys(d.functions)), Result: result.ProtoReflect().Type(),
			Deadline: d.deadline, Retention: d.retention, Replayer: rundebug.Replayer(d.replaySaved),
		},
	}
	return d.behavior
}

// failureOfRun makes a parked run count as failing for its watchers.
func failureOfRun(state proto.Message) string {
	parked := state.(*runpb.Run).GetInfo().GetParked()
	if parked == nil {
		return ""
	}
	return actors.ErrorText("the run is parked: "+parked.GetReason(), noticeBytesMax)
}

// noticeBytesMax limits the cause in a notice, because one turn sends it to all watchers.
const noticeBytesMax = 256

// fail panics because a workflow is defined incorrectly.
func (d *definition) fail(format string, args ...any) {
	panic(fmt.Sprintf("workflow.Define(%q): ", d.methods) + fmt.Sprintf(format, args...))
}

// Version sets the version of the function given to [Define]; the default is 1. A run keeps the
// version that it started with until it ends or continues with a new round. Raise the version when you add,
// remove, rename or reorder steps, and give the previous function to [KeepVersion].
//
// [Define] refuses [actors.Version], which would prevent rollbacks.
func Version(n uint32) actors.Option {
	return setting{set: func(d *definition) {
		d.version = n
		if n == 0 {
			d.fail("versions start at 1")
		}
	}}
}

// KeepVersion adds the function of another version, for the open runs of that version. No run starts
// with a kept version. n may be above [Version]: if one release only keeps the next version, the
// following release is safe to roll back.
func KeepVersion[In, Out proto.Message](n uint32, run func(r *Run, in In) (Out, error)) actors.Option {
	return setting{set: func(d *definition) {
		switch {
		case n == 0 || run == nil || d.functions[n] != nil:
			d.fail("KeepVersion(%d): each version from 1 on can have one function", n)
		case typeURL[In]() != d.inURL || typeURL[Out]() != d.outURL:
			d.fail("KeepVersion(%d): the function's input or result is not that of the workflow", n)
		}
		d.functions[n] = untyped(run)
	}}
}

// Deadline limits the time from a run's start to its result, over all its rounds. After the deadline, the run
// compensates and ends with [StatusTimedOut], even if it or a child is parked. Open runs keep the deadline that they started with. By
// default, there is no deadline.
func Deadline(d time.Duration) actors.Option {
	return setting{set: func(def *definition) {
		def.deadline = d
		if d <= 0 {
			def.fail("Deadline(%v) is not a positive duration", d)
		}
	}}
}

// Retention sets how long a run is kept after its end; the default is [DefaultRetention]. Then the run
// is deleted, and its ID starts a new run. Keep runs for longer than callers repeat a start.
//
// The shortest retention is one minute. A longer retention also applies to runs that have already
// ended, and a shorter one only to runs that end later.
func Retention(d time.Duration) actors.Option {
	return setting{set: func(def *definition) {
		def.retention = d
		if d < time.Minute {
			def.fail("Retention(%v) is less than a minute; callers that wait could miss the result", d)
		}
	}}
}
