package dispatch

import (
	"net/http"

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

// TraceOf returns the span of the caller.
func (d *Dispatcher) TraceOf(h http.Header) *messages.TraceContext {
	if d.Tracer == nil {
		return nil
	}
	return d.Tracer.Extract(h)
}

// startSpan starts the span of a call, and makes it the caller of the following ones. It
// returns nil if the call is not traced.
func (d *Dispatcher) startSpan(m *Method, c *messages.Call) actors.TraceSpan {
	if d.Tracer == nil {
		return nil
	}
	span := d.Tracer.StartSpan(c.GetTrace(), actors.SpanServer, m.String(), "key", c.GetKey())
	if span != nil {
		c.Trace = span.Context()
	}
	return span
}

// ReportTrace names the span of a call in the headers of its response.
func (d *Dispatcher) ReportTrace(c *messages.Call, h http.Header) {
	if c.GetTrace() != nil {
		d.Tracer.Inject(c.GetTrace(), h)
	}
}
