package api

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
)

// timedBody is a request body with a time limit. Without it, senders that stop in the
// middle would occupy their connections forever.
type timedBody struct {
	io.ReadCloser
	control *http.ResponseController
	timeout time.Duration
	// timeout applies to each step bytes; left of them have not arrived yet.
	step, left int
	// rpc means that connect reads the body, which has its own errors.
	rpc bool
}

// arriving is a body of package h2.
type arriving interface{ Arrived() bool }

// withBodyTimeout limits how long the body of a request may take, even if no handler reads it: the
// server reuses the connection only after the body's end. It returns a copy of the request,
// because net/http depends on the type of the original body.
func withBodyTimeout(w http.ResponseWriter, r *http.Request, limits *Limits, e httpio.Endpoint) *http.Request {
	if r.Body == nil || r.Body == http.NoBody {
		return r
	}
	if b, ok := r.Body.(arriving); ok && b.Arrived() { // usual with package h2
		return r
	}
	b := &timedBody{
		ReadCloser: r.Body, control: http.NewResponseController(w), timeout: limits.BodyTimeout, step: limits.BodyBytes, rpc: e.RPC,
	}
	if e.Streams {
		b.timeout, b.step = limits.IdleTimeout, 1
	}
	b.renew()
	timed := new(http.Request)
	*timed = *r
	timed.Body = b
	return timed
}

// renew restarts the time limit. IdleTimeout applies to connections without deadlines.
func (b *timedBody) renew() {
	b.left = b.step
	_ = b.control.SetReadDeadline(time.Now().Add(b.timeout))
}

// Read implements io.Reader.
func (b *timedBody) Read(p []byte) (int, error) {
	if b.left <= 0 {
		b.renew()
	}
	n, err := b.ReadCloser.Read(p)
	b.left -= n
	switch {
	case errors.Is(err, io.EOF):
		// The server continues to read, to notice when the client disconnects.
		_ = b.control.SetReadDeadline(time.Time{})
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = fmt.Errorf("%w after %v while waiting for the rest", httpio.ErrBodyTimeout, b.timeout)
		if b.rpc {
			err = connect.NewError(connect.CodeInvalidArgument, err)
		}
	}
	return n, err
}
