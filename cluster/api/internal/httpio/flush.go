package httpio

import (
	"context"
	"errors"
	"net/http"
	"strings"
)

var errCannotFlush = errors.New("this server cannot send a stream, because its middleware hides the Flush method of the " +
	"http.ResponseWriter; give that wrapper a Flush or Unwrap method, or use the node's own port")

// CanFlush reports whether [http.ResponseController] can flush a response. Trying it would send the headers.
func CanFlush(w http.ResponseWriter) bool {
	for {
		switch t := w.(type) {
		case http.Flusher, interface{ FlushError() error }:
			return true
		case interface{ Unwrap() http.ResponseWriter }:
			w = t.Unwrap()
		default:
			return false
		}
	}
}

type unflushableKey struct{}

// RefuseStreams is for a response that can't be flushed. Server-sent events and streaming RPCs then get an error that says so.
func RefuseStreams(w http.ResponseWriter, r *http.Request) (http.ResponseWriter, *http.Request) {
	return &unflushable{ResponseWriter: w}, r.WithContext(context.WithValue(r.Context(), unflushableKey{}, true))
}

// unflushable replaces server-sent events with a problem.
type unflushable struct {
	http.ResponseWriter
	refused bool
}

// Unwrap is for http.ResponseController.
func (w *unflushable) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w *unflushable) WriteHeader(status int) {
	w.refused = strings.HasPrefix(w.Header().Get("Content-Type"), "text/event-stream")
	if w.refused {
		Internal(errCannotFlush.Error()).Write(w.ResponseWriter)
		return
	}
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w *unflushable) Write(p []byte) (int, error) {
	if w.refused {
		return 0, errCannotFlush
	}
	return w.ResponseWriter.Write(p)
}

// Flush implements http.Flusher, without which connect would refuse a stream in its own words.
func (w *unflushable) Flush() {}
