package steps_test

import (
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/examples/steps"
)

func TestEachStepCountsOnce(t *testing.T) {
	w := actorstest.New(t, steps.Behavior())
	for id, n := range map[string]uint32{"none": 0, "few": 3, "many": 100} {
		if sum, err := steps.Steps.Execute(t.Context(), w, id, wrapperspb.UInt32(n)); err != nil || sum.GetValue() != n {
			t.Errorf("%d steps: got %v, %v", n, sum, err)
		}
	}
	_, err := steps.Steps.Execute(t.Context(), w, "too many", wrapperspb.UInt32(workflow.StepsMax+1))
	if actors.RejectionOf(err).GetCode() != workflow.CodeTooLarge {
		t.Errorf("got %v, want %s", err, workflow.CodeTooLarge)
	}
}
