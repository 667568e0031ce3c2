package actorstest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Like a cluster, a World keeps work whose handler has failed failuresMax times. It tries the work again whenever
// something has changed, and fails the test if the work still fails at its end.

// failingWork is a timer or a task's result that the World keeps. A failing send stays in World.sends.
type failingWork struct {
	actor actors.ActorID
	// what names the work, and reason is its newest error.
	what, reason string
	// One of timer and task is set.
	timer *messages.TimerChange
	task  *Task
	try   func() *messages.Reply
	// triedAt is the value of World.changes after the last attempt.
	triedAt uint64
}

// attempt runs the handler of a timer or result until it succeeds or rejects. Otherwise the World keeps the work.
func (w *World) attempt(work *failingWork) {
	for range failuresMax {
		if w.tryOnce(work) {
			return
		}
	}
	w.t.Logf("%s keeps failing: %s", work.what, work.reason)
	w.failing = append(w.failing, work)
	w.checkAtEnd()
}

func (w *World) tryOnce(work *failingWork) (ended bool) {
	reply := work.try()
	work.reason = reply.GetMessage()
	work.triedAt = w.changes
	return isDurable(reply)
}

// retryFailing tries the timers and results that have not had an attempt since the last change. It reports whether one has ended.
func (w *World) retryFailing() (ended bool) {
	for _, work := range slices.Clone(w.failing) {
		if slices.Contains(w.failing, work) && work.triedAt != w.changes && w.tryOnce(work) {
			w.failing = slices.DeleteFunc(w.failing, func(other *failingWork) bool { return other == work })
			ended = true
		}
	}
	return ended
}

// forgetChangedTimers drops the failing timers that an actor has canceled or replaced.
func (w *World) forgetChangedTimers(s *actorRecord) {
	w.failing = slices.DeleteFunc(w.failing, func(work *failingWork) bool {
		return work.actor == s.id && work.timer != nil && !slices.Contains(s.stored.Timers, work.timer)
	})
}

func (w *World) isFailing(timer *messages.TimerChange) bool {
	return slices.ContainsFunc(w.failing, func(work *failingWork) bool { return work.timer == timer })
}

// discardFailing drops the failing work of an actor that the test deletes.
func (w *World) discardFailing(id actors.ActorID) {
	w.failing = slices.DeleteFunc(w.failing, func(work *failingWork) bool { return work.actor == id && work.task != nil })
	for _, k := range w.tasks {
		k.seen = k.seen || k.Actor == id
	}
	for _, s := range slices.Clone(w.sends) {
		if s.To == id && s.keepsFailing() {
			w.rejected(s, failedRejection(s.reason))
		}
	}
}

// endsByItself reports whether a failing send ends as rejected. The IfRejected of a topic's send only informs the topic.
func (s *Send) endsByItself() bool { return s.compensation != nil && s.From.Kind != protocol.TopicKind }

func (s *Send) keepsFailing() bool { return s.Failures >= failuresMax }

func failedRejection(reason string) *messages.Rejection {
	return actors.ToReply(actors.Reject("failed", "%s", reason)).GetRejection()
}

// stuckRun describes why a run can't go on by itself; "" if it can, or if the actor is no open run.
func (w *World) stuckRun(id actors.ActorID) string {
	info := w.openRun(id)
	if p := info.GetParked(); p != nil && !w.awaitsDeadline(id) {
		return parkedText(id, p)
	}
	for _, step := range info.GetWaiting() {
		if step.GetCompensates() != "" && step.GetAttempts() >= failuresMax {
			return failedStepText(id, step)
		}
	}
	return ""
}

// keepsFailing reports whether only its function can end the retries of a task.
func (w *World) keepsFailing(k *Task) bool {
	return k.failures >= failuresMax && w.policyOf(k).MaxAttempts == attempt.Unlimited && !w.awaitsDeadline(k.Actor)
}

// noteRead records that the test has read an actor. If that is a run, the test has seen what the run is stuck at.
func (w *World) noteRead(id actors.ActorID) {
	if !w.checksAtEnd || w.openRun(id) == nil {
		return
	}
	w.subjects[id].seenStuck = w.subjects[id].seenStuck || w.stuckRun(id) != ""
	for _, k := range w.tasks {
		k.seen = k.seen || (w.worksFor(k, id) && w.keepsFailing(k))
	}
}

// checkAtEnd makes the end of the test look for failing work. A test in which nothing fails needs no Cleanup.
func (w *World) checkAtEnd() {
	if !w.checksAtEnd {
		w.checksAtEnd = true
		w.t.Cleanup(w.requireNoFailingWork)
	}
}

// requireNoFailingWork gives failing work a last attempt, and fails the test if any is left.
func (w *World) requireNoFailingWork() {
	w.t.Helper()
	if w.judged {
		return
	}
	w.judged = true
	w.changes++
	w.retryFailing()
	var problems []string
	for _, s := range slices.Clone(w.sends) {
		if !s.keepsFailing() {
			continue
		}
		_ = w.deliver(s) // the send keeps its reason
		if slices.Contains(w.sends, s) {
			problems = append(problems, fmt.Sprintf("the send %s: %s", s, s.reason))
		}
	}
	for _, work := range w.failing {
		problems = append(problems, work.what+": "+work.reason)
	}
	for _, k := range w.tasks {
		if w.keepsFailing(k) && !k.seen {
			problems = append(problems, failedTaskText(k))
		}
	}
	for _, s := range w.sorted() {
		if problem := w.stuckRun(s.id); problem != "" && !s.seenStuck {
			problems = append(problems, problem)
		}
	}
	if len(problems) > 0 {
		w.t.Errorf("actorstest: work still fails at the end of the test; a cluster would keep it for an operator:\n  %s\n"+
			"Fix the code. If the test causes this on purpose, call World.DeleteActor for the failing actor",
			strings.Join(problems, "\n  "))
	}
}
