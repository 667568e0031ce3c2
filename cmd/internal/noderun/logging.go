package noderun

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/logqueue"
)

// Logging holds the log flags of a server.
type Logging struct {
	Format, Level string
	// DefaultLevel is that of the default logger; nil: Level.
	DefaultLevel slog.Leveler
	// current can change while the logger is in use.
	current *slog.LevelVar
}

// levelOf parses a value of --log-level.
func levelOf(text string) (level slog.Level, err error) {
	if err := level.UnmarshalText([]byte(text)); err != nil ||
		!slices.Contains([]string{"debug", "info", "warn", "error"}, strings.ToLower(text)) {
		return 0, exit.Errorf(exit.Usage, "--log-level %q: use debug, info, warn or error", text)
	}
	return level, nil
}

// Logger returns a logger that writes to w.
func (l *Logging) Logger(w io.Writer) (*slog.Logger, error) {
	level, err := levelOf(l.Level)
	if err != nil {
		return nil, err
	}
	l.current = &slog.LevelVar{}
	l.current.Set(level)
	if l.Format != "text" && l.Format != "json" {
		return nil, exit.Errorf(exit.Usage, "--log-format %q: use text or json", l.Format)
	}
	h := l.handler(w, l.current)
	if queued, ok := w.(*logqueue.Writer); ok {
		h = queued.Handler(h)
	}
	return slog.New(h), nil
}

// protect keeps the readers of a terminal's streams from stopping the process. That lasts beyond the node, because the
// command's error is printed later.
func (l *Logging) protect(t *term.Terminal) {
	logqueue.CatchBrokenPipes()
	t.Out = &logqueue.Writer{Queue: logqueue.New(nil), To: t.Out}
	t.Err = &logqueue.Writer{Queue: logqueue.New(logqueue.ReportTo(l.handler(t.Err, nil))), To: t.Err}
}

func (l *Logging) handler(w io.Writer, level slog.Leveler) slog.Handler {
	if l.Format == "json" {
		return slog.NewJSONHandler(w, &slog.HandlerOptions{Level: level})
	}
	return slog.NewTextHandler(w, &slog.HandlerOptions{Level: level})
}

// standardLogger is the default logger of a program that has not set its own.
var standardLogger = slog.Default()

// CaptureDefault applies the flags to what handlers and tasks log with the packages slog and log. Call it
// after Logger. It does nothing if the program has set a default logger, or if w is not the process's
// standard error, as when one process runs several commands.
func (l *Logging) CaptureDefault(w io.Writer) {
	if logqueue.Unwrap(w) == os.Stderr {
		l.setDefault(w)
	}
}

func (l *Logging) setDefault(w io.Writer) {
	if slog.Default() != standardLogger {
		return
	}
	slog.SetLogLoggerLevel(unleveled)
	slog.SetDefault(slog.New(relabel{l.handler(w, cmp.Or[slog.Leveler](l.DefaultLevel, l.current)), w}))
}

// unleveled is the level of the lines of package log. It passes every filter, because such a line may
// be the reason for log.Fatal.
const unleveled = slog.LevelError + 1

// relabel writes these lines with the level INFO.
type relabel struct {
	slog.Handler
	to io.Writer
}

// Handle implements slog.Handler.
func (h relabel) Handle(ctx context.Context, r slog.Record) error {
	if r.Level == unleveled {
		r.Level = slog.LevelInfo
		if inLogFatal() {
			defer logqueue.Flush(h.to)
		}
	}
	return h.Handler.Handle(ctx, r)
}

// inLogFatal reports whether the process exits after the line that is being logged.
func inLogFatal() bool {
	var callers [8]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers[:])])
	for frame, more := frames.Next(); more; frame, more = frames.Next() {
		if strings.HasPrefix(frame.Function, "log.") && strings.Contains(frame.Function, ".Fatal") {
			return true
		}
	}
	return false
}

// SetLevel changes the level of the logger that is in use.
func (l *Logging) SetLevel(text string) error {
	level, err := levelOf(text)
	if err != nil {
		return err
	}
	l.current.Set(level)
	l.Level = text
	return nil
}
