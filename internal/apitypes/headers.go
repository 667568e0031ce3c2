package apitypes

// Headers of requests.
const (
	// HeaderIdempotencyKey makes a command take effect at most once.
	HeaderIdempotencyKey = "Idempotency-Key"
	// HeaderRequestTimeout is how long the caller waits, such as "1.5s".
	HeaderRequestTimeout = "Request-Timeout"
	// HeaderRead lets any replica answer a query: "stale; max-lag=500ms".
	HeaderRead = "Read"
	// HeaderOutcome with the value "resolve" asks a service for the outcome of a command instead of
	// running it.
	HeaderOutcome = "Outcome"
	// HeaderLastEventID is the position that a client of server-sent events resumes from.
	HeaderLastEventID = "Last-Event-ID"
	// HeaderGossipPort is in the response of /healthz, for a node whose --join names the port for clients.
	HeaderGossipPort = "Ringmaster-Gossip-Port"
	// HeaderForwarded marks a forwarded request with the name of the node that must answer it. Nodes do
	// not forward it again, so no request loops.
	HeaderForwarded = "Ringmaster-Passed-On-To"
	// HeaderOperation has an ID that the requests of one administrative action to several nodes share, so that the history
	// shows the action once. That of a scheduled backup begins with ScheduledOperation.
	HeaderOperation    = "Ringmaster-Operation"
	ScheduledOperation = "scheduled-"
	// HeaderOrigin and HeaderFetchSite identify the web page that sent a request.
	HeaderOrigin    = "Origin"
	HeaderFetchSite = "Sec-Fetch-Site"
)

// Headers of responses to calls.
const (
	HeaderNode      = "Actor-Node"
	HeaderPartition = "Actor-Partition"
	HeaderTerm      = "Actor-Term"
	HeaderIndex     = "Actor-Index"
	HeaderReplayed  = "Actor-Replayed"
	HeaderCommitted = "Actor-Committed"
	HeaderLag       = "Actor-Lag"
	HeaderVersion   = "Actor-Version"
)

// Headers of gRPC and Connect errors, for clients that cannot decode the error's detail.
const (
	// HeaderCode is the code of the call, such as "outcome_unknown".
	HeaderCode = "Actor-Code"
	// HeaderRejection is the behavior's code for a rejection, percent-encoded.
	HeaderRejection = "Actor-Rejection"
	// HeaderPartitions is the number of partitions, in the response to a batch or stream. With it, a client can compute
	// the partition of a key.
	HeaderPartitions = "Actor-Partitions"
	// HeaderDrained is a trailer of a stream of calls: the calls without a result did not run.
	HeaderDrained = "Actor-Drained"
	// HeaderExplain is an ID of the error catalog.
	HeaderExplain = "Explain"
)
