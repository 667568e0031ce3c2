package apitypes

import "github.com/ringmaster/ringmaster/internal/protocol"

// NodeReport is the response of GET /v1/dashboard/node: what a node adds to the dashboards
// of other nodes. Its figures count from the start of the node.
type NodeReport struct {
	// Status has only the partitions that this node has a replica of, and of its members
	// only whether they are linked.
	Status *Status `json:"status"`
	// Calls are the methods that clients have called at this node.
	Calls []CallStats `json:"calls"`
	// Tasks are the attempts of tasks that ended at this node. Their results are the outcomes, such as "succeeded".
	Tasks []CallStats `json:"tasks,omitempty"`
	// Turns are the turns and queries that ended at this node, whatever their cause. Their times are those of the handlers.
	Turns []CallStats `json:"turns,omitempty"`
	// Lists are the lists that this node served as a whole, and ListQuestions the questions of Go clients' lists. Their
	// Method is the index.
	Lists         []CallStats `json:"lists,omitempty"`
	ListQuestions []CallStats `json:"list_questions,omitempty"`
	// Sockets counts the open WebSockets, and Memberships the actors' members that are connected through them.
	Sockets     int `json:"sockets,omitempty"`
	Memberships int `json:"memberships,omitempty"`
	// Fsync is the distribution of the fsync durations of the node's store.
	Fsync       Histogram `json:"fsync"`
	MemoryBytes uint64    `json:"memory_bytes"`
	// Revision changes whenever the node records something for the history.
	Revision uint64 `json:"revision"`
}

// CallStats counts the calls of one method at one node.
type CallStats struct {
	Kind   string `json:"kind"`
	Method string `json:"method"`
	Query  bool   `json:"query,omitempty"`
	// Results counts the calls by result, such as "ok" or "rejected".
	Results  map[string]uint64 `json:"results"`
	InFlight int64             `json:"in_flight,omitempty"`
	// Seconds is the distribution of the times from call to reply.
	Seconds Histogram `json:"seconds"`
}

// ListFigures describe the lists of one kind and index at all nodes, since they started.
type ListFigures struct {
	Kind string `json:"kind"`
	// Index is the fields of the index, separated by commas, or "(key)" or "(unknown)".
	Index string `json:"index"`
	// Questions means that the figures describe the questions of Go clients to single groups, instead of whole lists.
	Questions bool   `json:"questions,omitempty"`
	Count     uint64 `json:"count"`
	// Failed counts all results but success. Like Count, it leaves out invalid requests.
	Failed    uint64  `json:"failed"`
	PerSec    float64 `json:"per_s"`
	P50Millis float64 `json:"p50_ms"`
	P99Millis float64 `json:"p99_ms"`
}

// Histogram counts values by size.
type Histogram = protocol.Histogram
