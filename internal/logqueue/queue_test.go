package logqueue

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

// collector calls before for each line.
type collector struct {
	bytes.Buffer
	before func() error
}

func (c *collector) Write(text []byte) (int, error) {
	if err := c.before(); err != nil {
		return 0, err
	}
	return c.Buffer.Write(text)
}

func stalled() (c *collector, resume func()) {
	resumed := make(chan error)
	return &collector{before: func() error { return <-resumed }}, func() {
		close(resumed)
		synctest.Wait()
	}
}

// protect is Protect for virtual time, in which a test can't catch signals.
func protect(logger *slog.Logger) (*slog.Logger, *Queue) {
	logger, q := Protect(logger)
	q.catchesPipes = false
	return logger, q
}

func TestStalledLogDropsAndReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lines = 100
		c, resume := stalled()
		logger, q := protect(slog.New(slog.NewTextHandler(c, nil)))
		if _, again := Protect(logger.With("a", 1)); again != q {
			t.Error("the logger got a second queue")
		}
		began := time.Now()
		for range lines {
			logger.Info("large", "text", strings.Repeat("x", bytesMax/10))
		}
		if waited := time.Since(began); waited != waitMax {
			t.Errorf("the author waited %v, want %v", waited, waitMax)
		}
		q.Flush()
		q.Flush()
		if waited := time.Since(began); waited != flushMax {
			t.Errorf("the flushes ended after %v, want %v", waited, flushMax)
		}
		resume()
		total, unreported := q.Dropped()
		written := strings.Count(c.String(), "msg=large")
		if written != 9 || total != 91 || unreported != 0 || strings.Count(c.String(), "lines=91\n") != 1 {
			t.Errorf("%d lines were written and %d dropped, of which %d are not reported", written, total, unreported)
		}
	})
}

func TestSlowLogTakesLittleTimeAndKeepsOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &collector{before: func() error { time.Sleep(20 * time.Millisecond); return nil }}
		w := &Writer{Queue: New(nil), To: c}
		var want strings.Builder
		var waited time.Duration
		start := time.Now()
		for i := range 1000 {
			began := time.Now()
			fmt.Fprintln(io.MultiWriter(w, &want), i)
			waited += time.Since(began)
			time.Sleep(19 * time.Millisecond)
		}
		if all := time.Since(start); waited > all/waitShare+waitMax {
			t.Errorf("the author waited for %v of %v", waited, all)
		}
		Flush(w)
		if c.String() != want.String() {
			t.Errorf("the log has %q", c)
		}
	})
}

func TestFailedLinesAreReportedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &collector{before: func() error { return io.ErrClosedPipe }}
		logger, q := protect(slog.New(slog.NewTextHandler(c, nil)))
		logger.Info("lost")
		c.before = func() error { panic("a bug") }
		logger.Info("lost")
		if total, unreported := q.Dropped(); total != 2 || unreported != 2 {
			t.Errorf("got %d and %d dropped lines, want 2", total, unreported)
		}
		c.before = func() error { return nil }
		logger.Info("kept")
		if got := c.String(); !strings.Contains(got, "kept") || !strings.Contains(got, "lines=2") {
			t.Errorf("without a flush, the log has %q", got)
		}
	})
}

func TestQueuedLinesKeepTheirValues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		both := func(w io.Writer) slog.Handler {
			return slog.NewMultiHandler(slog.NewTextHandler(w, nil), slog.NewJSONHandler(w, nil))
		}
		c, resume := stalled()
		queued, _ := protect(slog.New(both(c)))
		var want bytes.Buffer
		state := wrapperspb.String("old")
		seats := map[string]int{"a": 1}
		ip := net.IP{10, 0, 0, 1}
		for _, logger := range []*slog.Logger{slog.New(both(&want)), queued} {
			logger.With("seats", seats).Info("line", "state", state, slog.Group("in", "struct", struct{ Seats any }{seats}),
				"ip", ip, "bytes", []byte(ip), "error", io.EOF, "nothing", nil, "no_time", (*time.Time)(nil), "month", time.May)
		}
		state.Value, seats["a"], ip[0] = "new", 2, 11
		resume()
		if c.String() != want.String() {
			t.Errorf("got\n%swant\n%s", c, &want)
		}
	})
}
