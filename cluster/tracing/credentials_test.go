package tracing

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
)

func TestCredentialsInTheURLAreReportedAndNotLogged(t *testing.T) {
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer refusing.Close()
	for _, endpoint := range []string{strings.Replace(refusing.URL, "//", "//ann:hunter2@", 1), refusing.URL + "?token=hunter2"} {
		var log bytes.Buffer
		tracer, err := Start(t.Context(), Config{Endpoint: endpoint, Sample: 1, Logger: slog.New(slog.NewTextHandler(&log, nil))})
		if err != nil {
			t.Fatal(err)
		}
		tracer.StartSpan(nil, actors.SpanServer, "call").End()
		if err := tracer.provider.ForceFlush(t.Context()); err != nil {
			t.Fatal(err)
		}
		tracer.Close()
		if got := log.String(); strings.Contains(got, "hunter2") ||
			!strings.Contains(got, "OTLP_HEADERS") || !strings.Contains(got, "cannot export") {
			t.Errorf("%s: got the log\n%s", endpoint, got)
		}
	}
}
