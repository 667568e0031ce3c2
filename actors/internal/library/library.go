// Package library defines what package actors offers to Ringmaster's own libraries, such as
// workflows, but not to users.
package library

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/spans"
	"github.com/ringmaster/ringmaster/messages"
)

// Turn is a library's access to a turn in progress.
type Turn interface {
	Faults
	// Try calls f. If f requests an impossible effect, Try returns that error, and the caller must
	// Revert. Failed reads and effects that the engine refuses for now still end the turn.
	Try(f func()) error
	// Failed reports whether a panic in progress is the engine's.
	Failed() bool
	// Revert discards the effects so far, and reads the state from before the turn into state.
	Revert(state proto.Message)
	// Cache is a value that lives as long as the activation. It is not reverted if a turn fails.
	Cache() *any
	// RequireTaskOptions refuses the turn unless the cluster's feature level allows labeled tasks.
	RequireTaskOptions()
	// RequireOwnCommand fails the turn unless its own behavior has this command.
	RequireOwnCommand(kind, name string)
	// CheckSend returns the error with which a send of this command would fail the turn, or nil.
	CheckSend(kind, key, name string) error
	// SetTaskID sets the public ID of the task that the turn has just started.
	SetTaskID(id string)
	// Tracing gives access to the turn's trace.
	Tracing() Tracing
}

// Tracing lets a library place the effects of a turn in a trace of its own.
type Tracing interface {
	// Span returns a new message that identifies the handler's span, or nil if it is not traced.
	Span() *messages.TraceContext
	// TraceSend sets the parent of the send that the turn has just made.
	TraceSend(parent *messages.TraceContext)
	// TraceTask sets the parent of the task that the turn has just started.
	TraceTask(parent *messages.TraceContext)
	// UntraceTimers keeps the turn's timers out of its trace.
	UntraceTimers()
	// RecordSpan records a span once the turn is committed, even if the turn itself is not traced.
	RecordSpan(s spans.Finished)
}

// Option marks an option that only a library's own Define takes.
type Option interface{ LibraryOption() }

// Faults is the part of fault.Points that libraries use. It has no effect outside simulations.
type Faults interface {
	// Reached records that a state was reached in which guarantees are most easily broken.
	Reached(state string)
	// Planted reports whether the named defect is turned on.
	Planted(defect string) bool
}
