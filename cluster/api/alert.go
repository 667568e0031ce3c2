package api

// Alert is a condition that needs an operator. Nodes report alerts in their status;
// 'ringmaster status', 'ringmaster doctor' and the dashboard show those of all nodes.
type Alert struct {
	// Name identifies the condition for programs, such as "timers_overdue".
	Name string `json:"name"`
	// Message says what is wrong, and where. Alerts of several nodes with the same message
	// are shown once.
	Message string `json:"message"`
	// Fix says what to do.
	Fix string `json:"fix,omitempty"`
	// FailsCalls means that calls fail while the condition lasts, so the cluster is not
	// HEALTHY.
	FailsCalls bool `json:"fails_calls,omitempty"`
}
