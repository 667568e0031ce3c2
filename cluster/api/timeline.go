package api

import (
	"cmp"
	"context"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
)

// TimelinePath is the path of a TimelineView.
const TimelinePath = "/v1/history"

// Values of TimelineEvent.Level.
const (
	LevelInfo    = "info"
	LevelOK      = "ok"
	LevelWarning = "warning"
	LevelError   = "error"
)

// TimelineEvent is an event of the cluster's history.
type TimelineEvent struct {
	Time time.Time `json:"time"`
	// Type is that of a ring event, or "node-stopped", "node-failed", "node-returned",
	// "node-restarted", "master-changed" or "admin".
	Type  string `json:"type"`
	Level string `json:"level"`
	// Partition and Node are the ones concerned, if any.
	Partition *uint64 `json:"partition,omitempty"`
	Node      string  `json:"node,omitempty"`
	// Others is that of a RingEventView.
	Others uint64 `json:"others,omitempty"`
	Text   string `json:"text"`
}

// TimelineView is the response of GET /v1/history.
type TimelineView struct {
	Node string `json:"node"`
	// Events are the newest that match, newest first. More means that older ones match, too.
	Events []TimelineEvent `json:"events"`
	More   bool            `json:"more"`
	// Notes describe what may be missing.
	Notes []string `json:"notes"`
}

// TimelineQuery describes what a reader of the history wants.
type TimelineQuery struct {
	// Node and Partition limit the changes of masters that events sum up; zero: all.
	Node      string
	Partition *uint64
	// Actions includes administrative actions.
	Actions bool
}

// InTimeline returns the event as the history shows it.
func (v *RingEventView) InTimeline() TimelineEvent {
	e := TimelineEvent{Time: v.Time, Type: v.Type, Level: LevelInfo, Partition: v.Partition, Others: v.Others, Node: v.Node, Text: v.Text}
	if v.Type == "standing" || v.Type == "member-removed" || v.Type == "move-called-off" {
		e.Level = LevelWarning
	}
	return e
}

// NewestFirst sorts events and returns the newest ones.
func NewestFirst(events []TimelineEvent, limit int) []TimelineEvent {
	slices.SortFunc(events, func(a, b TimelineEvent) int { return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Text, b.Text)) })
	return events[:min(len(events), limit)]
}

// serveTimeline answers GET /v1/history. Without a majority, it has what the nodes recorded
// by themselves.
func (s *Server) serveTimeline(w http.ResponseWriter, r *http.Request) {
	f, p := ringFilter(r)
	if p == nil && f.from != "" {
		p = invalid("the history has no positions; select events with since and until")
	}
	if p != nil {
		p.write(w)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), s.cfg.Limits.StatusTimeout)
	defer cancel()
	var stored *RingEventsView
	var err error
	var reading sync.WaitGroup
	reading.Go(func() {
		all := *f
		all.limit = math.MaxInt
		stored, err = s.ringEvents(ctx, &all)
	})
	events, missing := s.cfg.Timeline(r.Context(), TimelineQuery{Node: f.node, Partition: f.partition, Actions: s.callerOf(ctx).Has(access.Operate)})
	events = slices.DeleteFunc(events, func(e TimelineEvent) bool { return !f.matches(e) })
	reading.Wait()

	view := TimelineView{Node: s.self(), Notes: []string{}}
	if len(missing) > 0 {
		view.Notes = append(view.Notes, "No answer from "+strings.Join(missing, ", ")+": events that no other node saw are missing.")
	}
	if err != nil {
		view.Notes = append(view.Notes, "No answer from partition 0: changes of members and moves are missing.")
	} else {
		for i := range stored.Events {
			events = append(events, stored.Events[i].InTimeline())
		}
	}
	view.Events, view.More = append([]TimelineEvent{}, NewestFirst(events, f.limit)...), len(events) > f.limit
	writeJSON(w, http.StatusOK, view)
}
