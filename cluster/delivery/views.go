package delivery

import "time"

// Path lists the subscriptions. The routes below it take the parameter name.
const Path = "/v1/subscriptions"

// CreateRequest is the body of POST /v1/subscriptions/create.
type CreateRequest struct {
	Kind string `json:"kind"`
	URL  string `json:"url"`
	// From is "now", the default, or "start" for the oldest events that are kept.
	From string `json:"from,omitempty"`
	// Secret is generated if it is empty.
	Secret string `json:"secret,omitempty"`
	// Changes creates a change feed, which starts with a copy of the existing actors.
	Changes bool `json:"changes,omitempty"`
	// BacklogBytesMax limits a feed's undelivered changes in each partition; the default is 16 MiB.
	BacklogBytesMax int `json:"backlog_bytes_max,omitempty"`
}

// UpdateRequest is the body of POST /v1/subscriptions/update. Empty fields change nothing.
type UpdateRequest struct {
	URL       string `json:"url,omitempty"`
	Secret    string `json:"secret,omitempty"`
	NewSecret bool   `json:"new_secret,omitempty"`
}

// Definition is the response of the routes that change a subscription.
type Definition struct {
	Name string `json:"name"`
	Kind string `json:"kind"`
	// URL has "..." in place of its query, which may contain a token.
	URL    string `json:"url"`
	Paused bool   `json:"paused"`
	// Gone means that it is paused because its endpoint answered 410 Gone.
	Gone bool `json:"gone,omitempty"`
	// AllPaused means that the cluster has paused all subscriptions. Paused is then set too.
	AllPaused bool `json:"all_paused,omitempty"`
	// Changes and BacklogBytesMax are set for a change feed.
	Changes         bool   `json:"changes,omitempty"`
	BacklogBytesMax uint64 `json:"backlog_bytes_max,omitempty"`
	// Secret is set only in the response to the request that generated it.
	Secret string `json:"secret,omitempty"`
}

// Values of Status.State. The first one that applies is shown.
const (
	StatePaused = "paused"
	// StateStalled: a partition reads no new events, because its queues are full.
	StateStalled = "stalled"
	StateFailing = "failing"
	// StateUnknown: a partition did not answer.
	StateUnknown = "unknown"
	// stateCopying: a change feed has not delivered all existing actors yet.
	stateCopying = "copying"
	StateActive  = "active"
)

// Status is the response of GET /v1/subscriptions/show.
type Status struct {
	Definition
	State     string `json:"state"`
	Delivered uint64 `json:"delivered"`
	// Queued counts the undelivered events that cannot expire, including the failing ones.
	Queued  uint64 `json:"queued"`
	Failing uint64 `json:"failing"`
	Skipped uint64 `json:"skipped"`
	// Copying counts the partitions in which a change feed has no complete copy, and BacklogBytes is the size of its
	// undelivered changes. If both are 0 and the state is active, the endpoint has every change.
	Copying      uint64 `json:"copying,omitempty"`
	BacklogBytes uint64 `json:"backlog_bytes,omitempty"`
	// Gaps counts how often events expired unread or were lost in a recovery, or how often a partition of a feed was copied again.
	Gaps    uint64    `json:"gaps"`
	LastGap time.Time `json:"last_gap,omitzero"`
	// LastGapCause is why a feed started its newest copy, unless an operator did.
	LastGapCause string `json:"last_gap_cause,omitempty"`
	// OldestPending is the time of the oldest event that is failing or not read yet. Its age is the
	// subscription's lag. It is zero if there is no such event.
	OldestPending time.Time `json:"oldest_pending,omitzero"`
	// Error is the error of the oldest failing event.
	Error string `json:"error,omitempty"`
	// Unavailable are the partitions that did not answer, and are missing from the counts.
	Unavailable []uint64 `json:"unavailable,omitempty"`
	// Events are the failing and then the skipped events, oldest first, and 1000 at most.
	Events []Undelivered `json:"events,omitempty"`
}

// Undelivered is a failing or skipped event.
type Undelivered struct {
	ID       string    `json:"id"`
	Key      string    `json:"key"`
	Type     string    `json:"type"`
	Time     time.Time `json:"time"`
	Skipped  bool      `json:"skipped"`
	Attempts uint32    `json:"attempts"`
	Error    string    `json:"error"`
	// NextAttempt and Blocked, the number of queued events that wait for it, are for failing
	// events.
	NextAttempt time.Time `json:"next_attempt,omitzero"`
	Blocked     uint64    `json:"blocked"`
}

// List is the response of GET /v1/subscriptions. It has no events.
type List struct {
	Subscriptions []*Status `json:"subscriptions"`
}

// Selected is the response of POST /v1/subscriptions/skip and /resend.
type Selected struct {
	Events uint64 `json:"events"`
	// Changes is set for a change feed. Events then counts partitions.
	Changes bool `json:"changes,omitempty"`
}
