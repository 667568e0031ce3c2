// Package hub lets the subscribers of a live query on one node share a long poll of its master.
//
// A live query is identified by an actor, a method and a request. A subscriber is one client that reads it.
// Subscribers get their values from variants of the query: one shared variant for all callers, and a private
// variant for each caller whose value depends on who asks. Each variant sends its own long polls to the
// master. Subscribers move between the two kinds whenever the handler starts or stops reading its caller.
//
// It guarantees:
//
//  1. A value that depends on its caller, and an error of a handler, reach only subscribers with the name and
//     claims for which the query ran.
//  2. A subscriber's first value reflects every command that was acknowledged before it joined. Subscribers
//     that join at the same time share one read.
//  3. A subscriber never gets an older value after a newer one. It takes values at its own pace and skips the
//     values in between, so a slow subscriber needs no queue and delays no other subscriber.
//  4. A variant retries through a failover. After failuresMax failures in a row, its subscribers get the last
//     error, because another node may reach the master.
//
// It assumes that its caller has checked the client's permissions, and that the method is a query.
package hub

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// SubscriberBytes is the heap that a subscriber needs, including its long poll at the master, a plain socket and the
	// garbage collector's headroom.
	SubscriberBytes = 24 << 10
	// MemoryRetry is the pause for a client that finds no memory. The client returns with a new connection.
	MemoryRetry = 10 * time.Second
	// queryBytes is about what a live query costs besides its request.
	queryBytes = 2 << 10
	// valueCopies is the heap of a value in multiples of its size: as a reply, as JSON, and as an event.
	valueCopies = 3
	// smallValueBytes is the size of a value that SubscriberBytes covers.
	smallValueBytes = 2 << 10
	// userRequestBytesMax limits the request of an end user's live query. Long polls cannot be canceled, so at
	// the default rate one user can leave about 850 long polls at a master.
	userRequestBytesMax = 4 << 10
)

// Config configures a Hub. All fields are required.
type Config struct {
	// Submit runs a call. It calls done once, even if the engine is stuck.
	Submit func(call *messages.Call, done func(*messages.Reply))
	// Max limits the subscribers.
	Max int
	// HeapMax limits the subscribers' memory: SubscriberBytes for each, large values, and what Reserve adds.
	HeapMax int
	// BytesMax limits the memory of all live queries. A live query outlives its subscribers until its long poll
	// ends, so the limit of subscribers does not bound them.
	BytesMax int
	// Timeout limits one call, besides the Wait of a long poll. Repeated calls get more time.
	Timeout, Wait time.Duration
	Metrics       *Metrics
}

// Hub holds the live queries of one node. Its methods are safe for concurrent use.
type Hub struct {
	engine   *engine
	registry *registry
}

// engine is how variants reach the masters and wake their subscribers.
type engine struct {
	Config
	yielder sched.Yielder
}

// queryKey identifies a live query.
type queryKey struct{ kind, key, method, request string }

func keyOf(call *messages.Call) queryKey {
	return queryKey{call.GetKind(), call.GetKey(), call.GetMethod(), string(call.GetPayload())}
}

// registry finds the live queries and enforces the limits. Its lock is taken after the lock of a live query.
type registry struct {
	mu                 sync.Mutex
	byKey              map[queryKey]*liveQuery
	subscribers, bytes int
	// reserved is the sum of Reserve and resize.
	reserved int
	closed   bool
}

// New returns a hub, which the caller closes.
func New(cfg Config) *Hub {
	return &Hub{engine: &engine{Config: cfg}, registry: &registry{byKey: map[queryKey]*liveQuery{}}}
}

// Subscribe subscribes to the query of a call, as its caller. The subscriber must be closed.
func (h *Hub) Subscribe(call *messages.Call) (*Subscriber, *actors.Error) {
	return h.join(call, &Subscriber{}, (*variant).add)
}

// Follows reports whether the hub has the live query of a call, so that a subscriber would add no long poll for it.
func (h *Hub) Follows(call *messages.Call) bool {
	h.registry.mu.Lock()
	defer h.registry.mu.Unlock()
	return h.registry.byKey[keyOf(call)] != nil
}

// join admits a subscriber, and lets add put it into the variant of its caller.
func (h *Hub) join(call *messages.Call, sub *Subscriber, add func(*variant, *Subscriber)) (*Subscriber, *actors.Error) {
	if size := len(call.GetPayload()); size > userRequestBytesMax && call.GetClaims().GetEndUser() {
		return nil, &actors.Error{Code: actors.CodeInvalid, Message: fmt.Sprintf(
			"the request has %d bytes; end users can follow or wait for requests of at most %d", size, userRequestBytesMax)}
	}
	sub.caller = callerOf(call)
	q := keyOf(call)
	for {
		lq, err := h.admit(q)
		if err != nil {
			return nil, err
		}
		if lq.join(sub, add) {
			return sub, nil
		}
		h.leave() // the live query has just ended
	}
}

