// Package rundebug saves, replays and forks single runs of workflows. The Go library, the test tools, the API of nodes
// and the commands share it.
package rundebug

import (
	"context"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// The names of the methods that all workflows have for this package.
const (
	// ExportName reads a page of a run's stored data.
	ExportName = "ExportJournal"
	// PlanForkName checks a fork at its source.
	PlanForkName = "PlanRunFork"
	// StartForkName starts the new run of a fork.
	StartForkName = "StartRunFork"
)

// Export returns the token of [ExportName].
func Export(kind string) actors.Query[*runpb.JournalRequest, *runpb.JournalPage] {
	return actors.NewQuery[*runpb.JournalRequest, *runpb.JournalPage](kind, ExportName)
}

// PlanFork returns the token of [PlanForkName].
func PlanFork(kind string) actors.Command[*runpb.ForkRequest, *runpb.ForkPlan] {
	return actors.NewCommand[*runpb.ForkRequest, *runpb.ForkPlan](kind, PlanForkName)
}

// StartFork returns the token of [StartForkName].
func StartFork(kind string) actors.Command[*runpb.ForkPlan, *runpb.ForkStarted] {
	return actors.NewCommand[*runpb.ForkPlan, *runpb.ForkStarted](kind, StartForkName)
}

// IsOptional reports whether a method saves, forks or erases runs, or reads their reports. Generated workloads leave
// such methods out.
func IsOptional(b *actors.Behavior, m *actors.Method) bool {
	optional := []string{ExportName, PlanForkName, StartForkName, protocol.EraseRunMethod, protocol.ReadProgressMethod}
	return runlist.IsWorkflow(b) && slices.Contains(optional, m.Name)
}

// Fork forks a run, and returns the status of the new run. The source only checks the request, so nothing is left over if
// the caller stops between the two calls.
func Fork(ctx context.Context, client actors.Client, source actors.ActorID, request *runpb.ForkRequest) (*runpb.Info, error) {
	if err := actors.ValidateKey(request.GetNewId()); err != nil {
		return nil, &actors.Error{
			Code: actors.CodeInvalid, Message: fmt.Sprintf("the ID of the new run: %s", actors.ToReply(err).GetMessage()),
		}
	}
	plan, err := PlanFork(source.Kind).Call(ctx, client, source.Key, request)
	if actors.RejectionOf(err) != nil && !request.GetDryRun() { // the source may have changed since an earlier request succeeded
		status := actors.NewQuery[*runpb.StatusRequest, *runpb.Info](source.Kind, "Status")
		if info, _ := status.Call(ctx, client, request.GetNewId(), nil); IsFork(info, source.Key, request.GetStep()) {
			return info, nil
		}
	}
	if err != nil {
		return nil, err
	}
	if request.GetDryRun() {
		return &runpb.Info{Id: request.GetNewId(), ForkedFrom: plan.GetOrigin()}, nil
	}
	started, err := StartFork(source.Kind).Call(ctx, client, request.GetNewId(), plan)
	return started.GetInfo(), err
}

// IsFork reports whether a run was forked from the run with this ID, at this step.
func IsFork(info *runpb.Info, id, step string) bool {
	origin := info.GetForkedFrom()
	return origin != nil && origin.GetId() == id && origin.GetStep() == step
}
