// Package headers names the HTTP headers of the API.
package headers

// Headers of requests.
const (
	// IdempotencyKey makes a command take effect at most once.
	IdempotencyKey = "Idempotency-Key"
	// RequestTimeout is how long the caller waits, such as "1.5s".
	RequestTimeout = "Request-Timeout"
	// Read lets any replica answer a query: "stale; max-lag=500ms".
	Read = "Read"
	// Outcome with the value "resolve" asks a service for the outcome of a command instead of
	// running it.
	Outcome = "Outcome"
	// LastEventID is the position that a client of server-sent events resumes from.
	LastEventID = "Last-Event-ID"
	// Forwarded marks a forwarded request with the name of the node that must answer it. Nodes do
	// not forward it again, so no request loops.
	Forwarded = "Ringmaster-Passed-On-To"
	// Origin and FetchSite identify the web page that sent a request.
	Origin    = "Origin"
	FetchSite = "Sec-Fetch-Site"
)

// Headers of responses to calls.
const (
	Node      = "Actor-Node"
	Partition = "Actor-Partition"
	Term      = "Actor-Term"
	Index     = "Actor-Index"
	Replayed  = "Actor-Replayed"
	Committed = "Actor-Committed"
	Lag       = "Actor-Lag"
	Version   = "Actor-Version"
)

// Headers of gRPC and Connect errors, for clients that cannot decode the error's detail.
const (
	// Code is the code of the call, such as "outcome_unknown".
	Code = "Actor-Code"
	// Rejection is the behavior's code for a rejection, percent-encoded.
	Rejection = "Actor-Rejection"
	// Drained is a trailer of a stream of calls: the calls without a result did not run.
	Drained = "Actor-Drained"
	// Explain is an ID of the error catalog.
	Explain = "Explain"
)
