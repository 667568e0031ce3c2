package apitypes

import (
	"encoding/json"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client/directory"
)

// ActorView is the response of GET /v1/actors/{kind}/{key}: the committed state of an actor.
type ActorView struct {
	Kind      string `json:"kind"`
	Key       string `json:"key"`
	Partition uint64 `json:"partition"`
	// Version counts the turns that changed the actor. BehaviorVersion is the version of the
	// behavior that changed it last.
	Version         uint64 `json:"version"`
	BehaviorVersion uint64 `json:"behavior_version"`
	StateBytes      int    `json:"state_bytes"`
	// State is the state in protobuf's JSON form. If that fails, Payload has it in
	// base64, and Note says why.
	State   json.RawMessage `json:"state,omitempty"`
	Payload string          `json:"payload,omitempty"`
	Note    string          `json:"note,omitempty"`
	Timers  []TimerView     `json:"timers"`
	Buckets []BucketView    `json:"buckets"`
	// Sends lists at most 100 undelivered sends, and SendsTotal counts all of them. Only the master knows the
	// sends, so they are absent if a slave answered.
	Sends      []SendView `json:"sends,omitzero"`
	SendsTotal uint64     `json:"sends_total,omitempty"`
	// Locked is set while the actor waits for a transaction, whose effects the other fields lack. It is absent if a
	// slave answered.
	Locked *LockedActor `json:"locked,omitempty"`
	// Each of these lists has at most 100 entries, and none of kinds that the client may not see. Buckets counts all entries,
	// as ~topics, ~watched, ~watchers and ~members. End users get none of the lists.
	Topics   []RelationView    `json:"topics,omitempty"`
	Watches  []RelationView    `json:"watches,omitempty"`
	Watchers []RelationView    `json:"watchers,omitempty"`
	Members  []ActorMemberView `json:"members,omitempty"`
}

// RelationView is the other end of a subscription or a watch.
type RelationView struct {
	// Name is the name of a topic, or KIND/KEY.
	Name string `json:"name"`
	// Method is the subscriber's or the watcher's command.
	Method string `json:"method"`
}

// ActorMemberView is a client that has joined an actor.
type ActorMemberView struct {
	ID     string    `json:"id"`
	Caller string    `json:"caller,omitempty"`
	Since  time.Time `json:"since"`
}

// SendView is a pending send.
type SendView struct {
	// To is the receiver, KIND/KEY.
	To     string `json:"to"`
	Method string `json:"method"`
	// Since is when the sender's master queued it. A new master queues it again and restarts
	// Attempts.
	Since    time.Time `json:"since"`
	Attempts uint32    `json:"attempts"`
	// Error is the error of the newest attempt that the receiver's node rejected.
	Error string `json:"error,omitempty"`
}

// TimerView is a timer that is set.
type TimerView struct {
	Name   string    `json:"name"`
	Due    time.Time `json:"due"`
	Method string    `json:"method"`
	// Every is the interval of a periodic timer; empty for a timer that fires once or by Cron.
	Every string `json:"every,omitempty"`
	// Cron is a cron expression in the time zone Zone.
	Cron string `json:"cron,omitempty"`
	Zone string `json:"zone,omitempty"`
	// MissedMax limits the policy "all"; 0: no limit.
	MissedMax uint32 `json:"missed_max,omitempty"`
	// Policy says what happens to missed firings: "fire_once", "skip" or
	// "all".
	Policy  string          `json:"policy,omitempty"`
	Request json.RawMessage `json:"request,omitempty"`
}

// BucketView is the size of a bucket. More means that it has more than Entries entries.
type BucketView struct {
	Bucket  string `json:"bucket"`
	Entries uint64 `json:"entries"`
	More    bool   `json:"more"`
}

// ListView is the response of GET /v1/actors/{kind}: one page of actors.
type ListView struct {
	Kind   string       `json:"kind"`
	Actors []ListedView `json:"actors"`
	// Next is the parameter after of the next page; empty on the last page.
	Next string `json:"next"`
	// Total is the number of actors on all pages. It is nil without total=true.
	Total *uint64 `json:"total,omitempty"`
	// Lacks names the lost partitions that a list with partial=true leaves out.
	Lacks string `json:"lacks,omitempty"`
	LookupView
}

