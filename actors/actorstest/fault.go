package actorstest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// faultKind is what Explore does at a step.
type faultKind int

const (
	noFault faultKind = iota
	repeat
	failBefore
	failAfter
	cancelBefore
	cancelDuring
	delayStart
	delayResult
	crashBefore
	crashAfter
)

// faultTexts explain the faults after a failure.
var faultTexts = map[faultKind]string{
	repeat:       "the task ran, its result was lost, and it ran again with the same ID",
	failBefore:   "the task's attempts failed without running its function",
	failAfter:    "the task's attempts ran its function, and then timed out",
	cancelBefore: "the run was canceled after the step had started, and before it had an effect",
	cancelDuring: "the run was canceled while it waited for the step",
	delayStart:   "all other steps that could go first did so",
	delayResult:  "the step had its effect, and its result arrived only after that time",
	crashBefore:  "all actors left memory when the step started, and the results of other running tasks were lost",
	crashAfter:   "all actors left memory when the step ended, and the results of running tasks were lost",
}

const (
	// moment is the length of a delay that only changes the order of events.
	moment = time.Millisecond
	// unlimitedFailures is how often a fault fails a task that would be retried forever.
	unlimitedFailures = 3
)

// errInjected is the error of the attempts that failBefore fails.
var errInjected = errors.New("actorstest.Explore failed this attempt")

// fault is one fault at one step.
type fault struct {
	kind faultKind
	step stepID
	// label is that of the item's task if the fault is at an item of a map.
	label string
	// name is the name of the fault's subtest.
	name string
	// until is the end of a delayResult.
	until time.Time
}

// faultsAt returns the faults that fit a step.
func faultsAt(step *trialStep, name string) []fault {
	at := func(kind faultKind, verb string) fault {
		return fault{kind: kind, step: step.id, name: verb + " " + name}
	}
	faults := []fault{at(crashBefore, "crash before"), at(crashAfter, "crash after")}
	if isWait(step.row) {
		return append(faults, at(cancelDuring, "cancel during"))
	}
	if step.row.GetCompensates() == "" {
		faults = append(faults, at(cancelBefore, "cancel before"))
	}
	items := step.row.GetItems()
	if items == nil {
		return append(faults, effectFaults(step, name, "")...)
	}
	// A fault at the first item stops a map before most of its effects, and one at the last item after them.
	for _, index := range slices.Compact([]uint32{0, max(items.GetStarted(), 1) - 1}) {
		suffix := fmt.Sprintf("[%d]", index)
		faults = append(faults, effectFaults(step, name+suffix, step.id.name+suffix)...)
	}
	return faults
}

// effectFaults returns the faults at the task, call or child of a step, or at the item with this label.
func effectFaults(step *trialStep, name, label string) (faults []fault) {
	add := func(kind faultKind, name string, until time.Time) {
		faults = append(faults, fault{kind: kind, step: step.id, label: label, name: name, until: until})
	}
	at := func(kind faultKind, verb string) { add(kind, verb+" "+name, time.Time{}) }
	past := func(what string, due time.Time) { add(delayResult, "delay "+name+" past "+what, due.Add(moment)) }
	if step.row.GetKind() == "" {
		at(repeat, "repeat")
		at(failBefore, "fail before")
		at(failAfter, "fail after")
	}
	at(delayStart, "delay")
	if step.row.GetCompensates() != "" { // neither a cancellation nor a timeout affects it
		return faults
	}
	at(cancelDuring, "cancel during")
	if step.timeout != nil {
		past(subtestName(step.timeout.GetName()), step.timeout.GetDueTime().AsTime())
	}
	if !step.deadline.IsZero() {
		past("the deadline", step.deadline)
	}
	return faults
}

