package logqueue

import (
	"bytes"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// Writer passes each write through a queue.
type Writer struct {
	*Queue
	To io.Writer
}

// Write implements io.Writer. It never fails.
func (w *Writer) Write(text []byte) (int, error) {
	text = bytes.Clone(text)
	w.Add(len(text), func() error {
		_, err := w.To.Write(text)
		return err
	})
	return len(text), nil
}

// Unwrap returns the stream behind a Writer. It returns any other stream unchanged.
func Unwrap(stream any) any {
	if w, ok := stream.(*Writer); ok {
		return w.To
	}
	return stream
}

// Flush flushes a stream if it is a Writer.
func Flush(stream io.Writer) {
	if w, ok := stream.(*Writer); ok {
		w.Flush()
	}
}

// CatchBrokenPipes makes a write to a standard stream without a reader fail, instead of ending the process. Ignoring the
// signal would do that too, but child processes would inherit it.
func CatchBrokenPipes() (stop func()) {
	if sched.VirtualNetwork() != nil {
		return func() {} // a signal to a channel in virtual time would end the process
	}
	if signal.Ignored(syscall.SIGPIPE) {
		return func() {} // Notify would end that for good
	}
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, syscall.SIGPIPE)
	return func() { signal.Stop(caught) }
}
