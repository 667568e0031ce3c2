package actors

import (
	"context"

	"github.com/ringmaster/ringmaster/messages"
)

// StartSpan starts a span within the trace of the current turn or query. Spans that start before this
// span ends are its children.
//
//	span := actors.StartSpan(tx, "parse")
//	defer span.End()
//
// Most requests are not traced. Then, and in tests and simulations, StartSpan returns nil, whose
// methods do nothing.
func StartSpan(tx Reader, name string) *Span {
	activation := readerOf(tx).activation
	if activation.span == nil {
		return nil
	}
	s := &Span{activation: activation, parent: activation.span, span: activation.span.Child(name)}
	activation.span = s.span
	return s
}

// Span is a part of a handler, in the trace of its request.
type Span struct {
	activation   *Activation
	parent, span TraceSpan
}

// Set adds an attribute. The value is a string, a number or a bool; others are formatted.
func (s *Span) Set(key string, value any) {
	if s != nil {
		s.span.Set(key, value)
	}
}

// End ends the span. A span that was not ended is not recorded.
func (s *Span) End() {
	if s == nil {
		return
	}
	s.span.End()
	if s.activation.span == s.span {
		s.activation.span = s.parent
	}
}

// Tracer is for the engine: it records the traces of requests. Its methods may be called from any goroutine and do not
// block.
type Tracer interface {
	// StartSpan starts a child of the caller's span. It returns nil if the trace is not recorded.
	StartSpan(caller *messages.TraceContext, kind SpanKind, name string, attributes ...any) TraceSpan
}

// TraceSpan is for the engine: it is a span in progress. Its methods may be called from any goroutine, and do nothing
// after End.
type TraceSpan interface {
	// Context returns a new message that identifies the span to other actors and nodes.
	Context() *messages.TraceContext
	// Into returns a context with the span, for tracing libraries.
	Into(ctx context.Context) context.Context
	// Child starts a child of this span.
	Child(name string) TraceSpan
	// Phase starts a child that ends with the next phase, or with the span itself.
	Phase(name string) TraceSpan
	// Set adds an attribute.
	Set(key string, value any)
	// Fail marks the span as failed.
	Fail(reason string)
	End()
}

// SpanKind is for the engine: it is the role of a span in its trace, as OpenTelemetry defines it.
type SpanKind uint8

// These are for the engine: they are the kinds of spans.
const (
	// SpanInternal is a step within a node.
	SpanInternal SpanKind = iota
	// SpanClient is a request to another node, and SpanServer the handling of such a request.
	SpanClient
	SpanServer
	// SpanConsumer is the handling of a send, a timer or a task.
	SpanConsumer
)

// EndSpan is for the engine: it ends the span of a request with its reply. The span may be nil.
func EndSpan(s TraceSpan, r *messages.Reply) {
	if s == nil {
		return
	}
	code := CodeName(r.GetCode())
	s.Set("code", code)
	// The message may contain an actor's key.
	if r.GetCode() != messages.Code_CODE_OK && r.GetCode() != messages.Code_CODE_REJECTED {
		s.Fail(code)
	}
	s.End()
}
