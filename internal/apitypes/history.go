package apitypes

import (
	"encoding/json"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// HistoryView is the response of GET /v1/actors/{kind}/{key}/history: the recent turns of an
// actor, the newest first, as far back as the log of its partition goes. Queries and failed
// calls leave no entry in the log.
type HistoryView struct {
	// Node is the node whose log was read; empty for turns from the archive.
	Node      string     `json:"node"`
	Actor     string     `json:"actor"`
	Partition uint64     `json:"partition"`
	Turns     []TurnView `json:"turns"`
	// LogBegins is the oldest entry of the log. Older turns are unknown.
	LogBegins LogBegins `json:"log_begins"`
	// Next is the parameter before of the next page; 0 on the last page.
	Next uint64 `json:"next,omitempty"`
}

// LogBegins is the oldest entry of a log; its index is 0 if the log is empty.
type LogBegins struct {
	Index uint64    `json:"index"`
	Time  time.Time `json:"time,omitzero"`
}

// TurnView is one turn of an actor.
type TurnView struct {
	// Index and Term identify the turn's log entry; Term is 0 for a turn from the archive. Time is by the master's clock.
	Index uint64    `json:"index"`
	Term  uint64    `json:"term"`
	Time  time.Time `json:"time"`
	// Cause is "call", "send", "timer", "task", "delete", "release" for a change of declared schedules, or "failure" for the
	// notices about a failing actor.
	Cause  string `json:"cause"`
	Method string `json:"method,omitempty"`
	// Release is the application's release that ran the turn; empty if the log does not say.
	Release string `json:"release,omitempty"`
	// Caller is the name of the client, or "client " and the beginning of its session's ID if
	// clients have no names. From is the sender, KIND/KEY. Timer is the name of the timer.
	Caller string `json:"caller,omitempty"`
	From   string `json:"from,omitempty"`
	Timer  string `json:"timer,omitempty"`
	// Result is "ok", "rejected", or "fenced" for a request that never ran. In a transaction, it is the outcome of
	// the whole: also "prepared" before the decision, or "aborted" after an error. Message is the
	// reason, or describes the start or failure of a task's attempt, which runs no handler.
	Result  string `json:"result"`
	Message string `json:"message,omitempty"`
	// DurationMillis is the time of the handler; nil in entries of older programs.
	DurationMillis *float64        `json:"duration_ms,omitempty"`
	Reply          json.RawMessage `json:"reply,omitempty"`
	// Version is the actor's version after the turn; 0: the turn did not change it.
	Version uint64 `json:"version,omitempty"`
	// Events, Sends and Tasks count the turn's effects of each type.
	Events int `json:"events"`
	Sends  int `json:"sends"`
	Tasks  int `json:"tasks"`
	// Interactions describe the turn's asks, topics and watches, such as "asked product.Price".
	Interactions []string `json:"interactions,omitempty"`
	// Repair is the ID of the repair that the turn belongs to.
	Repair string `json:"repair,omitempty"`
	// Transaction is nil unless the turn is part of one.
	Transaction *TransactionView `json:"transaction,omitempty"`
	// Changes are the turn's first changes of the state and of buckets, and MoreChanges counts the others. They need
	// the parameter show.
	Changes     []TurnChange `json:"changes,omitempty"`
	MoreChanges int          `json:"more_changes,omitempty"`
	// State is the state after a turn that changed it. It needs show=states.
	State json.RawMessage `json:"state,omitempty"`
	// Note says why Changes lack those of the state, or why State is absent.
	Note string `json:"note,omitempty"`
}

// TransactionView is a transaction as one of its turns knows it.
type TransactionView struct {
	// ID is the same in all of its turns. It is empty if the first actor's prepared turn has left the log.
	ID string `json:"id,omitempty"`
	// Actors are KIND/KEY, in the order of their turns. Actors that later turns added are missing.
	Actors []string `json:"actors"`
	// ForwardedTo is the actor whose reply became that of the turn.
	ForwardedTo string `json:"forwarded_to,omitempty"`
}

// The values of the parameter show of an actor's history. ShowStates includes ShowChanges.
const (
	ShowChanges = "changes"
	ShowStates  = "states"
)

// TurnChange is one thing that a turn changed.
type TurnChange struct {
	// Action is "created" or "deleted" for the actor; "changed", "added" or "removed" for a value in the state; and
	// "set" or "removed" for a bucket entry, whose previous value the log lacks.
	Action string `json:"action"`
	// Path leads to the value, such as seats["a3"].holder. Before and After are shortened texts.
	Path   string `json:"path,omitempty"`
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

// TurnPage has some turns of an actor, the newest first.
type TurnPage struct {
	Turns []LoggedTurn
	// Begins is the oldest entry of the log, and BeginsAt its time.
	Begins   uint64
	BeginsAt time.Time
	// Next is the index before which the next page begins; 0: there is none.
	Next uint64
}

// LoggedTurn is a turn in a partition's log.
type LoggedTurn struct {
	*messages.Turn

	Index, Term uint64
	Time        time.Time
	// Release is TurnView.Release.
	Release string
	// Preparation is the prepared turn that this turn decides; nil if there is none in the log.
	Preparation *messages.PreparedTurn
}
