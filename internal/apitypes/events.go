package apitypes

import (
	"cmp"
	"slices"
	"time"
)

// RingEventView is a change of members or placement, with its reason.
type RingEventView struct {
	// Position continues reading or watching after this event.
	Position string    `json:"position"`
	Time     time.Time `json:"time"`
	// Type is "member-joined", "move-started", "move-settled", "standing", ...
	Type  string `json:"type"`
	Epoch uint64 `json:"epoch"`
	// Partition and Node are the ones concerned, if any.
	Partition *uint64 `json:"partition,omitempty"`
	// Others is how many of the following partitions were in its group.
	Others uint64 `json:"others,omitempty"`
	Node   string `json:"node,omitempty"`
	// Text describes the change and its reason.
	Text string `json:"text"`
}

// RingEventsView is the response of GET /v1/events: one page of past events.
type RingEventsView struct {
	Node   string          `json:"node"`
	Events []RingEventView `json:"events"`
	// Next continues after the last event that was read.
	Next string `json:"next"`
	// More means that there are events after Next.
	More bool `json:"more"`
	// Gap means that requested older events were deleted.
	Gap bool `json:"gap,omitempty"`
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

// TimelineEvent is an event of the cluster's history.
type TimelineEvent struct {
	Time time.Time `json:"time"`
	// Type is the type of a ring event, or "node-stopped", "node-failed", "node-returned",
	// "node-restarted", "master-changed" or "admin".
	Type  string `json:"type"`
	Level string `json:"level"`
	// Partition and Node are the ones concerned, if any.
	Partition *uint64 `json:"partition,omitempty"`
	Node      string  `json:"node,omitempty"`
	// Others means the same as in RingEventView.
	Others uint64 `json:"others,omitempty"`
	Text   string `json:"text"`
	// Repair is the ID of the repair that an administrative action sums up.
	Repair string `json:"repair,omitempty"`
	// Notable marks the failures, repairs and deploys of the last day. Only the dashboard's stream sets it.
	Notable bool `json:"notable,omitempty"`
}

// Values of TimelineEvent.Level.
const (
	LevelInfo    = "info"
	LevelOK      = "ok"
	LevelWarning = "warning"
	LevelError   = "error"
)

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
	slices.SortStableFunc(events, func(a, b TimelineEvent) int { return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Text, b.Text)) })
	return events[:min(len(events), limit)]
}

// MastershipsView is the response of GET /v1/masterships.
type MastershipsView struct {
	Node    string             `json:"node"`
	Changes []MastershipChange `json:"changes"`
}

// MastershipChange is a change of the master of one partition, as one node saw it.
type MastershipChange struct {
	Time      time.Time `json:"time"`
	Partition uint64    `json:"partition"`
	// From and To are the names of the old and the new master; empty: there was or is none.
	From string `json:"from"`
	To   string `json:"to"`
}
