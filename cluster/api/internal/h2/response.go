package h2

import (
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http/httpguts"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// bufferBytes is how much of a response waits for a flush. Shorter responses get a Content-Length.
const bufferBytes = 4 << 10

// bodyGrace is how long a response waits for a small body that its handler did not need. Clients send such a body right after
// the headers, so the time need not cover a round trip.
const bodyGrace = 100 * time.Millisecond

// response is an http.ResponseWriter with the methods that http.ResponseController uses, except Hijack.
type response struct {
	conn   *conn
	stream *stream
	// scratch is nil after the handler has returned.
	*scratch
	// head means that the request's method is HEAD.
	head bool

	// status is 0 until WriteHeader.
	status int
	// fields are the headers between WriteHeader and their frame.
	fields []hpack.HeaderField
	// needsType and needsLength mean that the handler left these headers to the server.
	needsType, needsLength bool
	// trailers are the values of the header Trailer.
	trailers []string
	// lingers means that the response is complete, but its stream is still open; see awaitBody.
	lingers bool
}

// scratch is the memory that responses reuse.
type scratch struct {
	header http.Header
	// room is for the fields of the headers.
	room   [16]hpack.HeaderField
	buffer []byte
}

var scratches = sync.Pool{New: func() any { return &scratch{header: http.Header{}} }}

// serve runs a handler and completes its response.
func (w *response) serve(h http.Handler, r *http.Request) {
	s, _ := scratches.Get().(*scratch)
	w.scratch = s
	h.ServeHTTP(w, r)
	if r.ContentLength > 0 && r.ContentLength <= FreeBytes {
		w.awaitBody(bodyGrace)
	}
	w.finish()
	if w.lingers {
		w.awaitBody(linger)
		w.conn.mu.Lock()
		w.conn.finish(w.stream)
		w.conn.unlock()
	}
	w.scratch = nil
	clear(s.header)
	s.buffer = s.buffer[:0]
	scratches.Put(s)
}

// awaitBody lets the request end, so that the stream needs no reset. RFC 9113, section 8.1, allows that
// reset, but curl 7.88 discards the response if it is still sending. The client may lack credentials, so the wait is short, and
// ends when memory is needed.
func (w *response) awaitBody(most time.Duration) {
	c, st := w.conn, w.stream
	c.mu.Lock()
	if st.received || st.err != nil || st.expectsContinue {
		c.mu.Unlock()
		return
	}
	c.discardBody(st)
	if limit := time.Now().Add(most); st.readDeadline.IsZero() || limit.Before(st.readDeadline) {
		st.readDeadline = limit
	}
	c.unlock()
	if count := c.cfg.Unstarted; count != nil { // without the mutex, because it may drop streams
		defer count(0, func() { _ = w.SetReadDeadline(time.Unix(1, 0)) })()
	}
	c.mu.Lock()
	defer c.unlock()
	rest := body{c, st}
	for !st.received && st.err == nil {
		if !rest.wait() {
			return
		}
	}
}

// Header implements http.ResponseWriter.
func (w *response) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter.
func (w *response) WriteHeader(status int) {
	if w.status != 0 {
		return
	}
	fields := append(w.room[:0], hpack.HeaderField{Name: ":status", Value: "200"})
	if status != http.StatusOK {
		fields[0].Value = strconv.Itoa(status)
	}
	w.needsType = hasBody(status)
	w.needsLength = hasBody(status)
	needsDate := true
	for name, values := range w.header {
		fields = appendFields(fields, name, values)
		switch name {
		case "Content-Type", "Content-Encoding":
			w.needsType = false
		case "Content-Length":
			w.needsLength = false
		case "Date":
			needsDate = false
		case "Trailer":
			w.trailers = values
		case "Connection":
			if slices.Contains(values, "close") {
				w.conn.drain()
			}
		}
	}
	slices.SortStableFunc(fields[1:], func(a, b hpack.HeaderField) int { return strings.Compare(a.Name, b.Name) })
	if status < http.StatusOK {
		_ = w.send(fields, nil, nil, false) // the final response fails, too
		return
	}
	if needsDate {
		fields = append(fields, hpack.HeaderField{Name: "date", Value: time.Now().UTC().Format(http.TimeFormat)})
	}
	w.status, w.fields = status, fields
}

func hasBody(status int) bool {
	return status != http.StatusNoContent && status != http.StatusNotModified
}

// appendFields skips invalid names and values, with which a handler could corrupt the response.
func appendFields(fields []hpack.HeaderField, name string, values []string) []hpack.HeaderField {
	if len(values) == 0 {
		return fields
	}
	name = wireNames.of(name)
	for _, v := range values {
		if name != "" && httpguts.ValidHeaderFieldValue(v) {
			fields = append(fields, hpack.HeaderField{Name: name, Value: v})
		}
	}
	return fields
}

// Write implements http.ResponseWriter.
func (w *response) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	if !hasBody(w.status) {
		return 0, http.ErrBodyNotAllowed
	}
	if len(w.buffer)+len(p) <= bufferBytes {
		w.buffer = append(w.buffer, p...)
		return len(p), nil
	}
	if len(w.buffer) > 0 {
		if err := w.FlushError(); err != nil {
			return 0, err
		}
	}
	if err := w.flush(p, nil, false); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Flush implements http.Flusher.
func (w *response) Flush() { _ = w.FlushError() }

// FlushError queues what was written. It waits only for a client that reads too slowly.
func (w *response) FlushError() error {
	w.WriteHeader(http.StatusOK)
	data := w.buffer
	w.buffer = nil // an idle stream needs none
	return w.flush(data, nil, false)
}

// finish completes the response after its handler has returned.
func (w *response) finish() {
	w.WriteHeader(http.StatusOK)
	if w.fields != nil && w.needsLength && (len(w.buffer) > 0 || !w.head) {
		w.fields = append(w.fields, hpack.HeaderField{Name: "content-length", Value: strconv.Itoa(len(w.buffer))})
	}
	trailers := make([]hpack.HeaderField, 0, 4)
	for name, values := range w.header {
		if name, ok := strings.CutPrefix(name, http.TrailerPrefix); ok {
			trailers = appendFields(trailers, name, values)
		}
	}
	for _, names := range w.trailers {
		for name := range strings.SplitSeq(names, ",") {
			name = http.CanonicalHeaderKey(strings.TrimSpace(name))
			trailers = appendFields(trailers, name, w.header[name])
		}
	}
	_ = w.flush(w.buffer, trailers, true) // fails only if the client is gone
}

// flush sends data, after the headers if they are still due.
func (w *response) flush(data []byte, trailers []hpack.HeaderField, last bool) error {
	fields := w.fields
	w.fields = nil
	if fields != nil && w.needsType && len(data) > 0 {
		fields = append(fields, hpack.HeaderField{Name: "content-type", Value: http.DetectContentType(data)})
	}
	switch {
	case !w.head:
		return w.send(fields, data, trailers, last)
	case fields != nil:
		return w.send(fields, nil, nil, true)
	}
	return nil
}

// send queues the frames of each part that is not empty. last ends the stream.
func (w *response) send(fields []hpack.HeaderField, data []byte, trailers []hpack.HeaderField, last bool) error {
	c, st := w.conn, w.stream
	c.mu.Lock()
	defer c.unlock()
	if err := c.awaitTurn(st, needsQueue); err != nil {
		return err
	}
	endsWithoutTrailers := last && len(trailers) == 0
	if len(fields) > 0 {
		c.sentHeaders++
		st.expectsContinue = st.expectsContinue && w.status == 0
		c.queue.headers(st.id, fields, endsWithoutTrailers && len(data) == 0)
	} else if endsWithoutTrailers && len(data) == 0 {
		c.queue.data(st.id, nil, true)
	}
	for len(data) > 0 {
		if err := c.awaitTurn(st, needsWindows); err != nil {
			return err
		}
		n := int(min(int64(len(data)), frameBytes, c.sendWindow, c.streamWindow(st)))
		c.sentData++
		c.sendWindow -= int64(n)
		st.sendCredit -= int64(n)
		c.queue.data(st.id, data[:n], endsWithoutTrailers && n == len(data))
		data = data[n:]
	}
	if len(trailers) > 0 {
		c.queue.headers(st.id, trailers, true)
	}
	// A client that reads an error stops sending, and ends its request.
	w.lingers = last && !st.received && w.status >= http.StatusBadRequest
	if last && !w.lingers {
		c.finish(st)
	}
	return nil
}

// reset ends the stream with an error, after the frames that are queued.
func (w *response) reset(code http2.ErrCode) {
	w.conn.mu.Lock()
	defer w.conn.unlock()
	w.conn.reset(w.stream, code, errReset)
}

// SetReadDeadline limits the waits for the request's body, including one in progress.
func (w *response) SetReadDeadline(deadline time.Time) error {
	w.conn.mu.Lock()
	defer w.conn.mu.Unlock()
	w.stream.readDeadline = deadline
	w.stream.changed.Broadcast()
	return nil
}

// SetWriteDeadline resets the stream at a deadline, unless it is complete or has another one by then.
func (w *response) SetWriteDeadline(deadline time.Time) error {
	c, st := w.conn, w.stream
	c.mu.Lock()
	defer c.unlock()
	if st.writeTimer != nil {
		st.writeTimer.Stop()
	}
	switch left := time.Until(deadline); {
	case deadline.IsZero() || st.err != nil:
	case left <= 0:
		c.reset(st, http2.ErrCodeInternal, os.ErrDeadlineExceeded)
	case st.writeTimer != nil:
		st.writeTimer.Reset(left)
	default:
		st.writeTimer = time.AfterFunc(left, func() {
			c.mu.Lock()
			defer c.unlock()
			c.reset(st, http2.ErrCodeInternal, os.ErrDeadlineExceeded)
		})
	}
	return nil
}

// EnableFullDuplex does nothing: a handler can always read and write at the same time.
func (w *response) EnableFullDuplex() error { return nil }