// LookupView describes the answer from an index. It is empty without the parameters where and order_by.
type LookupView struct {
	// Index is the fields of the index that answered, separated by commas.
	Index string `json:"index,omitempty"`
	// MaxAgeMillis is how old the answer can be; see actors.ListPage.
	MaxAgeMillis int64 `json:"max_age_ms,omitempty"`
}

// ListedView is one actor in a list.
type ListedView struct {
	Key             string `json:"key"`
	Version         uint64 `json:"version"`
	StateBytes      uint64 `json:"state_bytes"`
	BehaviorVersion uint64 `json:"behavior_version"`
	// IndexedValues is nil unless an index answered. As a pointer, it keeps ListedView comparable.
	*IndexedValues
	// ListedState is nil without the parameter states.
	*ListedState
}

// ListedState is the stored state of an actor in a list.
type ListedState struct {
	// State, Payload and Note are as in ActorView.
	State   json.RawMessage `json:"state,omitempty"`
	Payload string          `json:"payload,omitempty"`
	Note    string          `json:"note,omitempty"`
	// Outdated is set if an older version of the behavior wrote the state; see actors.Listed.
	Outdated bool `json:"outdated,omitempty"`
}

// IndexedValues are an actor's values of the fields in LookupView.Index, as text.
type IndexedValues struct {
	Values []string `json:"values,omitempty"`
}

// CountView is the response of GET /v1/actors/{kind}?count=true.
type CountView struct {
	Kind   string `json:"kind"`
	Prefix string `json:"prefix"`
	Count  uint64 `json:"count"`
	// Lacks is as in ListView.
	Lacks string `json:"lacks,omitempty"`
	LookupView
}

// DeleteView is the response of DELETE /v1/actors/{kind}/{key}.
type DeleteView struct {
	Kind    string `json:"kind"`
	Key     string `json:"key"`
	Deleted bool   `json:"deleted"`
}

// OutcomeView is the response of POST /v1/outcome/{kind}/{key}: the outcome of a command.
type OutcomeView struct {
	// State is "committed" if the command took effect, "rejected" if the behavior rejected
	// it, "fenced" if it did not run and never will, or "forgotten" if it is too old to be
	// remembered.
	State string `json:"state"`
	// Reply is the reply of a committed command. If the request named no method, Payload has
	// it in base64, and Note says why. If it was too large to be stored, there is only Note.
	Reply     json.RawMessage   `json:"reply,omitempty"`
	Payload   string            `json:"payload,omitempty"`
	Note      string            `json:"note,omitempty"`
	Rejection *RejectionProblem `json:"rejection,omitempty"`
}

// EventView is the data of one event of a stream.
type EventView struct {
	Kind string    `json:"kind"`
	Key  string    `json:"key"`
	Type string    `json:"type"`
	Time time.Time `json:"time"`
	// Event is the event in protobuf's JSON form. If that fails, Payload has it in
	// base64, and Note says why.
	Event   json.RawMessage `json:"event,omitempty"`
	Payload string          `json:"payload,omitempty"`
	Note    string          `json:"note,omitempty"`
}

// Events of a stream that no actor emitted. Types of messages have a dot or begin
// with a capital letter.
const (
	// EventGap: events before the following ones were deleted.
	EventGap = "gap"
	// EventProblem: the watch ended; the data is the Problem.
	EventProblem = "problem"
)

// GapView is the data of a gap.
type GapView struct {
	Message   string `json:"message"`
	Partition uint64 `json:"partition"`
}

// IndexesView is the response of GET /v1/indexes.
type IndexesView struct {
	Indexes []directory.Index `json:"indexes"`
}

// The names of a live query's server-sent events, besides [EventProblem]. Events with a reply have no name.
const (
	// EventRejected carries the Problem of a rejection. The stream continues.
	EventRejected = "rejected"
	// EventDone carries the reply that meets the stream's condition, and ends the stream.
	EventDone = "done"
)

// CountsView is the response of GET /v1/counts.
type CountsView struct {
	Counts []KindCount `json:"counts"`
}

// KindCount is the number of actors of a kind.
type KindCount struct {
	Kind  string `json:"kind"`
	Count uint64 `json:"count"`
	// Precision is one of the constants below.
	Precision string `json:"precision"`
}

// Values of KindCount.Precision.
const (
	// CountExact: all partitions were counted.
	CountExact = "exact"
	// CountEstimate: the count is extrapolated from some partitions.
	CountEstimate = "estimate"
	// CountMinimum: the number is a lower bound, because the counted actors allow no estimate of the others.
	CountMinimum = "minimum"
)
