package calls

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// QueriesPerStream is how many queries of a group count as one stream, and as one request, of an end user.
	QueriesPerStream = 10
	// groupWriteBytes is the size up to which a group joins events. A larger reply is written from the memory that
	// all its subscribers share.
	groupWriteBytes = 16 << 10
)

// LiveGroup is a [streams.Source] with the events of many live queries. An error ends only its own query, and the
// stream ends with the last one.
//
// The set of queries is fixed. To change it, a client opens a new stream, which any node can serve.
type LiveGroup struct {
	subscribers *Subscribers
	names       *httpio.Names
	caller      *access.Identity
	// stream ends when the client's rights change. release and refund are as in Subscriber.
	stream          context.Context
	release, refund func()

	// queries has an element for each call of the request; nil once the query has ended. open counts the others.
	queries []*groupQuery
	open    int
	// unsent are the next writes. One above groupWriteBytes may be shared, and must not be changed.
	unsent [][]byte

	mu sync.Mutex
	// due are the queries that may have a new value, in turn.
	due  []*groupQuery
	wake func()
}

type groupQuery struct {
	*Subscriber
	position int
	method   *dispatch.Method
	// known is the digest of the reply that the client had before the first event.
	known string
	wake  func()
}

// OpenGroup returns an empty group for a request with some queries. Its owner must close it.
func (ss *Subscribers) OpenGroup(r *http.Request, queries int, names *httpio.Names) (*LiveGroup, *httpio.Problem) {
	g := &LiveGroup{subscribers: ss, names: names, caller: ss.Callers.Of(r.Context()).Identity}
	count := (queries + QueriesPerStream - 1) / QueriesPerStream
	p := ss.Callers.Limits.AdmitN(g.caller, count)
	if p != nil {
		return nil, p
	}
	g.stream, g.release, p = ss.Callers.SharedStream(context.WithoutCancel(r.Context()), count)
	if p != nil {
		return nil, p
	}
	var err *actors.Error
	g.refund, err = streams.Charge(r.Context(), ss.Hub, streams.TakesOver(r))
	if err != nil {
		g.release()
		return nil, httpio.ProblemOf(err, names)
	}
	return g, nil
}

// Follow adds a query whose permissions are checked. known is the digest of the client's reply, or empty.
func (g *LiveGroup) Follow(m *dispatch.Method, call *messages.Call, known string) {
	if !m.Query {
		g.Refuse(httpio.Invalid("%s", NotAQuery(m)))
		return
	}
	// A new live query leaves a long poll at its master, so it costs a whole request. Those that a client
	// carries over from its previous stream cost less.
	if g.caller.EndUser() && !g.subscribers.Hub.Follows(call) {
		if p := g.subscribers.Callers.Limits.Admit(g.caller); p != nil {
			g.Refuse(p)
			return
		}
	}
	sub := &Subscriber{hub: g.subscribers.Hub, caller: g.caller, stream: g.stream, release: func() {}, refund: func() {}}
	if err := sub.subscribe(call); err != nil {
		g.Refuse(httpio.ProblemOf(err, g.names))
		return
	}
	q := &groupQuery{Subscriber: sub, position: len(g.queries), method: m, known: known}
	q.wake = func() { g.schedule(q) }
	g.queries = append(g.queries, q)
	g.open++
	g.schedule(q)
}

// Refuse adds a query that ends at once.
func (g *LiveGroup) Refuse(p *httpio.Problem) {
	g.addError(len(g.queries), "", p)
	g.queries = append(g.queries, nil)
}

func (g *LiveGroup) schedule(q *groupQuery) {
	g.mu.Lock()
	g.due = append(g.due, q)
	wake := g.wake
	g.wake = nil
	g.mu.Unlock()
	if wake != nil {
		wake()
	}
}

// nextDue returns a query that may have a new value. If there is none, wake is called when there is one.
func (g *LiveGroup) nextDue(wake func()) *groupQuery {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.due) == 0 {
		g.wake = wake
		return nil
	}
	q := g.due[0]
	g.due = g.due[1:]
	return q
}

// Take implements [streams.Source].
func (g *LiveGroup) Take(wake func()) (events []byte, last bool) {
	for len(g.unsent) == 0 || (len(g.unsent) == 1 && len(g.unsent[0]) < groupWriteBytes) {
		q := g.nextDue(wake)
		if q == nil {
			break
		}
		if ended := auth.Ended(g.stream); ended != nil {
			return slices.Concat(append(g.unsent, ProblemEvent(apitypes.EventProblem, ended, g.names))...), true
		}
		g.advance(q)
	}
	if len(g.unsent) > 0 {
		events, g.unsent[0], g.unsent = g.unsent[0], nil, g.unsent[1:]
	}
	return events, g.open == 0 && len(g.unsent) == 0
}

// advance adds the event of a query, if it has one.
func (g *LiveGroup) advance(q *groupQuery) {
	v, ended := q.Take(q.wake)
	var err error
	switch {
	case ended != nil:
		err = ended
	case v == nil:
		return
	default:
		err = g.addValue(q, v)
	}
	if err == nil {
		g.schedule(q) // the hub wakes only a subscriber that has found nothing to take
		return
	}
	g.addError(q.position, "", httpio.ProblemOf(err, g.names))
	q.Close()
	g.queries[q.position] = nil
	g.open--
}

func (g *LiveGroup) addValue(q *groupQuery, v *hub.Value) error {
	digest := DigestText(v)
	known := q.known
	q.known = ""
	if rejection := actors.FromReply(v.Reply); rejection != nil {
		g.addError(q.position, digest, httpio.ProblemOf(rejection, g.names))
		return nil
	}
	if digest == known {
		g.add(fmt.Appendf(nil, "data: {\"call\":%d,\"digest\":%q}\n\n", q.position, digest))
		return nil
	}
	line, err := ValueJSON(q.method, v)
	if err != nil {
		return err
	}
	g.add(fmt.Appendf(nil, "data: {\"call\":%d,\"digest\":%q,\"reply\":", q.position, digest))
	g.add(line[:len(line)-1])
	g.add([]byte("}\n\n"))
	return nil
}

// addError adds a rejection with its digest, or without one the error that ends a query.
func (g *LiveGroup) addError(position int, digest string, p *httpio.Problem) {
	p.SetErrorID()
	text, _ := apitypes.JSONText(apitypes.LiveError{Call: position, Digest: digest, Error: &p.Problem}) // it has only texts and numbers
	g.add(fmt.Appendf(nil, "data: %s\n\n", text))
}

func (g *LiveGroup) add(text []byte) {
	switch last := len(g.unsent) - 1; {
	case len(text) > groupWriteBytes:
		g.unsent = append(g.unsent, text)
	case last < 0 || len(g.unsent[last]) > groupWriteBytes:
		g.unsent = append(g.unsent, slices.Clone(text))
	default:
		g.unsent[last] = append(g.unsent[last], text...)
	}
}

// Close implements [streams.Source].
func (g *LiveGroup) Close() {
	for _, q := range g.queries {
		if q != nil {
			q.Close()
		}
	}
	g.refund()
	g.release()
}
