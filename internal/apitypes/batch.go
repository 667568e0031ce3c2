package apitypes

import (
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// BatchCall is one call in the body of POST /v1/batch or /v1/read-together.
type BatchCall struct {
	// ID is any value, which the result repeats.
	ID      json.RawMessage `json:"id,omitempty"`
	Kind    string          `json:"kind,omitempty"`
	Key     string          `json:"key,omitempty"`
	Method  string          `json:"method,omitempty"`
	Request json.RawMessage `json:"request,omitempty"`
	Delete  bool            `json:"delete,omitempty"`
	// IdempotencyKey is nil if it is absent. An empty one is a mistake.
	IdempotencyKey *string `json:"idempotency_key,omitempty"`
	TimeoutMillis  uint32  `json:"timeout_ms,omitempty"`
	MaxLagMillis   uint32  `json:"max_lag_ms,omitempty"`
	MinIndex       uint64  `json:"min_index,omitempty"`
	Traceparent    string  `json:"traceparent,omitempty"`
	Tracestate     string  `json:"tracestate,omitempty"`
}

// CheckKeys returns an error if decoding has altered a key. text is the JSON of the call. The request is checked with its type.
func (c *BatchCall) CheckKeys(text []byte) error {
	if c.IdempotencyKey == nil {
		return checkKeys(text, c.Key)
	}
	return checkKeys(text, c.Key, *c.IdempotencyKey)
}

func checkKeys(text []byte, keys ...string) error {
	if slices.ContainsFunc(keys, func(key string) bool { return strings.ContainsRune(key, utf8.RuneError) }) {
		return protocol.CheckJSONText(text)
	}
	return nil
}

// BatchView is the response of POST /v1/batch and /v1/read-together.
type BatchView struct {
	// Failed counts the results with an error.
	Failed int `json:"failed"`
	// Results are in the order of the calls.
	Results []BatchResult `json:"results"`
}

// BatchResult is the outcome of one call, with the HTTP status that it would get alone.
type BatchResult struct {
	ID     json.RawMessage `json:"id,omitempty"`
	Status int             `json:"status"`
	Reply  json.RawMessage `json:"reply,omitempty"`
	Error  *Problem        `json:"error,omitempty"`
	// The other fields are the response headers of a single call.
	Node        string `json:"node,omitempty"`
	Partition   uint64 `json:"partition,omitempty"`
	Term        uint64 `json:"term,omitempty"`
	Index       uint64 `json:"index,omitempty"`
	Version     uint64 `json:"version,omitempty"`
	Replayed    bool   `json:"replayed,omitempty"`
	LagMillis   uint32 `json:"lag_ms,omitempty"`
	Traceparent string `json:"traceparent,omitempty"`
}

// LiveCall is one query in the body of POST /v1/live.
type LiveCall struct {
	Kind    string          `json:"kind"`
	Key     string          `json:"key"`
	Method  string          `json:"method"`
	Request json.RawMessage `json:"request"`
	// Digest is that of the reply that the client has from an earlier stream.
	Digest string `json:"digest"`
}

// CheckKeys is like [BatchCall.CheckKeys].
func (c *LiveCall) CheckKeys(text []byte) error { return checkKeys(text, c.Key) }

// LiveError is an event of POST /v1/live. Other events have the field reply instead of error, unless the client has it.
type LiveError struct {
	// Call is the position of the query in the request.
	Call int `json:"call"`
	// Digest is set for a rejection. Without it, the query has ended.
	Digest string   `json:"digest,omitempty"`
	Error  *Problem `json:"error"`
}
