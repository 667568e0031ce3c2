package logqueue

import (
	"cmp"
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
// The logger's handler gets each value with its type, and a line to a broken pipe does not end the process.
func Protect(logger *slog.Logger) (*slog.Logger, *Queue) {
	if h, ok := logger.Handler().(handler); ok {
		return logger, h.queue
	}
	q := New(ReportTo(logger.Handler()))
	q.catchesPipes = true
	return slog.New(handler{Handler: logger.Handler(), queue: q}), q
}

// Handler marks a handler that writes to w, so that [Protect] finds its queue.
func (w *Writer) Handler(h slog.Handler) slog.Handler {
	return handler{Handler: h, queue: w.Queue, writesToQueue: true}
}

// handler queues the records of a handler that may block.
type handler struct {
	slog.Handler
	// incomplete is Handler without the attributes that have no copy; nil if all have one. Handler may read those at each line.
	incomplete    slog.Handler
	queue         *Queue
	writesToQueue bool
}

// Handle implements slog.Handler.
func (h handler) Handle(ctx context.Context, r slog.Record) error {
	if h.writesToQueue {
		return h.Handler.Handle(ctx, r)
	}
	own := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	s := snapshot{size: recordBytes + len(r.Message), incomplete: h.incomplete != nil}
	for a := range r.Attrs {
		own.AddAttrs(s.attr(a))
	}
	later := writing(ctx, cmp.Or(h.incomplete, h.Handler), own)
	if s.incomplete {
		h.queue.lend(s.size, writing(ctx, h.Handler, r), later)
	} else {
		h.queue.Add(s.size, later)
	}
	return nil
}

// writing returns the function that passes a record to a handler.
func writing(ctx context.Context, h slog.Handler, r slog.Record) func() error {
	return func() (err error) {
		defer func() { // the turn that logged the line can't recover here
			if cause := recover(); cause != nil {
				err = fmt.Errorf("the log's handler panicked: %v", cause)
			}
		}()
		return h.Handle(ctx, r)
	}
}

// WithAttrs implements slog.Handler.
func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	if h.writesToQueue {
		h.Handler = h.Handler.WithAttrs(attrs)
		return h
	}
	s := snapshot{incomplete: h.incomplete != nil}
	own := s.attrs(attrs)
	if !s.incomplete {
		h.Handler = h.Handler.WithAttrs(own)
		return h
	}
	h.incomplete = cmp.Or(h.incomplete, h.Handler).WithAttrs(own)
	h.Handler = h.Handler.WithAttrs(attrs)
	return h
}

// WithGroup implements slog.Handler.
func (h handler) WithGroup(name string) slog.Handler {
	h.Handler = h.Handler.WithGroup(name)
	if h.incomplete != nil {
		h.incomplete = h.incomplete.WithGroup(name)
	}
	return h
}
