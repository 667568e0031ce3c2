package actorstest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/attempt"
)

// run is an attempt whose function has not returned.
type run struct {
	cancel context.CancelCauseFunc
	// deadline is zero without a timeout.
	deadline time.Time
}

// result is how an attempt has ended.
type result struct {
	reply []byte
	err   error
}

// errInterrupted ends an attempt for InterruptTask.
var errInterrupted = errors.New("the attempt's node crashed")

// RunTask runs the next attempt of a task with the behavior's function. If the task waits for a
// retry, time advances until then. The actor gets the result, or the error if the task's
// [actors.TaskPolicy] allows no further attempt.
//
// The function runs on the test's goroutine. Its client is the World, and its reports take effect at
// once. A fake that calls [World.Advance] takes that long, and can run past its timeout.
func (w *World) RunTask(k *Task) {
	w.t.Helper()
	if !w.begin(k) {
		return
	}
	r := k.late
	k.late = nil
	if r == nil {
		r = w.attemptWithFault(k)
	}
	if r != nil && slices.Contains(w.tasks, k) {
		w.attemptEnded(k, r.reply, r.err)
	}
	w.endStopped()
}

// InterruptTask is RunTask on a node that crashes: after the given number of reports, the next report
// is lost and the context ends. The result is lost in any case. The task stays pending, and its next
// attempt can resume with [actors.LastReport].
func (w *World) InterruptTask(k *Task, reports int) {
	w.t.Helper()
	if w.begin(k) {
		_, _ = w.runFunction(k, max(reports, 0))
		w.endStopped()
	}
}

// RunTasks runs all pending tasks to their end, and the tasks that their results start, oldest first.
// When all tasks wait for a retry, time advances to the next retry. RunTasks does not deliver sends.
func (w *World) RunTasks() {
	w.t.Helper()
	for n := 0; len(w.tasks) > 0; n++ {
		next := slices.MinFunc(w.tasks, func(a, b *Task) int { return cmp.Compare(w.waitOf(a), w.waitOf(b)) })
		if n >= deliveriesMax {
			w.t.Fatalf("actorstest: RunTasks: still not done after %d tasks, now at %s; "+
				"does its result start it again, or is it retried forever?", n, next)
			return
		}
		if wait := w.waitOf(next); wait > 0 {
			w.Advance(wait) // timers may start or cancel tasks
			continue
		}
		w.RunTask(next)
	}
}

// waitOf is the time until a task's next attempt may start.
func (w *World) waitOf(k *Task) time.Duration { return max(k.RetryAt.Sub(w.now), 0) }

// begin waits for a task's next attempt and counts it. It returns false if the task is not pending,
// or a timer cancels it in the meantime.
func (w *World) begin(k *Task) bool {
	w.t.Helper()
	if !w.isPending(k) {
		return false
	}
	if k.running != nil {
		w.t.Fatalf("actorstest: the task %s is running: its function cannot run or end it", k)
		return false
	}
	if wait := w.waitOf(k); wait > 0 {
		w.Advance(wait)
	}
	if !slices.Contains(w.tasks, k) {
		return false
	}
	k.RetryAt = (time.Time{})
	if k.late == nil {
		k.Attempts++
	}
	return true
}

// runFunction runs a task's function. If reports is not negative, that many reports succeed, and the
// next report interrupts the attempt.
func (w *World) runFunction(k *Task, reports int) ([]byte, error) {
	method, ok := w.taskMethod(k.Actor.Kind, k.Name)
	if !ok {
		return nil, fmt.Errorf("%s has no task %q", k.Actor.Kind, k.Name)
	}
	ctx, cancel := context.WithCancelCause(w.t.Context())
	k.running = &run{cancel: cancel}
	if timeout := method.Policy.Timeout; timeout > 0 {
		k.running.deadline = w.now.Add(timeout)
	}
	defer func() {
		k.running = nil
		cancel(nil)
	}()
	a := &attempt.Attempt{Row: k.row, ID: k.info().ID, Number: uint32(k.Attempts), Client: w}
	a.Deliver = func(report []byte, done func(error)) {
		if reports == 0 {
			cancel(errInterrupted)
			done(context.Canceled)
			return
		}
		reports--
		done(w.report(k, k.info(), report))
	}
	return method.Run(a.Into(attempt.WithTimeoutError(ctx)), k.Payload)
}

