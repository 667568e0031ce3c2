package storage

import (
	"context"
	"fmt"
	"log/slog"
)

// pebbleLog is Pebble's logger.
type pebbleLog struct{ failure *failure }

// Infof implements pebble.Logger, for debugging only.
func (l pebbleLog) Infof(format string, args ...any) {
	if l.failure.log.Enabled(context.Background(), slog.LevelDebug) {
		l.failure.log.Debug("pebble", "text", fmt.Sprintf(format, args...))
	}
}

// Errorf implements pebble.Logger.
func (l pebbleLog) Errorf(format string, args ...any) {
	l.failure.log.Warn("pebble", "dir", l.failure.dir, "text", fmt.Sprintf(format, args...))
}

// Fatalf implements pebble.Logger. It ends the store instead of the process, and returns.
// Whatever Pebble does next has no effect: the breaker keeps it from the disk, and a stuck
// store answers no reads or writes.
func (l pebbleLog) Fatalf(format string, args ...any) {
	_ = l.failure.halt(&fatalError{text: fmt.Sprintf(format, args...), cause: firstError(args)})
}

// fatalError is a fatal error of Pebble, with its cause.
type fatalError struct {
	text  string
	cause error
}

func (e *fatalError) Error() string { return e.text }

func (e *fatalError) Unwrap() error { return e.cause }

func firstError(args []any) error {
	for _, a := range args {
		if err, ok := a.(error); ok {
			return err
		}
	}
	return nil
}
