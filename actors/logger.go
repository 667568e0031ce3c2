package actors

import (
	"context"
	"encoding/hex"
	"log/slog"
)

// Logger writes to the node's log, or to the test's log in actorstest. Each line has the attributes "actor"
// and "method", and "trace_id" if the request belongs to a trace.
//
// Lines are written at once, and are not effects. They also appear if the turn then fails or never commits,
// and again if it is retried. The logger is silent when a check only repeats a turn.
func (t *turn) Logger() *slog.Logger {
	t.check("Logger")
	return t.activation.turnLogger()
}

// Logger is [Tx.Logger] for a query. A live query logs each time it runs. In [OnActivate], the logger is silent.
func (v View[S]) Logger() *slog.Logger {
	if v.read == nil || v.read.ended {
		panic("actors: View.Logger was called outside a handler; in tests, use actorstest")
	}
	return v.read.activation.turnLogger()
}

// silentLogger is the logger of activations whose host has none.
var silentLogger = slog.New(slog.DiscardHandler)

// turnLogger returns the logger of the handler that runs.
func (a *Activation) turnLogger() *slog.Logger {
	if a.host == nil || a.host.Logger == nil {
		return silentLogger
	}
	if a.logger == nil {
		if a.method == nil { // in a hook
			return a.host.Logger.With("actor", a.id.String())
		}
		attributes := []any{"actor", a.id.String(), "method", a.method.Name}
		if id := a.host.Request.Trace.GetTraceId(); len(id) > 0 {
			attributes = append(attributes, "trace_id", hex.EncodeToString(id))
		}
		a.logger = slog.New(turnLog{a.host.Logger.Handler(), new(bool)}).With(attributes...)
	}
	return a.logger
}

// silenceLogger drops the further lines of a run that must wait for its asks. A function of Around would log that wait as an error.
func (a *Activation) silenceLogger() {
	if a.logger == nil {
		a.logger = silentLogger
	} else if log, ok := a.logger.Handler().(turnLog); ok {
		*log.silenced = true
	}
}

// turnLog passes on the lines of one run of a handler, also from the loggers that it has derived, until that run is silenced.
type turnLog struct {
	slog.Handler

	silenced *bool
}

// Enabled implements [slog.Handler].
func (l turnLog) Enabled(ctx context.Context, level slog.Level) bool {
	return !*l.silenced && l.Handler.Enabled(ctx, level)
}

// WithAttrs implements [slog.Handler].
func (l turnLog) WithAttrs(attributes []slog.Attr) slog.Handler {
	return turnLog{l.Handler.WithAttrs(attributes), l.silenced}
}

// WithGroup implements [slog.Handler].
func (l turnLog) WithGroup(name string) slog.Handler {
	return turnLog{l.Handler.WithGroup(name), l.silenced}
}
