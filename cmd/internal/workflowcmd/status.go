package workflowcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

func statusCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	var follow bool
	c := &cobra.Command{
		Use:   "status KIND/ID",
		Short: "Show what a run waits for, or how it ended",
		Long: `Shows a run's status, its open steps, and its result or failure. For a run
that is stuck, it shows the step, the reason and what to do. The exit code is
0 whatever the status; scripts use 'ringmaster workflow wait'.

--follow prints a line for each change until the run ends. If the node goes
down, the command continues at the next address of --addr.`,
		Example: "  ringmaster workflow status checkout/1001\n  ringmaster workflow status checkout/1001 --follow",
		Args:    cli.Between(1, 1, oneRun),
		RunE: func(c *cobra.Command, args []string) error {
			if follow {
				return followRun(c.Context(), env, &v, args[0])
			}
			return onRun(c, env, &v, args[0], func(ctx context.Context, r nodeapi.RunReader, run nodeapi.RunRef) (*cli.Result, error) {
				info, err := r.Status(ctx, run)
				if err != nil {
					return nil, err
				}
				s := &status{run, info, openTasks(ctx, env, r, run, info.Waiting)}
				return &cli.Result{Value: info, Text: s.text, Names: cli.Name(info.Status)}, nil
			})
		},
		ValidArgsFunction: complete(&v.Remote, newestRuns()),
	}
	v.AddRequestFlags(c, cli.CallTimeout, "request timeout")
	c.Flags().BoolVarP(&follow, "follow", "f", false, "print each change until the run ends")
	return c
}

// tasks are the open tasks of a run.
type tasks []apitypes.TaskView

// of returns the task of a step, or nil.
func (t tasks) of(s *nodeapi.RunStep) *apitypes.TaskView {
	if s.Items != nil && s.Status == stepOpen {
		return t.delayedItem(s)
	}
	current := func(task apitypes.TaskView) bool { return task.ID == s.ID && task.State != apitypes.TaskStuck }
	if i := slices.IndexFunc(t, current); i >= 0 && s.Status == stepOpen {
		return &t[i]
	}
	return nil
}

// delayedItem returns the item of a map that has failed most often, or else one that waits for a limit, or nil.
func (t tasks) delayedItem(s *nodeapi.RunStep) (found *apitypes.TaskView) {
	for i := range t {
		task := &t[i]
		delayed := task.State != apitypes.TaskStuck && (task.LastError != "" || task.Limited)
		if delayed && strings.Contains(task.Actor, protocol.MapWorkerPrefix+s.ID) && (found == nil || task.Failures > found.Failures) {
			found = task
		}
	}
	return found
}

const (
	stepOpen = "open"
	// waitingMax is the number of open steps at which a status stops listing them.
	waitingMax = 10
)

// openTasks returns the tasks of open steps. They only add details, so an error is a warning.
func openTasks(ctx context.Context, env *cli.Env, r nodeapi.RunReader, run nodeapi.RunRef, steps []*nodeapi.RunStep) tasks {
	all := tasks{}
	add := func(view apitypes.TasksView, err error) {
		switch {
		case err != nil:
			env.Say("warning: the attempts of open tasks are unknown: %v", err)
		case len(view.Unanswered) > 0:
			env.Say("warning: the attempts of open tasks on %s are unknown: %s", strings.Join(view.Unanswered, ", "), view.Problem)
		}
		all = append(all, view.Tasks...)
	}
	if slices.ContainsFunc(steps, func(s *nodeapi.RunStep) bool { return s.Type == "task" && s.Status == stepOpen }) {
		add(r.Tasks(ctx, run))
	}
	for _, s := range steps {
		if s.Items != nil && s.Status == stepOpen {
			add(r.ItemTasks(ctx, run, s.ID))
		}
	}
	return all
}

// status prints the status of a run.
type status struct {
	run   nodeapi.RunRef
	info  *nodeapi.RunInfo
	tasks tasks
}

// field adds a line with a label. The value may have user text.
func field(p *term.Page, label, value string) { p.Data(fmt.Sprintf("  %-10s %s", label, value)) }

