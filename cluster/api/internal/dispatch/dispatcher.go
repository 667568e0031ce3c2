// Package dispatch passes the requests of clients to the engine, whichever protocol carried them. It knows the
// kinds and methods that clients may call, makes calls wait for memory, and records metrics and traces.
//
// It guarantees:
//
//  1. Dispatcher.Call and the questions of a Reader return within their timeout plus one second,
//     even if the engine is stuck. A command without a reply gets "outcome unknown", never an
//     error that promises that it did not run.
//  2. Only a few lists and reads of events are in the engine at a time, so they cannot starve
//     calls. The others wait, and that time counts toward their timeout.
//
// Dispatcher.Call checks the client's permissions. For all other methods, the caller must have checked the permissions.
package dispatch

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

// Engine runs calls; see api.Engine.
type Engine interface {
	Submit(call *messages.Call, done func(*messages.Reply))
	Route() *messages.Route
}

// Dispatcher runs calls of actors. Its methods are safe for concurrent use.
type Dispatcher struct {
	Engine Engine
	// Cost returns the memory that a call will take.
	Cost     func(*messages.Call) int
	Handlers *Handlers
	Metrics  *Metrics
	Callers  auth.Callers
	// Audit is used by the handlers of each protocol, because only they know the client's address.
	Audit *Auditor
	// Tracer is nil if calls are not traced.
	Tracer Tracer
}

// Call runs one call and waits for its reply.
func (d *Dispatcher) Call(ctx context.Context, m *Method, c *messages.Call) *messages.Reply {
	return d.CallNeeding(ctx, access.Call, m, c)
}

// CallNeeding is Call for a request that needs another permission than that to call.
func (d *Dispatcher) CallNeeding(ctx context.Context, needs access.Permission, m *Method, c *messages.Call) *messages.Reply {
	if d.Engine.Route().GetPartitionCount() == 0 {
		return NoCluster()
	}
	caller := access.Everyone()
	if d.Callers.Policy != nil {
		caller = d.Callers.Of(ctx).Identity
		// The guard cannot see a key that is in the request's message.
		id := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
		method := MethodOf(c)
		if !caller.AllowsActor(needs, id, method) {
			return d.Callers.Forbid(d.Callers.Of(ctx), needs, id, method)
		}
		auth.SetCaller(c, caller)
	}
	running := d.Begin(m, c)
	d.Metrics.CountStale(c)
	hide := auth.HidesErrors(caller, c)
	reply := d.wait(ctx, caller, c, m.Query)
	running.End(reply)
	return auth.Redact(hide, reply)
}

// MethodOf returns the method of a call, as access rules name it.
func MethodOf(c *messages.Call) string {
	if c.GetDelete() {
		return DeletionName
	}
	return c.GetMethod()
}

// IsLive reports whether a call is the long poll of a live query. The engine refuses a live query that is also a stale read.
func IsLive(c *messages.Call) bool {
	return c.GetFollow() != nil && c.GetQuery() && c.GetQuestion() == nil && c.GetMaxLagMs() == 0
}

// Running is a call in flight.
type Running struct {
	method  *Method
	started time.Time
	span    actors.TraceSpan
}

// Begin counts a call as in flight and starts its span, for callers that submit it themselves.
func (d *Dispatcher) Begin(m *Method, c *messages.Call) Running {
	m.inFlight.Inc()
	return Running{method: m, started: time.Now(), span: d.startSpan(m, c)}
}

// End records the result of the call.
func (r Running) End(reply *messages.Reply) {
	actors.EndSpan(r.span, reply)
	r.method.inFlight.Dec()
	r.method.count(reply.GetCode(), time.Since(r.started))
}

// Submit passes a call to the engine, unless its caller is an end user who has too many in flight.
func (d *Dispatcher) Submit(caller *access.Identity, c *messages.Call, done func(*messages.Reply)) {
	if !caller.EndUser() {
		d.Engine.Submit(c, done)
		return
	}
	limits := d.Callers.Limits
	cost := d.Cost(c)
	if p := limits.Take(caller, auth.Calls, 1); p != nil {
		done(httpio.OverloadedReply(p))
		return
	}
	if p := limits.Take(caller, auth.CallBytes, cost); p != nil {
		limits.Return(caller, auth.Calls, 1)
		done(httpio.OverloadedReply(p))
		return
	}
	d.Engine.Submit(c, func(r *messages.Reply) {
		limits.Return(caller, auth.CallBytes, cost)
		limits.Return(caller, auth.Calls, 1)
		done(r)
	})
}

