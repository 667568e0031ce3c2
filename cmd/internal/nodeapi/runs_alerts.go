package nodeapi

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

const (
	// alertsTimeout limits the search. The search needs every partition, but the commands that show alerts
	// must work while some partitions are down.
	alertsTimeout = 2 * time.Second
	// compensatingMax limits the runs of a workflow that are checked for failing compensations.
	compensatingMax = 100
	// reasonRunesMax limits the error in an alert.
	reasonRunesMax = 300
)

// RunAlert describes runs of one workflow.
type RunAlert struct {
	apitypes.Alert
	// Example describes one of them, or is empty. Unlike the message, it has user text, which must stay out of
	// bug reports.
	Example string
}

// WithExample returns the alert with the example in its message.
func (a *RunAlert) WithExample() apitypes.Alert {
	alert := a.Alert
	if a.Example != "" {
		alert.Message += "; " + a.Example
	}
	return alert
}

// Alerts describes the runs that need an operator: parked ones, and those whose compensation
// fails. It leaves out what the nodes don't answer in time, or at all in earlier releases.
func (r RunReader) Alerts(ctx context.Context) []RunAlert {
	ctx, cancel := context.WithTimeout(ctx, alertsTimeout)
	defer cancel()
	view, err := r.Counts(ctx, workflow.StatusParked, workflow.StatusCompensating)
	if err != nil {
		return nil
	}
	var alerts []RunAlert
	for i := range view.Workflows {
		w := &view.Workflows[i]
		if w.Counts[workflow.StatusParked] > 0 {
			alerts = append(alerts, r.parkedAlert(ctx, w))
		}
		if w.Counts[workflow.StatusCompensating] > 0 {
			alerts = append(alerts, r.compensationAlerts(ctx, w.Kind)...)
		}
	}
	return alerts
}

func (r RunReader) parkedAlert(ctx context.Context, w *apitypes.WorkflowView) RunAlert {
	count := english.Count(w.Counts[workflow.StatusParked], "parked run")
	if slices.Contains(w.More, workflow.StatusParked) {
		count = "at least " + count
	}
	a := RunAlert{Alert: apitypes.Alert{
		Name: "parked_runs", Message: fmt.Sprintf("workflow %s has %s", w.Kind, count),
		Fix: fmt.Sprintf("deploy code that fits; see: ringmaster workflow list %s --status parked", w.Kind),
	}}
	page, err := r.List(ctx, RunQuery{Kind: w.Kind, Statuses: []string{workflow.StatusParked}, Limit: 1})
	if err == nil && len(page.Runs) > 0 && page.Runs[0].Parked != nil {
		run := page.Runs[0]
		a.Example = fmt.Sprintf("%s is parked %s: %s",
			RunRef{w.Kind, run.ID}, run.Parked.Place(), term.Printable(term.Shortened(run.Parked.Reason, reasonRunesMax)))
	}
	return a
}

func (r RunReader) compensationAlerts(ctx context.Context, kind string) []RunAlert {
	page, err := r.List(ctx, RunQuery{Kind: kind, Statuses: []string{workflow.StatusCompensating}, Limit: compensatingMax})
	failing := slices.DeleteFunc(page.Runs, func(i *RunInfo) bool { return i.FailingCompensation() == nil })
	if err != nil || len(failing) == 0 {
		return nil
	}
	count := english.Count(len(failing), "failing compensation")
	if page.Next != "" {
		count = "at least " + count
	}
	oldest := failing[len(failing)-1]
	step := oldest.FailingCompensation()
	return []RunAlert{{
		Alert: apitypes.Alert{
			Name: "failing_compensations", Message: fmt.Sprintf("workflow %s has %s", kind, count),
			Fix: fmt.Sprintf("remove the cause, or skip it; see: ringmaster workflow list %s --status compensating", kind),
		},
		Example: fmt.Sprintf("step %q of %s failed %s: %s", step.Name, RunRef{kind, oldest.ID},
			english.Count(int(step.Attempts), "time"), term.Shortened(step.Failure.String(), reasonRunesMax)),
	}}
}
