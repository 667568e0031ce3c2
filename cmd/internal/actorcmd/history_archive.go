package actorcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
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
	// began is the time of its prepared turn, or else its own.
	began time.Time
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
	from, to, err := h.period(archive)
	if err != nil {
		return view, err
	}
	erased, err := h.readErasures(ctx, archive, from)
	if err != nil {
		return view, cli.ExplainBackupError(err)
	}
	if !erased.own.IsZero() { // as in a node's history
		h.env.Say("the actor was erased at %s, so earlier turns are not shown", erased.own.Local().Format(time.DateTime))
		from = erased.own.Add(time.Nanosecond)
	}
	if to.Before(from) {
		return view, nil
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
		began := t.Time
		if t.GetDecides() && undecided != nil {
			logged.Preparation = undecided.GetPrepared()
			began = undecided.Time
			undecided = nil
		}
		if (h.before > 0 && t.Index >= h.before) || protocol.RunsAgain(t.GetRejection()) {
			return nil
		}
		page = append(page, archivedTurn{logged, turnview.State{Data: before.GetState(), Exists: before != nil, Known: true}, began})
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
		erased.hideReply(&v, t)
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

// period returns the part of the requested period that the archive has.
func (h *history) period(archive *pointintime.Archive) (from, to time.Time, err error) {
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
	return from, to, h.checkCovered(archive)
}

// archivedErasures has the times of the last erasures. The archive keeps erased data, so a history must hide it.
type archivedErasures struct {
	own time.Time
	// byTag is for all actors, by protocol.ActorTag.
	byTag map[uint32]time.Time
}

func (h *history) readErasures(ctx context.Context, archive *pointintime.Archive, from time.Time) (*archivedErasures, error) {
	e := &archivedErasures{byTag: map[uint32]time.Time{}}
	return e, archive.Erasures(ctx, from, func(t pointintime.Turn) error {
		if t.GetKind() == h.id.Kind && t.GetKey() == h.id.Key && t.Time.After(e.own) {
			e.own = t.Time
		}
		if tag := protocol.ActorTag(t.GetKind(), t.GetKey()); t.Time.After(e.byTag[tag]) {
			e.byTag[tag] = t.Time
		}
		return nil
	})
}

// hideReply removes a forwarded reply if the actor that gave it was erased later.
func (e *archivedErasures) hideReply(v *apitypes.TurnView, t archivedTurn) {
	if v.Reply == nil || v.Transaction == nil || v.Transaction.ForwardedTo == "" {
		return
	}
	origin := t.GetReplyOrigin()
	if origin == 0 { // the turn of a send names only its own receiver
		kind, key, _ := strings.Cut(v.Transaction.ForwardedTo, "/")
		origin = protocol.ActorTag(kind, key)
	}
	if e.byTag[origin].After(t.began) {
		v.Reply, v.Message = nil, "the forwarded reply was erased"
	}
}
