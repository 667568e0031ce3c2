package logqueue

import (
	"bytes"
	"io"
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
