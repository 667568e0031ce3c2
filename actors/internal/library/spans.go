package library

import (
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// HopsMax ends a trace after a chain of that many sends, timers and tasks, or rounds of a workflow.
// Actors that keep sending would otherwise be traced forever.
const HopsMax = 64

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
	RecordSpan(s FinishedSpan)
}

// FinishedSpan is a span that has outlasted a turn, such as a step of a workflow. No node keeps it
// in memory: its ID is known in advance, and the turn that ends it reports all of it.
type FinishedSpan struct {
	Parent     *messages.TraceContext
	ID         [8]byte
	Name       string
	Start, End time.Time
	// Failure is the reason why the span has failed, or empty.
	Failure string
	// Attributes alternate between names and values.
	Attributes []any
}

// Spans is what a turn changes about its tracing.
type Spans struct {
	// Finished spans are recorded once the turn is committed, so a repeated turn repeats none.
	Finished []FinishedSpan
	// UntracedTimers keeps the turn's timers out of its trace.
	UntracedTimers bool
}