func (s *status) text(p *term.Page) {
	info := s.info
	s.headText(p)
	field(p, "started", fmt.Sprintf("%s (%s ago)", dateTime(info.StartTime), term.Ago(info.StartTime)))
	if info.Ended {
		field(p, "ended", fmt.Sprintf("%s (after %s)", dateTime(info.EndTime), duration(info.EndTime.Sub(info.StartTime))))
	} else if !info.Deadline.IsZero() && info.Failure == nil {
		field(p, "deadline", fmt.Sprintf("%s (%s)", dateTime(info.Deadline), until(info.Deadline)))
	}
	if info.Parent != "" {
		field(p, "parent", term.Printable(info.Parent))
	}
	for _, pair := range runlist.AttributePairs(info.Attributes) {
		field(p, "attribute", term.Printable(pair))
	}
	if info.ForkedFrom != nil {
		field(p, "forked", originText(s.run.Kind, info))
	}
	for _, step := range info.Waiting {
		task := s.tasks.of(step)
		text := fmt.Sprintf("%q: %s", step.Name, action(step))
		if n := attempts(step, task); n > 0 {
			text += ", " + term.Quantity(int(n), "attempt")
		}
		if detail := progress(step, task); detail != "" {
			text += "; " + detail
		}
		field(p, "waits for", text)
		if step.Compensates != "" && info.Status == workflow.StatusRunning {
			field(p, "reverts", fmt.Sprintf("%q, which was canceled or has lost a race; the run has not failed", step.Compensates))
		}
	}
	if len(info.Waiting) == waitingMax {
		p.Linef("  there may be more; see: %s", s.run.Command("steps"))
	}
	s.outcomeText(p)
}

func (s *status) headText(p *term.Page) {
	round := ""
	if s.info.Round > 1 {
		round = fmt.Sprintf(" in round %d", s.info.Round)
	}
	p.Data(fmt.Sprintf("%s  %s  version %d, %s%s",
		s.run, painted(p, s.info.Status), s.info.Version, term.Quantity(int(s.info.Steps), "step"), round))
}

// outcomeText prints the result, or what is wrong and the commands that repair it.
func (s *status) outcomeText(p *term.Page) {
	info := s.info
	if result := messageText(info.Result); result != "" {
		field(p, "result", detailCell(p, result))
	}
	if f := info.Failure; f != nil && f.Code == workflow.CodeCanceled && f.Step == "" {
		field(p, "canceled", failureText(f))
	} else if f != nil {
		field(p, "failure", failureText(f))
	}
	if n := info.SignalsUnreceived; n > 0 {
		field(p, "warning", "the run ended with "+term.Quantity(n, "signal")+" that no step has received")
	}
	if parked := info.Parked; parked != nil {
		field(p, "parked", fmt.Sprintf("%s for %s (%s); next try %s",
			parked.Place(), term.Ago(parked.Since), parked.Code, until(parked.RetryTime)))
		field(p, "reason", term.Printable(parked.Reason))
		p.Linef("")
		if parked.Stack == "" && parked.Code == "panic" {
			p.Linef("to see the stack: %s", s.run.Command("steps"))
		}
		p.Linef("the run continues by itself once the nodes have code that fits")
		if time.Until(info.Deadline) > 0 {
			p.Linef("otherwise it compensates and ends at its deadline, %s", until(info.Deadline))
		}
		if parked.Code == "mismatch" {
			p.Linef("if a rollback parks other runs, let one function continue both with Run.NextStepIs")
		}
		p.Linef("to try now: %s", s.run.Command("retry"))
		p.Linef("to end it without its code: %s --force", s.run.Command("cancel"))
	} else if step := info.FailingCompensation(); step != nil {
		p.Linef("")
		p.Linef("the compensation is retried until it succeeds")
		p.Linef("to try now: %s", s.run.Command("retry"))
		p.Linef("to give it up: %s --skip --step %s", s.run.Command("retry"), nodeapi.RunArgument(step.Name))
	}
}
