package tracing

import (
	"strings"
	"testing"
	"unicode/utf8"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/ringmaster/ringmaster/actors"
)

func TestTextsOfSpansAreLimited(t *testing.T) {
	recorder := tracetest.NewSpanRecorder()
	tracer := &Tracer{tracer: sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(recorder)).Tracer(""), sample: 1}
	long := strings.Repeat("é", 1<<19)
	s := tracer.StartSpan(nil, actors.SpanServer, "call", "text", long, "other", []string{long})
	s.Fail(long)
	s.End()
	ended := recorder.Ended()[0]
	attributes := ended.Attributes()
	for _, text := range []string{ended.Status().Description, attributes[0].Value.AsString(), attributes[1].Value.AsString()} {
		if len(text) > textBytesMax || !strings.HasSuffix(text, "é...") || !utf8.ValidString(text) {
			t.Errorf("a span keeps %d bytes: %.40q", len(text), text)
		}
	}
}
