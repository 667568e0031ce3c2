package tasks

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Step is a turn that a task needs. The master answers its request.
type Step struct {
	// Request carries the cause and the command. Without a method, no handler runs.
	Request *call.Request
	// Task and Failure are for the handler.
	Task    *actors.TaskInfo
	Failure *messages.Rejection
	// Rejection is for a turn without a handler; it may be nil.
	Rejection *messages.Rejection
}

// wake makes the next call of Advance look at a task.
func (tb *Table) wake(t *task) {
	tb.ready = append(tb.ready, t)
	tb.Env.Wake()
}

// Advance calls take for each step that a task can take now. The master calls Advance only while it may start
// background work, so that a transfer or a backup waits for no new turn.
func (tb *Table) Advance(take func(*Step)) {
	for len(tb.ready) > 0 {
		ready := tb.ready
		tb.ready = nil
		for _, t := range ready {
			// A task may be listed twice, or have moved on since it was woken.
			if !t.busy && !t.ended && !t.queued {
				tb.takeStep(t, take)
			}
		}
	}
	step := func(t *task) { tb.takeStep(t, take) }
	tb.waiting.startLimited(step)
	tb.waiting.startQueued(step)
	tb.waiting.weighLines()
}

// takeStep takes the next step of a task, if there is one.
func (tb *Table) takeStep(t *task, take func(*Step)) {
	if s := tb.next(t); s != nil {
		tb.submit(t, s, take)
	}
}

// next returns the next step of a task, or nil if the task waits for something.
func (tb *Table) next(t *task) *Step {
	switch {
	case t.failure.Discarding():
		t.discarded = true
		return tb.endStep(t, "", nil, failing.Discarded)
	case t.stopped && (t.event.GetFailure() != nil || (t.event == nil && !t.running)):
		// A stopped task is not retried. But a result or report that its function has delivered still counts.
		return tb.stoppedStep(t)
	case t.event != nil:
		return tb.eventStep(t)
	case t.running:
		return nil
	}
	if retryAt := t.state().GetRetryAt(); retryAt > tb.Clock.Now() || tb.Env.Paused(protocol.PauseTasks) {
		tb.waiting.enqueue(t, retryAt)
		return nil
	}
	method, refusal := tb.admit(t)
	if refusal != nil {
		tb.block(t, refusal)
		return nil
	}
	tb.setBlocked(t, 0)
	if !tb.waiting.reserve(t, method) {
		tb.waiting.enqueue(t, 0)
		return nil
	}
	return t.updateStep(&messages.TaskUpdate{
		Attempt: t.state().GetAttempt() + 1, Node: tb.Env.Cfg.NodeID,
		Failures: t.state().GetFailures(), LastError: t.state().GetLastError(),
	})
}

// eventStep returns the step for the event of an attempt, or nil if the program can't take it.
func (tb *Table) eventStep(t *task) *Step {
	e := t.event
	_, refusal := tb.Behavior(t.pt, t.actor())
	var method *taskMethod
	if e.GetFailure() != nil && !e.GetPermanent() {
		method, refusal = tb.method(t) // its policy decides
	}
	if refusal != nil {
		tb.repeat(t, refusal)
		return nil
	}
	if !e.GetEnd() {
		return t.reportStep()
	}
	if failures := t.state().GetFailures() + 1; method != nil && attempt.Policy(method.Policy).Retries(failures, nil) {
		delay := attempt.Policy(method.Policy).Delay(failures, tb.Env.Cfg.Rand.Uint64())
		retryAt := tb.Clock.Now() + max(int64(delay), e.GetRetryAfter())
		return t.updateStep(&messages.TaskUpdate{
			Attempt: t.state().GetAttempt(), Failures: failures, RetryAt: retryAt, LastError: e.GetFailure(),
		})
	}
	command, payload := t.endCommand()
	return tb.endStep(t, command, payload, "no command takes the task's result")
}

