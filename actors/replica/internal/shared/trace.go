package shared

import (
	"encoding/hex"
	"log/slog"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/messages"
)

// StartSpan starts a span below the caller's span; nil if the trace is not recorded.
func (e *Env) StartSpan(
	partition uint64, caller *messages.TraceContext, kind actors.SpanKind, name string, attributes ...any,
) actors.TraceSpan {
	if e.Cfg.Tracer == nil || !caller.GetSampled() {
		return nil
	}
	return e.Cfg.Tracer.StartSpan(caller, kind, name, append(attributes, "partition", partition, "term", e.Term)...)
}

// Trace starts the span of a request at this replica. EndTrace ends it.
func (e *Env) Trace(req *call.Request) {
	c := req.Call
	if c.GetTrace() == nil {
		return
	}
	kind := actors.SpanInternal
	switch {
	case c.GetCause() != nil:
		kind = actors.SpanConsumer
	case req.Redirect == nil: // another node forwarded it
		kind = actors.SpanServer
	}
	method := c.GetMethod()
	if c.GetDelete() {
		method = "delete"
	}
	if span := e.StartSpan(e.PartitionOf(req), c.GetTrace(), kind, "turn "+c.GetKind()+"."+method, "key", c.GetKey()); span != nil {
		req.Span = span
		span.Phase("wait")
	}
}

// EndTrace ends the span of a request that gets this reply.
func EndTrace(req *call.Request, reply *messages.Reply) {
	if req.Span == nil {
		return
	}
	if reply.GetIndex() > 0 {
		req.Span.Set("index", reply.GetIndex())
	}
	if reply.GetReplayed() {
		req.Span.Set("replayed", true)
	}
	TraceAbort(req.Span, reply.GetRejection().GetAbort())
	actors.EndSpan(req.Span, reply)
	req.Span = nil
}

// TraceAbort notes why a turn has ended its transaction, if it has.
func TraceAbort(span actors.TraceSpan, why messages.Abort) {
	if why != messages.Abort_ABORT_UNSPECIFIED {
		span.Set("abort", strings.ToLower(strings.TrimPrefix(why.String(), "ABORT_")))
	}
}

// spanRecorder is a tracer that also takes finished spans.
type spanRecorder interface {
	RecordSpan(caller *messages.TraceContext, id [8]byte, name string, start, end time.Time, failure string, attributes ...any)
}

// RecordSpans records the spans that committed turns have ended.
func (e *Env) RecordSpans(finished []library.FinishedSpan) {
	for _, s := range finished {
		if recorder, ok := e.Cfg.Tracer.(spanRecorder); ok {
			recorder.RecordSpan(s.Parent, s.ID, s.Name, s.Start, s.End, s.Failure, s.Attributes...)
		}
	}
}

// LoggerOf returns a logger that adds the trace ID of a call.
func (e *Env) LoggerOf(c *messages.Call) *slog.Logger {
	if id := c.GetTrace().GetTraceId(); len(id) > 0 {
		return e.Logger.With("trace_id", hex.EncodeToString(id))
	}
	return e.Logger
}