// hasTask reports whether a task belongs to the step. The key of a map's worker has the ID of its step.
func (s *trialStep) hasTask(k *Task) bool {
	if s.row.GetItems() != nil {
		return k.Actor.Kind == s.id.run.Kind && strings.HasPrefix(k.Actor.Key, protocol.MapWorkerPrefix+s.row.GetId())
	}
	return k.Actor == s.id.run && k.row.GetUid() == s.row.GetId()
}

// hasRequest reports whether a send is the step's call, or the start of its child.
func (s *trialStep) hasRequest(send *Send) bool {
	return send.From == s.id.run && send.CorrelationID == s.row.GetId()
}

// hasResult reports whether a send ends the step.
func (s *trialStep) hasResult(send *Send) bool {
	return send.To == s.id.run && send.CorrelationID == s.row.GetId()
}

// injectFaults injects the faults of a trial whose moment has come.
func (w *World) injectFaults() {
	if w.trial == nil {
		return
	}
	// A cancellation is a turn, which calls injectFaults again.
	faults := w.trial.pending
	w.trial.pending = nil
	w.trial.pending = slices.DeleteFunc(faults, func(f fault) bool {
		step := w.trial.byID[f.step]
		return step != nil && w.inject(f, step)
	})
}

// inject injects a fault at a step that has started. It returns false if the fault's moment has not come yet.
func (w *World) inject(f fault, step *trialStep) bool {
	task := first(w.tasks, func(k *Task) bool { return step.hasTask(k) && (f.label == "" || k.Label == f.label) })
	request := first(w.sends, step.hasRequest)
	result := first(w.sends, step.hasResult)
	switch {
	case f.kind == crashBefore, f.kind == crashAfter && step.ended:
		w.crash(task)
	case f.kind == crashAfter:
		return false
	case f.kind == cancelBefore, f.kind == cancelDuring && (isWait(step.row) || result != nil):
		w.cancelRun(step.id.run)
	case f.kind == delayStart && task != nil:
		task.RetryAt = w.now.Add(moment)
	case f.kind == delayStart && request != nil:
		request.heldUntil = w.now.Add(moment)
	case f.kind == delayResult && result != nil:
		result.heldUntil = f.until
	case task != nil:
		task.fault = f
	default:
		return false
	}
	return true
}

// first returns the first element that matches, or nil.
func first[T any](list []*T, matches func(*T) bool) *T {
	if i := slices.IndexFunc(list, matches); i >= 0 {
		return list[i]
	}
	return nil
}

// crash removes all actors from memory, and makes the tasks that could be running lose their results.
func (w *World) crash(spared *Task) {
	w.Restart()
	for _, k := range w.tasks {
		if k != spared && k.fault.kind == noFault && w.waitOf(k) == 0 {
			k.fault.kind = repeat
		}
	}
}

func (w *World) cancelRun(id actors.ActorID) {
	request, _ := proto.Marshal(&runpb.CancelRequest{Reason: "canceled by actorstest.Explore"}) // the text is valid
	w.invoke(w.t.Context(), actors.Invocation{Actor: id, Method: "Cancel", Payload: request})
}

// attemptWithFault runs an attempt that has begun. It returns nil if the result is lost or late.
func (w *World) attemptWithFault(k *Task) *result {
	f := k.fault
	fails := f.kind == failBefore || f.kind == failAfter
	if !fails || (k.Attempts >= unlimitedFailures && w.policyOf(k).MaxAttempts == attempt.Unlimited) {
		k.fault = fault{}
	}
	if f.kind == failBefore {
		return &result{err: errInjected}
	}
	r := &result{}
	r.reply, r.err = w.runFunction(k, -1)
	if w.trial != nil {
		w.trial.taskRan(k)
	}
	switch f.kind {
	case repeat:
		return nil
	case failAfter:
		return &result{err: attempt.TimedOut(nil)}
	case cancelDuring:
		w.cancelRun(f.step.run)
	case delayResult:
		k.late, k.RetryAt = r, f.until
		return nil
	}
	return r
}
