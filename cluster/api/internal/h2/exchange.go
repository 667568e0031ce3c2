package h2

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"runtime/debug"
	"time"

	"golang.org/x/net/http/httpguts"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// exchange holds all parts of one request, in one allocation.
type exchange struct {
	stream   stream
	body     body
	response response
	request  *http.Request
	handler  http.Handler
	// congested means that the connection could send no data when the request arrived.
	congested bool
}

func newExchange(ctx context.Context, c *conn, id uint32, r *http.Request, h http.Handler) *exchange {
	e := &exchange{handler: h, congested: c.congested()}
	st := &e.stream
	st.id = id
	st.missing = r.ContentLength
	st.inflow.open = firstWindow
	st.changed.L = &c.mu
	e.body = body{c, st}
	e.response = response{conn: c, stream: st, head: r.Method == http.MethodHead}
	st.received = r.Body == http.NoBody
	if !st.received {
		r.Body = &e.body
	}
	if httpguts.HeaderValuesContainsToken(r.Header["Expect"], "100-continue") {
		st.expectsContinue = !st.received
		delete(r.Header, "Expect")
	}
	ctx, st.cancel = context.WithCancel(ctx)
	e.request = r.WithContext(ctx)
	return e
}

// run runs the handler and completes its response.
func (e *exchange) run() {
	c := e.response.conn
	defer func() {
		cause := recover()
		if err, _ := cause.(error); cause != nil && !errors.Is(err, http.ErrAbortHandler) {
			c.cfg.Logger.Error("request handler panicked", "cause", cause, "stack", string(debug.Stack()))
		}
		c.mu.Lock()
		defer c.unlock()
		c.handlers--
		c.reset(&e.stream, http2.ErrCodeInternal, errReset) // does nothing after a complete response
	}()
	if e.congested {
		e.awaitTurn()
	}
	if e.request.Context().Err() == nil {
		e.response.serve(e.handler, e.request)
	}
}

// awaitTurn delays a request until its response could be sent, so that responses don't pile up for a
// client that has stopped reading. An incomplete request starts: its client may read only after sending it.
func (e *exchange) awaitTurn() {
	c, st := e.response.conn, &e.stream
	c.mu.Lock()
	defer c.unlock()
	if st.received {
		_ = c.awaitTurn(st, needsConnWindow) // an error cancels the request
	}
}

// body is the body of a request. Close may be called during a Read, and ends it.
type body struct {
	conn   *conn
	stream *stream
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	c, st := b.conn, b.stream
	c.mu.Lock()
	defer c.unlock()
	if st.expectsContinue && !st.discards {
		st.expectsContinue = false
		c.queue.headers(st.id, []hpack.HeaderField{{Name: ":status", Value: "100"}}, false)
		c.wake()
	}
	for c.widen(st); st.body.Len() == 0; c.widen(st) {
		switch {
		case st.err != nil:
			return 0, st.err
		case st.discards:
			return 0, http.ErrBodyReadAfterClose
		case st.received:
			return 0, io.EOF
		case !b.wait():
			return 0, os.ErrDeadlineExceeded
		}
	}
	n, _ := st.body.Read(p)
	c.releaseStream(st, n)
	if st.received && st.body.Len() == 0 {
		c.narrow(st)
	}
	return n, nil
}

// wait waits for a change of the stream, unless its deadline has passed. Few reads wait, so
// only they pay for a timer.
func (b *body) wait() bool {
	c, st := b.conn, b.stream
	if !st.readDeadline.IsZero() {
		left := time.Until(st.readDeadline)
		if left <= 0 {
			return false
		}
		defer time.AfterFunc(left, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			st.changed.Broadcast()
		}).Stop()
	}
	st.changed.Wait()
	return true
}

// Arrived reports whether the whole body has arrived, so that no Read will wait.
func (b *body) Arrived() bool {
	b.conn.mu.Lock()
	defer b.conn.mu.Unlock()
	return b.stream.received
}

// Close implements io.Closer.
func (b *body) Close() error {
	b.conn.mu.Lock()
	defer b.conn.unlock()
	b.conn.discardBody(b.stream)
	return nil
}
