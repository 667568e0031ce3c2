package dispatch

import (
	"cmp"
	"context"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// The limits of questions in the engine. Questions run on the engine's loop, so these limits bound the cost of one pass.
const (
	// Small reads have their own gate: watches that have caught up must not wait behind those that
	// have not. A large read costs more, so fewer may run.
	smallReadsMax, largeReadsMax = 32, 8
	// listsMax also limits the requests whose lists are in progress. Each has up to 64 questions in flight.
	listsMax = 64
)

// Questions submits questions to partitions, such as lists and reads of events. It paces them, so
// that they do not delay calls, however many there are. Its methods are safe for concurrent use.
type Questions struct {
	// Tracer is nil if lists are not traced. It does not change once the server runs.
	Tracer Tracer

	engine                        Engine
	metrics                       *Metrics
	handlers                      *Handlers
	smallReads, largeReads, lists *sched.Gate
	// listing is a semaphore for the requests that List runs.
	listing chan struct{}
}

// NewQuestions returns the questions of one node.
func NewQuestions(engine Engine, m *Metrics, handlers *Handlers) *Questions {
	return &Questions{
		engine: engine, metrics: m, handlers: handlers, listing: make(chan struct{}, listsMax),
		smallReads: sched.NewGate(smallReadsMax), largeReads: sched.NewGate(largeReadsMax), lists: sched.NewGate(listsMax),
	}
}

// Reader returns a reader whose watches share a budget of watchBytes.
func (qs *Questions) Reader(watchBytes int) *directory.Reader {
	return &directory.Reader{
		Ask: qs.ask, Submit: qs.submitCounted, Budget: sched.NewBudget(watchBytes),
		Partitions: func() uint32 { return qs.engine.Route().GetPartitionCount() },
	}
}

// ask sends a question to its partition and waits for the reply.
func (qs *Questions) ask(ctx context.Context, c *messages.Call) *messages.Reply {
	if qs.engine.Route().GetPartitionCount() == 0 {
		return NoCluster()
	}
	if key, ok := laneOf(c); ok {
		lane, fits := qs.handlers.enter(key)
		defer qs.handlers.leave(lane)
		if !fits {
			return qs.handlers.refuseQuestion()
		}
	}
	qs.metrics.CountStale(c)
	replies := make(chan *messages.Reply, 1)
	qs.submit(ctx, c, func(r *messages.Reply) { replies <- r })
	select {
	case reply := <-replies:
		return reply
	case <-ctx.Done():
		return unanswered(true, "the caller disconnected")
	}
}

// laneOf returns the key under which a question counts as a waiting request. ok is false for the questions that one
// request sends to many partitions.
func laneOf(c *messages.Call) (key string, ok bool) {
	switch q := c.GetQuestion(); {
	case q.GetRead() != nil:
		return q.GetRead().GetKey(), true
	case q.GetOutcome() != nil:
		return strconv.FormatUint(c.GetPartition(), 10), true
	}
	return "", false
}

// List is Paced for a client's list, which gets metrics and a span.
func (qs *Questions) List(
	ctx context.Context, kind string, timeout time.Duration, list func(left time.Duration) (*directory.Listing, error),
) (*directory.Listing, error) {
	if ctx.Value(unmeasuredKey{}) != nil {
		return qs.Paced(ctx, kind, timeout, list)
	}
	running := runningList{kind: qs.metrics.lists.kind(kind), started: time.Now()}
	running.span = qs.startListSpan(ctx, running.kind.name)
	listing, err := qs.Paced(ctx, kind, timeout, list)
	if err != nil {
		running.end(nil, actors.ToReply(err))
		return nil, err
	}
	running.end([]byte(cmp.Or(listing.Index, byKeyName)), &messages.Reply{Code: actors.CodeOK})
	return listing, nil
}

// Paced runs a request that lists or counts the actors of a kind, once few others run. list gets the rest of the timeout.
func (qs *Questions) Paced(
	ctx context.Context, kind string, timeout time.Duration, list func(left time.Duration) (*directory.Listing, error),
) (*directory.Listing, error) {
	select {
	case qs.listing <- struct{}{}:
	default:
		deadline := time.Now().Add(timeout)
		if refusal := qs.awaitListing(ctx, kind, deadline); refusal != nil {
			return nil, actors.FromReply(refusal)
		}
		timeout = max(time.Until(deadline), time.Millisecond)
	}
	defer func() { <-qs.listing }()
	return list(timeout)
}

// awaitListing takes a place in qs.listing, or returns a refusal. Meanwhile the list counts as a waiting request.
func (qs *Questions) awaitListing(ctx context.Context, kind string, deadline time.Time) *messages.Reply {
	lane, fits := qs.handlers.enter(kind)
	defer qs.handlers.leave(lane)
	if !fits {
		return qs.handlers.refuseQuestion()
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	select {
	case qs.listing <- struct{}{}:
		return nil
	case <-ctx.Done():
		return timedOutInQueue()
	}
}

func timedOutInQueue() *messages.Reply {
	return &messages.Reply{
		Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 1000,
		Message: "the request timed out behind other lists and watches on this node; retry later, or use another node",
	}
}

// Submit runs a query without waiting. It calls done once, even if the engine is stuck.
func (qs *Questions) Submit(c *messages.Call, done func(*messages.Reply)) {
	if qs.engine.Route().GetPartitionCount() == 0 {
		done(NoCluster())
		return
	}
	qs.submit(context.Background(), c, done)
}

// submitCounted is submit for a reader. The questions of a stale list count as stale reads; the polls of a watch don't.
func (qs *Questions) submitCounted(ctx context.Context, c *messages.Call, done func(*messages.Reply)) {
	if c.GetQuestion().GetWatch() == nil {
		qs.metrics.CountStale(c)
	}
	qs.submit(ctx, c, done)
}

// submit is like ask, but does not wait. done must not block.
func (qs *Questions) submit(ctx context.Context, c *messages.Call, done func(*messages.Reply)) {
	var answered atomic.Bool
	span := qs.childSpan(ctx, c)
	answer := func(r *messages.Reply) {
		if answered.CompareAndSwap(false, true) {
			actors.EndSpan(span, r)
			done(r)
		}
	}
	stuck := time.AfterFunc(stuckAfter(c), func() { answer(unanswered(true, engineStuck)) })
	qs.SubmitPaced(c, func() bool { return ctx.Err() != nil }, func(r *messages.Reply) {
		stuck.Stop()
		answer(r)
	})
}

// SubmitForClient is SubmitPaced for the question of a Go client. That of a list gets metrics and a span.
func (qs *Questions) SubmitForClient(c *messages.Call, abandoned func() bool, done func(*messages.Reply)) {
	kind, byKey, ok := listOf(c.GetQuestion())
	if !ok {
		qs.SubmitPaced(c, abandoned, done)
		return
	}
	running := runningList{kind: qs.metrics.listQuestions.kind(kind), started: time.Now()}
	running.span = qs.startQuestionSpan(c.GetTrace(), actors.SpanServer, running.kind.name, c.GetPartition())
	c.Trace = nil // the engine would trace the question as a turn
	qs.SubmitPaced(c, abandoned, func(r *messages.Reply) {
		running.end(indexOf(byKey, r), r)
		done(r)
	})
}

// listOf returns the kind that a question lists, and whether it needs no index. For other questions, ok is false.
func listOf(q *messages.Question) (kind string, byKey, ok bool) {
	if list := cmp.Or(q.GetList(), q.GetPage().GetList()); list != nil {
		return list.GetKind(), true, true
	}
	find := cmp.Or(q.GetFind(), q.GetPage().GetFind())
	return find.GetKind(), false, find != nil
}

// SubmitPaced submits a question once its gate has room, unless it is abandoned by then. The wait
// counts towards its timeout.
func (qs *Questions) SubmitPaced(c *messages.Call, abandoned func() bool, done func(*messages.Reply)) {
	g := qs.gateOf(c.GetQuestion())
	if g == nil {
		qs.engine.Submit(c, done)
		return
	}
	arrived := time.Now()
	g.Enter(func(leave func()) {
		answer := func(r *messages.Reply) {
			leave()
			done(r)
		}
		left := int64(c.GetTimeoutMs()) - time.Since(arrived).Milliseconds()
		if left <= 0 || abandoned() {
			answer(timedOutInQueue())
			return
		}
		c.TimeoutMs = uint32(left)
		qs.engine.Submit(c, answer)
	})
}

// KindOfPage returns the kind whose actors a question lists.
func KindOfPage(page *messages.ReadPage) string {
	return cmp.Or(page.GetList().GetKind(), page.GetFind().GetKind())
}

// gateOf returns the gate of a question; nil if it needs none.
func (qs *Questions) gateOf(q *messages.Question) *sched.Gate {
	switch w := q.GetWatch(); {
	case q.GetList() != nil, q.GetPage().GetList() != nil:
		return qs.lists
	case w == nil || w.GetFromNow() || w.GetWaitMs() > 0:
		return nil
	case w.GetMaxBytes() == 0 || w.GetMaxBytes() > sched.SmallReadBytes:
		return qs.largeReads
	default:
		return qs.smallReads
	}
}

// ActorOf returns the kind that a question is about, and the key if the question is about one actor. For other
// questions, ok is false.
func ActorOf(question *messages.Question) (kind, key string, ok bool) {
	switch q := question.GetQuestion().(type) {
	case *messages.Question_List:
		return q.List.GetKind(), "", true
	case *messages.Question_Find:
		return q.Find.GetKind(), "", true
	case *messages.Question_Page:
		return KindOfPage(q.Page), "", true
	case *messages.Question_Indexes:
		return q.Indexes.GetKind(), "", true
	case *messages.Question_Read:
		return q.Read.GetKind(), q.Read.GetKey(), true
	case *messages.Question_Watch:
		return q.Watch.GetKind(), q.Watch.GetKey(), true
	}
	return "", "", false
}