// endCommand returns the command that takes the result or the failure of the task.
func (t *task) endCommand() (method string, payload []byte) {
	if t.event.GetFailure() != nil {
		return t.row.GetIfFailed().GetMethod(), t.row.GetIfFailed().GetPayload()
	}
	return t.row.GetDone(), t.event.GetPayload()
}

// endStep returns the step that ends a task. Without a command, the turn records the reason as its rejection.
func (tb *Table) endStep(t *task, command string, payload []byte, reason string) *Step {
	done := &messages.WorkDone{Id: t.row.GetId()}
	if attempt.Logged(t.row) || tb.Env.Writes(feature.TaskAttempts) {
		done.Attempt = t.state().GetAttempt()
		done.Error = t.event.GetFailure()
	}
	s := t.step(&messages.Cause{Cause: &messages.Cause_Work{Work: done}}, command, payload)
	s.Failure = t.event.GetFailure()
	if command == "" {
		s.Rejection = &messages.Rejection{Code: attempt.CodeError, Message: reason}
	}
	return s
}

// reportStep returns the step for a report, or for the failure of its command.
func (t *task) reportStep() *Step {
	report := &messages.TaskReport{Id: t.row.GetId(), Attempt: t.state().GetAttempt(), Number: t.event.GetSequence()}
	cause := &messages.Cause{Cause: &messages.Cause_Report{Report: report}}
	if t.rejection != nil {
		s := t.step(cause, "", nil)
		s.Rejection = t.rejection
		return s
	}
	report.Payload = t.event.GetPayload()
	return t.step(cause, t.row.GetOnProgress(), report.GetPayload())
}

// updateStep returns the step that starts an attempt, or records its failure.
func (t *task) updateStep(u *messages.TaskUpdate) *Step {
	u.Id = t.row.GetId()
	return t.step(&messages.Cause{Cause: &messages.Cause_Update{Update: u}}, "", nil)
}

func (t *task) step(cause *messages.Cause, command string, payload []byte) *Step {
	c := &messages.Call{Kind: t.row.GetKind(), Key: t.row.GetKey(), Method: command, Payload: payload, Cause: cause}
	s := &Step{Request: &call.Request{Call: c, Partition: t.pt.Number}}
	if command != "" {
		c.Trace = t.event.GetTrace()
		s.Task = &actors.TaskInfo{
			ID: t.uid, Actor: t.actor(), Name: t.row.GetName(), Label: t.row.GetLabel(), Attempt: int(t.state().GetAttempt()),
		}
	}
	return s
}

// submit passes a step to the master, or takes it at once if the log does not record it.
func (tb *Table) submit(t *task, s *Step, take func(*Step)) {
	if cause := s.Request.Call.GetCause(); !attempt.Logged(t.row) && cause.GetWork() == nil {
		tb.stepCommitted(t, cause, s.Rejection)
		return
	}
	tb.await(t, s.Request)
	take(s)
}

// await keeps a task from taking steps until a request has taken effect, or was refused.
func (tb *Table) await(t *task, req *call.Request) {
	t.busy = true
	req.Done = func(reply *messages.Reply) {
		if !failing.Ends(reply) {
			tb.Env.Post(&refused{tb, t, reply})
		}
	}
}

// stepCommitted continues after a step has taken effect.
func (tb *Table) stepCommitted(t *task, step *messages.Cause, rejection *messages.Rejection) {
	tb.Failing.Ended(t.failure, t.discarded)
	tb.logFailure(t, step)
	tb.waiting.quota.Release(t.start)
	t.start = shared.Slot{}
	t.busy = false
	t.event, t.rejection, t.failure = nil, nil, nil
	row := attempt.After(t.row, step, rejection)
	if row == nil {
		tb.release(t)
		return
	}
	if step.GetUpdate() != nil {
		tb.stop(t)
	}
	t.row = row
	switch {
	case step.GetUpdate().GetNode() != "":
		tb.launch(t)
	case t.running:
		tb.poll(t)
	default:
		tb.wake(t)
	}
}

