package streams

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// ContentType is the media type of server-sent events.
const ContentType = "text/event-stream; charset=utf-8"

// sseBufferBytes is the size at which a stream is flushed although more events follow. It bounds
// the memory of each watch.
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
func (s *SSE) emit(i *directory.WatchItem) error {
	switch {
	case !s.begun:
		s.Begin()
		s.keepalive("watching", i.Position)
	case i.Gap:
		// Its ID is the position before the gap: a client that resumes there gets it again.
		s.event(apitypes.EventGap, i.Position, apitypes.GapView{
			Message:   "earlier events were deleted, or the cluster went back; read the actors for their current state",
			Partition: i.Partition,
		})
	case i.Event != nil:
		s.out.BeginEncoding()
		defer s.out.EndEncoding()
		if data := s.show(i.Event, i.Position); data != nil {
			s.event(i.Event.GetType(), i.Position, data)
		}
	case i.Note != "":
		s.Comment(i.Note)
	default:
		s.keepalive("alive", i.Position)
	}
	if i.More && s.buf.Len() < sseBufferBytes {
		return nil
	}
	return s.Flush()
}

// Begin sends the headers of the response.
func (s *SSE) Begin() {
	s.begun = true
	writeEventHeaders(s.out)
	s.buf.WriteString("retry: 500\n")
}

func writeEventHeaders(w http.ResponseWriter) {
	h := w.Header()
	h.Set("Content-Type", ContentType)
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // for proxies that buffer responses
	h.Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(http.StatusOK)
}

// keepalive writes a comment with the current position, so a client without events resumes
// from there.
func (s *SSE) keepalive(text string, at actors.Position) {
	fmt.Fprintf(&s.buf, ": %s\nid: %s\n\n", text, at)
}

// Comment buffers a comment, which clients ignore.
func (s *SSE) Comment(text string) {
	fmt.Fprintf(&s.buf, ": %s\n\n", oneLine(text))
}

// Append buffers an event that is already encoded.
func (s *SSE) Append(event []byte) { s.buf.Write(event) }

// event writes an event; its data is one line, as JSON always is here.
func (s *SSE) event(name string, at actors.Position, data any) {
	body, err := apitypes.JSONText(data)
	if err != nil {
		body = []byte(`{"note":"the event has no JSON form"}`)
	}
	if at != "" {
		fmt.Fprintf(&s.buf, "id: %s\n", at)
	}
	fmt.Fprintf(&s.buf, "event: %s\ndata: %s\n\n", oneLine(name), body)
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
func (s *SSE) Flush() error {
	if s.failure != nil || s.buf.Len() == 0 {
		return s.failure
	}
	_, err := s.out.Write(s.buf.Bytes())
	if err == nil {
		err = s.out.FlushError()
	}
	s.buf.Reset()
	if s.buf.Cap() > 4*sseBufferBytes {
		s.buf = bytes.Buffer{} // one large event must not cost memory for the life of the watch
	}
	s.failure = err
	return err
}
