package shared

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
)

// DeadlineOf returns the deadline of a request that arrives now, in steady time. It returns 0 for a request without a
// deadline, and for work that the cluster would only repeat.
func (e *Env) DeadlineOf(req *call.Request) int64 {
	timeout := time.Duration(req.Call.GetTimeoutMs()) * time.Millisecond
	switch cause := req.Call.GetCause(); {
	case cause != nil && !cause.GetAsked() && cause.GetLock() == nil:
		return 0
	case req.Deadline == 0 && timeout > 0: // it has passed no coordinator of this node
		return e.Cfg.Steady() + int64(timeout)
	}
	return req.Deadline
}
