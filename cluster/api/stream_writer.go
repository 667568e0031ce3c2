package api

import (
	"context"
	"net/http"
	"time"
)

// streamWriter writes a streamed response and fails if the client does not read it. Such a
// client would otherwise keep its watch open forever and block the shutdown.
type streamWriter struct {
	http.ResponseWriter
	control *http.ResponseController
	timeout time.Duration
	// encoders are the places of the node's encoders; encoding means that this stream has one.
	encoders chan struct{}
	encoding bool
}

func (s *Server) streamWriter(w http.ResponseWriter) *streamWriter {
	return &streamWriter{ResponseWriter: w, control: http.NewResponseController(w), timeout: s.cfg.Limits.WriteTimeout, encoders: s.pacing.encoders}
}

// beginEncoding waits until the stream may encode an event. It keeps its place until endEncoding
// or the next write, so a client that does not read blocks no other stream.
func (w *streamWriter) beginEncoding() {
	w.encoders <- struct{}{}
	w.encoding = true
}

func (w *streamWriter) endEncoding() {
	if w.encoding {
		w.encoding = false
		<-w.encoders
	}
}

// Unwrap is for http.ResponseController.
func (w *streamWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Write implements io.Writer. Its deadline also covers the writes up to the next flush. A
// connection without deadlines ends when the client disconnects.
func (w *streamWriter) Write(p []byte) (int, error) {
	w.endEncoding()
	_ = w.control.SetWriteDeadline(time.Now().Add(w.timeout))
	return w.ResponseWriter.Write(p)
}

// Flush implements http.Flusher.
func (w *streamWriter) Flush() { _ = w.FlushError() }

// FlushError sends the written data and removes the deadline: HTTP/2 would end an idle
// stream that has one.
func (w *streamWriter) FlushError() error {
	w.endEncoding()
	err := w.control.Flush()
	_ = w.control.SetWriteDeadline(time.Time{})
	return err
}

// streamKey is the context key of a request's streamWriter.
type streamKey struct{}

// streaming makes a handler write through a streamWriter.
func (s *Server) streaming(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		out := s.streamWriter(w)
		h.ServeHTTP(out, r.WithContext(context.WithValue(r.Context(), streamKey{}, out)))
	})
}
