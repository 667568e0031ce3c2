package actorstest

import (
	"log/slog"
	"strings"
	"testing"
)

// newLogger returns the logger of a World's handlers. It writes all levels to the test's log, with the World's time.
func newLogger(w *World) *slog.Logger {
	worldTime := func(groups []string, a slog.Attr) slog.Attr {
		if len(groups) == 0 && a.Key == slog.TimeKey && a.Value.Kind() == slog.KindTime {
			return slog.Time(slog.TimeKey, w.now)
		}
		return a
	}
	return slog.New(slog.NewTextHandler(testLog{w.t}, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: worldTime}))
}

// testLog writes lines to the log of a test.
type testLog struct{ t testing.TB }

// Write implements io.Writer.
func (l testLog) Write(line []byte) (int, error) {
	l.t.Logf("%s", strings.TrimSuffix(string(line), "\n"))
	return len(line), nil
}
