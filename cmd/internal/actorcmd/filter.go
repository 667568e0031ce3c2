package actorcmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// checkFilter returns an error if no node has a kind or a task that a filter names, so that a misspelled name gives no all-clear.
// It is for empty results only: the work of a kind that was removed from the program must still be listed.
func checkFilter(ctx context.Context, c *nodeapi.Client, kind, task string) error {
	if kind+task == "" || actors.ReservedKind(kind) {
		return nil
	}
	all, err := nodeapi.Get[apitypes.KindsView](ctx, c, "/v1/kinds")
	if err != nil || checkNames(&all, kind, task) == nil {
		return err
	}
	// During a deploy, other nodes may have more.
	members, err := nodeapi.Get[apitypes.MembersView](ctx, c, "/v1/members")
	if err != nil {
		return err
	}
	others := make([][]apitypes.KindView, len(members.Members))
	sched.Each(members.Members, func(i int, m apitypes.MemberStatus) {
		if m.Linked {
			view, _ := nodeapi.Get[apitypes.KindsView](ctx, c.At(nodehttp.AddressOf(&m)), "/v1/kinds") // a node without an answer adds none
			others[i] = view.Kinds
		}
	})
	all.Kinds = append(all.Kinds, slices.Concat(others...)...)
	if err := checkNames(&all, kind, task); err != nil {
		return fmt.Errorf("%w\n  to select all, leave the name out", err)
	}
	return nil
}

func checkNames(all *apitypes.KindsView, kind, task string) error {
	var kinds, tasks []string
	for i := range all.Kinds {
		k := &all.Kinds[i]
		kinds = append(kinds, k.Kind)
		if kind == "" || k.Kind == kind {
			tasks = append(tasks, k.Tasks...)
		}
	}
	switch {
	case kind != "" && !slices.Contains(kinds, kind):
		return cli.UnknownName("kind", kind, kinds)
	case task != "" && !slices.Contains(tasks, task):
		return cli.UnknownName("task", task, tasks)
	}
	return nil
}
