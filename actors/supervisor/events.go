package supervisor

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
)

// EventKind is the type of an Event.
type EventKind uint8

// The kinds of Event.
const (
	// ChildFailed: the child failed and is being stopped; it will be restarted at RestartAt.
	ChildFailed EventKind = iota + 1
	// Restarted: the child was spawned again.
	Restarted
	// GaveUp: the child failed too often, or in a way that no restart can fix, and stays
	// stopped.
	GaveUp
	// Quarantined: the child was stopped on purpose, until it is released.
	Quarantined
)

var kindNames = [...]string{"", "failed", "restarted", "gave up", "quarantined"}

func (k EventKind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return fmt.Sprintf("event %d", uint8(k))
}

// Event is one step of supervision, for logs, metrics and the supervision tree.
type Event struct {
	Kind EventKind
	// Who is the child's name.
	Who string
	// Why is the reason of the failure or quarantine.
	Why string
	// When is the time of the newest tick, in nanoseconds.
	When int64
	// Attempt numbers the failure or restart within the policy's period.
	Attempt int
	// RestartAt is when the child will be restarted, for ChildFailed.
	RestartAt int64
}

// Failed informs a parent that the Strategy stopped one of its children. The parent
// spawns it again when a tick passes RestartAtNanos, unless GiveUp is set.
type Failed struct {
	PID    *actor.PID
	Reason any
	// Attempt numbers the failure within the policy's period.
	Attempt        int
	RestartAtNanos int64
	// GiveUp means that the child must not be restarted.
	GiveUp bool
}

// Report announces that a child is no longer restarted. The node's root receives it and
// informs the ring owner, which places the replica elsewhere.
type Report struct {
	// Name is the child's name, such as "replica/7".
	Name   string
	PID    *actor.PID
	Reason any
	// Failures is the number of failures within the policy's period.
	Failures int
	// When is the time of the newest tick, in nanoseconds.
	When int64
}

// why returns a failure's reason as text.
func why(reason any) string {
	if err, ok := reason.(error); ok {
		return err.Error()
	}
	return fmt.Sprint(reason)
}
