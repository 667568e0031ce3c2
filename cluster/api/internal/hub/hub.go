// Package hub lets the followers of a live query on one node share a long poll of its master.
//
// A topic is an actor, a method and a request. Its followers get their values from feeds: one that
// all callers share, and one for each caller whose value depends on who asks. Followers move
// between the two kinds whenever the handler starts or stops reading its caller.
//
// It guarantees:
//
//  1. A value that depends on its caller, and an error of a handler, reach only followers with the
//     name and claims for which the query ran.
//  2. A follower's first value reflects every command that was acknowledged before it joined.
//     Followers that join at the same time share one read.
//  3. A follower never gets an older value after a newer one. It takes values at its own pace and
//     skips those in between; nothing is queued for it, and nothing waits for it.
//  4. A feed retries through a failover. After failuresMax failures in a row, its followers get the
//     last error, because another node may reach the master.
//
// It assumes that its caller has checked the client's permissions, and that the method is a query.
package hub

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// FollowerBytes is the heap that a follower needs, including its poll at the master, a plain socket and the
	// garbage collector's headroom.
	FollowerBytes = 24 << 10
	// MemoryRetry is the pause for a client that finds no memory. It returns with a new connection.
	MemoryRetry = 10 * time.Second
	// topicBytes is about what a topic costs besides its request.
	topicBytes = 2 << 10
	// userRequestBytesMax limits the request that an end user follows. Polls cannot be canceled, so
	// at the default rate one user can leave about 850 of them at a master.
	userRequestBytesMax = 4 << 10
)

// Config configures a Hub. All fields are required.
type Config struct {
	// Submit runs a call. It calls done once, even if the engine is stuck.
	Submit func(call *messages.Call, done func(*messages.Reply))
	// Max limits the followers.
	Max int
	// HeapMax limits their memory: FollowerBytes for each, and what Reserve adds.
	HeapMax int
	// BytesMax limits the memory of all topics. A topic outlives its followers until its poll
	// ends, so the limit of followers does not bound them.
	BytesMax int
	// Timeout limits one call, besides the Wait of a poll.
	Timeout, Wait time.Duration
	Metrics       *Metrics
}

// Hub has the live queries of one node. Its methods are safe for concurrent use.
type Hub struct {
	engine *engine
	topics *topics
}

// engine is how feeds reach the masters and wake their followers.
type engine struct {
	Config
	yielder sched.Yielder
}

// query identifies a topic.
type query struct{ kind, key, method, request string }

// topics finds the topics and enforces the limits. Its lock is taken after that of a topic.
type topics struct {
	mu               sync.Mutex
	byQuery          map[query]*topic
	followers, bytes int
	// reserved is the sum of Reserve.
	reserved int
	closed   bool
}

// New returns a hub, which the caller closes.
func New(cfg Config) *Hub {
	return &Hub{engine: &engine{Config: cfg}, topics: &topics{byQuery: map[query]*topic{}}}
}

// Follow starts to follow the query of a call, as its caller. The follower must be closed.
func (h *Hub) Follow(call *messages.Call) (*Follower, *actors.Error) {
	return h.join(call, &Follower{}, (*feed).add)
}

// join admits a follower, and lets add put it into the feed of its caller.
func (h *Hub) join(call *messages.Call, fl *Follower, add func(*feed, *Follower)) (*Follower, *actors.Error) {
	if size := len(call.GetPayload()); size > userRequestBytesMax && call.GetClaims().GetEndUser() {
		return nil, &actors.Error{Code: actors.CodeInvalid, Message: fmt.Sprintf(
			"the request has %d bytes; end users can follow or wait for requests of at most %d", size, userRequestBytesMax)}
	}
	fl.caller = callerOf(call)
	q := query{call.GetKind(), call.GetKey(), call.GetMethod(), string(call.GetPayload())}
	for {
		t, err := h.admit(q)
		if err != nil {
			return nil, err
		}
		if t.join(fl, add) {
			return fl, nil
		}
		h.leave() // the topic has just ended
	}
}

