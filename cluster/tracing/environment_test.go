package tracing

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// variables reads NAME=VALUE pairs without the prefix OTEL_. OTLP_ stands for EXPORTER_OTLP_.
func variables(text string) func(string) string {
	values := map[string]string{}
	for pair := range strings.FieldsSeq(strings.ReplaceAll(text, "OTLP_", "EXPORTER_OTLP_")) {
		name, value, _ := strings.Cut(pair, "=")
		values["OTEL_"+name] = value
	}
	return func(name string) string { return values[name] }
}

func TestEnvironment(t *testing.T) {
	const base = "OTLP_ENDPOINT=http://c:4318 "
	for _, test := range []struct{ flag, env, want, warning string }{
		{"", "", "off", ""},
		{"", "OTLP_ENDPOINT=http://c:4317/base/", "http://c:4317/base/v1/traces 0.01", ""},
		{"", base + "OTLP_TRACES_ENDPOINT=https://d/spans/", "https://d/spans/ 0.01", ""},
		{"", "OTLP_TRACES_ENDPOINT=http://d:4318", "http://d:4318 0.01", ""},
		{"", base + "OTLP_TRACES_ENDPOINT=ftp://d", "http://c:4318/v1/traces 0.01", "TRACES_ENDPOINT"},
		{"f:1", "OTLP_TRACES_ENDPOINT=http://d", "http://f:1/v1/traces 0.01", ""},
		{"f:1", "SDK_DISABLED=True", "off", ""},
		{"", base + "SDK_DISABLED=1", "http://c:4318/v1/traces 0.01", "SDK_DISABLED"},
		{"", base + "TRACES_EXPORTER=NONE", "off", ""},
		{"", "TRACES_EXPORTER=zipkin", "off", "TRACES_EXPORTER"},
		{"", "TRACES_EXPORTER=console,otlp", "http://localhost:4318/v1/traces 0.01", "TRACES_EXPORTER"},
		{"", "TRACES_EXPORTER=otlp OTLP_PROTOCOL=grpc", "http://localhost:4317 0.01 grpc", ""},
		{"", "OTLP_ENDPOINT=c:4317 OTLP_PROTOCOL=grpc", "https://c:4317 0.01 grpc", ""},
		{"", "OTLP_ENDPOINT=c:4317 OTLP_PROTOCOL=grpc OTLP_INSECURE=true", "http://c:4317 0.01 grpc", ""},
		{"", base + "OTLP_PROTOCOL=grpc OTLP_TRACES_PROTOCOL=http/protobuf", "http://c:4318/v1/traces 0.01", ""},
		{"f:4318", "OTLP_PROTOCOL=grpc", "http://f:4318/v1/traces 0.01", ""},
		{"", base + "TRACES_SAMPLER=parentbased_traceidratio TRACES_SAMPLER_ARG=0.25", "http://c:4318/v1/traces 0.25", ""},
		{"", base + "TRACES_SAMPLER=parentbased_traceidratio TRACES_SAMPLER_ARG=25", "http://c:4318/v1/traces 1", "SAMPLER_ARG"},
		{"", base + "TRACES_SAMPLER=xray", "http://c:4318/v1/traces 0.01", "TRACES_SAMPLER"},
	} {
		var log bytes.Buffer
		logger := slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
		cfg := Config{Endpoint: test.flag, Sample: 0.01, Logger: logger}.WithEnvironment(variables(test.env), false)
		got := "off"
		if cfg.Endpoint != "" {
			target, err := cfg.target()
			if err != nil {
				t.Fatal(err)
			}
			got = fmt.Sprint(target, " ", cfg.Sample)
			if cfg.grpc {
				got += " grpc"
			}
		}
		if got != test.want || !strings.Contains(log.String(), test.warning) || (test.warning == "" && log.Len() > 0) {
			t.Errorf("%s: got %q and the log %q, want %q and a warning with %q", test.env, got, &log, test.want, test.warning)
		}
	}
}

// collector returns the URL of a server, and the path and content type of its first request.
func collector(t *testing.T) (string, <-chan string) {
	first := make(chan string, 1)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case first <- r.URL.Path + " " + r.Header.Get("Content-Type"):
		default:
		}
	}))
	server.Config.Protocols = &http.Protocols{}
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	t.Cleanup(server.Close)
	return server.URL, first
}

func start(t *testing.T, env string, keepSample bool) *Tracer {
	tracer, err := Start(t.Context(), Config{Sample: 1, Logger: slog.New(slog.DiscardHandler)}.WithEnvironment(variables(env), keepSample))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(tracer.Close)
	return tracer
}

func TestWhereSpansArrive(t *testing.T) {
	for env, want := range map[string]string{
		"OTLP_ENDPOINT=URL/base":               "/base/v1/traces application/x-protobuf",
		"OTLP_TRACES_ENDPOINT=URL":             "/ application/x-protobuf",
		"OTLP_TRACES_ENDPOINT=URL/spans":       "/spans application/x-protobuf",
		"OTLP_ENDPOINT=URL OTLP_PROTOCOL=grpc": "/opentelemetry.proto.collector.trace.v1.TraceService/Export application/grpc",
	} {
		url, first := collector(t)
		tracer := start(t, strings.ReplaceAll(env, "URL", url), false)
		tracer.StartSpan(nil, actors.SpanServer, "call").End()
		if err := tracer.provider.ForceFlush(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := <-first; got != want {
			t.Errorf("%s: got %q, want %q", env, got, want)
		}
	}
}

func TestSamplers(t *testing.T) {
	url, _ := collector(t)
	caller := func(sampled bool) *messages.TraceContext {
		return &messages.TraceContext{TraceId: bytes.Repeat([]byte{1}, 16), SpanId: bytes.Repeat([]byte{1}, 8), Sampled: sampled}
	}
	for _, test := range []struct {
		sampler    string
		keepSample bool
		// want is whether a call is traced: without a caller, with a traced one, and with an untraced one.
		want [3]bool
	}{
		{"always_on", false, [3]bool{true, true, true}},
		{"always_off", false, [3]bool{}},
		{"always_off", true, [3]bool{true, true, false}},
		{"traceidratio TRACES_SAMPLER_ARG=0", false, [3]bool{}},
		{"parentbased_always_on", false, [3]bool{true, true, false}},
		{"parentbased_always_off", false, [3]bool{false, true, false}},
	} {
		tracer := start(t, "OTLP_ENDPOINT="+url+" TRACES_SAMPLER="+test.sampler, test.keepSample)
		var got [3]bool
		for i, c := range []*messages.TraceContext{nil, caller(true), caller(false)} {
			span := tracer.StartSpan(c, actors.SpanServer, "call")
			got[i] = span != nil && span.Context().GetSampled()
		}
		if got != test.want {
			t.Errorf("%s: traced %v, want %v", test.sampler, got, test.want)
		}
	}
}

func TestTraceHeaders(t *testing.T) {
	const parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	var tracer Tracer
	got := tracer.Extract(http.Header{"Traceparent": {parent}, "Tracestate": {"a=1, b=2", "", "c=3, ,"}})
	if got.GetState() != "a=1,b=2,c=3" {
		t.Errorf("got the state %q, want that of all headers", got.GetState())
	}
	if got := tracer.Extract(http.Header{"Traceparent": {parent, strings.Replace(parent, "0af", "1af", 1)}}); got != nil {
		t.Errorf("got %v from two different parents, want none", got)
	}
}
