package gossip

import (
	"context"
	"log"
	"log/slog"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/internal/loglimit"
)

// memberlistLog converts memberlist's log lines. Its errors become warnings, everything
// else debug messages: important changes are reported as an Event.
type memberlistLog struct {
	logger *slog.Logger
	limit  *loglimit.Limiter[string]
}

func (l memberlistLog) asLogger() *log.Logger { return log.New(l, "", 0) }

// Write implements io.Writer; each call is one line.
func (l memberlistLog) Write(line []byte) (int, error) {
	text := strings.TrimSpace(string(line))
	level := slog.LevelDebug
	if strings.HasPrefix(text, "[ERR") {
		level = slog.LevelWarn
	}
	if !l.logger.Enabled(context.Background(), level) {
		return len(line), nil
	}
	if _, rest, ok := strings.Cut(text, "] "); ok {
		text = rest
	}
	text = strings.TrimPrefix(text, "memberlist: ")
	if level == slog.LevelDebug || l.limit.Allow(text[:min(len(text), 40)]) {
		l.logger.Log(context.Background(), level, "memberlist", "line", text)
	}
	return len(line), nil
}
