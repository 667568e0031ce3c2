package bad

import (
	"fmt"
	"os"
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/ringvet/analyzer/testdata/workflows/steps"
)

func timeouts(r *workflow.Run, deadline time.Time, limit, used time.Duration) {
	steps.Decide.Receive(r, "a", deadline.Sub(r.Now())) // want `the computed timeout deadline.Sub\(r.Now\(\)\) in a workflow: .*ReceiveUntil.*#timeouts`
	steps.Decide.Receive(r, "b", max(limit, 0))         // want `the computed timeout`
	steps.Decide.Receive(r, "c", limit-used)            // want `the computed timeout`
	left := deadline.Sub(r.Now())
	if left < 0 {
		left = 0
	}
	steps.Decide.Receive(r, "d", left) // want `the computed timeout left`
	capped := min(left.Round(time.Second), time.Hour)
	steps.Decide.Receive(r, "e", capped) // want `the computed timeout capped`
	budget := limit
	for i := range 3 {
		steps.Decide.Receive(r, fmt.Sprint("f", i), budget) // want `the computed timeout budget`
		budget -= used
	}
}

func prints(r *workflow.Run) {
	fmt.Fprintln(os.Stderr, r.ID()) // want `os.Stderr in a workflow: .*r.Logger\(\)`
}
