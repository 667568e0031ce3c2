package batch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/batchpb"
)

// messageBytes is the size at which a message of results ends. It is far below the 4 MiB that gRPC
// clients accept by default.
const messageBytes = 256 << 10

// resultBytes is about the size of an encoded result without its reply.
const resultBytes = 128

type bidiStream = connect.BidiStream[batchpb.StreamRequest, batchpb.StreamResponse]

var (
	errShutdown = &actors.Error{Code: actors.CodeUnavailable, Message: "this node is shutting down; open a stream to another one"}
	errIdle     = &actors.Error{
		Code: actors.CodeUnavailable, Message: "the stream was idle for too long; open another one, or send empty messages to keep it open",
	}
)

// stream serves ringmaster.batch.BatchService.Stream. Another goroutine receives and starts the
// calls, and the calling goroutine sends their results.
func (s *Server) stream(ctx context.Context, conn *bidiStream) error {
	d, p := s.defaultsOf(ctx, conn.RequestHeader())
	if p != nil {
		return httpio.RPCError(httpio.InvalidReply(p.Message))
	}
	x := exchangeOf(ctx)
	client := s.cfg.Callers.Of(ctx)
	release, refusal := s.admit(client.Identity)
	if refusal != nil {
		conn.ResponseTrailer().Set(apitypes.HeaderDrained, "true")
		return httpio.RPCError(refusal)
	}
	defer release()

	// The cause of accepting is why the stream starts no more calls.
	accepting, stop := context.WithCancelCause(auth.WithCaller(s.life, client))
	var caller atomic.Pointer[access.Identity]
	caller.Store(client.Identity)
	if policy := s.cfg.Callers.Policy; policy != nil {
		defer policy.Follow(client.Credentials, client.Identity, func(now *access.Identity) {
			if before := caller.Swap(now); !now.Has(access.Call) {
				stop(auth.EndOf(before, now))
			}
		})()
	}
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	var running sync.WaitGroup
	defer running.Wait() // the request's body must not be used after its handler
	defer stop(nil)
	running.Go(func() {
		<-accepting.Done()
		_ = x.body.Close() // interrupts Receive
	})
	running.Go(func() {
		defer s.recovered(abort)
		stop(s.receive(accepting, conn, &caller, &d, x.results))
		x.results.seal()
	})

	if err := s.send(ctx, conn, x.results); err != nil {
		return err
	}
	conn.ResponseTrailer().Set(apitypes.HeaderDrained, "true")
	if cause := context.Cause(accepting); !errors.Is(cause, io.EOF) {
		return httpio.RPCError(s.endOf(cause))
	}
	return nil
}

// recovered aborts a stream after a panic, which leaves the outcomes of its calls unknown.
func (s *Server) recovered(abort func()) {
	if cause := recover(); cause != nil {
		s.cfg.Logger.Error("reader of a stream of calls panicked", "cause", cause, "stack", string(debug.Stack()))
		abort()
	}
}

// admit counts a stream until release is called, unless it is refused.
func (s *Server) admit(client *access.Identity) (release func(), refusal *messages.Reply) {
	if s.life.Err() != nil {
		return nil, actors.ToReply(errShutdown)
	}
	uncount, p := s.cfg.Callers.CountStream(client)
	if p != nil {
		return nil, httpio.OverloadedReply(p)
	}
	s.cfg.Metrics.streams.Inc()
	release = func() {
		s.streams.Add(-1)
		s.cfg.Metrics.streams.Dec()
		uncount()
	}
	if limit := s.cfg.Limits.Streams; s.streams.Add(1) > int64(limit) {
		release()
		return nil, httpio.OverloadedReply(
			httpio.Overloaded(fmt.Sprintf("this node has %d streams of calls, its limit; use another node, or share streams", limit)),
		)
	}
	return release, nil
}

// receive starts calls until the context or the client's side ends, and returns the cause. While it
// waits for room it reads nothing, so HTTP/2's flow control stops the client.
func (s *Server) receive(ctx context.Context, conn *bidiStream, caller *atomic.Pointer[access.Identity], d *defaults, q *queue) error {
	for {
		message, err := conn.Receive()
		if err != nil {
			return err
		}
		if n := len(message.GetCalls()); n > 0 {
			s.cfg.Metrics.size.Observe(float64(n))
		}
		for _, in := range message.GetCalls() {
			weight := s.weight(1, len(in.GetPayload()))
			if !q.awaitRoom(ctx, weight) || s.inFlight.Acquire(ctx, int64(weight)) != nil {
				return context.Cause(ctx)
			}
			// After the wait, in which the client may have lost a permission.
			c, p := s.check(caller.Load(), in)
			s.recordIfForbidden(ctx, c, p)
			q.expect(weight)
			if p != nil {
				s.inFlight.Release(int64(weight))
				q.add(result{id: in.GetId(), weight: weight, problem: p})
				continue
			}
			s.start(c, d, q, in.GetId(), weight)
		}
	}
}

// send sends results until the queue is complete. It fails if the client is gone or does not read.
func (s *Server) send(ctx context.Context, conn *bidiStream, q *queue) error {
	// Some clients wait for the headers before their first call.
	if err := conn.Send(nil); err != nil {
		return err
	}
	var results []result
	for complete := false; !complete; {
		select {
		case <-q.added:
		case <-q.complete:
			complete = true
		case <-ctx.Done():
			return httpio.RPCError(unfinished("the stream"))
		}
		results = q.take(results)
		for rest := results; len(rest) > 0; {
			n := fitting(rest)
			if err := conn.Send(&batchpb.StreamResponse{Results: s.messagesOf(rest[:n])}); err != nil {
				return err
			}
			q.release(rest[:n])
			clear(rest[:n]) // lets the replies be collected
			rest = rest[n:]
		}
	}
	return nil
}

// fitting returns how many results the next message has: at least one.
func fitting(results []result) int {
	total := 0
	for i := range results {
		total += resultBytes + size(results[i].reply)
		if total > messageBytes && i > 0 {
			return i
		}
	}
	return len(results)
}

// endOf returns the status of a stream that has stopped accepting calls for a cause.
func (s *Server) endOf(cause error) *messages.Reply {
	switch {
	case errors.As(cause, new(*actors.Error)):
		return actors.ToReply(cause)
	case errors.Is(cause, context.Canceled) && s.life.Err() != nil:
		return actors.ToReply(errShutdown)
	case errors.Is(cause, httpio.ErrBodyTimeout):
		return actors.ToReply(errIdle)
	case errors.Is(cause, context.Canceled), errors.Is(cause, context.DeadlineExceeded):
		return &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "the stream was canceled or timed out"}
	}
	if e, ok := errors.AsType[*connect.Error](cause); ok {
		cause = e.Unwrap()
	}
	return httpio.InvalidReply("cannot read the next message: " + strings.ToValidUTF8(cause.Error(), "?"))
}
