package apitypes

import (
	"encoding/json"
	"time"
)

// FailingView is the response of these routes.
type FailingView struct {
	// Work is the selected work that still fails, oldest first; Total counts all of it.
	Work  []FailingWork `json:"work"`
	Total uint64        `json:"total"`
	// The results of a retry or discard. Pending counts the work that had no result within a second.
	Succeeded uint64   `json:"succeeded"`
	Discarded uint64   `json:"discarded"`
	Failed    uint64   `json:"failed"`
	Pending   uint64   `json:"pending"`
	NotFound  []string `json:"not_found,omitempty"`
	// Unanswered are the partitions that did not answer, and Problem is the error of one.
	// The other fields leave them out.
	Unanswered []uint64 `json:"unanswered,omitempty"`
	Problem    string   `json:"problem,omitempty"`
}

// FailingWork is a timer, send or task whose newest attempt failed.
type FailingWork struct {
	ID string `json:"id"`
	// Type is "timer", "send" or "task". Held work may also be a "call", an "activation" or a whole "handler".
	Type string `json:"type"`
	// Actor and Method handle it. Request is omitted if it is large or has no JSON form.
	Actor   string          `json:"actor"`
	Method  string          `json:"method"`
	Request json.RawMessage `json:"request,omitempty"`
	// Name names the timer or task, or the sender of a send.
	Name string `json:"name"`
	// Attempts and Since count from the last change of the master.
	Attempts uint32    `json:"attempts"`
	Since    time.Time `json:"since"`
	Reason   string    `json:"reason"`
	// NeedsProgram means that it waits for a program with its kind, task or behavior version.
	NeedsProgram bool `json:"needs_program,omitempty"`
	// Held means that it does not run, because it has crashed nodes.
	Held bool `json:"held,omitempty"`
	// Behind counts the later sends between the same actors, which wait for this send.
	Behind uint64 `json:"behind,omitempty"`
}
