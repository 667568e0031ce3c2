package devcmd

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

const (
	// runsCheckedMax limits the replays for each workflow, because a backup may have millions of runs.
	runsCheckedMax = 1000
	// runsNamedMax keeps the report within a screen.
	runsNamedMax = 10
)

// checkRuns names the open runs that this program cannot continue. The engine parks a run only at its next turn, which
// may be days away, so this replays them. It also continues the parked runs that fit again, which would otherwise
// wait for up to five minutes.
func (d *dev) checkRuns(ctx context.Context, client actors.Directory) {
	for _, b := range d.env.Behaviors {
		if !runlist.IsWorkflow(b) {
			continue
		}
		if err := d.checkWorkflow(ctx, client, b.Kind()); err != nil && ctx.Err() == nil {
			d.env.Say("warning: cannot check the open runs of %s: %v", b.Kind(), err)
		}
	}
}

func (d *dev) checkWorkflow(ctx context.Context, client actors.Directory, kind string) error {
	var checked int
	var misfits, continued []string
	var reason string
	q := runlist.Query{Kind: kind, Statuses: []string{workflow.StatusRunning, workflow.StatusParked}, PageSize: 100}
	for entry, err := range q.Entries(ctx, client.ListActors) {
		if err != nil {
			return err
		}
		checked++
		if checked > runsCheckedMax {
			d.env.Say("checked only the newest %d open runs of %s", runsCheckedMax, kind)
			break
		}
		run := nodeapi.RunRef{Kind: kind, ID: entry.ID}
		report, err := d.replay(ctx, client, run)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			d.Logger.Debug("cannot replay a run", "run", run, "error", err) // it may have moved on meanwhile
		case report.GetParked() != nil:
			misfits = append(misfits, run.String())
			if reason == "" {
				reason = fmt.Sprintf("%s: %s", run, term.Printable(report.GetParked().GetReason()))
			}
		case report.GetRecorded().GetParked() != nil:
			retry := actors.NewCommand[*runpb.RetryRequest, *runpb.Info](kind, "Retry")
			if info, err := retry.Call(ctx, client, run.ID, &runpb.RetryRequest{}); err == nil && info.GetParked() == nil {
				continued = append(continued, run.String())
			}
		}
	}
	if len(continued) > 0 {
		d.env.Say("no longer parked: %s", english.List(continued, runsNamedMax))
	}
	if len(misfits) > 0 {
		d.env.Say("%s this code parks %s: %s\n  %s", d.env.PaintErr(term.Yellow, "warning:"),
			english.Count(len(misfits), "open run"), english.List(misfits, runsNamedMax), reason)
	}
	return nil
}

// replay runs this program's function against a copy of a run.
func (d *dev) replay(ctx context.Context, client actors.Client, run nodeapi.RunRef) (*runpb.ReplayReport, error) {
	var file bytes.Buffer
	_, err := rundebug.Save(&file, func(request *runpb.JournalRequest) (*runpb.JournalPage, error) {
		return rundebug.Export(run.Kind).Call(ctx, client, run.ID, request)
	})
	if err != nil {
		return nil, err
	}
	return rundebug.Replay(bytes.NewReader(file.Bytes()), d.env.Behaviors, slog.New(slog.DiscardHandler))
}
