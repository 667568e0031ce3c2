package streams

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/views"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// ContentType is that of server-sent events.
const ContentType = "text/event-stream; charset=utf-8"

// sseBufferBytes is the size at which a stream is flushed although more events follow.
const sseBufferBytes = 16 << 10

// Show returns the data of an event; nil skips the event.
type Show func(e *messages.EventRow, at actors.Position) any

// SSE writes a watch as server-sent events.
type SSE struct {
	out     *Writer
	show    Show
	begun   bool
	buf     bytes.Buffer
	failure error
}

// NewSSE returns a stream that has not begun. show may be nil if the caller only appends events.
func (ws *Watches) NewSSE(w http.ResponseWriter, show Show) *SSE {
	return &SSE{out: ws.newWriter(w), show: show}
}

// emit writes one item. It flushes unless another item follows immediately.
func (e *SSE) emit(i *directory.WatchItem) error {
	switch {
	case !e.begun:
		e.Begin()
		e.keepalive("watching", i.Position)
	case i.Gap:
		// Its ID is the position before the gap: a client that resumes there gets it again.
		e.event(views.EventGap, i.Position, views.GapView{
			Message:   "older events than those that follow are not kept any more; read the actors to see where they are",
			Partition: i.Partition,
		})
	case i.Event != nil:
		e.out.BeginEncoding()
		defer e.out.EndEncoding()
		if data := e.show(i.Event, i.Position); data != nil {
			e.event(i.Event.GetType(), i.Position, data)
		}
	case i.Note != "":
		e.Comment(i.Note)
	default:
		e.keepalive("alive", i.Position)
	}
	if i.More && e.buf.Len() < sseBufferBytes {
		return nil
	}
	return e.Flush()
}

// Begin sends the headers of the response.
func (e *SSE) Begin() {
	e.begun = true
	h := e.out.Header()
	h.Set("Content-Type", ContentType)
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // for proxies that buffer responses
	h.Set("X-Content-Type-Options", "nosniff")
	e.out.WriteHeader(http.StatusOK)
	e.buf.WriteString("retry: 500\n")
}

// keepalive writes a comment with the current position, so a client without events resumes
// from there.
func (e *SSE) keepalive(text string, at actors.Position) {
	fmt.Fprintf(&e.buf, ": %s\nid: %s\n\n", text, at)
}

// Comment buffers a comment, which clients ignore.
func (e *SSE) Comment(text string) {
	fmt.Fprintf(&e.buf, ": %s\n\n", oneLine(text))
}

// Append buffers an event that is already encoded.
func (e *SSE) Append(event []byte) { e.buf.Write(event) }

// event writes an event; its data is one line, as JSON always is here.
func (e *SSE) event(name string, at actors.Position, data any) {
	body, err := views.JSONText(data)
	if err != nil {
		body = []byte(`{"note":"the event has no JSON form"}`)
	}
	if at != "" {
		fmt.Fprintf(&e.buf, "id: %s\n", at)
	}
	fmt.Fprintf(&e.buf, "event: %s\ndata: %s\n\n", oneLine(name), body)
}

func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' {
			return ' '
		}
		return r
	}, text)
}

// Flush sends the buffered items.
func (e *SSE) Flush() error {
	if e.failure != nil || e.buf.Len() == 0 {
		return e.failure
	}
	_, err := e.out.Write(e.buf.Bytes())
	if err == nil {
		err = e.out.FlushError()
	}
	e.buf.Reset()
	if e.buf.Cap() > 4*sseBufferBytes {
		e.buf = bytes.Buffer{} // one large event must not cost memory for the life of the watch
	}
	e.failure = err
	return err
}
