package batch

import (
	"context"
	"net/http"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/batchpb"
)

// callBytes is the weight of a call without its payload. It also covers a small result.
const callBytes = 2 << 10

// defaults are what calls inherit from their request.
type defaults struct {
	timeout time.Duration
	// deadline is zero if the request has none.
	deadline time.Time
	span     *messages.TraceContext
	// address is the client's, for the audit log.
	address string
}

// singleHeaders apply to one call, so a request with many has a field in each. Ignoring one could run
// a command twice.
var singleHeaders = []struct{ name, instead string }{
	{apitypes.HeaderIdempotencyKey, "set idempotency_key in each command"},
	{apitypes.HeaderRead, "set max_lag_ms in each query"},
	{apitypes.HeaderOutcome, "resolve each outcome in a request of its own"},
}

// defaultsOf reads the headers and the deadline of a request.
func (s *Server) defaultsOf(ctx context.Context, h http.Header) (defaults, *httpio.Problem) {
	for _, header := range singleHeaders {
		if _, given := h[header.name]; given {
			return defaults{}, httpio.Invalid("the header %s does not apply to several calls; %s", header.name, header.instead)
		}
	}
	timeout, p := s.cfg.Parser.Timeouts.OfHeader(h)
	d := defaults{timeout: timeout, span: s.cfg.Dispatcher.TraceOf(h), address: s.cfg.Callers.Of(ctx).Address}
	if left, ok := calls.TimeLeft(ctx); ok {
		d.deadline = time.Now().Add(left)
	}
	return d, p
}

// defaultsOfRPC is defaultsOf for a request whose deadline, if it has one, replaces the default timeout.
func (s *Server) defaultsOfRPC(ctx context.Context, h http.Header) (defaults, *httpio.Problem) {
	d, p := s.defaultsOf(ctx, h)
	if !d.deadline.IsZero() && h.Get(apitypes.HeaderRequestTimeout) == "" {
		d.timeout = s.cfg.Parser.Timeouts.Max
	}
	return d, p
}

// checked is a call that may start.
type checked struct {
	caller *access.Identity
	method *dispatch.Method
	call   *messages.Call
}

// check counts a call toward its client's rate, and validates it.
func (s *Server) check(caller *access.Identity, in *batchpb.Call) (checked, *httpio.Problem) {
	if p := s.cfg.Callers.Limits.Admit(caller); p != nil {
		return checked{}, p
	}
	return s.validate(caller, in)
}

// validate applies the checks of a single call. Permissions come first, because other problems list the
// names that exist.
func (s *Server) validate(caller *access.Identity, in *batchpb.Call) (checked, *httpio.Problem) {
	c := &messages.Call{
		Kind: in.GetKind(), Key: in.GetKey(), Method: in.GetMethod(), Payload: in.GetPayload(), Delete: in.GetDelete(),
		TimeoutMs: in.GetTimeoutMs(), MaxLagMs: in.GetMaxLagMs(), MinIndex: in.GetMinIndex(),
	}
	id := (actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()})
	if name := dispatch.MethodOf(c); !caller.AllowsActor(access.Call, id, name) {
		return checked{call: c}, s.problemOf(auth.ForbiddenReply(caller, access.Call, id, name))
	}
	m, u := s.methodOf(c)
	if u != nil {
		return checked{}, httpio.NotFound(u)
	}
	if err := actors.ValidateKey(c.GetKey()); err != nil {
		return checked{}, httpio.ProblemOf(err, s.cfg.Names)
	}
	c.Query = m.Query
	var p *httpio.Problem
	switch {
	case len(c.GetPayload()) > s.cfg.Limits.BodyBytes:
		p = httpio.Invalid("%s", httpio.TooLarge(s.cfg.Limits.BodyBytes).Message)
	case c.GetDelete() && (c.GetMethod() != "" || len(c.GetPayload()) > 0):
		p = httpio.Invalid("a delete has no method and no request")
	case c.GetMaxLagMs() > 0 && !m.Query:
		p = httpio.Invalid("%s is a command; only queries accept stale reads", m)
	case in.GetIdempotencyKey() != "" && !m.Query:
		p = s.cfg.Parser.SetIdempotencyKey(c, in.GetIdempotencyKey())
	}
	if in.GetTraceparent() != "" {
		c.Trace = s.cfg.Dispatcher.TraceOf(http.Header{"Traceparent": {in.GetTraceparent()}, "Tracestate": {in.GetTracestate()}})
	}
	return checked{caller: caller, method: m, call: c}, p
}