// admit counts a subscriber, and returns its live query.
func (h *Hub) admit(q queryKey) (*liveQuery, *actors.Error) {
	reg := h.registry
	reg.mu.Lock()
	defer reg.mu.Unlock()
	lq := reg.byKey[q]
	switch {
	case reg.closed:
		return nil, shuttingDown()
	case reg.subscribers >= h.engine.Max:
		return nil, h.overloaded(fmt.Sprintf("this node has %d live queries and waits, its limit (--live-queries)", reg.subscribers))
	case !h.fits(SubscriberBytes):
		return nil, h.outOfMemory()
	case lq == nil && reg.bytes+q.bytes() > h.engine.BytesMax:
		return nil, h.overloaded(fmt.Sprintf("the requests of this node's live queries have %d MiB, its limit (--memory)",
			h.engine.BytesMax>>20))
	case lq == nil:
		lq = &liveQuery{engine: h.engine, key: q, left: h.leave, resize: h.resize, ended: func() { h.remove(q) }}
		reg.byKey[q] = lq
		reg.bytes += q.bytes()
	}
	reg.subscribers++
	protocol.OpenStreams.Add(1)
	h.engine.Metrics.subscribers.Inc()
	return lq, nil
}

// Reserve counts memory that a subscriber needs beyond SubscriberBytes, until Release.
func (h *Hub) Reserve(bytes int) *actors.Error {
	h.registry.mu.Lock()
	defer h.registry.mu.Unlock()
	if !h.fits(bytes) {
		return h.outOfMemory()
	}
	h.registry.reserved += bytes
	return nil
}

// Release frees memory that Reserve has counted.
func (h *Hub) Release(bytes int) {
	h.registry.mu.Lock()
	defer h.registry.mu.Unlock()
	h.registry.reserved -= bytes
}

// resize counts the growth of a value, which may be negative. Values may exceed the limit by an eighth, so that a full node
// refuses new subscribers before it ends any.
func (h *Hub) resize(growth int) *actors.Error {
	h.registry.mu.Lock()
	defer h.registry.mu.Unlock()
	if growth > 0 && !h.fits(growth-h.engine.HeapMax/8) {
		return h.outOfMemory()
	}
	h.registry.reserved += growth
	return nil
}

// fits and outOfMemory need the registry's lock.
func (h *Hub) fits(bytes int) bool {
	return h.registry.subscribers*SubscriberBytes+h.registry.reserved+bytes <= h.engine.HeapMax
}

func (h *Hub) outOfMemory() *actors.Error {
	e := h.overloaded(fmt.Sprintf("this node's %d live queries and waits, "+
		"with their values and connections, fill the %d MiB that it has for them (--memory)",
		h.registry.subscribers, h.engine.HeapMax>>20))
	e.RetryAfter = MemoryRetry
	return e
}

func (h *Hub) overloaded(why string) *actors.Error {
	h.engine.Metrics.rejected.Inc()
	return &actors.Error{Code: actors.CodeOverloaded, RetryAfter: time.Second, Message: why + "; retry later, or use another node"}
}

func (h *Hub) leave() {
	h.registry.mu.Lock()
	defer h.registry.mu.Unlock()
	h.registry.subscribers--
	protocol.OpenStreams.Add(-1)
	h.engine.Metrics.subscribers.Dec()
}

func (h *Hub) remove(q queryKey) {
	h.registry.mu.Lock()
	defer h.registry.mu.Unlock()
	delete(h.registry.byKey, q)
	h.registry.bytes -= q.bytes()
}

// Close ends all subscribers with an error that sends them to another node, and admits no more.
func (h *Hub) Close() {
	h.registry.mu.Lock()
	h.registry.closed = true
	all := slices.Collect(maps.Values(h.registry.byKey))
	h.registry.mu.Unlock()
	for _, lq := range all {
		lq.close(shuttingDown())
	}
}

func shuttingDown() *actors.Error {
	return &actors.Error{Code: actors.CodeUnavailable, Message: "this node is shutting down; continue at another node"}
}

func (q queryKey) bytes() int { return queryBytes + len(q.request) }

// caller is a client as handlers see it. claims is the encoded Call.claims, if hasClaims is set.
type caller struct {
	name, claims string
	hasClaims    bool
}

func callerOf(call *messages.Call) caller {
	// The node has built the claims, and their texts are valid.
	claims, _ := proto.MarshalOptions{Deterministic: true}.Marshal(call.GetClaims())
	return caller{call.GetCaller(), string(claims), call.GetClaims() != nil}
}

// call returns the query as a call of a caller. It is built from the keys of live query and variant, so
// handlers cannot see anything that the keys do not distinguish.
func (q queryKey) call(c caller) *messages.Call {
	call := &messages.Call{Kind: q.kind, Key: q.key, Method: q.method, Payload: []byte(q.request), Query: true, Caller: c.name}
	if c.hasClaims {
		call.Claims = &messages.CallerClaims{}
		_ = proto.Unmarshal([]byte(c.claims), call.Claims) // callerOf has encoded them
	}
	return call
}

// Metrics are the metrics of a hub.
type Metrics struct {
	subscribers, variants      prometheus.Gauge
	changes, retries, rejected prometheus.Counter
}

// NewMetrics returns metrics that are not registered yet.
func NewMetrics() *Metrics {
	return &Metrics{
		subscribers: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "ringmaster_live_queries",
			Help: "Open live queries and waits of clients at this node.",
		}),
		variants: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "ringmaster_live_feeds",
			Help: "Distinct live queries that this node follows at the masters; clients with the same query share one.",
		}),
		changes: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_live_changes_total",
			Help: "New values that this node received for its live queries, before it passed them to the clients.",
		}),
		retries: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_live_retries_total",
			Help: "Calls for live queries that found no master, or an overloaded one.",
		}),
		rejected: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_live_rejected_total",
			Help: "Live queries and waits that this node rejected at its limit.",
		}),
	}
}

// Collectors returns the metrics for a registry.
func (m *Metrics) Collectors() []prometheus.Collector {
	return []prometheus.Collector{m.subscribers, m.variants, m.changes, m.retries, m.rejected}
}
