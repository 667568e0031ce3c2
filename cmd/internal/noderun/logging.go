package noderun

import (
	"io"
	"log/slog"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// Logging holds the log flags of a server.
type Logging struct {
	Format, Level string
	// current can change while the logger is in use.
	current *slog.LevelVar
}

// levelOf parses a value of --log-level.
func levelOf(text string) (level slog.Level, err error) {
	if err := level.UnmarshalText([]byte(text)); err != nil || !slices.Contains([]string{"debug", "info", "warn", "error"}, strings.ToLower(text)) {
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
	options := &slog.HandlerOptions{Level: l.current}
	switch l.Format {
	case "text":
		return slog.New(slog.NewTextHandler(w, options)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(w, options)), nil
	}
	return nil, exit.Errorf(exit.Usage, "--log-format %q: use text or json", l.Format)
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
