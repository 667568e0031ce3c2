package clients_test

import (
	"errors"
	"math"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/steps"
	"github.com/ringmaster/ringmaster/messages"
)

// asProgram makes the test's binary act as a program with the kinds in this file.
const asProgram = "CLIENTS_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		cmd.Main(append(scriptBehaviors(), mirrorBehavior(), relayBehavior())...)
		return
	}
	m.Run()
}

// scriptBehaviors are those in the types that most scripts import. The others would change the names of some types.
func scriptBehaviors() []*actors.Behavior {
	return []*actors.Behavior{
		counter.Behavior(), steps.Behavior(), echoBehavior(), jobBehavior(), storeBehavior(), probeBehavior(), roomBehavior(),
		bookBehavior(),
	}
}

type (
	number = *wrapperspb.Int64Value
	leaf   = *statepb.Leaf
	kinds  = *statepb.Kinds
)

func echo[M proto.Message](name string) actors.Option {
	return actors.On(actors.NewCommand[M, M]("echo", name), func(_ *actors.Tx[number], m M) (M, error) { return m, nil })
}

// echoBehavior returns requests of all shapes. The engine's own messages have fields such as from, list and bytes.
func echoBehavior() *actors.Behavior {
	return actors.Define("echo",
		echo[*statepb.Kinds]("Kinds"), echo[*structpb.Value]("Value"), echo[*wrapperspb.BytesValue]("Bytes"), echo[*messages.Call]("List"),
		echo[*timestamppb.Timestamp]("Time"), echo[*durationpb.Duration]("Duration"),
		actors.On(actors.NewCommand[number, number]("echo", "Set"), func(tx *actors.Tx[number], n number) (number, error) {
			tx.State.Value = n.GetValue()
			return n, nil
		}),
		actors.Read(actors.NewQuery[*emptypb.Empty, number]("echo", "Get"), func(v actors.View[number], _ *emptypb.Empty) (number, error) {
			switch v.State.GetValue() {
			case -1:
				return nil, actors.Reject("negative", "the number is negative")
			case -2:
				return nil, errors.New("the handler has a bug")
			}
			return v.State, nil
		}),
	)
}

var (
	job     = workflow.New[leaf, leaf]("job")
	approve = workflow.NewSignal[number]("job", "Approve")
	// remote has the tasks of the two workers.
	remote = map[string]actors.Task[leaf, leaf]{
		"NODE":   actors.NewTask[leaf, leaf]("job", "Node"),
		"PYTHON": actors.NewTask[leaf, leaf]("job", "Python"),
	}
)

// jobBehavior passes its input to the worker that starts the run's ID. Other runs add the number of a signal.
func jobBehavior() *actors.Behavior {
	options := []actors.Option{workflow.Accept(approve)}
	policy := actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts, Backoff: 10 * time.Millisecond, MaxBackoff: 100 * time.Millisecond}
	for name, task := range remote {
		worker := webhook.Worker{URL: os.Getenv(name + "_WORKER"), Secret: os.Getenv("WORKER_SECRET")}
		options = append(options, webhook.Do(task, policy, worker), actors.Reports[number](task), workflow.Progress[number](task))
	}
	return workflow.Define(job, func(r *workflow.Run, in leaf) (leaf, error) {
		if worker, _, _ := strings.Cut(r.ID(), "/"); remote[worker].Name() != "" {
			return workflow.Task(r, "work", remote[worker], in).Get()
		}
		more, _ := approve.Receive(r, "approval", time.Hour)
		return &statepb.Leaf{Text: in.GetText(), Number: in.GetNumber() + more.GetValue()}, nil
	}, options...)
}

var (
	storeSet = actors.NewCommand[kinds, *emptypb.Empty]("store", "Set")
	storeGet = actors.NewQuery[*emptypb.Empty, kinds]("store", "Get")
	probe    = workflow.New[leaf, kinds]("probe")
)

// storeBehavior keeps the values of the conformance suite.
func storeBehavior() *actors.Behavior {
	double := actors.NewQuery[*emptypb.Empty, *wrapperspb.DoubleValue]("store", "Double")
	return actors.Define("store",
		actors.On(storeSet, func(tx *actors.Tx[kinds], value kinds) (*emptypb.Empty, error) {
			proto.Merge(tx.State, value)
			return nil, nil
		}),
		actors.Read(storeGet, func(v actors.View[kinds], _ *emptypb.Empty) (kinds, error) { return v.State, nil }),
		actors.Read(double, func(v actors.View[kinds], _ *emptypb.Empty) (*wrapperspb.DoubleValue, error) {
			return wrapperspb.Double(v.State.GetPlainDouble()), nil
		}),
	)
}

var bookSet = actors.NewCommand[leaf, *emptypb.Empty]("book", "Set")

// bookBehavior has the actors that the conformance suite lists.
func bookBehavior() *actors.Behavior {
	return actors.Define("book", actors.Index("number"), actors.Index("text", "number"),
		actors.On(bookSet, func(tx *actors.Tx[leaf], value leaf) (*emptypb.Empty, error) {
			proto.Merge(tx.State, value)
			return nil, nil
		}),
	)
}

// probeBehavior runs the task that its input names, for the conformance suite.
func probeBehavior() *actors.Behavior {
	task := func(name string) actors.Task[kinds, kinds] { return actors.NewTask[kinds, kinds]("probe", name) }
	policy := actors.TaskPolicy{MaxAttempts: 3, Backoff: 10 * time.Millisecond}
	worker := webhook.Worker{URL: os.Getenv("BALANCER"), Secret: os.Getenv("WORKER_SECRET")}
	one := actors.TaskLimit{Concurrency: 1}
	run := func(r *workflow.Run, in leaf) (kinds, error) {
		r.Compensate("undo", workflow.UndoCall(storeSet, "undone", &statepb.Kinds{}))
		// A worker that gets a parsed body must restore the escapes, the numbers and the order of keys.
		request := &statepb.Kinds{
			PlainString: "<&>\u2028\x00\b\n\"é😀", OptionalDouble: new(math.Copysign(0, -1)), RepeatedDouble: []float64{1e-7, 1e21},
			ToInt32:         map[string]int32{"": 0, "-1": 0, "01": 0, "10": 0, "4294967294": 0, "4294967295": 0, "9": 0, "a": 0},
			RepeatedMessage: []kinds{{FromInt64: map[int64]leaf{-1: {}, 2: {}, math.MaxInt64: {}}}},
		}
		return workflow.Task(r, "work", task(in.GetText()), request).Get()
	}
	return workflow.Define(probe, run,
		actors.DoWith(task("Local"), policy, obey), actors.DoWith(task("LocalLimited"), policy, obey),
		webhook.Do(task("Remote"), policy, worker), webhook.Do(task("RemoteLimited"), policy, worker),
		actors.Reports[number](task("Remote")), actors.Reports[number](task("RemoteLimited")),
		actors.Limit(task("LocalLimited"), one), actors.Limit(task("RemoteLimited"), one),
	)
}
