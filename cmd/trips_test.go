package cmd_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/room"
)

// A trip books twice and waits for an answer. Its input selects what goes wrong.
var (
	trip       = workflow.New[*wrapperspb.StringValue, *counterpb.Count]("trip")
	tripAnswer = workflow.NewSignal[*counterpb.AddRequest]("trip", "Answer")
	tripBook   = actors.NewTask[*wrapperspb.StringValue, *wrapperspb.StringValue]("trip", "Book")
	tripUnbook = actors.NewTask[*wrapperspb.StringValue, *emptypb.Empty]("trip", "Unbook")
)

// hostile is an error that a terminal must not act on.
const hostile = "no \x1b[31mrooms\nleft"

// tripWith returns the workflow's function, whose first step has the given name.
func tripWith(first string) func(*workflow.Run, *wrapperspb.StringValue) (*counterpb.Count, error) {
	return func(r *workflow.Run, in *wrapperspb.StringValue) (*counterpb.Count, error) {
		for _, step := range []string{first, "hotel"} {
			if _, err := workflow.Task(r, step, tripBook, in, workflow.UndoTask(tripUnbook, in)).Get(); err != nil {
				return nil, err
			}
		}
		switch in.GetValue() {
		case "panic":
			panic(hostile)
		case "quick":
			return &counterpb.Count{Value: 1}, nil
		case "family": // more children than a run remembers
			for i := range 20 {
				workflow.Child(r, fmt.Sprint("child ", i), trip, fmt.Sprint(r.ID(), "-", i), wrapperspb.String("parent")).Get()
			}
			return nil, nil
		case "parent":
			return workflow.Child(r, "child", trip, r.ID()+"-kid", wrapperspb.String("quick")).Get()
		}
		answer, _ := tripAnswer.Receive(r, "answer", 72*time.Hour)
		if answer.GetDelta() <= 0 {
			return nil, actors.Reject("refused", "%s", hostile)
		}
		return &counterpb.Count{Value: answer.GetDelta()}, nil
	}
}

// trips is a program with a workflow. RELEASE selects a later one, which renames a step: "careless"
// keeps the version, and "careful" adds one. "counters" adds three other kinds.
func trips() {
	options := []actors.Option{
		workflow.Accept(tripAnswer),
		actors.DoWith(tripBook, actors.TaskPolicy{MaxAttempts: 9, Backoff: time.Hour},
			func(_ context.Context, m *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
				if m.GetValue() == "full" {
					return nil, errors.New(hostile)
				}
				return wrapperspb.String("booked"), nil
			}),
		actors.Do(tripUnbook, func(_ context.Context, m *wrapperspb.StringValue) (*emptypb.Empty, error) {
			if m.GetValue() == "final" {
				return nil, errors.New("no refunds")
			}
			return &emptypb.Empty{}, nil
		}),
	}
	switch os.Getenv("RELEASE") {
	case "careless":
		cmd.Main(workflow.Define(trip, tripWith("train"), options...))
	case "careful":
		cmd.Main(workflow.Define(trip, tripWith("train"),
			append(options, workflow.Version(2), workflow.KeepVersion(1, tripWith("flight")))...))
	case "counters":
		cmd.Main(workflow.Define(trip, tripWith("flight"), options...), counter.Behavior(), register.Behavior(), room.Behavior())
	default:
		cmd.Main(workflow.Define(trip, tripWith("flight"), options...))
	}
}
