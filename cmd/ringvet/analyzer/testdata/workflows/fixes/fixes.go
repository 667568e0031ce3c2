// Package fixes has the mistakes for which ringvet suggests an edit.
package fixes

import (
	"math/rand/v2"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/ringvet/analyzer/testdata/workflows/steps"
)

func edits(run *workflow.Run, in steps.Text, cart map[string]int) (steps.Text, error) {
	start := time.Now()                  // want `time.Now in a workflow`
	_ = time.Since(start)                // want `time.Since in a workflow`
	_ = time.Until(start.Add(time.Hour)) // want `time.Until in a workflow`
	_ = timestamppb.Now()                // want `timestamppb.Now in a workflow`
	_ = rand.IntN(6)                     // want `rand.IntN in a workflow`
	run.Timer("nap", time.Hour)          // want `an ignored future of run.Timer in a workflow: the function continues at once; use r.Sleep`
	for item, n := range cart {          // want `a loop over a map that calls run.Sleep`
		run.Sleep(item, time.Duration(n))
	}
	if len(cart) > 0 {
		steps.Order.Continue(run, in) // want `an ignored result of steps.Order.Continue`
	}
	return in, nil
}

// These edits would not compile.
func noEdits(r *workflow.Run, cart map[string]int) {
	_ = rand.N(time.Hour) // want `rand.N in a workflow`
	for r := range 3 {
		_ = time.Now().Day() + r // want `time.Now in a workflow`
	}
	for item, n := range cart { // want `a loop over a map that calls r.Sleep`
		n := time.Duration(n)
		r.Sleep(item, n)
	}
	maps := 1
	for item := range cart { // want `a loop over a map that calls r.Sleep`
		r.Sleep(item, time.Duration(maps))
	}
}
