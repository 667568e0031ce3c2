package chaos

import (
	"cmp"
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/chaos/internal/verify"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
)

// recorder puts the operations of all callers into one order. Its methods may be called
// from any goroutine.
type recorder struct {
	zero     time.Time
	timeline *timeline

	mu       sync.Mutex
	next     int64
	coverage *coverage.Report
	// subjects are the actors outside of workloads' own lists that have open calls, or whose last call failed.
	subjects map[actors.ActorID]*subject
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
	// given counts the requests to the actor, and open those that are in flight.
	given, open int
	// since is the start of the current period in which calls have waited without any success. failed is
	// the time of the last failed call, and waiting counts the calls in flight.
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
	// checked is set if the record checks and counts the calls.
	checked bool
}

// call runs one method and returns its operation with the outcome. keep adds it to the
// actor's history.
func (c *caller) call(s *subject, m *actors.Method, payload []byte, keep bool) *consistency.Op {
	op, _ := c.invoke(context.Background(), s, m, actors.Invocation{Actor: s.id, Method: m.Name, Payload: payload, Query: m.Query}, keep)
	return op
}

// callActor is call for any actor, and also returns the error.
func (c *caller) callActor(ctx context.Context, m *actors.Method, inv actors.Invocation) (*consistency.Op, error) {
	r := c.rec
	r.mu.Lock()
	if r.subjects == nil {
		r.subjects = map[actors.ActorID]*subject{}
	}
	s := cmp.Or(r.subjects[inv.Actor], &subject{id: inv.Actor})
	r.subjects[inv.Actor] = s
	s.open++
	r.mu.Unlock()
	op, err := c.invoke(ctx, s, m, inv, false)
	r.mu.Lock()
	defer r.mu.Unlock()
	s.open--
	if s.open == 0 && op.Outcome == consistency.Acked {
		delete(r.subjects, inv.Actor)
	}
	return op, err
}

func (c *caller) invoke(ctx context.Context, s *subject, m *actors.Method, inv actors.Invocation, keep bool) (*consistency.Op, error) {
	began := c.rec.now()
	op := &consistency.Op{
		Client: c.index, Actor: s.id, Method: m, Payload: inv.Payload,
		Call: c.rec.tick(), Return: math.MaxInt64, CallTime: int64(began), ReturnTime: -1,
	}
	s.begin(op, keep)
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	inv.Receipt = cmp.Or(inv.Receipt, &actors.Receipt{})
	reply, err := c.client.Invoke(ctx, inv)
	cancel()
	if c.receipt != nil && !m.Query && inv.Receipt.Index > 0 {
		c.receipt(*inv.Receipt)
	}
	settle(op, reply, err)
	if !c.checked {
		c.rec.cover(op, err)
	}
	ended := c.rec.now()
	op.ReturnTime = int64(ended)
	if op.Outcome != consistency.Unknown {
		op.Return = c.rec.tick()
	}
	c.rec.timeline.add(op, began, ended, s.end(op, ended), err)
	return op, err
}

// directory returns a client for scenarios and fakes, whose calls count and are checked as those of workloads.
// It is safe for concurrent use.
func (r *run) directory(index int) actors.Directory {
	return r.bench.directory(r.caller(index))
}

type countedClient struct {
	actors.Directory
	caller *caller
	cfg    *Config
}

// Invoke implements actors.Client. A live query has no time limit and no latency.
func (c countedClient) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	if b := c.cfg.behavior(inv.Actor.Kind); b != nil && inv.Live == nil {
		if m, ok := b.Method(inv.Method); ok {
			op, err := c.caller.callActor(ctx, m, inv)
			return op.Reply, err
		}
	}
	return c.Directory.Invoke(ctx, inv)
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
	if now := time.Duration(op.CallTime); s.since == 0 || (s.waiting == 0 && now > s.failed+pause) {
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
	s.since = 0
	if s.waiting > 0 {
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
	if verify.Refused(err) {
		op.Outcome = consistency.Refused
	} else if failure, known := errors.AsType[*actors.Error](err); known && failure.Code == actors.CodeFailed {
		op.Outcome, op.Failed = consistency.Acked, true
	}
}
