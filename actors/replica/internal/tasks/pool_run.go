package tasks

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/messages"
)

// reportsMax limits the uncommitted reports of an attempt. A report waits for its commit, so only
// concurrent callers, or callers that give up, queue several.
const reportsMax = 64

// logInterval is the least time between two logged stacks, or stuck functions, of one task name. A bug affects
// every attempt.
const logInterval = time.Minute

// resultBytes estimates the memory of an attempt whose function has returned, beside its request and its result.
const resultBytes = 4 << 10

var errTooManyReports = fmt.Errorf("actors.Report: %d earlier reports of this task are not committed yet; wait for each report", reportsMax)

// run is an attempt on this node.
type run struct {
	id      *messages.AttemptID
	attempt *attempt.Attempt
	ctx     context.Context
	cancel  context.CancelCauseFunc
	slot    *Slot
	trace   *messages.TraceContext
	// since is the start by the wall clock. The other times are by the steady clock.
	since int64
	// timeoutAt is 0 without a timeout.
	startedAt, timeoutAt int64
	// workedAt is the newest tick at which the function did not wait for the cluster. canceledAt is when its
	// context ended, or 0. stuck is set while the function is still running stuckAfter later.
	workedAt, canceledAt int64
	stuck                bool
	// stopping is set once a turn has stopped the task, and lingers if Pool.lingering counts the function.
	stopping, lingers bool

	// events are the uncommitted events, oldest first. sequence is the number of the newest event.
	events   []event
	sequence uint64
	// endedAt is set once no event can follow.
	endedAt int64
	// refusal is why the master's newest try to commit the attempt's end has failed, or nil. refusedSince is the
	// first such failure, by the wall clock.
	refusal      *messages.Rejection
	refusedSince int64

	// master is the newest poll of the attempt's master, or nil while the attempt has no master. term is the
	// term of its last master.
	master *messages.AttemptPoll
	term   uint64
	// polledAt is the time of that poll. movedAt is when the mastership left this node; 0 while the master is here.
	polledAt, movedAt int64
}

func (r *run) task() taskID { return taskID{r.id.GetPartition(), r.id.GetTask()} }

// event is a report or the end of an attempt. done answers a report.
type event struct {
	*messages.AttemptEvent
	done func(error)
}

// reported brings a report to the loop.
type reported struct {
	run    *run
	report []byte
	done   func(error)
}

// returned brings the outcome of a function to the loop.
type returned struct {
	run *run
	end event
	err error
}

// Start runs an attempt in a held slot, which then belongs to the pool. master is the poll of this
// node's master, and row the task after the attempt's start. The span may be nil. The function's reports and its
// outcome go to inbox, on the loop that has the slot's permit.
func (p *Pool) Start(inbox *actor.PID, master *messages.AttemptPoll, row *taskRow, id string, slot *Slot, span actors.TraceSpan) {
	p.mu.Lock()
	defer p.mu.Unlock()
	cfg, method := &p.node.Cfg, slot.queue.method
	if old := p.runs[keyOf(master.GetAttempt())]; old != nil { // a forced recovery has reused the task's number
		old.master = nil
		p.drop(old, errStopped)
	}
	r := &run{id: master.GetAttempt(), slot: slot, since: cfg.Clock(), startedAt: cfg.Steady(), master: master, term: master.GetTerm()}
	root := cfg.System.Root
	r.attempt = &attempt.Attempt{
		Row: row, ID: id, Number: r.id.GetNumber(), Client: cfg.TaskClient, Wait: cfg.TaskWait,
		Deliver: func(report []byte, done func(error)) { root.Send(inbox, &reported{r, report, done}) },
	}
	r.ctx, r.cancel = context.WithCancelCause(cfg.TaskContext)
	if timeout := method.Policy.Timeout; timeout > 0 {
		if cfg.TaskTimeout != nil {
			r.ctx, _ = cfg.TaskTimeout(r.ctx, timeout, attempt.ErrTimeout) // r.cancel releases its timer
		}
		r.ctx = attempt.WithTimeoutError(r.ctx)
		r.timeoutAt = r.startedAt + int64(min(timeout, forever))
	}
	ctx := r.attempt.Into(r.ctx)
	if span != nil {
		ctx = span.Into(ctx)
		r.trace = span.Context()
	}
	p.runs[keyOf(r.id)] = r
	p.functions[r], r.workedAt = struct{}{}, r.startedAt
	p.change(slot, slotHeld, runningBytes(RowBytes(row)))
	finish := func(result []byte, err error) {
		if span != nil && err != nil {
			span.Fail("failed")
		}
		if span != nil {
			span.End()
		}
		root.Send(inbox, &returned{r, r.end(result, err), err})
	}
	if cfg.Work == nil {
		finish(nil, actors.Permanent(fmt.Errorf("this node does not run tasks of kind %q", row.GetKind())))
		return
	}
	p.node.At("replica.work")
	cfg.Work(func() {
		result, err := []byte(nil), errGoexit
		defer func() { finish(result, err) }()
		if !slot.permit.begin(cfg.Steady) {
			err = errPermitExpired
			return
		}
		defer cfg.Crashes.Begin(crashes.Task(row, id)).End()
		result, err = method.Run(ctx, row.GetPayload())
	})
}

// errGoexit is the error of a function that neither returned nor panicked.
var errGoexit = errors.New("the task's function ended its goroutine")

