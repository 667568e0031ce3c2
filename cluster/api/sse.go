package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// HeaderLastEventID is the position that a client of server-sent events resumes from.
const HeaderLastEventID = "Last-Event-ID"

// Events of a stream that no actor emitted. Types of messages have a dot or begin
// with a capital letter.
const (
	// EventGap: events before the following ones were deleted.
	EventGap = "gap"
	// EventProblem: the watch ended; the data is the Problem.
	EventProblem = "problem"
)

// EventView is the data of one event of a stream.
type EventView struct {
	Kind string    `json:"kind"`
	Key  string    `json:"key"`
	Type string    `json:"type"`
	Time time.Time `json:"time"`
	// Event is the event in protobuf's JSON form. If that fails, Payload has it in
	// base64, and Note says why.
	Event   json.RawMessage `json:"event,omitempty"`
	Payload string          `json:"payload,omitempty"`
	Note    string          `json:"note,omitempty"`
}

// GapView is the data of a gap.
type GapView struct {
	Message   string `json:"message"`
	Partition uint64 `json:"partition"`
}

// errShutdown ends a watch when the node shuts down.
var errShutdown = errors.New("this node is shutting down")

// beginWatch registers a watch until release is called. The returned context ends with the
// request or the server.
func (s *Server) beginWatch(ctx context.Context) (watch context.Context, release func(), p *Problem) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closing:
		return nil, nil, &Problem{Code: "unavailable", Message: "this node is shutting down; use another one", status: http.StatusServiceUnavailable}
	case s.watches >= s.cfg.Limits.Watches:
		return nil, nil, &Problem{
			Code: "overloaded", status: http.StatusTooManyRequests, RetryAfterMillis: 1000,
			Message: fmt.Sprintf("this node has %d watches, its limit; use another node, or watch less", s.watches),
		}
	}
	s.watches++
	s.metrics.watches.Inc()
	watch, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(s.life, func() { cancel(errShutdown) })
	unfollow := s.followAccess(ctx, cancel)
	return watch, func() {
		stop()
		unfollow()
		cancel(nil)
		s.metrics.watches.Dec()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.watches--
	}, nil
}

// serveWatch answers GET /v1/actors/{kind}/watch and /v1/actors/{kind}/{key}/watch
// with server-sent events.
func (s *Server) serveWatch(w http.ResponseWriter, r *http.Request, path *actorPath) {
	from, p := watchFrom(r)
	if p != nil {
		p.write(w)
		return
	}
	key := ""
	if path.parts == 3 {
		id, err := path.id()
		if err != nil {
			s.problemOf(asError(err), nil).write(w)
			return
		}
		key = id.Key
	}
	show := func(e *messages.EventRow, _ actors.Position) any { return path.kind.eventView(e) }
	s.stream(w, r, s.watchingOf(path.names[0], key, from), &sseStream{out: s.streamWriter(w), show: show})
}

func (s *Server) watchingOf(kind, key string, from actors.Position) directory.WatchRequest {
	return directory.WatchRequest{Kind: kind, Key: key, From: from, Wait: s.cfg.Limits.WatchWait, Beat: s.cfg.Limits.Heartbeat}
}

// watchFrom is the start of a watch: the client's last event, else the URL's position, else
// now.
func watchFrom(r *http.Request) (actors.Position, *Problem) {
	values, p := parseQuery(r, "from")
	if p != nil {
		return "", p
	}
	if id := r.Header.Get(HeaderLastEventID); id != "" {
		return actors.Position(id), nil
	}
	return actors.Position(values.Get("from")), nil
}

const sseContentType = "text/event-stream; charset=utf-8"

// sseBufferBytes is the size at which a stream is flushed although more events follow.
const sseBufferBytes = 16 << 10

// sseStream writes a watch as server-sent events.
type sseStream struct {
	out *streamWriter
	// show returns the data of an event; nil skips the event.
	show    func(e *messages.EventRow, at actors.Position) any
	begun   bool
	buf     bytes.Buffer
	failure error
}

// emit writes one item. It flushes unless another item follows immediately.
func (e *sseStream) emit(i *directory.WatchItem) error {
	switch {
	case !e.begun:
		e.begin()
		e.keepalive("watching", i.Position)
	case i.Gap:
		// Its ID is the position before the gap: a client that resumes there gets it again.
		e.event(EventGap, i.Position, GapView{
			Message:   "older events than those that follow are not kept any more; read the actors to see where they are",
			Partition: i.Partition,
		})
	case i.Event != nil:
		e.out.beginEncoding()
		defer e.out.endEncoding()
		if data := e.show(i.Event, i.Position); data != nil {
			e.event(i.Event.GetType(), i.Position, data)
		}
	case i.Note != "":
		e.comment(i.Note)
	default:
		e.keepalive("alive", i.Position)
	}
	if i.More && e.buf.Len() < sseBufferBytes {
		return nil
	}
	return e.flush()
}

func (e *sseStream) begin() {
	e.begun = true
	h := e.out.Header()
	h.Set("Content-Type", sseContentType)
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // for proxies that buffer responses
	h.Set("X-Content-Type-Options", "nosniff")
	e.out.WriteHeader(http.StatusOK)
	e.buf.WriteString("retry: 500\n")
}

// keepalive writes a comment with the current position, so a client without events resumes
// from there.
func (e *sseStream) keepalive(text string, at actors.Position) {
	fmt.Fprintf(&e.buf, ": %s\nid: %s\n\n", text, at)
}

func (e *sseStream) comment(text string) {
	fmt.Fprintf(&e.buf, ": %s\n\n", oneLine(text))
}

// event writes an event; its data is one line, as JSON always is here.
func (e *sseStream) event(name string, at actors.Position, data any) {
	body, err := JSONText(data)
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

// flush sends the buffered items.
func (e *sseStream) flush() error {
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

// eventView converts an event.
func (k *kind) eventView(e *messages.EventRow) *EventView {
	v := &EventView{Kind: e.GetKind(), Key: e.GetKey(), Type: e.GetType(), Time: time.Unix(0, e.GetTime()).UTC()}
	c := contentOf(e.GetType(), k.message(e.GetType()), e.GetPayload())
	v.Event, v.Payload, v.Note = c.json, c.payload, c.note
	return v
}
