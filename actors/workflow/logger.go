package workflow

import (
	"context"
	"log/slog"
)

// Logger returns a logger that writes to the node's log, and names the run and its trace. It is silent while the
// function repeats what it has done before, so a line normally appears once. A turn that fails or parks the run may
// repeat its lines.
func (r *Run) Logger() *slog.Logger {
	r.cursor.check()
	return slog.New(logHandler{&r.cursor, func(h slog.Handler) slog.Handler { return h }})
}

// logHandler passes lines to the logger of the current turn. A function may keep its logger over many turns.
type logHandler struct {
	cursor *cursor
	// derive adds the attributes and groups of the function.
	derive func(slog.Handler) slog.Handler
}

// Enabled implements slog.Handler.
func (h logHandler) Enabled(ctx context.Context, level slog.Level) bool {
	c := h.cursor
	return c.t != nil && !c.left && c.progress > c.t.state.GetReached() && c.t.tx.Logger().Enabled(ctx, level)
}

// Handle implements slog.Handler.
func (h logHandler) Handle(ctx context.Context, record slog.Record) error {
	h.cursor.check()
	return h.derive(h.cursor.t.tx.Logger().Handler()).Handle(ctx, record)
}

// WithAttrs implements slog.Handler.
func (h logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return logHandler{h.cursor, func(base slog.Handler) slog.Handler { return h.derive(base).WithAttrs(attrs) }}
}

// WithGroup implements slog.Handler.
func (h logHandler) WithGroup(name string) slog.Handler {
	return logHandler{h.cursor, func(base slog.Handler) slog.Handler { return h.derive(base).WithGroup(name) }}
}
