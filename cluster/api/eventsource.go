package api

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
)

// failedRetrySeconds is the pause after a query has failed. Each attempt runs the query again, and an
// actor that panics often backs off.
const failedRetrySeconds = 3

// eventSourceWriter answers a browser's EventSource, which stops reconnecting after any status but 200. If a
// problem can end without a change of the request, the writer sends a stream with that problem as its only
// event, so that the browser reconnects. A query that fails may succeed with the actor's next state.
type eventSourceWriter struct {
	http.ResponseWriter
	// retries is set once the response has become such a stream.
	retries bool
}

// fromEventSource reports whether a request opens a stream, and accepts nothing else.
func fromEventSource(r *http.Request) bool {
	return r.Method == http.MethodGet && httpio.OpensStream(r) && r.Header.Get("Accept") == "text/event-stream"
}

// Unwrap is for http.ResponseController.
func (w *eventSourceWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader implements http.ResponseWriter. The body that follows a problem is one line of JSON.
func (w *eventSourceWriter) WriteHeader(status int) {
	if status != http.StatusTooManyRequests && status < http.StatusInternalServerError {
		w.ResponseWriter.WriteHeader(status)
		return
	}
	w.retries = true
	h := w.Header()
	seconds, _ := strconv.Atoi(h.Get("Retry-After"))
	if status == http.StatusInternalServerError {
		seconds = max(seconds, failedRetrySeconds)
	}
	h.Del("Content-Length")
	h.Set("Content-Type", streams.ContentType)
	w.ResponseWriter.WriteHeader(http.StatusOK)
	// The jitter keeps the browsers from returning at the same moment.
	fmt.Fprintf(w, "retry: %d\nevent: %s\ndata: ", 1000*max(seconds, 1)+rand.IntN(500), EventProblem)
}

// finish ends the event of a problem.
func (w *eventSourceWriter) finish() {
	if w.retries {
		_, _ = io.WriteString(w, "\n") // fails only if the client is gone
	}
}
