package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// RingEventView is a change of members or placement, with its reason.
type RingEventView struct {
	// Position continues reading or watching after this event.
	Position string    `json:"position"`
	Time     time.Time `json:"time"`
	// Type is "member-joined", "move-started", "move-settled", "standing", ...
	Type  string `json:"type"`
	Epoch uint64 `json:"epoch"`
	// Partition and Node are the ones concerned, if any.
	Partition *uint64 `json:"partition,omitempty"`
	// Others is how many of the following partitions were in its group.
	Others uint64 `json:"others,omitempty"`
	Node   string `json:"node,omitempty"`
	// Text describes the change and its reason.
	Text string `json:"text"`
}

// RingEventsView is the response of GET /v1/events: one page of past events.
type RingEventsView struct {
	Node   string          `json:"node"`
	Events []RingEventView `json:"events"`
	// Next continues after the last event that was read.
	Next string `json:"next"`
	// More means that there are events after Next.
	More bool `json:"more"`
	// Gap means that requested older events were deleted.
	Gap bool `json:"gap,omitempty"`
}

const (
	eventsPath = "/v1/events"
	// ringEventsMax is the largest page of ring events.
	ringEventsMax = 1000
)

// eventFilter selects ring events.
type eventFilter struct {
	// types is empty for all types.
	types []string
	since time.Time
	// until, node and partition are zero for all.
	until     time.Time
	node      string
	partition *uint64
	limit     int
	from      actors.Position
}

// ringFilter reads the parameters of a URL: from, since, type and limit.
func ringFilter(r *http.Request) (*eventFilter, *Problem) {
	values, p := parseQuery(r, "from", "since", "until", "type", "node", "partition", "limit")
	if p != nil {
		return nil, p
	}
	f := &eventFilter{from: actors.Position(values.Get("from")), limit: ringEventsMax, node: values.Get("node")}
	if text := values.Get("type"); text != "" {
		f.types = strings.Split(text, ",")
	}
	if f.since, p = timeParameter(values, "since"); p != nil {
		return nil, p
	}
	if f.until, p = timeParameter(values, "until"); p != nil {
		return nil, p
	}
	if text := values.Get("partition"); text != "" {
		id, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return nil, invalid("partition=%.20q is not the number of a partition", text)
		}
		f.partition = &id
	}
	if text := values.Get("limit"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > ringEventsMax {
			return nil, invalid("limit=%.20q is not a number between 1 and %d", text, ringEventsMax)
		}
		f.limit = n
	}
	return f, nil
}

// timeParameter parses an age such as "10m", or a time. It returns the zero time if the
// parameter is missing.
func timeParameter(values url.Values, name string) (time.Time, *Problem) {
	text := values.Get(name)
	if text == "" {
		return time.Time{}, nil
	}
	if ago, err := ParseDuration(text); err == nil {
		return time.Now().Add(-ago), nil
	}
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return time.Time{}, invalid("%s=%.40q is neither how long ago (10m) nor a time (2026-01-02T15:04:05Z)", name, text)
	}
	return at, nil
}

// show returns the view of an event, or nil if the filter excludes it.
func (f *eventFilter) show(row *messages.EventRow, at actors.Position) *RingEventView {
	e := new(messages.RingEvent)
	if err := proto.Unmarshal(row.GetPayload(), e); err != nil {
		e.Kind, e.Text = row.GetType(), fmt.Sprintf("an event that this version of ringmaster does not read: %v", err)
	}
	v := &RingEventView{
		Position: string(at), Time: time.Unix(0, row.GetTime()).UTC(), Type: e.GetKind(), Epoch: e.GetEpoch(),
		Partition: e.Partition, Others: uint64(e.GetOthers()), Node: e.GetNode(), Text: e.GetText(),
	}
	if e.GetTime() != 0 {
		v.Time = timeOf(e.GetTime())
	}
	if !f.matches(v.InTimeline()) {
		return nil
	}
	return v
}

func (f *eventFilter) matches(e TimelineEvent) bool {
	switch {
	case e.Time.Before(f.since), !f.until.IsZero() && e.Time.After(f.until):
		return false
	case f.node != "" && e.Node != f.node, f.partition != nil && (e.Partition == nil || *f.partition < *e.Partition || *f.partition > *e.Partition+e.Others):
		return false
	}
	return len(f.types) == 0 || slices.ContainsFunc(f.types, func(t string) bool { return isType(e.Type, t) })
}

