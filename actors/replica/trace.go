package replica

import (
	"encoding/hex"
	"log/slog"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// hopsMax ends a trace after so many sends, timers and tasks, one caused by the other. Actors
// that keep sending would otherwise be traced forever.
const hopsMax = 64

// startSpan starts a span below that of the caller; nil if the trace is not recorded.
func (r *Replica) startSpan(partition uint64, caller *messages.TraceContext, kind actors.SpanKind, name string, attributes ...any) actors.TraceSpan {
	if r.host.cfg.Tracer == nil || !caller.GetSampled() {
		return nil
	}
	return r.host.cfg.Tracer.StartSpan(caller, kind, name, append(attributes, "partition", partition, "term", r.term)...)
}

// trace starts the span of a request at this replica. endTrace ends it.
func (r *Replica) trace(req *call.Request) {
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
	if span := r.startSpan(r.numberOf(req), c.GetTrace(), kind, "turn "+c.GetKind()+"."+method, "key", c.GetKey()); span != nil {
		req.Span = span
		span.Phase("wait")
	}
}

func endTrace(req *call.Request, reply *messages.Reply) {
	if req.Span == nil {
		return
	}
	if reply.GetIndex() > 0 {
		req.Span.Set("index", reply.GetIndex())
	}
	if reply.GetReplayed() {
		req.Span.Set("replayed", true)
	}
	actors.EndSpan(req.Span, reply)
	req.Span = nil
}

// waitAfter names what a reply waits for after its handler.
func waitAfter(t *turn, done *turns.Turn) string {
	if t.Query() || done.Err != nil {
		return "confirm master"
	}
	return "commit"
}

// traceEffects makes a turn the caller of its sends, timers and tasks. It returns how many
// bytes that adds.
func (m *master) traceEffects(t *turn, e *messages.Turn) int {
	if len(e.GetSends())+len(e.GetTimers())+len(e.GetWorks()) == 0 || !m.r.writesLevel2() {
		return 0
	}
	trace := t.req.Span.Context()
	if trace.Hops++; trace.GetHops() > hopsMax {
		return 0
	}
	n := len(e.GetSends()) + len(e.GetWorks())
	for _, s := range e.GetSends() {
		s.Trace = trace
	}
	for _, w := range e.GetWorks() {
		w.Trace = trace
	}
	for _, c := range e.GetTimers() {
		// Of a periodic timer, only the first firing belongs to the trace.
		if c.GetTimer() != nil && c.GetName() != t.Fired.GetName() {
			c.Trace = trace
			n++
		}
	}
	return n * proto.Size(trace)
}

// loggerOf returns a logger that adds the trace ID of a call.
func (r *Replica) loggerOf(c *messages.Call) *slog.Logger {
	if id := c.GetTrace().GetTraceId(); len(id) > 0 {
		return r.logger.With("trace_id", hex.EncodeToString(id))
	}
	return r.logger
}
