package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
)

// incompleteBytes is about what a request takes while its body arrives, besides the body: its handler, and the buffers of its
// connection or the window of its stream.
const incompleteBytes = 32 << 10

// lingerTimeout is how long a client may continue to send a body after its response.
const lingerTimeout = 2 * time.Second

// timedBody is a request body with a time limit, whose memory counts until it is complete. Otherwise, senders that stop in the
// middle would occupy their connections and their memory forever.
type timedBody struct {
	io.ReadCloser
	control *http.ResponseController
	timeout time.Duration
	// timeout applies to each step bytes; left of them have not arrived yet.
	step, left int
	// rpc means that connect reads the body, which has its own errors.
	rpc bool
	// count is unused for a stream, which is never complete.
	count   dispatch.Arrival
	arrived int
	// complete is set at the end of the body.
	complete atomic.Bool
	// failed is set after any other error.
	failed bool
	// cancel, if set, ends the body's wait for memory.
	cancel atomic.Pointer[context.CancelFunc]
}

// arriving is a body of package h2.
type arriving interface{ Arrived() bool }

// withBodyTimeout limits how long the body of a request may take, even if no handler reads it: the
// server reuses the connection only after the body's end. It returns a copy of the request,
// because net/http depends on the type of the original body.
func withBodyTimeout(
	w http.ResponseWriter, r *http.Request, limits *Limits, incomplete *dispatch.Evictor, e httpio.Endpoint,
) *http.Request {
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
	if !e.Streams {
		b.count.Start(incomplete, incompleteBytes+dispatch.SmallBody, b.interrupt)
	}
	if r.ProtoMajor == 2 { // one connection can open hundreds of streams within the delay of the count
		b.count.Grow(incompleteBytes + dispatch.SmallBody)
	}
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

// interrupt ends a read in progress, or the wait for one.
func (b *timedBody) interrupt() {
	if !b.complete.Load() {
		_ = b.control.SetReadDeadline(time.Unix(1, 0))
	}
	if cancel := b.cancel.Load(); cancel != nil {
		(*cancel)()
	}
}

// linger discards the rest of a large body of HTTP/1.1 whose response is complete. To close a socket with unread data resets it,
// and a client that is still sending would report that instead of the response.
func (b *timedBody) linger(w http.ResponseWriter, r *http.Request) {
	small := r.ContentLength >= 0 && r.ContentLength <= dispatch.SmallBody
	if r.ProtoMajor != 1 || small || b.complete.Load() || b.failed {
		return
	}
	// Without a length, the client would see the end of the response only after the wait.
	if w.Header().Get("Content-Length") == "" || b.control.Flush() != nil {
		return
	}
	if b.control.SetReadDeadline(time.Now().Add(min(lingerTimeout, b.timeout))) == nil {
		_, _ = io.Copy(io.Discard, b.ReadCloser) // until the body ends or the client closes
	}
}

// end follows the handler of a request. An interruption just after the last read makes net/http cancel all further requests of
// the connection, so that must close.
func (b *timedBody) end(r *http.Request) {
	if !b.count.End() && b.complete.Load() && r.Context().Err() != nil {
		panic(http.ErrAbortHandler)
	}
}

// evicted returns the error of an evicted body.
func (b *timedBody) evicted() error {
	b.failed = true
	_ = b.control.SetReadDeadline(time.Unix(1, 0)) // after a renewal, the server would wait for the rest
	if b.rpc {
		return httpio.RPCError(httpio.OverloadedReply(httpio.Overloaded(httpio.ErrBodyEvicted.Error())))
	}
	return httpio.ErrBodyEvicted
}

// Read implements io.Reader.
func (b *timedBody) Read(p []byte) (int, error) {
	if b.left <= 0 {
		b.renew()
	}
	// Readers grow their buffers ahead of the bytes that arrive.
	if size := b.arrived + len(p); size >= dispatch.SmallBody && !b.count.Grow(incompleteBytes+size) {
		return 0, b.evicted()
	}
	n, err := b.ReadCloser.Read(p)
	b.left -= n
	b.arrived += n
	b.failed = err != nil && !errors.Is(err, io.EOF)
	switch {
	case errors.Is(err, io.EOF):
		b.complete.Store(true)
		b.count.End()
		// The server continues to read, to notice when the client disconnects.
		_ = b.control.SetReadDeadline(time.Time{})
	case err != nil && !b.count.End():
		return 0, b.evicted()
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = fmt.Errorf("%w after %v while waiting for the rest", httpio.ErrBodyTimeout, b.timeout)
		if b.rpc {
			err = connect.NewError(connect.CodeInvalidArgument, err)
		}
	}
	return n, err
}
