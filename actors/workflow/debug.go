package workflow

import (
	"context"
	"io"
	"log/slog"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Save writes a run of any status to a file, for actorstest.Replay or 'ringmaster workflow replay'. The file has the
// input and all messages of the current round, unencrypted. Save reads the run in pages, and fails if the run
// starts a new round meanwhile.
func (w Workflow[In, Out]) Save(ctx context.Context, client actors.Client, id string, to io.Writer) error {
	_, err := rundebug.Save(to, func(request *runpb.JournalRequest) (*runpb.JournalPage, error) {
		return rundebug.Export(w.Kind()).Call(ctx, client, id, request)
	})
	return err
}

func exportJournal(v view, m *runpb.JournalRequest) (page *runpb.JournalPage, err error) {
	switch {
	case v.Caller().EndUser:
		return nil, actors.Reject(CodeOperatorsOnly, "end users cannot save %s", v.Actor())
	case v.State.GetInfo() == nil:
		return nil, noRun(v.Actor())
	}
	page = &runpb.JournalPage{Kind: v.Actor().Kind, Nonce: v.State.GetNonce(), Round: v.State.GetInfo().GetRound()}
	page.Entries, page.Next = journal.Export(v, v.State, m, pageBytes)
	if proto.Size(m) == 0 {
		page.Time = stamp(v.Now())
		page.State, err = proto.MarshalOptions{Deterministic: true}.Marshal(v.State)
	}
	return page, err
}

// replaySaved implements [rundebug.Replayer]. It runs the function in a turn of a private activation, at the time
// of the file, and discards the turn. So sleeps that were due end, and queued signals are received, as they would be on a node.
func (d *definition) replaySaved(file *rundebug.File, among map[string]*actors.Behavior, log *slog.Logger) (*runpb.ReplayReport, error) {
	var report *runpb.ReplayReport
	replay := actors.NewInternalCommand[*emptypb.Empty, *emptypb.Empty](file.Actor.Kind, "ReplaySavedRun")
	b := actors.Define(file.Actor.Kind, append(slices.Clip(d.options),
		actors.On(replay, func(tx journal.Tx, _ *emptypb.Empty) (*emptypb.Empty, error) {
			report = d.replayTurn(tx) //ringmaster:allow the activation is private, and its only turn is discarded
			return nil, actors.Reject(CodeCanceled, "a replay has no effects")
		}))...)
	a, err := b.Activate(file.Actor, actors.Stored{State: file.State, Version: b.Version()}, file.Buckets(journal.Parts()))
	if err != nil {
		return nil, err
	}
	a.Among(among, false)
	// A run that the limits of an earlier feature level have parked must meet them again.
	host := &library.Host{Logger: log}
	if file.Info.GetParked() != nil {
		host.Level = func() uint32 { return feature.LongRuns.Level() - 1 }
	}
	a.SetHost(host)
	method, _ := b.Method(replay.Name())
	_, err = a.Command(actors.Input{Method: method, Now: file.Time})
	return report, err
}

// replayTurn runs the function as if nothing had stopped the run.
func (d *definition) replayTurn(tx journal.Tx) *runpb.ReplayReport {
	recorded := proto.CloneOf(queries{d}.info(tx.State))
	recorded.Result = readable(recorded.GetResult())
	state := tx.State
	state.Outcome = ""
	state.Forced, state.Overdue = false, false
	state.Reached = 0
	state.Info.Ended = false
	journal.HideCompensations(tx)
	t := newTurn(d, tx, load(tx))
	steps := t.journal.Len()

	var c *cursor
	if err := actors.ForLibrary(tx).Try(func() { c = t.replay() }); err != nil {
		c = &cursor{outcome: outcome{parked: parkedf(parkedInvalid, t.steps.starting, "%v", err)}}
	}
	report := &runpb.ReplayReport{Kind: tx.Actor().Kind, Recorded: recorded}
	switch {
	case c.parked != nil:
		report.Outcome = rundebug.Parked
		report.Step = c.parked.GetStep()
		report.Parked = c.parked
	case t.journal.Len() > steps:
		report.Outcome = rundebug.NewStep
		report.Step = t.steps.row(steps).GetName()
	case c.suspended:
		report.Outcome = rundebug.Waiting
		report.Step = t.steps.row(c.awaited()).GetName()
	case c.failure != nil:
		report.Same = proto.Equal(c.failure, recorded.GetFailure())
		report.Outcome, report.Failure = rundebug.Failed, c.failure
	case c.next != nil:
		report.Result = readable(c.next)
		report.Outcome = rundebug.Continued
	default:
		report.Outcome = rundebug.Completed
		report.Result = readable(c.result)
		report.Same = sameMessage(c.result,
			state.GetInfo().GetResult())
	}
	return report
}

func sameMessage(a, b *anypb.Any) bool {
	return b != nil && protocol.SameUntyped(a.GetValue(), b.GetValue())
}

// awaited returns the position of a step at which the function is suspended.
func (c *cursor) awaited() int {
	if len(c.blocked) == 1 {
		return c.blocked[0]
	}
	for position, u := range c.uses {
		if u&kept != 0 && !c.journal.Summary(position).Ended() {
			return position
		}
	}
	return c.position() - 1 // a race or a map
}