// wait submits a call and waits for its reply. repeatable means that the call changes
// nothing, so the caller can simply repeat it.
func (d *Dispatcher) wait(ctx context.Context, caller *access.Identity, c *messages.Call, repeatable bool) *messages.Reply {
	lane, fits := d.Handlers.enter(c.GetKey())
	defer d.Handlers.leave(lane)
	if !fits && !actors.ReservedKind(c.GetKind()) { // operators must reach the engine's actors
		return d.Handlers.refuseCall()
	}
	replies := make(chan *messages.Reply, 1)
	d.Submit(caller, c, func(r *messages.Reply) { replies <- r })
	stuck := time.NewTimer(stuckAfter(c))
	defer stuck.Stop()
	var reply *messages.Reply
	select {
	case reply = <-replies:
	case <-ctx.Done():
		reply = unanswered(repeatable, "the caller disconnected")
	case <-stuck.C:
		reply = unanswered(repeatable, engineStuck)
	}
	return wire.CheckReplay(reply)
}

// PartitionOf is the partition that answers a call; 0 while the node has no cluster.
func (d *Dispatcher) PartitionOf(call *messages.Call) uint64 {
	count := d.Engine.Route().GetPartitionCount()
	if count == 0 {
		return 0
	}
	return ring.Partition(call.GetKind(), call.GetKey(), count)
}

// stuckAfter is how long to wait for the reply to a call. The engine enforces the call's timeout;
// this limit is for an engine that is stuck.
func stuckAfter(c *messages.Call) time.Duration {
	return time.Duration(c.GetTimeoutMs())*time.Millisecond + time.Second
}

const engineStuck = "this node did not answer in time"

// unanswered is the reply to a call that may still run.
func unanswered(repeatable bool, why string) *messages.Reply {
	if repeatable {
		return &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: why + "; nothing was changed, retry"}
	}
	return &messages.Reply{
		Code:    messages.Code_CODE_OUTCOME_UNKNOWN,
		Message: why + "; it may have run: retry with the same idempotency key, or read the actor first",
	}
}

// NoCluster is the reply of a node that has not joined a cluster yet.
func NoCluster() *messages.Reply { return actors.ToReply(directory.NoCluster()) }

// CheckRequestID checks a request ID from a client. byKey means that it is the digest of
// an idempotency key.
func CheckRequestID(id *messages.RequestID, byKey bool) error {
	switch {
	case len(id.GetClient()) != wire.SessionBytes:
		return fmt.Errorf("the session has %d bytes; generate %d random bytes for each client", len(id.GetClient()), wire.SessionBytes)
	case byKey && (id.GetSequence() != 0 || id.GetLowWater() != 0):
		return errors.New("an idempotency key needs no sequence and no low_water")
	case byKey:
	case id.GetSequence() == 0:
		return errors.New("the sequence is 0; number the requests of a session and partition 1, 2, 3 and so on")
	case id.GetLowWater() > id.GetSequence():
		return fmt.Errorf("low_water %d is above the request's sequence %d", id.GetLowWater(), id.GetSequence())
	}
	return nil
}

// Start is Call without waiting, for a client whose permissions were checked. It calls done once,
// from any goroutine, with the reply and the call's span, if it has one. done must not block.
func (d *Dispatcher) Start(caller *access.Identity, m *Method, c *messages.Call, done func(*messages.Reply, *messages.TraceContext)) {
	if d.Engine.Route().GetPartitionCount() == 0 {
		done(NoCluster(), nil)
		return
	}
	if d.Callers.Policy != nil {
		auth.SetCaller(c, caller)
	}
	s := &started{hide: auth.HidesErrors(caller, c), running: d.Begin(m, c), done: done}
	s.span = c.GetTrace()
	d.Metrics.CountStale(c)
	stuck := time.AfterFunc(stuckAfter(c), func() { s.finish(unanswered(m.Query, engineStuck)) })
	d.Submit(caller, c, func(r *messages.Reply) {
		stuck.Stop()
		s.finish(r)
	})
}

// started is a call of Start, which either the engine or a timer finishes.
type started struct {
	hide     bool
	running  Running
	span     *messages.TraceContext
	done     func(*messages.Reply, *messages.TraceContext)
	finished atomic.Bool
}

func (s *started) finish(r *messages.Reply) {
	if s.finished.Swap(true) {
		return
	}
	r = wire.CheckReplay(r)
	s.running.End(r)
	s.done(auth.Redact(s.hide, r), s.span)
}
