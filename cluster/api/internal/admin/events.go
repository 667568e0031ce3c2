package admin

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	eventsPath = "/v1/events"
	// ringEventsMax is the largest page of ring events.
	ringEventsMax = 1000
)

// Events reads the ring's events: changes of members and placement.
type Events struct {
	Reader  *directory.Reader
	Watches *streams.Watches
	Names   *httpio.Names
	// Timeout limits the read of a page. StatusTimeout limits the read of an event that only adds detail to a message.
	Timeout, StatusTimeout time.Duration
}

// Endpoints returns the paths below /v1/events.
func (ev *Events) Endpoints() httpio.Endpoints {
	return httpio.Endpoints{eventsPath: httpio.Get(httpio.JSON(ev.serveEvents)), eventsPath + "/watch": httpio.GetOnly(ev.serveWatch)}
}

// serveEvents answers GET /v1/events: the stored events, oldest first.
func (ev *Events) serveEvents(r *http.Request) (any, *httpio.Problem) {
	f, p := parseEventFilter(r)
	if p != nil {
		return nil, p
	}
	ctx, cancel := context.WithTimeout(r.Context(), ev.Timeout)
	defer cancel()
	view, err := ev.read(ctx, f)
	if err != nil {
		return nil, httpio.DetailedProblem(err, ev.Names)
	}
	return view, nil
}

// read reads from a position up to the newest event at the time of the call.
func (ev *Events) read(ctx context.Context, f *eventFilter) (*apitypes.RingEventsView, error) {
	from := cmp.Or(f.from, actors.FromStart)
	view := &apitypes.RingEventsView{Node: ev.Names.Self(), Events: []apitypes.RingEventView{}}
	table := actors.ActorID{Kind: ring.SystemKind, Key: ring.TableKey}
	history, err := ev.Reader.ReadHistory(ctx, table, from, ev.Timeout, func(e *messages.EventRow, at actors.Position) bool {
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

// serveWatch answers GET /v1/events/watch with server-sent events, each with a
// RingEventView as its data.
func (ev *Events) serveWatch(w http.ResponseWriter, r *http.Request) {
	f, p := parseEventFilter(r)
	if p != nil {
		p.Write(w)
		return
	}
	if id := r.Header.Get(apitypes.HeaderLastEventID); id != "" {
		f.from = actors.Position(id)
	}
	if f.from == "" && !f.since.IsZero() {
		f.from = actors.FromStart
	}
	show := func(row *messages.EventRow, at actors.Position) any {
		if v := f.show(row, at); v != nil {
			return v
		}
		return nil
	}
	ev.Watches.Serve(w, r, ev.Watches.Request(ring.SystemKind, ring.TableKey, f.from), show)
}

// Follow calls emit for all ring events after a position, oldest first, until the
// context ends. more means that the next event follows immediately.
func (ev *Events) Follow(ctx context.Context, from string, emit func(e apitypes.RingEventView, more bool)) error {
	f := &eventFilter{}
	w := ev.Watches.Request(ring.SystemKind, ring.TableKey, actors.Position(cmp.Or(from, string(actors.FromStart))))
	w.Patient = true
	return ev.Reader.Watch(ctx, w, func(i *directory.WatchItem) error {
		if i.Event != nil {
			if v := f.show(i.Event, i.Position); v != nil {
				emit(*v, i.More)
			}
		}
		return nil
	})
}

// newest describes the newest ring event; empty if it cannot be read.
func (ev *Events) newest(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, ev.StatusTimeout)
	defer cancel()
	f := &eventFilter{limit: math.MaxInt}
	view, err := ev.read(ctx, f)
	if err != nil || len(view.Events) == 0 {
		return ""
	}
	return view.Events[len(view.Events)-1].Text
}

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

// parseEventFilter reads the filter from the parameters of a URL.
func parseEventFilter(r *http.Request) (*eventFilter, *httpio.Problem) {
	values, p := httpio.ParseQuery(r, "from", "since", "until", "type", "node", "partition", "limit")
	if p != nil {
		return nil, p
	}
	f := &eventFilter{from: actors.Position(values.Get("from")), limit: ringEventsMax, node: values.Get("node")}
	if text := values.Get("type"); text != "" {
		f.types = strings.Split(text, ",")
	}
	f.since, p = httpio.TimeParameter(values, "since")
	if p != nil {
		return nil, p
	}
	f.until, p = httpio.TimeParameter(values, "until")
	if p != nil {
		return nil, p
	}
	if text := values.Get("partition"); text != "" {
		id, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return nil, httpio.Invalid("partition=%.20q is not the number of a partition", text)
		}
		f.partition = &id
	}
	if text := values.Get("limit"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > ringEventsMax {
			return nil, httpio.Invalid("limit=%.20q is not a number between 1 and %d", text, ringEventsMax)
		}
		f.limit = n
	}
	return f, nil
}

// show returns the view of an event, or nil if the filter excludes it.
func (f *eventFilter) show(row *messages.EventRow, at actors.Position) *apitypes.RingEventView {
	e := new(messages.RingEvent)
	if err := proto.Unmarshal(row.GetPayload(), e); err != nil {
		e.Kind = row.GetType()
		e.Text = fmt.Sprintf("this version of Ringmaster cannot decode the event: %v", err)
	}
	v := &apitypes.RingEventView{
		Position: string(at), Time: time.Unix(0, row.GetTime()).UTC(), Type: e.GetKind(), Epoch: e.GetEpoch(),
		Partition: e.Partition, Others: uint64(e.GetOthers()), Node: e.GetNode(), Text: e.GetText(),
	}
	if e.GetTime() != 0 {
		v.Time = protocol.TimeOf(e.GetTime())
	}
	if !f.matches(v.InTimeline()) {
		return nil
	}
	return v
}

func (f *eventFilter) matches(e apitypes.TimelineEvent) bool {
	switch {
	case e.Time.Before(f.since), !f.until.IsZero() && e.Time.After(f.until):
		return false
	case f.node != "" && e.Node != f.node, f.partition != nil &&
		(e.Partition == nil || *f.partition < *e.Partition || *f.partition > *e.Partition+e.Others):
		return false
	}
	return len(f.types) == 0 || slices.ContainsFunc(f.types, func(t string) bool { return isType(e.Type, t) })
}

// isType reports whether an event's type is the requested one or begins with it: "move"
// selects "move-started", "move-settled", ...
func isType(is, asked string) bool {
	return is == asked || strings.HasPrefix(is, asked+"-")
}
