package tracing

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ringmaster/ringmaster/messages"
)

// RecordSpan exports a span that has outlasted the turn that started it. Its failure is empty if it
// has succeeded. It is for the engine.
func (t *Tracer) RecordSpan(
	caller *messages.TraceContext, id [8]byte, name string, start, end time.Time, failure string, attributes ...any,
) {
	parent := spanContext(caller)
	if !parent.IsValid() {
		return
	}
	ctx := context.WithValue(trace.ContextWithRemoteSpanContext(context.Background(), parent), givenID{}, trace.SpanID(id))
	s := &span{tracer: t, prefix: attributePrefix}
	_, s.span = t.tracer.Start(ctx, name, trace.WithTimestamp(start))
	s.setAll(attributes)
	if failure != "" {
		s.Fail(failure)
	}
	s.span.End(trace.WithTimestamp(end))
}

// givenID is the context key for the ID of a span whose children already refer to it.
type givenID struct{}

// ids creates random IDs, like the SDK's own generator, unless a context has a givenID.
type ids struct{}

// NewIDs implements the SDK's IDGenerator.
func (g ids) NewIDs(ctx context.Context) (trace.TraceID, trace.SpanID) {
	var id trace.TraceID
	for !id.IsValid() {
		binary.BigEndian.PutUint64(id[:8], rand.Uint64())
		binary.BigEndian.PutUint64(id[8:], rand.Uint64())
	}
	return id, g.NewSpanID(ctx, id)
}

// NewSpanID implements the SDK's IDGenerator.
func (ids) NewSpanID(ctx context.Context, _ trace.TraceID) trace.SpanID {
	id, _ := ctx.Value(givenID{}).(trace.SpanID)
	for !id.IsValid() {
		binary.BigEndian.PutUint64(id[:], rand.Uint64())
	}
	return id
}
