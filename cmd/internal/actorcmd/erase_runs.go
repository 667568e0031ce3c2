package actorcmd

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// runTree erases a run with its descendants: its children and forks, and theirs.
//
// A run remembers only some of these, and their IDs may belong to other runs by now. So the descendants' own statuses
// decide. They are erased before their ancestors, which lets a repetition find the rest after an interruption.
type runTree struct {
	runs  nodeapi.RunReader
	erase func(context.Context, nodeapi.RunRef) (protocol.ErasureReceipt, error)
	// below maps a run to its children and forks. open has the runs that have not ended.
	below   map[nodeapi.RunRef][]nodeapi.RunRef
	open    map[nodeapi.RunRef]bool
	visited map[nodeapi.RunRef]bool
}

func runNamed(name string) nodeapi.RunRef {
	kind, id, _ := strings.Cut(name, "/")
	return nodeapi.RunRef{Kind: kind, ID: id}
}

// read lists the runs of all workflows.
func (t *runTree) read(ctx context.Context, root nodeapi.RunRef) error {
	all, err := t.runs.Workflows(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(all.Workflows, func(w apitypes.WorkflowView) bool { return w.Kind == root.Kind }) {
		return exit.Errorf(exit.Usage, "--descendants is for workflow runs, and %q is not a workflow", root.Kind)
	}
	t.below, t.open, t.visited = map[nodeapi.RunRef][]nodeapi.RunRef{}, map[nodeapi.RunRef]bool{}, map[nodeapi.RunRef]bool{}
	for _, w := range all.Workflows {
		// A list can miss a run whose status changes. One that ends meanwhile is in the first list or in the second.
		for _, statuses := range [][]string{{nodeapi.StatusOpen}, nil} {
			if err := t.runs.Each(ctx, nodeapi.RunQuery{Kind: w.Kind, Statuses: statuses}, t.add); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *runTree) add(page *nodeapi.RunPage) error {
	for _, info := range page.Runs {
		run := nodeapi.RunRef{Kind: page.Kind, ID: info.ID}
		if info.Ended {
			delete(t.open, run)
		} else {
			t.open[run] = true
		}
		if info.Parent != "" {
			parent := runNamed(info.Parent)
			t.below[parent] = append(t.below[parent], run)
		}
		if info.ForkedFrom != nil {
			source := nodeapi.RunRef{Kind: page.Kind, ID: info.ForkedFrom.ID}
			t.below[source] = append(t.below[source], run)
		}
	}
	return nil
}

// bottomUp returns the runs of a subtree that no earlier call has returned, each after its descendants.
func (t *runTree) bottomUp(run nodeapi.RunRef) (runs []nodeapi.RunRef) {
	if t.visited[run] {
		return nil
	}
	t.visited[run] = true
	for _, next := range t.below[run] {
		runs = append(runs, t.bottomUp(next)...)
	}
	return append(runs, run)
}

// eraseFrom erases a subtree, unless one of its runs is open.
func (t *runTree) eraseFrom(ctx context.Context, top nodeapi.RunRef) error {
	runs := t.bottomUp(top)
	if i := slices.IndexFunc(runs, func(run nodeapi.RunRef) bool { return t.open[run] }); i >= 0 {
		return exit.Errorf(exit.Failed, "%s is open, and its erasure would skip its compensations\n  repeat the command after: %s",
			runs[i], runs[i].Command("cancel"))
	}
	var remembered []string
	for _, run := range runs {
		receipt, err := t.erase(ctx, run)
		if err != nil {
			return err
		}
		remembered = append(remembered, receipt.Related...)
	}
	for _, name := range remembered {
		if err := t.eraseDeleted(ctx, runNamed(name)); err != nil {
			return err
		}
	}
	return nil
}

// eraseDeleted erases a descendant if it was deleted earlier. No list shows it, but files may still have its data.
func (t *runTree) eraseDeleted(ctx context.Context, run nodeapi.RunRef) error {
	if t.visited[run] {
		return nil
	}
	_, err := t.runs.Status(ctx, run)
	if p, ok := errors.AsType[*nodeapi.ProblemError](err); ok && p.Rejection != nil && p.Rejection.Code == workflow.CodeNoRun {
		return t.eraseFrom(ctx, run)
	}
	return err
}

// warnOfOtherRuns names the runs that may still have data of an erased one, and reports whether there are any.
func (ec *erasureCommand) warnOfOtherRuns(name string, e *erased) bool {
	if len(e.Origins) > 0 {
		ec.env.Say("warning: %s got its data from %s, which is not erased", name, term.Printable(strings.Join(e.Origins, " and ")))
	}
	related := term.Printable(strings.Join(e.Related, ", "))
	switch {
	case related == "" && !e.MoreRelated:
		return len(e.Origins) > 0
	case related == "":
		related = "any that it has had"
	case e.MoreRelated:
		related += " and others"
	}
	ec.env.Say("warning: the children and forks of %s are not erased: %s", name, related)
	ec.env.Say("to erase them too: ringmaster actor erase %s --descendants --yes", nodeapi.RunArgument(name))
	return true
}
