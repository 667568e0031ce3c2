// Package steps is a workflow whose steps do almost nothing, so that 'ringmaster bench --workload
// workflow' measures only the cost of durability.
package steps

import (
	"context"
	"strconv"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

type number = *wrapperspb.UInt32Value

// Steps runs as many tasks as its input says, one after another. Each adds 1 to the result of the
// previous one, so the run's result equals its input.
var Steps = workflow.New[number, number]("steps")

var increment = actors.NewTask[number, number]("steps", "Increment")

// Behavior is the behavior of the workflow.
func Behavior() *actors.Behavior {
	return workflow.Define(Steps, run, actors.Do(increment, addOne))
}

func run(r *workflow.Run, steps number) (sum number, err error) {
	if steps.GetValue() > workflow.StepsMax {
		return nil, actors.Reject(workflow.CodeTooLarge, "a run has at most %d steps", workflow.StepsMax)
	}
	for i := range int(steps.GetValue()) {
		sum, err = workflow.Task(r, "step "+strconv.Itoa(i+1), increment, sum).Get()
		if err != nil {
			return nil, err
		}
	}
	return sum, nil
}

func addOne(_ context.Context, n number) (number, error) {
	return wrapperspb.UInt32(n.GetValue() + 1), nil
}
