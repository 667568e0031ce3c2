package turns

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

// Request is what a turn runs.
type Request struct {
	// Method is nil for the deletion of the actor, and for a timer that its actor no
	// longer knows.
	Method  *actors.Method
	Payload []byte
	// Erase makes a deletion an erasure.
	Erase bool
	// DespiteDamage lets a deletion go ahead although some of the actor's relations can't be read.
	DespiteDamage bool
	// HasTasks is that of library.Request.
	HasTasks bool
	// Fired is the timer that is due, Delivery the send that the turn handles; each is nil if the
	// turn has another cause.
	Fired    *messages.Fired
	Delivery *messages.Delivery
	// Atomic is the atomic send that the turn handles, or nil.
	Atomic *messages.AtomicSend
	// Asker is the actor that has asked the query. Unlike a sender, it gives the turn no place in a sequence.
	Asker actors.ActorID
	// Caller and Claims describe the client; see actors.Input.
	Caller string
	Claims *messages.CallerClaims
	// Task is the task whose result, failure or report the turn handles, and Failure its error.
	Task    *actors.TaskInfo
	Failure *messages.Rejection
	// Earlier is nil until the handler has waited for answers.
	Earlier *call.EarlierRuns
	// Limit ends the batch before the turn if that is late. The sender refuses it then.
	Limit WaitLimit
}

// Query reports whether the request is a query that needs no log entry. A query that an actor sent needs an
// entry: its effect is the reply, which is sent exactly once.
func (r *Request) Query() bool { return r.Method != nil && r.Method.Query && r.Delivery == nil }

// NeedsState is false for the turns that run no handler: a deletion, a put or its comparison, the
// discarding of a timer, and the upkeep of relations. They are the way out for an actor that can't be activated.
func (r *Request) NeedsState() bool {
	if r.Fired != nil {
		return !r.Fired.GetGiveUp() && !protocol.IsRelationTimer(r.Fired.GetName())
	}
	return r.Method != nil && !r.puts() && !protocol.IsRelationMethod(r.Method.Name)
}

func (r *Request) puts() bool {
	return r.Method != nil && (r.Method.Name == messages.MethodPut || r.Method.Name == messages.MethodCompare)
}

// From is the actor whose send the turn handles.
func (r *Request) From() actors.ActorID {
	return actors.ActorID{Kind: r.Delivery.GetFromKind(), Key: r.Delivery.GetFromKey()}
}

// Name is the handler's name for logs and errors.
func (r *Request) Name() string {
	switch {
	case r.Method != nil:
		return r.Method.Name
	case r.Fired != nil:
		return "timer " + r.Fired.GetName()
	case r.Erase:
		return protocol.EraseMethod
	}
	return "delete"
}

// Turn is one call of a handler and its result.
type Turn struct {
	Request
	// Span is the span of the request at this replica; nil: it is not traced.
	Span actors.TraceSpan
	// Trace is the request's trace, for the handler's logger. It is also set if the trace is not recorded.
	Trace *messages.TraceContext
	// Ran is false for the turns after a turn that panicked, for the turns that Batch.Yield left, and from a turn
	// that has yielded or is late on.
	Ran     bool
	Effects actors.Effects
	Err     error
	Panic   *Panic
	// Reports is library.Request.Reports.
	Reports []func()
	// Took is the time of the handler; 0 without Costs.
	Took time.Duration
	// ResultBytes is the turn's part of Batch.Results.
	ResultBytes int

	watched *turnwatch.Method
	// parked is set if the turn has parked a workflow run.
	parked bool
}

// effectOverhead is about what an effect takes besides its key and its payload.
const effectOverhead = 64

// Bytes estimates the size of the turn's reply and effects.
func (t *Turn) Bytes() int {
	e := &t.Effects
	n := len(e.Reply) + len(e.State) + len(e.Sample) +
		effectOverhead*(len(e.Buckets)+len(e.Sends)+len(e.Atomic)+len(e.Timers)+len(e.Events)+len(e.Works))
	for _, w := range e.Buckets {
		n += len(w.GetKey()) + len(w.GetValue())
	}
	for _, s := range e.Sends {
		n += len(s.GetKey()) + len(s.GetPayload()) + len(s.GetIfRejected().GetPayload())
	}
	for _, s := range e.Atomic {
		n += len(s.GetKey()) + len(s.GetPayload())
	}
	for _, c := range e.Timers {
		n += len(c.GetName()) + len(c.GetTimer().GetPayload())
	}
	for _, v := range e.Events {
		n += len(v.GetPayload())
	}
	for _, task := range e.Works {
		n += len(task.GetPayload()) + len(task.GetIfFailed().GetPayload())
	}
	return n
}

// Panic is a recovered panic of a handler.
type Panic struct {
	Value any
	Stack []byte
}

// Start is the stored data from which an actor is activated.
type Start struct {
	Stored  actors.Stored
	Buckets actors.Buckets
	// Unreadable means that the behavior must not read the state. No turn of the batch may
	// need it.
	Unreadable bool
}

// Batch is a sequence of turns of one actor. The sender owns it until it is sent and again when it comes back.
// In between, the sender owns only the turns before Current.
type Batch struct {
	// Start activates the actor before the first turn. Nil: the actor is already active, and the effects of
	// its earlier turns show in its buckets.
	Start *Start
	Now   time.Time
	Seed  uint64
	Turns []Turn
	// Results counts the large results; it may be nil. The sender must return their memory.
	Results *ResultAccount
	// NeedsBytes is set if the batch has ended early, because Results has no room for the next result.
	NeedsBytes int
	// Detached is set when a handler ran so long that the loop continued without it.
	// NotActivated is set when activation failed; every turn has the error. It is also set after a discarded result.
	// The activation cannot be used again after either.
	Detached, NotActivated bool
	// OnWorker is set when the batch was passed to a worker.
	OnWorker bool
	// CacheBytes is [actors.Activation.CacheBytes] after the last turn.
	CacheBytes int

	instance *instance
	replica  *actor.PID
	// claimed is set by the worker that takes the batch, or by Withdraw.
	claimed *atomic.Bool
	begun   atomic.Bool
	yield   atomic.Bool
	current atomic.Int32
	first   [1]Turn
}

// Make gives the batch n empty turns. One turn needs no memory besides the batch's own.
func (b *Batch) Make(n int) {
	if n == 1 {
		b.Turns = b.first[:]
	} else {
		b.Turns = make([]Turn, n)
	}
}

// Begun reports whether the first handler has started. Any goroutine may call it.
func (b *Batch) Begun() bool { return b.begun.Load() }

// Yield ends the batch after the turn that runs now. Any goroutine may call it.
func (b *Batch) Yield() { b.yield.Store(true) }

// reject answers the whole batch without running it.
func (b *Batch) reject(id actors.ActorID) {
	b.NotActivated = b.Start != nil
	for i := range b.Turns {
		t := &b.Turns[i]
		t.Err = &actors.Error{Code: messages.Code_CODE_OVERLOADED, Message: fmt.Sprintf(
			"%s of %s did not run: too many handlers of this node are waiting (--workers-max); retry later", t.Name(), id)}
		t.Ran = true
	}
}

// Current is the index of the turn that runs, or ran last. Any goroutine may call it.
func (b *Batch) Current() int { return int(b.current.Load()) }

// Message is what Config.Run takes and sends back: a *Batch, or a pointer to a struct that
// embeds a Batch next to what its sender needs when the results arrive.
type Message interface{ batch() *Batch }

func (b *Batch) batch() *Batch { return b }
