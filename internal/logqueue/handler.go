package logqueue

import (
	"context"
	"fmt"
	"log/slog"
	"time"
)

// recordBytes is the memory of a record without its texts.
const recordBytes = 512

// ReportTo returns the function for [New] that logs a warning, whatever the handler's level.
func ReportTo(h slog.Handler) func(dropped uint64) error {
	return func(dropped uint64) error {
		r := slog.NewRecord(time.Now(), slog.LevelWarn, "dropped log lines, because the log was too slow or failed", 0)
		r.AddAttrs(slog.Uint64("lines", dropped))
		return h.Handle(context.Background(), r)
	}
}

// Protect returns a logger whose lines pass through a queue, and that queue. It adds none to a logger that has one.
func Protect(logger *slog.Logger) (*slog.Logger, *Queue) {
	if h, ok := logger.Handler().(handler); ok {
		return logger, h.queue
	}
	q := New(ReportTo(logger.Handler()))
	return slog.New(handler{Handler: logger.Handler(), queue: q}), q
}

// Handler marks a handler that writes to w, so that [Protect] finds its queue.
func (w *Writer) Handler(h slog.Handler) slog.Handler {
	return handler{Handler: h, queue: w.Queue, writesToQueue: true}
}

// handler queues the records of a handler that may block.
type handler struct {
	slog.Handler
	queue         *Queue
	writesToQueue bool
}

// Handle implements slog.Handler.
func (h handler) Handle(ctx context.Context, r slog.Record) error {
	if h.writesToQueue {
		return h.Handler.Handle(ctx, r)
	}
	own := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	size := recordBytes + len(r.Message)
	for a := range r.Attrs {
		own.AddAttrs(snapshot(a, &size))
	}
	h.queue.Add(size, func() (err error) {
		defer func() { // the turn that logged the line can't recover here
			if cause := recover(); cause != nil {
				err = fmt.Errorf("the log's handler panicked: %v", cause)
			}
		}()
		return h.Handler.Handle(ctx, own)
	})
	return nil
}

// WithAttrs implements slog.Handler.
func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	if !h.writesToQueue {
		attrs = snapshots(attrs, new(int))
	}
	h.Handler = h.Handler.WithAttrs(attrs)
	return h
}

// WithGroup implements slog.Handler.
func (h handler) WithGroup(name string) slog.Handler {
	h.Handler = h.Handler.WithGroup(name)
	return h
}
