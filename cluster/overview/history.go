package overview

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// History holds the newest events of GET /v1/history, without administrative actions other than repairs: all
// viewers get the same stream.
type History struct {
	// Revision changes with the history, including its administrative actions.
	Revision uint64 `json:"revision"`
	// Events are newest first.
	Events []apitypes.TimelineEvent `json:"events"`
}

// followRingEvents keeps the newest ring events.
func (f *Feed) followRingEvents(ctx context.Context) {
	err := f.cfg.Events(ctx, "", func(e apitypes.RingEventView, more bool) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.ringEvents = selectEvents(append(f.ringEvents, e.InTimeline()), time.Now())
		if !more {
			sched.Notify(f.recorded)
		}
	})
	if err != nil && ctx.Err() == nil {
		f.cfg.Logger.Debug("dashboard without ring events", "error", err)
	}
}

// followHistory reads the history whenever it changes. That needs a request to every member, so
// it happens at most once per round of reports.
func (f *Feed) followHistory(ctx context.Context) {
	for {
		events, _ := f.cfg.Timeline(ctx, apitypes.TimelineQuery{}) // the verdict names the members that are missing
		f.mu.Lock()
		events = selectEvents(slices.Concat(events, f.ringEvents), time.Now())
		f.history = &History{Revision: f.seq, Events: append([]apitypes.TimelineEvent{}, events...)}
		wait := period
		if f.current != nil {
			wait = roundOf(len(f.current.Members))
		}
		f.mu.Unlock()
		if len(events) > 0 {
			sched.Notify(f.changed)
		}
		if sched.Sleep(ctx, wait) != nil {
			return
		}
		select {
		case <-f.recorded:
		case <-ctx.Done():
			return
		}
	}
}

// selectEvents marks the notable events, and returns the newest events. Notable ones can claim half of the places, so moves of
// masterships don't displace them. Of a deploy to many nodes, only the newest event is notable.
func selectEvents(events []apitypes.TimelineEvent, now time.Time) []apitypes.TimelineEvent {
	const notableFor = 24 * time.Hour
	var first, rest []apitypes.TimelineEvent
	lastDeploy := ""
	for _, e := range apitypes.NewestFirst(events, len(events)) {
		notable := e.Level == apitypes.LevelError || e.Repair != ""
		if change := strings.TrimPrefix(e.Text, e.Node); e.Type == protocol.DeployEvent && change != lastDeploy {
			notable, lastDeploy = true, change
		}
		e.Notable = notable && now.Sub(e.Time) < notableFor
		if e.Notable && len(first) < eventsMax/2 {
			first = append(first, e)
		} else {
			rest = append(rest, e)
		}
	}
	return apitypes.NewestFirst(slices.Concat(first, rest)[:min(len(events), eventsMax)], eventsMax)
}