// admit counts a follower, and returns its topic.
func (h *Hub) admit(q query) (*topic, *actors.Error) {
	ts := h.topics
	ts.mu.Lock()
	defer ts.mu.Unlock()
	t := ts.byQuery[q]
	switch {
	case ts.closed:
		return nil, shuttingDown()
	case ts.followers >= h.engine.Max:
		return nil, h.overloaded(fmt.Sprintf("this node has %d live queries and waits, its limit (--live-queries)", ts.followers))
	case !h.fits(FollowerBytes):
		return nil, h.outOfMemory()
	case t == nil && ts.bytes+q.bytes() > h.engine.BytesMax:
		return nil, h.overloaded(fmt.Sprintf("the requests of this node's live queries have %d MiB, its limit (--memory)", h.engine.BytesMax>>20))
	case t == nil:
		t = &topic{engine: h.engine, query: q, left: h.leave, ended: func() { h.remove(q) }}
		ts.byQuery[q] = t
		ts.bytes += q.bytes()
	}
	ts.followers++
	protocol.LiveQueries.Add(1)
	h.engine.Metrics.followers.Inc()
	return t, nil
}

// Reserve counts memory that a follower needs beyond FollowerBytes, until Release.
func (h *Hub) Reserve(bytes int) *actors.Error {
	h.topics.mu.Lock()
	defer h.topics.mu.Unlock()
	if !h.fits(bytes) {
		return h.outOfMemory()
	}
	h.topics.reserved += bytes
	return nil
}

// Release ends the count of Reserve.
func (h *Hub) Release(bytes int) {
	h.topics.mu.Lock()
	defer h.topics.mu.Unlock()
	h.topics.reserved -= bytes
}

// fits and outOfMemory need the lock of the topics.
func (h *Hub) fits(bytes int) bool {
	return h.topics.followers*FollowerBytes+h.topics.reserved+bytes <= h.engine.HeapMax
}

func (h *Hub) outOfMemory() *actors.Error {
	e := h.overloaded(fmt.Sprintf("this node's %d live queries and waits, with their connections, fill the %d MiB that it has for them (--memory)",
		h.topics.followers, h.engine.HeapMax>>20))
	e.RetryAfter = MemoryRetry
	return e
}

func (h *Hub) overloaded(why string) *actors.Error {
	h.engine.Metrics.rejected.Inc()
	return &actors.Error{Code: actors.CodeOverloaded, RetryAfter: time.Second, Message: why + "; retry later, or use another node"}
}

func (h *Hub) leave() {
	h.topics.mu.Lock()
	defer h.topics.mu.Unlock()
	h.topics.followers--
	protocol.LiveQueries.Add(-1)
	h.engine.Metrics.followers.Dec()
}

func (h *Hub) remove(q query) {
	h.topics.mu.Lock()
	defer h.topics.mu.Unlock()
	delete(h.topics.byQuery, q)
	h.topics.bytes -= q.bytes()
}

// Close ends all followers with an error that sends them to another node, and admits no more.
func (h *Hub) Close() {
	h.topics.mu.Lock()
	h.topics.closed = true
	all := slices.Collect(maps.Values(h.topics.byQuery))
	h.topics.mu.Unlock()
	for _, t := range all {
		t.close(shuttingDown())
	}
}

func shuttingDown() *actors.Error {
	return &actors.Error{Code: actors.CodeUnavailable, Message: "this node is shutting down; continue at another node"}
}

func (q query) bytes() int { return topicBytes + len(q.request) }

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

// call returns the query as a call of a caller. It is built from the keys of topic and feed, so
// handlers cannot see anything that these do not tell apart.
func (q query) call(c caller) *messages.Call {
	call := &messages.Call{Kind: q.kind, Key: q.key, Method: q.method, Payload: []byte(q.request), Query: true, Caller: c.name}
	if c.hasClaims {
		call.Claims = &messages.CallerClaims{}
		_ = proto.Unmarshal([]byte(c.claims), call.Claims) // callerOf has encoded them
	}
	return call
}