// recordIfForbidden writes the result of validate to the audit log, if it is the lack of a permission.
func (s *Server) recordIfForbidden(ctx context.Context, c checked, p *httpio.Problem) {
	if p.IsForbidden() {
		s.cfg.Callers.RecordRejection(s.cfg.Callers.Of(ctx), c.call.GetKind(), dispatch.MethodOf(c.call), p.Message)
	}
}

func (s *Server) methodOf(c *messages.Call) (*dispatch.Method, *httpio.UnknownName) {
	if !c.GetDelete() {
		return s.cfg.Kinds.Callable(c.GetKind(), c.GetMethod(), c.GetMaxLagMs() > 0)
	}
	if k := s.cfg.Kinds.Get(c.GetKind()); k != nil {
		return k.Deletion, nil
	}
	return nil, s.cfg.Kinds.Unknown(c.GetKind())
}

// weight is what some calls count toward the limits. It fits into an empty share.
func (s *Server) weight(calls, payloadBytes int) int {
	return min(calls*callBytes+payloadBytes, s.share())
}

// start submits a call that has its weight in Server.inFlight, and adds its result to a queue.
func (s *Server) start(c checked, d *defaults, q *queue, id uint64, weight int) {
	timeout := d.timeout
	if millis := c.call.GetTimeoutMs(); millis > 0 {
		timeout = time.Duration(millis) * time.Millisecond
	}
	if !d.deadline.IsZero() {
		timeout = min(timeout, time.Until(d.deadline))
	}
	c.call.TimeoutMs = s.cfg.Parser.Timeouts.Millis(timeout)
	if c.call.GetTrace() == nil && d.span != nil {
		c.call.Trace = proto.CloneOf(d.span) // the engine owns each call
	}
	m := c.method
	record := s.cfg.Dispatcher.Audit.Begin(d.address, c.caller, c.call)
	s.cfg.Dispatcher.Start(c.caller, m, c.call, func(reply *messages.Reply, span *messages.TraceContext) {
		if record != nil {
			record(reply)
		}
		s.inFlight.Release(int64(weight))
		q.add(result{id: id, weight: weight, method: m, reply: reply, span: span})
	})
}

// run runs the calls of a batch, and returns their results in the same order. check returns the
// call at a position. It fails only if the context ends.
func (s *Server) run(ctx context.Context, d *defaults, count int, check func(int) (checked, *httpio.Problem)) ([]result, error) {
	s.cfg.Metrics.size.Observe(float64(count))
	q := exchangeOf(ctx).results
	for i := range count {
		c, p := check(i)
		s.recordIfForbidden(ctx, c, p)
		weight := s.weight(dispatch.Count(c.call), dispatch.PayloadBytes(c.call))
		// A batch that waited would keep its body in memory, and nothing limits the number of batches.
		if p == nil && !s.inFlight.TryAcquire(int64(weight)) {
			p = tooManyInFlight()
		}
		q.expect(weight)
		if p != nil {
			q.add(result{id: uint64(i), weight: weight, problem: p})
			continue
		}
		s.start(c, d, q, uint64(i), weight)
	}
	q.seal()
	select {
	case <-q.complete:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	ordered := make([]result, count)
	for _, r := range q.take(nil) {
		ordered[r.id] = r
	}
	return ordered, nil
}

func tooManyInFlight() *httpio.Problem {
	return httpio.Overloaded("this node's batches and streams have too many calls in flight; the call did not run, retry later")
}
