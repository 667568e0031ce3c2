// Package steps has the contract of the sample workflows, and helpers for them.
package steps

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

type Text = *wrapperspb.StringValue

var (
	Order   = workflow.New[Text, Text]("order")
	Decide  = workflow.NewSignal[Text]("order", "Decide")
	Mail    = actors.NewTask[Text, Text]("order", "Mail")
	Reserve = actors.NewCommand[Text, Text]("stock", "Reserve")
	Price   = actors.NewQuery[Text, Text]("stock", "Price")
)

func Notify(r *workflow.Run) error {
	if _, err := workflow.Query(r, "address", Price, "x", nil).Get(); err != nil {
		return err
	}
	_, err := workflow.Task(r, "notify", Mail, nil).Get()
	return err
}

func Send(r *workflow.Run, name string) { workflow.Task(r, name, Mail, nil) }

// Label takes a run and starts no step.
func Label(r *workflow.Run, s string) string { return r.ID() + "/" + s }

func Stamp() string { return time.Now().String() }

func Keys(m map[string]int) []string { return slices.Collect(maps.Keys(m)) }

func Safely(f func()) {
	defer func() { _ = recover() }()
	f()
}

// The findings of a function with a run are reported in its own body.
func Late(_ *workflow.Run) bool { return time.Now().Hour() > 17 } // want `time.Now in a workflow`
