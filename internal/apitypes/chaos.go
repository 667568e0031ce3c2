package apitypes

// The faults of a node.
const (
	// FaultStop kills the node, as kill -9 does.
	FaultStop = "stop"
	// FaultPause freezes its engine.
	FaultPause = "pause"
	// FaultIsolate drops all messages between it and other nodes.
	FaultIsolate = "isolate"
	// FaultSlow delays all messages that it sends to other nodes.
	FaultSlow = "slow"
	// FaultHeal ends all faults. It restarts a stopped node of 'ringmaster dev'.
	FaultHeal = "heal"
)

// NodeFault is the fault of a member; Fault is empty if it has none.
type NodeFault struct {
	Node  string `json:"node"`
	Fault string `json:"fault"`
}

// NodeFaultsView is the response of GET /v1/chaos/nodes.
type NodeFaultsView struct {
	Nodes []NodeFault `json:"nodes"`
}

// InjectView is the response of POST /v1/chaos/nodes/{name}/{fault}.
type InjectView struct {
	Node    string `json:"node"`
	Member  string `json:"member"`
	Fault   string `json:"fault"`
	Message string `json:"message"`
	// Command does the same on the command line.
	Command string `json:"command"`
}
