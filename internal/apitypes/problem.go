package apitypes

import "encoding/json"

// Problem is the body of every error response. Code is a messages.Code in lower case and without
// its prefix, such as "rejected" or "outcome_unknown", or one of "method_not_allowed", "too_large",
// "not_ready", "condition_not_met", "run_failed" and "internal".
type Problem struct {
	Code string `json:"code"`
	// Message describes the failure, its subject and the next step.
	Message string `json:"message"`
	// Explain is an error ID: 'ringmaster explain ID' has the details.
	Explain string `json:"explain"`
	// Rejection is set with the code "rejected", and with "condition_not_met" instead of LastReply.
	Rejection *RejectionProblem `json:"rejection,omitempty"`
	// Committed means, with the code "outcome_unknown", that the command took effect and only
	// its reply is missing.
	Committed bool `json:"committed,omitempty"`
	// DidYouMean is the most similar of the names in Known, which exist.
	DidYouMean string   `json:"did_you_mean,omitempty"`
	Known      []string `json:"known,omitempty"`
	// Partition is the partition of the call.
	Partition *uint64 `json:"partition,omitempty"`
	// Master is the name of the node believed to be its master.
	Master string `json:"master,omitempty"`
	// Missing are the unreachable nodes.
	Missing []string `json:"missing,omitempty"`
	// RetryAfterMillis is how long to wait before another attempt.
	RetryAfterMillis int64 `json:"retry_after_ms,omitempty"`
	// Sends are the undelivered sends of an actor that was not found.
	Sends []SendView `json:"sends,omitempty"`
	// LastReply is the newest reply of the query, with the code "condition_not_met".
	LastReply json.RawMessage `json:"last_reply,omitempty"`
	// Run is the JSON form of the run's runpb.Info, with the code "run_failed".
	Run json.RawMessage `json:"run,omitempty"`
}

// RejectionProblem is the rejection of a command by its behavior.
type RejectionProblem struct {
	Code    string `json:"code"`
	Message string `json:"message"`
}
