package apitypes

import "encoding/json"

// WorkflowsView is the response of GET /v1/workflows.
type WorkflowsView struct {
	Node      string         `json:"node"`
	Workflows []WorkflowView `json:"workflows"`
}

// WorkflowView describes a workflow.
type WorkflowView struct {
	Kind string `json:"kind"`
	// Input is the full name of the input's type. InputFields lists its fields: "Order { string item }".
	Input       string       `json:"input"`
	InputFields string       `json:"input_fields"`
	Signals     []SignalView `json:"signals"`
	// Counts maps each status to its number of runs, if the request asks for counts.
	Counts map[string]uint64 `json:"counts,omitempty"`
	// More lists the statuses whose count was capped at 10,000.
	More []string `json:"more,omitempty"`
	// CountError explains why Counts is missing.
	CountError string `json:"count_error,omitempty"`
}

// SignalView describes a signal of a workflow.
type SignalView struct {
	Name string `json:"name"`
	// Message is the full name of the signal's type. MessageFields lists its fields.
	Message       string `json:"message"`
	MessageFields string `json:"message_fields"`
}

// RunsView is the response of GET /v1/workflows/{kind}.
type RunsView struct {
	Kind string `json:"kind"`
	// Runs are the JSON forms of runpb.Info, newest first, without results.
	Runs []json.RawMessage `json:"runs"`
	// Next is the value of the parameter "after" that fetches the next page; empty on the last page.
	Next string `json:"next,omitempty"`
}
