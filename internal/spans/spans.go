// Package spans describes spans that outlast a turn, such as the steps of a workflow. No node keeps
// such a span in memory: its ID is known in advance, and the turn that ends it reports all of it.
package spans

import (
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// HopsMax ends a trace after a chain of that many sends, timers and tasks, or rounds of a workflow.
// Actors that keep sending would otherwise be traced forever.
const HopsMax = 64

// Finished is a span that has ended.
type Finished struct {
	// Parent is the span that it belongs to.
	Parent     *messages.TraceContext
	ID         [8]byte
	Name       string
	Start, End time.Time
	// Attributes alternate between names and values.
	Attributes []any
	// Failure is the reason why the span has failed, or empty.
	Failure string
}

// Effects are what a turn changes about its tracing.
type Effects struct {
	// Finished spans are recorded once the turn is committed, so a repeated turn repeats none.
	Finished []Finished
	// UntracedTimers keeps the turn's timers out of its trace.
	UntracedTimers bool
}

// Recorder is a tracer that also takes finished spans.
type Recorder interface {
	// RecordSpan exports a span. It does not block.
	RecordSpan(s Finished)
}
