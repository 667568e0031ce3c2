package workflowcmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/errtext"
)

const (
	// detailRunesMax limits the last column of a table that is not wide.
	detailRunesMax = 100
	// namesMax limits the open steps that a summary names.
	namesMax = 3
)

func detailCell(p *term.Page, text string) string {
	if p.Wide {
		return text
	}
	return term.Shortened(text, detailRunesMax)
}

// painted colors the status of a run or step.
func painted(p *term.Page, status string) string {
	switch status {
	case workflow.StatusCompleted:
		return p.Paint(term.Green, status)
	case workflow.StatusParked, workflow.StatusCompensating:
		return p.Paint(term.Yellow, status)
	case workflow.StatusFailed, workflow.StatusTimedOut:
		return p.Paint(term.Red, status)
	}
	return status
}

func dateTime(t time.Time) string { return t.Local().Format(time.DateTime) }

// duration formats d with enough precision to tell steps apart: 3ms, 1.2s, 5m, 30d.
func duration(d time.Duration) string {
	d = max(d, 0)
	switch {
	case d < time.Second:
		return fmt.Sprintf("%dms", d.Milliseconds())
	case d < 10*time.Second:
		return fmt.Sprintf("%.1fs", d.Seconds())
	case d < time.Hour:
		return apitypes.FormatDuration(d.Round(time.Second))
	}
	return apitypes.FormatDuration(d.Round(time.Hour))
}

// until says how far away a time is.
func until(t time.Time) string {
	if left := time.Until(t); left > 0 {
		return "in " + duration(left)
	}
	return "now"
}

// summary describes a run in one line: why it is parked or failed, or what it waits for.
func summary(info *nodeapi.RunInfo) string {
	switch step := info.FailingCompensation(); {
	case info.Parked != nil:
		return info.Parked.Place() + ": " + term.Printable(info.Parked.Reason)
	case step != nil:
		return fmt.Sprintf("%q fails: %s", step.Name, step.Failure)
	case len(info.Waiting) > 0:
		var names []string
		for _, s := range info.Waiting[:min(len(info.Waiting), namesMax)] {
			names = append(names, waitText(s))
		}
		if len(info.Waiting) > namesMax {
			names = append(names, "and more")
		}
		return "waits for " + strings.Join(names, ", ")
	case info.Failure != nil:
		return failureText(info.Failure)
	}
	return ""
}

// waitText names an open step in a summary.
func waitText(s *nodeapi.RunStep) string {
	switch {
	case s.CancelSent:
		return fmt.Sprintf("%q (stopping)", s.Name)
	case s.Items != nil:
		return fmt.Sprintf("%q (%s)", s.Name, s.Items)
	}
	return fmt.Sprintf("%q", s.Name)
}

func failureText(f *nodeapi.RunFailure) string {
	switch {
	case f.Step == "":
		return f.String()
	case errtext.Step.Between("", fmt.Sprintf(" %q: ", f.Step)).In(f.Message): // a wrapped error names its step and code itself
		return term.Printable(f.Message)
	}
	return fmt.Sprintf("step %q: %s", f.Step, f)
}

// action says what a step does: "task Charge" or "call stock/tea Reserve".
func action(s *nodeapi.RunStep) string {
	text := s.Type
	if s.Kind != "" {
		text += " " + s.Kind + "/" + s.Key
	}
	if s.Method != "" && s.Type != "child" {
		text += " " + s.Method
	}
	return term.Printable(text)
}

// progress describes an open step. The run does not know the attempts of its task, which may be nil.
func progress(s *nodeapi.RunStep, task *apitypes.TaskView) string {
	var parts []string
	lastError := ""
	if s.Failure != nil {
		lastError = s.Failure.String()
	}
	if s.Items != nil {
		parts = append(parts, itemsText(s.Items))
	}
	switch {
	case s.CancelSent && s.DueTime.IsZero():
		parts = append(parts, "stopping")
	case s.CancelSent:
		parts = append(parts, "stopping; the run gives it up "+until(s.DueTime))
	case task != nil && s.Items != nil && task.LastError != "":
		parts = append(parts, fmt.Sprintf("%s fails: %s", term.Printable(task.Label), term.Printable(task.LastError)), taskState(task))
	case task != nil:
		if task.LastError != "" {
			lastError = term.Printable(task.LastError)
		}
		parts = append(parts, taskState(task))
	case s.DueTime.IsZero():
	case s.Failure != nil:
		parts = append(parts, "next attempt "+until(s.DueTime))
	case s.Type == "signal":
		parts = append(parts, "times out "+until(s.DueTime))
	default:
		parts = append(parts, "ends "+until(s.DueTime))
	}
	if lastError != "" {
		parts = append(parts, "last error: "+lastError)
	}
	return strings.Join(parts, "; ")
}

func itemsText(items *nodeapi.RunItems) string {
	if items.FirstFailure == nil {
		return items.String()
	}
	return fmt.Sprintf("%s; first error: %s", items, items.FirstFailure)
}

func taskState(t *apitypes.TaskView) string {
	switch t.State {
	case apitypes.TaskRetrying:
		return "next attempt " + until(t.RetryAt)
	case apitypes.TaskWaiting:
		if t.Limited {
			return "waits for the task's cluster-wide limit"
		}
		return "waits to start on " + t.Node
	}
	return fmt.Sprintf("running on %s for %s", t.Node, term.Ago(t.Since))
}

// attempts counts the attempts of a step that have started.
func attempts(s *nodeapi.RunStep, task *apitypes.TaskView) uint32 {
	if task == nil {
		return s.Attempts
	}
	return s.Attempts + task.Attempt
}

func messageText(m nodeapi.RunMessage) string { return term.Printable(string(m.Plain())) }
