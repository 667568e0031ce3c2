package actorstest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// A wait for a run gives up at these limits, because the timers of parked runs, retries and schedules
// would let it go on forever.
const (
	// parkedMax is long enough for a parked run to try the code that the test has just deployed.
	parkedMax = 10 * time.Minute
	// unsignaledMax is how long the timers of other actors may take to send a run its signal.
	unsignaledMax = 400 * 24 * time.Hour
	// attemptsMax covers an outage of a day at the default backoff of tasks.
	attemptsMax = 2000
)

// runState returns the state of an actor of a workflow, or nil.
func (w *World) runState(id actors.ActorID) *runpb.Run {
	s, run := w.subjects[id], &runpb.Run{}
	if s == nil || !runlist.IsWorkflow(s.behavior) || proto.Unmarshal(s.stored.State, run) != nil {
		return nil
	}
	return run
}

// openRun returns the status of a run, or nil if the actor is not a run or has ended.
func (w *World) openRun(id actors.ActorID) *runpb.Info {
	if info := w.runState(id).GetInfo(); !info.GetEnded() {
		return info
	}
	return nil
}

// worksFor reports whether a task is a step of a run, or an item of one of its maps.
func (w *World) worksFor(k *Task, run actors.ActorID) bool {
	return k.Actor == run || (k.Actor.Kind == run.Kind && w.runState(k.Actor).GetWorker().GetRun() == run.Key)
}

// awaitsDeadline reports whether the deadline of a run or of an ancestor is yet to end the run.
func (w *World) awaitsDeadline(id actors.ActorID) bool {
	info := w.openRun(id)
	if info == nil || w.runState(id).GetOverdue() {
		return false
	}
	kind, key, _ := strings.Cut(info.GetParent(), "/")
	return info.GetDeadline() != nil || w.awaitsDeadline(actors.ActorID{Kind: kind, Key: key})
}

// failIfStuck fails the test if the passing of time will not help a run, or a child that it waits
// for. It reports whether it failed the test.
func (w *World) failIfStuck(id actors.ActorID) bool {
	w.t.Helper()
	if len(w.callbacks) > 0 {
		return false
	}
	runs := w.awaited(id)
	for _, run := range runs {
		if problem := w.problemOf(run); problem != "" {
			w.failWait(runs, problem)
			return true
		}
	}
	if len(runs) == 0 || slices.ContainsFunc(runs, w.expectsInput) {
		return false
	}
	if _, more := w.nextDue(); more && w.now.Sub(w.lastAction) < unsignaledMax {
		return false
	}
	last := runs[len(runs)-1]
	w.failWait(runs,
		fmt.Sprintf("%s waits forever for %s. Use World.After to send a signal or a reply during the wait", last, w.waitingText(last)))
	return true
}

// awaited returns an open run and the open descendants that it waits for, parents first.
func (w *World) awaited(id actors.ActorID) []actors.ActorID {
	info := w.openRun(id)
	if info == nil {
		return nil
	}
	runs := []actors.ActorID{id}
	for _, step := range info.GetWaiting() {
		child := actors.ActorID{Kind: step.GetKind(), Key: step.GetKey()}
		if step.GetType() == "child" && w.openRun(child).GetParent() == id.String() {
			runs = append(runs, w.awaited(child)...)
		}
	}
	return runs
}

// problemOf describes what a run retries in vain, or returns "". A deadline ends a parked run, but must not hide it from Explore.
func (w *World) problemOf(id actors.ActorID) string {
	info := w.openRun(id)
	if p := info.GetParked(); p != nil && w.now.Sub(w.lastAction) >= parkedMax && (w.trial != nil || !w.awaitsDeadline(id)) {
		return parkedText(id, p)
	}
	for _, step := range info.GetWaiting() {
		if step.GetAttempts() >= attemptsMax {
			return failedStepText(id, step)
		}
	}
	for _, k := range w.tasks {
		if k.Attempts >= attemptsMax && w.worksFor(k, id) {
			return failedTaskText(k)
		}
	}
	return ""
}

func parkedText(run actors.ActorID, p *runpb.Parked) string {
	place := ""
	if p.GetStep() != "" {
		place = fmt.Sprintf(" at step %q", p.GetStep())
	}
	return fmt.Sprintf("%s is parked%s (%s): %s", run, place, p.GetCode(), p.GetReason())
}

func failedStepText(run actors.ActorID, step *runpb.Step) string {
	return fmt.Sprintf("step %q of %s has failed %d times: %s", step.GetName(), run, step.GetAttempts(), step.GetFailure().GetMessage())
}

func failedTaskText(k *Task) string {
	return fmt.Sprintf("the task %s has failed %d times: %s", k, k.Attempts, k.LastError.GetMessage())
}

// expectsInput reports whether a run has a timer, a task or a send that the World will deliver.
func (w *World) expectsInput(id actors.ActorID) bool {
	return len(w.subjects[id].stored.Timers) > 0 ||
		slices.ContainsFunc(w.tasks, func(k *Task) bool { return w.worksFor(k, id) }) ||
		slices.ContainsFunc(w.sends, func(s *Send) bool { return !s.heldUntil.IsZero() })
}

// waitingText lists the steps that a run waits for.
func (w *World) waitingText(id actors.ActorID) string {
	var steps []string
	for _, step := range w.openRun(id).GetWaiting() {
		text := fmt.Sprintf("step %q (%s)", step.GetName(), actionText(step))
		if step.GetKind() != "" && w.behaviors[step.GetKind()] == nil {
			text += fmt.Sprintf(", whose kind %q New was not given", step.GetKind())
		}
		steps = append(steps, text)
	}
	return strings.Join(steps, " and ")
}

// failWait fails the test with the timelines of the runs.
func (w *World) failWait(runs []actors.ActorID, problem string) {
	w.t.Helper()
	w.judged = true
	lines := []string{problem}
	if w.trial == nil { // Explore prints them after any failure
		for _, id := range runs {
			lines = append(lines, timelineText(id, w.timeline(w.subjects[id])))
		}
	}
	w.t.Fatalf("actorstest: %s", strings.Join(lines, "\n"))
}
