package api

import (
	"errors"
	"net/http"
	"strings"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Tracer records traced calls. Package cluster/tracing implements it.
type Tracer interface {
	actors.Tracer
	// Extract returns the caller's span from the headers of a request, as defined by the W3C
	// recommendation Trace Context; nil: there is none.
	Extract(h http.Header) *messages.TraceContext
	// Inject writes a span to the headers of a response.
	Inject(c *messages.TraceContext, h http.Header)
}

// traceOf returns the span of the caller.
func (s *Server) traceOf(h http.Header) *messages.TraceContext {
	if s.cfg.Tracer == nil {
		return nil
	}
	return s.cfg.Tracer.Extract(h)
}

// traceStateMax is the length up to which the standard requires that tracestate is passed on.
const traceStateMax = 512

// checkTrace returns the span that a client sent over its link, or nil if it is invalid.
func checkTrace(c *messages.TraceContext) *messages.TraceContext {
	if len(c.GetTraceId()) != 16 || len(c.GetSpanId()) != 8 {
		return nil
	}
	c.Hops, c.State = 0, truncateState(c.GetState())
	return c
}

// truncateState shortens a tracestate as the standard says: it removes long members first, then
// the last ones.
func truncateState(state string) string {
	const longMember = 128
	if len(state) <= traceStateMax {
		return state
	}
	var kept []byte
	for member := range strings.SplitSeq(state, ",") {
		if len(member) > longMember {
			continue
		}
		if len(kept)+len(member) > traceStateMax {
			break
		}
		kept = append(append(kept, member...), ',')
	}
	return strings.TrimSuffix(string(kept), ",")
}

// startSpan starts the span of a call, and makes it the caller of the following ones. It
// returns nil if the call is not traced.
func (s *Server) startSpan(m *method, c *messages.Call) actors.TraceSpan {
	if s.cfg.Tracer == nil {
		return nil
	}
	span := s.cfg.Tracer.StartSpan(c.GetTrace(), actors.SpanServer, m.String(), "key", c.GetKey())
	if span != nil {
		c.Trace = span.Context()
	}
	return span
}

// reportTrace names the span of a call in the headers of its response.
func (s *Server) reportTrace(c *messages.Call, h http.Header) {
	if c.GetTrace() != nil {
		s.cfg.Tracer.Inject(c.GetTrace(), h)
	}
}

// tracedError adds the span of a call to its error.
func (s *Server) tracedError(c *messages.Call, err error) error {
	if e, ok := errors.AsType[*connect.Error](err); ok {
		s.reportTrace(c, e.Meta())
	}
	return err
}
