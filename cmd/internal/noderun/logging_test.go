package noderun

import (
	"log/slog"
	"os"
	"strings"
	"testing"
)

var standardHandler = slog.Default().Handler()

func TestHandlersLogAsTheFlagsSay(t *testing.T) {
	t.Cleanup(func() {
		slog.SetLogLoggerLevel(slog.LevelInfo)
		slog.SetDefault(slog.New(slog.NewTextHandler(os.Stderr, nil))) // also releases the output of package log
	})
	standardLogger = slog.Default()
	var out, other strings.Builder
	l := &Logging{Format: "json", Level: "error"}
	if _, err := l.Logger(&out); err != nil {
		t.Fatal(err)
	}
	l.setDefault(&out)
	slog.Warn("hidden")
	standardHandler.Handle(t.Context(), slog.Record{Message: "last words"}) // writes through package log
	if err := l.SetLevel("debug"); err != nil {
		t.Fatal(err)
	}
	l.setDefault(&other) // the program has a logger now
	slog.Debug("detail")
	got := out.String()
	if strings.Contains(got, "hidden") || !strings.Contains(got, `"level":"INFO","msg":"INFO last words"`) ||
		!strings.Contains(got, `"msg":"detail"`) {
		t.Errorf("the log has %s", got)
	}
}
