package dispatch

import (
	"context"
	"net/http"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// listTrace connects the spans of one request for a list.
type listTrace struct {
	caller   *messages.TraceContext
	response http.Header
	// list is the span of the list in progress, and the parent of its questions.
	list atomic.Pointer[messages.TraceContext]
}

type listTraceKey struct{}

// TraceList returns a request whose lists continue its caller's trace, and name their span in the response's headers.
// The request must run one list at a time.
func TraceList(t Tracer, w http.ResponseWriter, r *http.Request) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), listTraceKey{}, &listTrace{caller: t.Extract(r.Header), response: w.Header()}))
}

// startListSpan starts the span of a whole list; nil if it is not traced.
func (qs *Questions) startListSpan(ctx context.Context, kind string) actors.TraceSpan {
	t, ok := ctx.Value(listTraceKey{}).(*listTrace)
	if !ok {
		return nil
	}
	span := qs.Tracer.StartSpan(t.caller, actors.SpanServer, "list "+kind)
	if span == nil {
		t.list.Store(nil)
		return nil
	}
	t.list.Store(span.Context())
	qs.Tracer.Inject(span.Context(), t.response)
	return span
}

// startQuestionSpan starts the span of one question of a list; nil if it is not traced.
func (qs *Questions) startQuestionSpan(
	caller *messages.TraceContext, role actors.SpanKind, kind string, partition uint64,
) actors.TraceSpan {
	if qs.Tracer == nil {
		return nil
	}
	span := qs.Tracer.StartSpan(caller, role, "list question "+kind)
	if span != nil {
		span.Set("partition", partition)
	}
	return span
}

// childSpan starts the span of a question, if it belongs to a traced list of this node.
func (qs *Questions) childSpan(ctx context.Context, c *messages.Call) actors.TraceSpan {
	if qs.Tracer == nil {
		return nil
	}
	t, traced := ctx.Value(listTraceKey{}).(*listTrace)
	kind, _, isList := listOf(c.GetQuestion())
	if !traced || !isList || t.list.Load() == nil {
		return nil
	}
	return qs.startQuestionSpan(t.list.Load(), actors.SpanInternal, qs.metrics.lists.kind(kind).name, c.GetPartition())
}