// end returns the last event of the attempt. Any goroutine may call it.
func (r *run) end(result []byte, err error) event {
	e, classified := errors.AsType[*attempt.Error](err)
	return event{AttemptEvent: &messages.AttemptEvent{
		End: true, Payload: result, Failure: attempt.Failure(err), Permanent: classified && e.Permanent,
		RetryAfter: int64(attempt.RetryAfter(err)),
	}}
}

func (p *Pool) onReturn(m *returned) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.node.At("replica.workEnded")
	r := m.run
	if p.node.Cfg.TaskContext.Err() != nil {
		p.stop() // the closing of the node may have caused the outcome
	}
	if errors.Is(m.err, errPermitExpired) && r.endedAt == 0 {
		p.interrupt(r, errPermitExpired)
	}
	if r.slot.permit != nil {
		r.slot.permit.owner.returned(r.slot.permit)
	}
	delete(p.functions, r)
	r.stuck = false
	if r.lingers {
		p.lingering[r.task()]--
		if p.lingering[r.task()] == 0 {
			delete(p.lingering, r.task())
		}
	}
	if r.stopping && m.err != nil {
		m.end = r.end(nil, attempt.OfStopped(m.err))
	}
	p.logPanic(r, m.err)
	p.node.ReachedIf(r.movedAt != 0, "a task ended after its mastership")
	if r.endedAt == 0 {
		p.add(r, m.end)
	}
	p.account(r)
}

// account frees the slot of an attempt whose function has returned. Its memory counts until it is dropped.
func (p *Pool) account(r *run) {
	if _, running := p.functions[r]; running {
		return
	}
	if p.runs[keyOf(r.id)] != r {
		p.release(r.slot)
		return
	}
	bytes := resultBytes + RowBytes(r.attempt.Row)
	for _, e := range r.events {
		bytes += len(e.GetPayload())
	}
	p.change(r.slot, slotReturned, bytes)
}

// logPanic logs the stack of an attempt that panicked. The stored failure has only the panic's value.
func (p *Pool) logPanic(r *run, err error) {
	e, ok := errors.AsType[*attempt.Error](err)
	q, logger, row := r.slot.queue, p.node.Cfg.Logger, r.attempt.Row
	if !ok || e.Stack == nil || logger == nil {
		return
	}
	if now := p.node.Cfg.Steady(); q.nextStackAt == 0 || now >= q.nextStackAt {
		q.nextStackAt = now + int64(logInterval)
		logger.Error("task panicked", "actor", row.GetKind()+"/"+row.GetKey(), "task", row.GetName(), "attempt", r.id.GetNumber(),
			"error", attempt.Failure(err).GetMessage(), "stack", string(e.Stack))
	}
}

func (p *Pool) onReport(m *reported) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch r := m.run; {
	case r.ctx.Err() != nil:
		m.done(r.ctx.Err())
	case r.endedAt != 0:
		m.done(errors.New("actors.Report: the task's function has returned"))
	case len(r.events) >= reportsMax:
		m.done(errTooManyReports)
	default:
		p.add(r, event{&messages.AttemptEvent{Payload: m.report}, m.done})
	}
}

// add numbers an event, and sends it unless earlier events are pending.
func (p *Pool) add(r *run, e event) {
	r.sequence++
	if !e.GetEnd() {
		r.slot.queue.waitingSince = 0
	}
	e.Sequence, e.Trace = r.sequence, r.trace
	r.events = append(r.events, e)
	switch {
	case !e.GetEnd():
	case e.GetFailure() == nil:
		p.ended(r, call.AttemptSucceeded)
	case e.GetFailure().GetCode() == attempt.CodeTimeout:
		p.ended(r, call.AttemptTimedOut)
	case r.stopping && e.GetFailure().GetCode() == attempt.CodeCanceled:
		p.ended(r, call.AttemptCanceled)
	default:
		p.ended(r, call.AttemptFailed)
	}
	if len(r.events) == 1 && r.master != nil {
		p.sendNext(r)
	}
}

// ended records the outcome of an attempt.
func (p *Pool) ended(r *run, outcome string) {
	r.endedAt = p.node.Cfg.Steady()
	if observe, row := p.node.Cfg.TaskAttempt, r.attempt.Row; observe != nil {
		observe(row.GetKind(), row.GetName(), outcome, time.Duration(r.endedAt-r.startedAt))
	}
}

// next returns the event that the master needs now, or nil.
func (r *run) next() *messages.AttemptEvent {
	if len(r.events) == 0 || r.events[0].GetSequence() <= r.master.GetReceived() {
		return nil
	}
	return r.events[0].AttemptEvent
}

// confirm answers the report that a poll shows as committed.
func (r *run) confirm(m *messages.AttemptPoll) {
	if len(r.events) == 0 || r.events[0].GetEnd() || r.events[0].GetSequence() != m.GetCommitted() {
		return
	}
	done := r.events[0].done
	r.events[0] = event{}
	r.events = r.events[1:]
	switch why := m.GetRejection(); {
	case why == nil:
		done(nil)
	case why.GetCode() == attempt.CodeError:
		done(&actors.Error{Code: actors.CodeFailed, Message: why.GetMessage()})
	default:
		done(actors.FromReply(&messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: why}))
	}
}
