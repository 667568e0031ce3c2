package api

import (
	"net/http"
	"strings"
)

// trailersOnlyWriter sends a gRPC response without messages as one block of headers, which gRPC calls
// Trailers-Only. Clients apply their retry policy only to errors in this form (gRFC A6), and nginx drops
// the trailers after an empty body. Connect always sends two blocks.
type trailersOnlyWriter struct {
	http.ResponseWriter
	// begun means that the headers are sent or fixed.
	begun bool
}

// isGRPC reports whether a request speaks gRPC itself, not gRPC-Web.
func isGRPC(r *http.Request) bool {
	rest, ok := strings.CutPrefix(r.Header.Get("Content-Type"), "application/grpc")
	return ok && r.ProtoMajor == 2 && !strings.HasPrefix(rest, "-")
}

// Unwrap is for http.ResponseController.
func (w *trailersOnlyWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader implements http.ResponseWriter. Status 200 is the default, so it can wait.
func (w *trailersOnlyWriter) WriteHeader(status int) {
	if status != http.StatusOK {
		w.begun = true
		w.ResponseWriter.WriteHeader(status)
	}
}

// Write implements http.ResponseWriter.
func (w *trailersOnlyWriter) Write(p []byte) (int, error) {
	w.begun = true
	return w.ResponseWriter.Write(p)
}

// Flush implements http.Flusher.
func (w *trailersOnlyWriter) Flush() { _ = w.FlushError() }

// FlushError sends what was written, unless the response has only its status.
func (w *trailersOnlyWriter) FlushError() error {
	if !w.begun && w.Header()[http.TrailerPrefix+"Grpc-Status"] != nil {
		return nil
	}
	w.begun = true
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// finish turns the trailers into headers, if the handler has sent nothing.
func (w *trailersOnlyWriter) finish() {
	if w.begun {
		return
	}
	h := w.Header()
	for name, values := range h {
		if plain, ok := strings.CutPrefix(name, http.TrailerPrefix); ok {
			plain = http.CanonicalHeaderKey(plain)
			h[plain] = append(h[plain], values...)
			delete(h, name)
		}
	}
	delete(h, "Trailer")
	// Callers would get these as trailing metadata.
	h["Content-Length"], h["Date"], h["Vary"] = nil, nil, nil
}
