package coordinator

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// startSpan starts the next step of a traced request, and ends the previous one.
func (c *coordinator) startSpan(r *call.Request, kind actors.SpanKind, name string, attributes ...any) {
	endSpan(r, nil)
	if caller := r.Call.GetTrace(); c.cfg.Tracer != nil && caller.GetSampled() {
		r.Trail.Span = c.cfg.Tracer.StartSpan(caller, kind, name, append(attributes, "partition", c.cfg.Partition)...)
	}
}

// endSpan ends the current step of a request. Without a reply, its result is unknown.
func endSpan(r *call.Request, reply *messages.Reply) {
	if r.Trail.Span == nil {
		return
	}
	if reply != nil {
		actors.EndSpan(r.Trail.Span, reply)
	} else {
		r.Trail.Span.End()
	}
	r.Trail.Span = nil
}

// traceOf is the span that a request carries to another node.
func traceOf(r *call.Request) *messages.TraceContext {
	if r.Trail.Span != nil {
		return r.Trail.Span.Context()
	}
	return r.Call.GetTrace()
}