// isType reports whether an event's type is the requested one or begins with it: "move"
// selects "move-started", "move-settled", ...
func isType(is, asked string) bool {
	return is == asked || strings.HasPrefix(is, asked+"-")
}

// serveRingEvents answers GET /v1/events: the stored events, oldest first.
func (s *Server) serveRingEvents(w http.ResponseWriter, r *http.Request) {
	f, p := ringFilter(r)
	if p != nil {
		p.write(w)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), s.cfg.Limits.CallTimeout)
	defer cancel()
	view, err := s.ringEvents(ctx, f)
	if err != nil {
		s.writeError(w, err)
		return
	}
	writeJSON(w, http.StatusOK, view)
}

// ringEvents reads from a position up to the newest event at the time of the call.
func (s *Server) ringEvents(ctx context.Context, f *eventFilter) (*RingEventsView, error) {
	from := f.from
	if from == "" {
		from = actors.FromStart
	}
	view := &RingEventsView{Node: s.self(), Events: []RingEventView{}}
	table := actors.ActorID{Kind: ring.SystemKind, Key: ring.TableKey}
	history, err := s.directory.ReadHistory(ctx, table, from, s.cfg.Limits.CallTimeout, func(e *messages.EventRow, at actors.Position) bool {
		if v := f.show(e, at); v != nil {
			view.Events = append(view.Events, *v)
		}
		return len(view.Events) < f.limit
	})
	if err != nil {
		return nil, err
	}
	view.Next, view.More, view.Gap = string(history.Next), history.More, history.Gap && f.from != ""
	return view, nil
}

// FollowRingEvents calls emit for all ring events after a position, oldest first, until the
// context ends. more means that the next event follows immediately.
func (s *Server) FollowRingEvents(ctx context.Context, from string, emit func(e RingEventView, more bool)) error {
	f := &eventFilter{}
	w := s.watchingOf(ring.SystemKind, ring.TableKey, actors.Position(cmp.Or(from, string(actors.FromStart))))
	w.Patient = true
	return s.directory.Watch(ctx, w, func(i *directory.WatchItem) error {
		if i.Event != nil {
			if v := f.show(i.Event, i.Position); v != nil {
				emit(*v, i.More)
			}
		}
		return nil
	})
}

// newestEvent describes the newest ring event; empty if it cannot be read.
func (s *Server) newestEvent(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Limits.StatusTimeout)
	defer cancel()
	f := &eventFilter{limit: math.MaxInt}
	view, err := s.ringEvents(ctx, f)
	if err != nil || len(view.Events) == 0 {
		return ""
	}
	return view.Events[len(view.Events)-1].Text
}

// serveRingWatch answers GET /v1/events/watch with server-sent events, each with a
// RingEventView as its data.
func (s *Server) serveRingWatch(w http.ResponseWriter, r *http.Request) {
	f, p := ringFilter(r)
	if p != nil {
		p.write(w)
		return
	}
	if id := r.Header.Get(HeaderLastEventID); id != "" {
		f.from = actors.Position(id)
	}
	if f.from == "" && !f.since.IsZero() {
		f.from = actors.FromStart
	}
	stream := &sseStream{out: s.streamWriter(w), show: func(row *messages.EventRow, at actors.Position) any {
		if v := f.show(row, at); v != nil {
			return v
		}
		return nil
	}}
	s.stream(w, r, s.watchingOf(ring.SystemKind, ring.TableKey, f.from), stream)
}

// stream runs a watch until it ends.
func (s *Server) stream(w http.ResponseWriter, r *http.Request, watching directory.WatchRequest, stream *sseStream) {
	ctx, release, p := s.beginWatch(r.Context())
	if p != nil {
		p.write(w)
		return
	}
	defer release()
	err := s.directory.Watch(ctx, watching, stream.emit)
	switch {
	case !stream.begun && errors.Is(context.Cause(ctx), errShutdown):
		(&Problem{Code: "unavailable", Message: errShutdown.Error() + "; use another one", status: http.StatusServiceUnavailable}).write(w)
	case !stream.begun:
		s.writeError(w, err)
	case errors.Is(context.Cause(ctx), errShutdown):
		stream.comment(errShutdown.Error() + "; continue the watch at another node")
	case ctx.Err() == nil && stream.failure == nil:
		stream.event(EventProblem, "", s.problemOf(asError(err), nil))
	}
	_ = stream.flush() // fails only if the client is gone
}
