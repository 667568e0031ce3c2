package main

import (
	"errors"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

var (
	relay = actors.NewCommand[text, text]("probe", "Relay")
	take  = actors.NewCommand[text, text]("probe", "Take")
	crash = actors.NewCommand[text, text]("probe", "Crash")

	errand = workflow.New[object, text]("errand")
)

// probe has a query for each sort of well-known type, a command that sends but stores nothing, and one that fails on request.
func probe() *actors.Behavior {
	return actors.Define("probe",
		mirror[*wrapperspb.Int64Value]("Number"), mirror[*wrapperspb.BoolValue]("Flag"), mirror[*durationpb.Duration]("Span"),
		mirror[object]("Object"), mirror[*structpb.Value]("Anything"), mirror[*emptypb.Empty]("Nothing"),
		actors.On(relay, func(tx *actors.Tx[text], to text) (text, error) {
			take.Send(tx, to.GetValue(), to)
			return to, nil
		}),
		actors.On(take, func(tx *actors.Tx[text], m text) (text, error) {
			if exists("Take-down") {
				return nil, errors.New("the shelf is locked")
			}
			tx.State.Value = m.GetValue()
			return m, nil
		}),
		actors.On(crash, func(_ *actors.Tx[text], m text) (text, error) { panic(m.GetValue()) }))
}

func mirror[M proto.Message](name string) actors.Option {
	return actors.Read(actors.NewQuery[M, M]("probe", name), func(_ actors.View[text], m M) (M, error) { return m, nil })
}

// runErrand sleeps, or else calls a probe.
func runErrand(r *workflow.Run, in object) (text, error) {
	if in.GetFields()["sleep"].GetBoolValue() {
		_, err := r.Timer("nap", time.Second).Get()
		return wrapperspb.String("rested"), err
	}
	return workflow.Call(r, "take", take, r.ID(), wrapperspb.String("parcel")).Get()
}
