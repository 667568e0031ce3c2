package tracing

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/tracing/clienttrace"
	"github.com/ringmaster/ringmaster/messages"
)

// attributePrefix starts the names of the engine's attributes.
const attributePrefix = "ringmaster."

// textBytesMax limits the texts of a span, because the exporter's queue limits only the number of spans.
const textBytesMax = 2 << 10

// clip returns a text within the limit. A shortened one does not keep the original in memory.
func clip(text string) string {
	if len(text) <= textBytesMax {
		return text
	}
	return strings.ToValidUTF8(text[:textBytesMax-len("...")], "") + "..."
}

// span implements [actors.TraceSpan].
type span struct {
	tracer *Tracer
	span   trace.Span
	hops   uint32
	// prefix starts the names of attributes. The attributes that handlers set have no prefix.
	prefix string

	mu sync.Mutex
	// phase is the current phase; nil: none.
	phase trace.Span
	ended bool
}

// Context implements [actors.TraceSpan].
func (s *span) Context() *messages.TraceContext {
	c := clienttrace.Context(s.Into(context.Background()))
	c.Hops = s.hops
	return c
}

// Into implements [actors.TraceSpan].
func (s *span) Into(ctx context.Context) context.Context { return trace.ContextWithSpan(ctx, s.span) }

// Child implements [actors.TraceSpan].
func (s *span) Child(name string) actors.TraceSpan {
	_, child := s.tracer.tracer.Start(s.Into(context.Background()), name)
	return &span{tracer: s.tracer, span: child, hops: s.hops}
}

// Phase implements [actors.TraceSpan]. A phase that starts after the end of the span is the
// handler of a turn that was aborted. It lasts until the handler returns.
func (s *span) Phase(name string) actors.TraceSpan {
	_, phase := s.tracer.tracer.Start(s.Into(context.Background()), name)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endPhase()
	if !s.ended {
		s.phase = phase
	}
	return &span{tracer: s.tracer, span: phase, hops: s.hops, prefix: s.prefix}
}

// endPhase ends the current phase. The caller holds the lock.
func (s *span) endPhase() {
	if s.phase != nil {
		s.phase.End()
		s.phase = nil
	}
}

// Set implements [actors.TraceSpan].
func (s *span) Set(key string, value any) {
	k := attribute.Key(s.prefix + key)
	switch v := value.(type) {
	case string:
		s.span.SetAttributes(k.String(clip(v)))
	case bool:
		s.span.SetAttributes(k.Bool(v))
	case int:
		s.span.SetAttributes(k.Int(v))
	case int64:
		s.span.SetAttributes(k.Int64(v))
	case uint64:
		s.span.SetAttributes(k.Int64(int64(v)))
	case float64:
		s.span.SetAttributes(k.Float64(v))
	default:
		s.span.SetAttributes(k.String(clip(fmt.Sprint(v))))
	}
}

// setAll adds attributes that alternate between names and values. The key of an actor is left out
// unless the tracer allows it.
func (s *span) setAll(attributes []any) {
	for i := 0; i+1 < len(attributes); i += 2 {
		if key, ok := attributes[i].(string); ok && (key != "key" || s.tracer.keys) {
			s.Set(key, attributes[i+1])
		}
	}
}

// Fail implements [actors.TraceSpan].
func (s *span) Fail(reason string) { s.span.SetStatus(codes.Error, clip(reason)) }

// End implements [actors.TraceSpan].
func (s *span) End() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endPhase()
	s.ended = true
	s.span.End()
}
