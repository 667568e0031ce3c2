package calls

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// serveLive answers GET /v1/actors/{kind}/{key}/{method}/live with server-sent events.
func (a *Actors) serveLive(w http.ResponseWriter, r *http.Request, path *actorPath) {
	events, call, p := a.parseLive(r, path)
	if p != nil {
		p.Write(w)
		return
	}
	a.push(w, r, events, call)
}

// ServeLive answers with the replies of a query as server-sent events, until one meets a condition.
func (a *Actors) ServeLive(w http.ResponseWriter, r *http.Request, m *dispatch.Method, call *messages.Call, until *index.Filter) {
	a.push(w, r, &liveEvents{method: m, until: until, names: a.Names}, call)
}

// push gives events their subscriber, and sends them.
func (a *Actors) push(w http.ResponseWriter, r *http.Request, events *liveEvents, call *messages.Call) {
	a.ServeEvents(w, r, events.method, call, func(sub *Subscriber, first *hub.Value) (streams.Source, error) {
		events.subscriber, events.first = sub, first
		events.firstIsKnown = r.Header.Get(apitypes.HeaderLastEventID) == DigestText(first)
		return events, nil
	})
}

// EventSource makes the events of a subscriber that has taken its first value. The source closes the subscriber.
type EventSource func(sub *Subscriber, first *hub.Value) (streams.Source, error)

// ServeEvents subscribes to a query, and answers with the server-sent events of a source.
func (a *Actors) ServeEvents(w http.ResponseWriter, r *http.Request, m *dispatch.Method, call *messages.Call, source EventSource) {
	timeout, p := a.Parser.Timeouts.OfHeader(r.Header)
	if p != nil {
		p.Write(w)
		return
	}
	sub, err := a.Subscribers.open(r.Context(), m, call, streams.TakesOver(r))
	if err != nil {
		// The idle connections of refused browsers would take the memory that the limit saves.
		if c := streams.ConnectionOf(r.Context()); err.RetryAfter >= hub.MemoryRetry && c != nil && !c.HasStreams() {
			w.Header().Set("Connection", "close")
		}
		httpio.Error(w, err, a.Names)
		return
	}
	// The status waits for the first value, so that a query that fails gets an ordinary error.
	first, err := sub.First(r.Context(), timeout)
	if err != nil {
		sub.Close()
		httpio.Error(w, err, a.Names)
		return
	}
	events, refusal := source(sub, first)
	if refusal != nil {
		sub.Close()
		httpio.Error(w, refusal, a.Names)
		return
	}
	a.Pusher.Serve(w, r, events)
}

// parseLive returns the events of a request, still without a subscriber, and their query.
func (a *Actors) parseLive(r *http.Request, path *actorPath) (*liveEvents, *messages.Call, *httpio.Problem) {
	m, u := a.Kinds.Find(path.names[0], path.names[2])
	if u != nil {
		return nil, nil, httpio.NotFound(u)
	}
	if !m.Query {
		return nil, nil, httpio.Invalid("%s", NotAQuery(m))
	}
	id, err := path.id()
	if err != nil {
		return nil, nil, httpio.ProblemOf(err, a.Names)
	}
	values, p := httpio.ParseQuery(r, "request", untilName)
	if p != nil {
		return nil, nil, p
	}
	payload, err := m.DecodeJSON([]byte(values.Get("request")))
	if err != nil {
		return nil, nil, httpio.ProblemOf(err, a.Names)
	}
	until, p := parseUntil(m, values)
	if p != nil {
		return nil, nil, p
	}
	return &liveEvents{method: m, until: until, names: a.Names}, &messages.Call{
		Kind: id.Kind, Key: id.Key, Method: m.Name, Payload: payload,
	}, nil
}

// untilName is the parameter with the condition of a wait.
const untilName = "until"

// parseUntil returns the condition among the parameters of a URL, or nil.
func parseUntil(m *dispatch.Method, values url.Values) (*index.Filter, *httpio.Problem) {
	if !values.Has(untilName) {
		return nil, nil
	}
	until, err := index.NewFilter(m.Reply.Descriptor(), values.Get(untilName))
	if err != nil {
		return nil, httpio.Invalid("%s: %v", untilName, err)
	}
	return until, nil
}

// liveEvents turns the values of a live query into server-sent events.
type liveEvents struct {
	subscriber *Subscriber
	method     *dispatch.Method
	names      *httpio.Names
	// until, if set, ends the stream at a reply that matches.
	until *index.Filter
	// first is the value that is not sent yet. firstIsKnown means that the client has it from an
	// earlier connection.
	first        *hub.Value
	firstIsKnown bool
}

// Take implements [streams.Source].
func (e *liveEvents) Take(wake func()) (event []byte, last bool) {
	v := e.first
	e.first = nil
	if v == nil || (e.firstIsKnown && !meets(v, e.until)) {
		var err *actors.Error
		v, err = e.subscriber.Take(wake)
		if err != nil {
			return ProblemEvent(apitypes.EventProblem, err, e.names), true
		}
	}
	if v == nil {
		return nil, false
	}
	event, err := v.Encoded(hub.Event, func() ([]byte, error) { return e.encode(v) })
	switch {
	case err != nil:
		return ProblemEvent(apitypes.EventProblem, err, e.names), true
	case meets(v, e.until):
		return slices.Concat([]byte("event: "+apitypes.EventDone+"\n"), event), true
	}
	return event, false
}

// Close implements [streams.Source].
func (e *liveEvents) Close() { e.subscriber.Close() }

// encode returns the event of a value. Replies have no name, so that EventSource passes them to
// onmessage.
func (e *liveEvents) encode(v *hub.Value) ([]byte, error) {
	if err := actors.FromReply(v.Reply); err != nil {
		return fmt.Appendf(nil, "id: %s\n%s", DigestText(v), ProblemEvent(apitypes.EventRejected, err, e.names)), nil
	}
	line, err := ValueJSON(e.method, v)
	return fmt.Appendf(nil, "id: %s\ndata: %s\n", DigestText(v), line), err
}

// ProblemEvent returns a server-sent event with an error.
func ProblemEvent(name string, err error, names *httpio.Names) []byte {
	text, _ := apitypes.JSONText(httpio.ProblemOf(err, names)) // a problem has only texts and numbers
	return fmt.Appendf(nil, "event: %s\ndata: %s\n\n", name, text)
}

// DigestText needs no position: the first value of a connection is never older than earlier ones.
func DigestText(v *hub.Value) string { return hex.EncodeToString(v.Digest) }
