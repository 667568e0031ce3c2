package overview

import (
	"context"
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// History holds the newest events of GET /v1/history, without administrative actions: all viewers
// get the same stream.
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
		f.ringEvents = append(f.ringEvents[max(0, len(f.ringEvents)+1-eventsMax):], e.InTimeline())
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
		events = apitypes.NewestFirst(slices.Concat(events, f.ringEvents), eventsMax)
		f.history = &History{Revision: f.seq, Events: append([]apitypes.TimelineEvent{}, events...)}
		wait := period
		if f.current != nil {
			wait = roundOf(len(f.current.Members))
		}
		f.mu.Unlock()
		if len(events) > 0 {
			sched.Notify(f.changed)
		}
		if !pause(ctx, wait, nil) {
			return
		}
		select {
		case <-f.recorded:
		case <-ctx.Done():
			return
		}
	}
}
