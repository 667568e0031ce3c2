package streams

import (
	"context"
	"net/http"
	"time"
)

// Writer writes a streamed response and fails if the client does not read it. Such a
// client would otherwise keep its watch open forever and block the shutdown.
type Writer struct {
	http.ResponseWriter
	control *http.ResponseController
	timeout time.Duration
	// encoders are the slots of the node's encoders; encoding means that this stream holds a slot.
	encoders chan struct{}
	encoding bool
}

func (ws *Watches) newWriter(w http.ResponseWriter) *Writer {
	return &Writer{ResponseWriter: w, control: http.NewResponseController(w), timeout: ws.cfg.WriteTimeout, encoders: ws.encoders}
}

// BeginEncoding waits until the stream may encode an event. It keeps its slot until EndEncoding
// or the next write, so a client that does not read blocks no other stream.
func (w *Writer) BeginEncoding() {
	w.encoders <- struct{}{}
	w.encoding = true
}

// EndEncoding frees the stream's slot, if it has one.
func (w *Writer) EndEncoding() {
	if w.encoding {
		w.encoding = false
		<-w.encoders
	}
}

// Unwrap is for http.ResponseController.
func (w *Writer) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Write implements io.Writer. Its deadline also covers the writes up to the next flush. A
// connection without deadlines ends when the client disconnects.
func (w *Writer) Write(p []byte) (int, error) {
	w.EndEncoding()
	_ = w.control.SetWriteDeadline(time.Now().Add(w.timeout))
	return w.ResponseWriter.Write(p)
}

// Flush implements http.Flusher.
func (w *Writer) Flush() { _ = w.FlushError() }

// FlushError sends the written data and removes the deadline: HTTP/2 would end an idle stream with a deadline.
func (w *Writer) FlushError() error {
	w.EndEncoding()
	err := w.control.Flush()
	_ = w.control.SetWriteDeadline(time.Time{})
	return err
}

// writerKey is the context key of a request's stream writer.
type writerKey struct{}

// Streaming makes a handler write through a Writer, which WriterOf returns.
func (ws *Watches) Streaming(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		out := ws.newWriter(w)
		h.ServeHTTP(out, r.WithContext(context.WithValue(r.Context(), writerKey{}, out)))
	})
}

// WriterOf returns the Writer of a request to a handler of Streaming.
func WriterOf(ctx context.Context) *Writer {
	w, _ := ctx.Value(writerKey{}).(*Writer)
	return w
}
