package bench

import (
	"context"
	"fmt"
	"strconv"
	"sync/atomic"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/load"
)

const (
	// Workflow is the name of the workload that MeasureWorkflow generates.
	Workflow = "workflow"
	// WorkflowKind is the workflow of examples/steps.
	WorkflowKind = "steps"
	// StepsMax is the most steps that a run can have.
	StepsMax = workflow.StepsMax
)

// Execute starts a run of the workflow of examples/steps, and waits for its result: the number of
// steps that have counted.
type Execute func(ctx context.Context, id string, steps uint32) (uint32, error)

// ExecuteWith executes runs with the Go client.
func ExecuteWith(c actors.Client) Execute {
	token := workflow.New[*wrapperspb.UInt32Value, *wrapperspb.UInt32Value](WorkflowKind)
	return func(ctx context.Context, id string, steps uint32) (uint32, error) {
		sum, err := token.Execute(ctx, c, id, wrapperspb.UInt32(steps))
		return sum.GetValue(), err
	}
}

// MeasureWorkflow lets each client execute one run after another, each with a new ID. It returns an
// error if a first run, which it does not measure, fails.
func MeasureWorkflow(ctx context.Context, cfg Config, steps int, clients []Execute) (*Report, error) {
	prefix := newPrefix()
	execute := func(client Execute, number int64, steps int) (uint32, error) {
		ctx, cancel := context.WithTimeout(ctx, cfg.Timeout)
		defer cancel()
		return client(ctx, prefix+strconv.FormatInt(number, 10), uint32(steps))
	}
	if _, err := execute(clients[0], 0, 1); err != nil {
		return nil, fmt.Errorf("run the workflow of examples/%s, which the nodes must serve: %w", WorkflowKind, err)
	}
	var runs, lost, duplicated atomic.Int64
	report := measure(ctx, cfg, func(l *load.Load) {
		for _, client := range clients {
			l.Go(func() error {
				counted, err := execute(client, runs.Add(1), steps)
				if err == nil {
					lost.Add(max(int64(steps)-int64(counted), 0))
					duplicated.Add(max(int64(counted)-int64(steps), 0))
				}
				return err
			})
		}
	})
	report.Workload, report.Steps = Workflow, steps
	report.Keys = int(runs.Load())
	report.Verified = int(report.Acknowledged)
	report.Lost = lost.Load()
	report.Duplicated = duplicated.Load()
	return report, nil
}
