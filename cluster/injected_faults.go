package cluster

// InjectedFaults are the faults that a chaos run injects into a node. With Config.AllowChaos,
// POST /v1/chaos sets them, DELETE removes them and GET returns them.
type InjectedFaults struct {
	// Links are faults of messages to other nodes.
	Links []LinkFault `json:"links,omitempty"`
	// DiskFull fails all writes, DiskFailing all syncs; either must stop the node.
	// DiskSlowMs is added to the time of each sync, in milliseconds.
	DiskFull    bool  `json:"disk_full,omitempty"`
	DiskFailing bool  `json:"disk_failing,omitempty"`
	DiskSlowMs  int64 `json:"disk_slow_ms,omitempty"`
	// ClockOffsetMs is added to the node's clock, in milliseconds. ClockDriftPPM is the
	// clock's drift from now on, in parts per million.
	ClockOffsetMs int64 `json:"clock_offset_ms,omitempty"`
	ClockDriftPPM int64 `json:"clock_drift_ppm,omitempty"`
	// Paused freezes the node's engine, as a stopped process or a long pause of the machine do.
	Paused bool `json:"paused,omitempty"`
	// ForMs is how long the faults last, in milliseconds, or 0 for until the next request.
	// A limit removes the faults even if the program that set them has died.
	ForMs int64 `json:"for_ms,omitempty"`
	// Number orders requests: one with a lower number than an earlier one is late, for
	// example because the node's process was paused, and changes nothing. A request
	// without a number always counts.
	Number int64 `json:"number,omitempty"`
}

// LinkFault is a fault of the messages that a node sends to another one.
type LinkFault struct {
	// To is the other node's name or ID, or "*" for every other node.
	To string `json:"to"`
	// Drop drops everything. LossPercent drops a share of gossip's packets and of the writes
	// to a link; one lost write breaks the link, as TCP would after a while.
	Drop        bool  `json:"drop,omitempty"`
	LossPercent int64 `json:"loss_percent,omitempty"`
	// DelayMs delays each write, by up to JitterMs more.
	DelayMs  int64 `json:"delay_ms,omitempty"`
	JitterMs int64 `json:"jitter_ms,omitempty"`
	// Plane is "links" for messages of actors and replicas, "gossip", or empty for both.
	Plane string `json:"plane,omitempty"`
}
