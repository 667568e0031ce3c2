package api

import (
	"net/http"
	"os"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
)

const (
	// bufferedBytes is how much of a response net/http keeps until the handler returns.
	bufferedBytes = 2 << 10
	// smallWrite is the size up to which a write is not counted. It is also one frame of HTTP/2.
	smallWrite = 16 << 10
	// pieceBytes is the part of a larger write that a client must accept within the time limits. Each is a
	// system call, except with package h2.
	pieceBytes = 64 << 10
)

// responseLimits limit the responses that clients don't read.
type responseLimits struct {
	pool    *dispatch.Responses
	users   *auth.UserLimits
	timeout time.Duration
}

// limitedWriter ends a response that its client does not read, and counts its memory until then.
type limitedWriter struct {
	http.ResponseWriter
	limits  *responseLimits
	request *http.Request
	// client is set once the guard has admitted the request.
	client  *access.Identity
	written int
	// timed means that this writer has set a deadline, and aborted that a part of the response is missing.
	timed, aborted bool
}

// Unwrap is for http.ResponseController.
func (w *limitedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *limitedWriter) ownPort() bool { return streams.ConnectionOf(w.request.Context()) != nil }

// setDeadline does nothing on a server without deadlines.
func (w *limitedWriter) setDeadline(t time.Time) {
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(t)
}

func (w *limitedWriter) renew() {
	w.timed = true
	w.setDeadline(time.Now().Add(w.limits.timeout))
}

// drop ends the response, and a write in progress.
func (w *limitedWriter) drop() { w.setDeadline(time.Unix(1, 0)) }

// abort is drop for the handler's goroutine. No later write can follow the missing part.
func (w *limitedWriter) abort() error {
	w.aborted = true
	w.drop()
	return os.ErrDeadlineExceeded
}

// Write implements http.ResponseWriter. Server-sent events have their own limits, and share their memory.
func (w *limitedWriter) Write(p []byte) (int, error) {
	if w.aborted {
		return 0, os.ErrDeadlineExceeded
	}
	if len(p) > smallWrite && !httpio.OpensStream(w.request) {
		return w.writeLarge(p)
	}
	w.written += len(p)
	if w.written > bufferedBytes && w.request.ProtoMajor == 1 && w.ownPort() {
		w.renew()
	}
	return w.ResponseWriter.Write(p)
}

func (w *limitedWriter) writeLarge(p []byte) (written int, err error) {
	if w.limits.users.Take(w.client, auth.UnreadBytes, len(p)) != nil {
		return 0, w.abort()
	}
	defer w.limits.users.Return(w.client, auth.UnreadBytes, len(p))
	response := w.limits.pool.Begin(len(p), w.drop)
	defer response.End()
	// Package h2 has its own time limit, which spares streams that only wait for their turn.
	piece := pieceBytes
	h2 := w.request.ProtoMajor == 2 && w.ownPort()
	if h2 {
		piece = smallWrite
	}
	for written < len(p) && err == nil {
		if !h2 {
			w.renew()
		}
		if !response.Progress() {
			return written, w.abort() // renew may have undone the drop
		}
		var n int
		n, err = w.ResponseWriter.Write(p[written:min(written+piece, len(p))])
		written += n
	}
	return written, err
}

// Flush implements http.Flusher.
func (w *limitedWriter) Flush() { _ = w.FlushError() }

// FlushError sends what was written, and removes the deadline: a stream may be idle afterwards.
func (w *limitedWriter) FlushError() error {
	err := http.NewResponseController(w.ResponseWriter).Flush()
	if w.timed {
		w.timed = false
		w.setDeadline(time.Time{})
	}
	return err
}

// finish limits the last write of net/http, which follows the handler.
func (w *limitedWriter) finish() {
	if w.aborted {
		panic(http.ErrAbortHandler) // the response must not look complete
	}
	if w.request.ProtoMajor == 1 && w.ownPort() {
		w.renew()
	}
}