// logFailure logs the first and the last failed attempt of a task.
func (tb *Table) logFailure(t *task, step *messages.Cause) {
	failure := t.event.GetFailure()
	if failure == nil || (t.stopped && failure.GetCode() == attempt.CodeCanceled) {
		return
	}
	logger := tb.Env.LoggerOf(&messages.Call{Trace: t.event.GetTrace()}).With(
		"actor", t.actor().String(), "task", t.row.GetName(), "attempt", t.state().GetAttempt(), "error", failure.GetMessage())
	if step.GetWork() != nil {
		logger.Warn("task failed")
	} else if t.state().GetFailures() == 0 {
		logger.Warn("task failed and will be retried; see 'ringmaster tasks'")
	}
}

// refused is the reply to a step that changed nothing.
type refused struct {
	table *Table
	task  *task
	reply *messages.Reply
}

// Deliver implements master.Result.
func (r *refused) Deliver() {
	tb, t := r.table, r.task
	switch {
	case tb.closed || t.ended:
	case t.event != nil && !t.event.GetEnd() && failing.Fails(r.reply) && !r.reply.GetNeedsProgram():
		// The task's function can handle the error. The error goes through the log, or a later master could
		// run the command for a report that the function has given up.
		t.rejection = &messages.Rejection{Code: attempt.CodeError, Message: actors.ErrorText(r.reply.GetMessage(), rejectionBytes)}
		tb.resume(t)
	default:
		tb.repeat(t, r.reply)
	}
}

// rejectionBytes limits the stored error of a progress command, like the message of a rejection.
const rejectionBytes = 1024

// repeat schedules another try of a step that was refused or failed.
func (tb *Table) repeat(t *task, reply *messages.Reply) {
	if t.failure == nil && failing.Fails(reply) {
		w := &messages.FailingWork{
			Type: messages.WorkType_WORK_TYPE_TASK, Kind: t.row.GetKind(), Key: t.row.GetKey(), Name: t.row.GetName(),
			Method: t.row.GetDone(),
		}
		if t.event.GetEnd() {
			w.Method, w.Payload = t.endCommand()
		}
		t.failure = failing.NewRecord(t.pt.Number, t.pt.Offset, w, t.row.GetId())
	}
	if t.event.GetEnd() {
		why := actors.ErrorText("the task has ended, but its actor can't take the outcome: "+reply.GetMessage(), rejectionBytes)
		tb.Pool.noteRefusal(tb.pollOf(t).GetAttempt(), &messages.Rejection{Code: attempt.CodeError, Message: why})
	}
	tb.pause(t)
	tb.Failing.RetryLater(t.failure, reply, func() { tb.resume(t) })
}

// pause keeps a task from taking steps until resume. It holds no slot meanwhile.
func (tb *Table) pause(t *task) {
	tb.Pool.Release(t.slot)
	t.busy, t.slot = true, nil
}

func (tb *Table) resume(t *task) {
	t.busy = false
	tb.wake(t)
}

// method returns the function of a task, or the reply that makes it wait for another program.
func (cfg *Config) method(t *task) (*taskMethod, *messages.Reply) {
	b, refusal := cfg.Behavior(t.pt, t.actor())
	if refusal != nil {
		return nil, refusal
	}
	if method, ok := b.Work(t.row.GetName()); ok {
		return method, nil
	}
	return nil, shared.WaitForProgram(&messages.Reply{Message: fmt.Sprintf("%s has no task %q", t.row.GetKind(), t.row.GetName())})
}

// admit returns the function of an attempt that is about to start, like Config.method. It also refuses tasks
// that crash nodes.
func (cfg *Config) admit(t *task) (*taskMethod, *messages.Reply) {
	method, refusal := cfg.method(t)
	guard := cfg.Env.Cfg.Crashes
	if refusal != nil || !guard.Concerns(t.row.GetKind()) {
		return method, refusal
	}
	if refusal := guard.Admit(crashes.Task(t.row, t.uid)); refusal != nil {
		refusal.NeedsProgram = refusal.GetHold() != 0
		return nil, refusal
	}
	return method, nil
}
