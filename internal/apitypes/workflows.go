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
	// Counts has the number of runs by status, if the request asks for it.
	Counts map[string]uint64 `json:"counts,omitempty"`
	// More names the statuses with more runs than their count, which stops at 10,000.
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
	// Next is the parameter after of the next page; empty on the last one.
	Next string `json:"next,omitempty"`
}
