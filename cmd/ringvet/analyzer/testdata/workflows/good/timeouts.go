package good

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/ringvet/analyzer/testdata/workflows/steps"
)

func timeouts(r *workflow.Run, deadline time.Time, limit time.Duration, days int, configured *durationpb.Duration) {
	steps.Decide.Receive(r, "forever", 0)
	steps.Decide.Receive(r, "constant", time.Hour-time.Minute)
	steps.Decide.Receive(r, "parameter", limit)
	steps.Decide.Receive(r, "a little earlier", limit-time.Minute)
	steps.Decide.Receive(r, "days", time.Duration(days)*24*time.Hour)
	steps.Decide.Receive(r, "message", configured.AsDuration())
	steps.Decide.Receive(r, "at least a constant", max(deadline.Sub(r.Now()), time.Millisecond))
	steps.Decide.Receive(r, "at least the limit", max(deadline.Sub(r.Now()), limit))
	if left := deadline.Sub(r.Now()); left > 0 {
		steps.Decide.Receive(r, "checked", left)
	}
	raised := deadline.Sub(r.Now())
	raised = max(raised, 1)
	steps.Decide.Receive(r, "raised", raised)
}
