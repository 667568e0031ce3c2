package tracing

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

func TestParseEndpoint(t *testing.T) {
	for endpoint, want := range map[string]string{
		"127.0.0.1:4318":                     "http://127.0.0.1:4318/v1/traces",
		" http://127.0.0.1:4318/\n":          "http://127.0.0.1:4318/v1/traces",
		"https://127.0.0.1/otlp":             "https://127.0.0.1/otlp/v1/traces",
		"http://127.0.0.1:4318/v1/traces":    "http://127.0.0.1:4318/v1/traces",
		"collector:4318":                     "http://collector:4318/v1/traces",
		"http://127.0.0.1:4317":              "http://127.0.0.1:4317/v1/traces",
		"grpc://127.0.0.1:4318":              "not the URL",
		"http://":                            "not the URL",
		"http://127.0.0.1:port/with a space": "not the URL",
	} {
		got, err := ParseEndpoint(endpoint)
		if err != nil && !strings.HasPrefix(want, "http") {
			got = err.Error()
		}
		if (err == nil && got != want) || !strings.Contains(got, want) {
			t.Errorf("ParseEndpoint(%q) = %q, %v; want %q", endpoint, got, err, want)
		}
	}
}

// unreliable is an exporter that returns the next of its errors.
type unreliable struct{ results []error }

func (u *unreliable) ExportSpans(context.Context, []sdktrace.ReadOnlySpan) error {
	err := u.results[0]
	u.results = u.results[1:]
	return err
}

func (*unreliable) Shutdown(context.Context) error { return nil }

func TestUnreachableCollectorIsLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	down := errors.New("connection refused")
	results := []error{nil, down, down, down, nil, nil, down}
	e := &exporter{SpanExporter: &unreliable{results}, logger: slog.New(slog.NewTextHandler(&log, nil))}
	for range results {
		if err := e.ExportSpans(t.Context(), nil); err != nil {
			t.Errorf("the SDK would print %v", err)
		}
	}
	n := strings.Count(log.String(), "cannot export")
	if again := strings.Count(log.String(), "again"); n != 2 || again != 1 {
		t.Errorf("%d failures and %d recoveries were logged, want 2 and 1:\n%s", n, again, log.String())
	}
}
