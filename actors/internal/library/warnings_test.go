package library

import (
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestWarningLimiterReportsEverySuppressedLine(t *testing.T) {
	var log strings.Builder
	var now time.Duration
	l := NewWarningLimiter(slog.New(slog.NewTextHandler(&log, nil)), func() int64 { return int64(now) })
	allow := func(kind, message string, wantSuppressed int, want bool) {
		t.Helper()
		if suppressed, ok := l.Allow(kind, message); suppressed != wantSuppressed || ok != want {
			t.Errorf("%s of %s at %v: got %d, %v, want %d, %v", message, kind, now, suppressed, ok, wantSuppressed, want)
		}
	}
	wantLine := func(end string) {
		t.Helper()
		if got := log.String(); strings.Count(got, "\n") != 1 || !strings.HasSuffix(got, end+"\n") {
			t.Errorf("at %v: logged %q, want one line that ends with %q", now, got, end)
		}
		log.Reset()
	}
	allow("order", "lost", 0, true)
	allow("order", "late", 0, true)
	allow("trip", "lost", 0, true)
	allow("order", "lost", 0, false)
	now = time.Second - 1
	allow("order", "lost", 0, false)
	now = time.Second
	l.Tick()
	allow("order", "lost", 2, true)
	allow("order", "lost", 0, false)

	now += countDelay
	l.Tick()
	wantLine("msg=lost kind=order suppressed=1")
	allow("order", "lost", 0, false)
	allow("order", "lost", 0, false)
	l.Flush()
	wantLine("msg=lost kind=order suppressed=2")

	now += countDelay
	l.Tick()
	if log.Len() > 0 || len(l.recent) > 0 {
		t.Errorf("without warnings, the limiter logs %q and keeps %v", log.String(), l.recent)
	}
}