// expireAttempts ends the contexts of the running attempts whose timeout has passed.
func (w *World) expireAttempts() {
	for _, k := range w.tasks {
		if r := k.running; r != nil && !r.deadline.IsZero() && !w.now.Before(r.deadline) {
			r.cancel(attempt.ErrTimeout)
		}
	}
}

// Report reports progress for a task's next attempt, without running the behavior's function. It returns
// what [actors.Report] would.
func (w *World) Report(k *Task, msg proto.Message) error {
	w.t.Helper()
	if !w.isPending(k) {
		return context.Canceled
	}
	info := k.info()
	info.Attempt++
	a := &attempt.Attempt{Row: k.row, Deliver: func(report []byte, done func(error)) { done(w.report(k, info, report)) }}
	if m, ok := w.behaviors[k.Actor.Kind].Method(k.row.GetOnProgress()); ok {
		a.ReportType = m.Request.Descriptor().FullName()
	}
	return actors.Report(a.Into(w.t.Context()), msg)
}

// Finish ends a task's next attempt with the given result, without running the behavior's function.
// Like [World.RunTask], it first waits for the retry, if there is one.
func (w *World) Finish(k *Task, result proto.Message) {
	w.t.Helper()
	reply, err := proto.MarshalOptions{Deterministic: true}.Marshal(result)
	if err != nil {
		w.t.Fatalf("actorstest: Finish %s: %v", k, err)
	}
	if w.begin(k) {
		w.attemptEnded(k, reply, nil)
	}
}

// Fail is Finish with an error. If the task's policy allows no further attempt, the actor gets the
// command that IfFailed names.
func (w *World) Fail(k *Task, err error) {
	w.t.Helper()
	if !w.begin(k) {
		return
	}
	// Run classifies the error, as it does for a real function.
	method := actors.WorkMethod{}
	method.Replace(func(context.Context, []byte) ([]byte, error) { return nil, err })
	_, err = method.Run(w.t.Context(), nil)
	w.attemptEnded(k, nil, err)
}

// TimeOut is Fail with an attempt that runs past the Timeout of its policy. Time advances by the timeout.
func (w *World) TimeOut(k *Task) {
	w.t.Helper()
	timeout := w.policyOf(k).Timeout
	if timeout == 0 {
		w.t.Fatalf("actorstest: the task %s has no Timeout; set one with actors.DoWith", k)
		return
	}
	if !w.begin(k) {
		return
	}
	w.Advance(timeout)
	if slices.Contains(w.tasks, k) {
		w.attemptEnded(k, nil, attempt.TimedOut(nil))
	}
}

func (w *World) policyOf(k *Task) attempt.Policy {
	if method, ok := w.behaviors[k.Actor.Kind].Work(k.Name); ok {
		return attempt.Policy(method.Policy)
	}
	return attempt.Policy{}
}

// attemptEnded ends a task, or schedules its retry.
func (w *World) attemptEnded(k *Task, reply []byte, err error) {
	if err == nil {
		w.end(k, k.row.GetDone(), reply, nil)
		return
	}
	if k.row.GetStopped() {
		w.end(k, k.row.GetIfFailed().GetMethod(), k.row.GetIfFailed().GetPayload(), attempt.Failure(attempt.OfStopped(err)))
		return
	}
	k.failures++
	k.LastError = attempt.Failure(err)
	if policy := w.policyOf(k); policy.Retries(k.failures, err) {
		k.RetryAt = w.now.Add(max(policy.Delay(k.failures, w.rand.Uint64()), attempt.RetryAfter(err)))
		if w.keepsFailing(k) {
			w.checkAtEnd()
		}
		return
	}
	w.t.Logf("the task %s failed: %v", k, err)
	w.end(k, k.row.GetIfFailed().GetMethod(), k.row.GetIfFailed().GetPayload(), k.LastError)
}
