package chaos

import (
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/messages"
)

// recorder puts the operations of all callers into one order. Its methods may be called
// from any goroutine.
type recorder struct {
	zero     time.Time
	timeline *timeline

	mu       sync.Mutex
	next     int64
	coverage *coverage.Report
}

func (r *recorder) now() time.Duration { return time.Since(r.zero) }

func (r *recorder) tick() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.next++
	return r.next
}

// subject is one actor under test with its history.
type subject struct {
	id actors.ActorID

	mu sync.Mutex
	// ops is empty if the workload does not check histories.
	ops []*consistency.Op
	// given counts the requests to the actor, open those in flight.
	given, open int
	// since is since when calls have waited without any success, waiting the number of
	// calls in flight, and failed when the last call failed.
	since, failed time.Duration
	waiting       int
}

// caller calls actors and records the outcomes.
type caller struct {
	rec     *recorder
	client  actors.Client
	index   int
	timeout time.Duration
	// receipt receives the receipts of commands; it may be nil.
	receipt func(actors.Receipt)
}

// call runs one method and returns its operation with the outcome. keep adds it to the
// actor's history.
func (c *caller) call(s *subject, m *actors.Method, payload []byte, keep bool) *consistency.Op {
	began := c.rec.now()
	op := &consistency.Op{
		Client: c.index, Actor: s.id, Method: m, Payload: payload,
		Call: c.rec.tick(), Return: math.MaxInt64, CallTime: int64(began), ReturnTime: -1,
	}
	s.begin(op, keep)
	ctx, cancel := context.WithTimeout(context.Background(), c.timeout)
	var receipt actors.Receipt
	reply, err := c.client.Invoke(ctx, actors.Invocation{Actor: s.id, Method: m.Name, Payload: payload, Query: m.Query, Receipt: &receipt})
	cancel()
	if c.receipt != nil && !m.Query && receipt.Index > 0 {
		c.receipt(receipt)
	}
	settle(op, reply, err)
	c.rec.cover(op, err)
	ended := c.rec.now()
	op.ReturnTime = int64(ended)
	if op.Outcome != consistency.Unknown {
		op.Return = c.rec.tick()
	}
	c.rec.timeline.add(op, began, ended, s.end(op, ended), err)
	return op
}

// begin records the start of a call.
func (s *subject) begin(op *consistency.Op, keep bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if keep {
		s.ops = append(s.ops, op)
	}
	// A pause without calls is not an outage.
	const pause = time.Second
	if now := time.Duration(op.CallTime); s.since == 0 || s.waiting == 0 && now > s.failed+pause {
		s.since = now
	}
	s.waiting++
}

// end records the end of a call. It returns how long calls have waited without success.
func (s *subject) end(op *consistency.Op, now time.Duration) (gap time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting--
	gap = now - s.since
	if op.Outcome != consistency.Acked {
		s.failed = now
		return gap
	}
	if s.since = 0; s.waiting > 0 {
		s.since = now
	}
	return gap
}

// settle sets the outcome of an operation from the result of its call.
func settle(op *consistency.Op, reply []byte, err error) {
	if err == nil {
		op.Outcome, op.Reply = consistency.Acked, reply
		return
	}
	if rejection := actors.RejectionOf(err); rejection.GetCode() != "" {
		op.Outcome, op.Rejection = consistency.Acked, rejection
		return
	}
	failure, known := errors.AsType[*actors.Error](err)
	if !known {
		return
	}
	switch failure.Code {
	case messages.Code_CODE_FAILED:
		op.Outcome, op.Failed = consistency.Acked, true
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_OVERLOADED, messages.Code_CODE_INVALID, messages.Code_CODE_NOT_FOUND,
		messages.Code_CODE_NOT_MASTER, messages.Code_CODE_FENCED, messages.Code_CODE_TOO_EARLY, messages.Code_CODE_CONFLICT,
		messages.Code_CODE_FORBIDDEN, messages.Code_CODE_UNAUTHENTICATED:
		op.Outcome = consistency.Refused
	case messages.Code_CODE_OK, messages.Code_CODE_REJECTED, messages.Code_CODE_OUTCOME_UNKNOWN, messages.Code_CODE_SESSION_EXPIRED,
		messages.Code_CODE_UNSPECIFIED:
	}
}
