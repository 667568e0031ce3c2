package actorcmd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// archivedTurn is a turn with the state before it.
type archivedTurn struct {
	apitypes.LoggedTurn
	before turnview.State
}

// readArchive returns the newest turns of the period.
func (h *history) readArchive(ctx context.Context, nodes *nodeapi.Client) (apitypes.HistoryView, error) {
	view := apitypes.HistoryView{Actor: h.id.String(), Turns: []apitypes.TurnView{}}
	if h.limit < 1 {
		return view, exit.Errorf(exit.Usage, "--limit must be at least 1")
	}
	types, err := actordata.FetchTypes(ctx, nodes, h.id.Kind, h.env.Behavior(h.id.Kind))
	if err != nil {
		return view, err
	}
	archive, err := h.source.OpenOwnArchive(ctx, nodes, h.from)
	if err != nil {
		return view, err
	}
	defer archive.Close()
	from, to, err := h.period(ctx, archive)
	if err != nil || to.Before(from) {
		return view, err
	}
	var page []archivedTurn
	var undecided *apitypes.LoggedTurn
	err = archive.History(ctx, h.id, from, to, func(t pointintime.Turn, before, _ *messages.ActorRow) error {
		view.Partition = t.Partition
		logged := apitypes.LoggedTurn{Turn: proto.CloneOf(t.Turn), Index: t.Index, Time: t.Time.UTC(), Release: t.Release}
		if t.GetPrepared() != nil {
			undecided = &logged
			return nil
		}
		if t.GetDecides() && undecided != nil {
			logged.Preparation = undecided.GetPrepared()
			undecided = nil
		}
		if (h.before > 0 && t.Index >= h.before) || protocol.RunsAgain(t.GetRejection()) {
			return nil
		}
		page = append(page, archivedTurn{logged, turnview.State{Data: before.GetState(), Exists: before != nil, Known: true}})
		// A page begins with a whole entry, because the next one is requested by index.
		second := slices.IndexFunc(page, func(a archivedTurn) bool { return a.Index != page[0].Index })
		if second > 0 && len(page)-second >= h.limit {
			page, view.Next = page[second:], page[second].Index
		}
		return nil
	})
	if undecided != nil && h.before == 0 {
		page = append(page, archivedTurn{LoggedTurn: *undecided})
	}
	described := types.ForHistory()
	for _, t := range slices.Backward(page) {
		v := described.View(&t.LoggedTurn)
		if h.diff || h.states {
			described.AddChanges(&v, t.Turn, t.before, h.states)
		}
		view.Turns = append(view.Turns, v)
	}
	return view, cli.ExplainBackupError(err)
}

// checkCovered reports the parts of the period that the command does not read, so that missing turns don't look like none.
func (h *history) checkCovered(archive *pointintime.Archive) error {
	const older = "the archive is complete only from %s on; for turns before a gap, name a backup from before the gap with --from"
	since, until := h.since.Time, h.until.Time
	earliest := archive.Earliest().Local()
	latest := archive.Latest().Local()
	if !until.IsZero() && until.Before(earliest) {
		return exit.Errorf(exit.NotFound, older, earliest.Format(time.DateTime))
	}
	early := !since.IsZero() && since.Before(earliest)
	if early {
		fmt.Fprintf(h.env.Err, "warning: "+older+"\n", earliest.Format(time.DateTime))
	}
	late := since.After(latest) || until.After(latest)
	if late && h.from != "" {
		fmt.Fprintf(h.env.Err, "warning: the archive ends at %s; for a newer archive, omit --from\n", latest.Format(time.DateTime))
	}
	h.clipped = early || late
	return nil
}

// period returns the part of the requested period that the archive has. Like a node's history, it begins after the
// actor's last erasure.
func (h *history) period(ctx context.Context, archive *pointintime.Archive) (from, to time.Time, err error) {
	from = archive.Earliest()
	to = archive.Latest()
	h.env.Say("the archive reaches from %s to %s", from.Local().Format(time.DateTime), to.Local().Format(time.DateTime))
	if h.since.Latest {
		h.since.Time = to
	}
	if h.since.IsSet() {
		h.since.Explain(h.env, "since")
	}
	if h.since.Time.After(from) {
		from = h.since.Time
	}
	if until := h.until.Time; !until.IsZero() {
		h.until.Explain(h.env, "until")
		if until.Before(to) {
			to = until
		}
	}
	if err := h.checkCovered(archive); err != nil {
		return from, to, err
	}
	var erased time.Time
	err = archive.Erasures(ctx, from, func(t pointintime.Turn) error {
		if t.GetKind() == h.id.Kind && t.GetKey() == h.id.Key && t.Time.After(erased) {
			erased = t.Time
		}
		return nil
	})
	if !erased.IsZero() {
		h.env.Say("the actor was erased at %s, so earlier turns are not shown", erased.Local().Format(time.DateTime))
		from = erased.Add(time.Nanosecond)
	}
	return from, to, cli.ExplainBackupError(err)
}
