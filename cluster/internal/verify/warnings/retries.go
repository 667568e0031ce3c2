package warnings

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/workflows"
	"github.com/ringmaster/ringmaster/messages"
)

// All attempts of a task have the same request. But a program may start the task again itself, from
// IfFailed, from a timer or as another step. If the outcome of the first task is unknown and the second
// one has a new key, the other system may do the work twice.
//
// A task is a retry if it follows from the failure of an earlier task with the same name and actor, or from a timer that was
// set while that one was open. There is no warning if the requests differ only in fields such as "attempt", if the new one
// asks for something else, such as another amount, or if the earlier task was rejected. Periodic work, whose handler starts
// the task after a success too, is ignored unless a failure leads to a new "key" or "nonce".

type taskID struct {
	actor actors.ActorID
	id    uint64
}

// retries has what the turns so far show about tasks.
type retries struct {
	*checker
	ends map[taskID]*messages.WorkDone
	// changes has the first actor that made each change of a request.
	changes map[string]actors.ActorID
	// runs has the states of runs, and rounds the round in which each of their tasks started.
	runs   map[actors.ActorID]*consistency.ActorState
	rounds map[taskID]uint64
}

func (c *checker) checkRetries() {
	c.log.FindPayloads()
	r := retries{
		checker: c, ends: map[taskID]*messages.WorkDone{}, changes: map[string]actors.ActorID{},
		runs: map[actors.ActorID]*consistency.ActorState{}, rounds: map[taskID]uint64{},
	}
	for _, t := range c.log.Ordered() {
		if c.log.IsWorkflow(t.Actor.Kind) {
			if t.Method == workflows.StartItem {
				continue // the end of an item only makes room for the next one
			}
			r.noteRound(t)
		}
		if end := t.Message.GetCause().GetWork(); end != nil {
			r.ends[taskID{t.Actor, end.GetId()}] = end
		}
		for _, task := range t.Message.GetWorks() {
			if earlier, ended := predecessor(t, task.GetName()); earlier != nil && c.behaviors[t.Actor.Kind] != nil {
				r.restarted(t, earlier, task, ended)
			}
		}
	}
}

func (r retries) noteRound(t *committed.Turn) {
	if r.runs[t.Actor] == nil {
		r.runs[t.Actor] = &consistency.ActorState{}
	}
	r.runs[t.Actor].Apply(&messages.Turn{State: t.Message.GetState()})
	for _, task := range t.Message.GetWorks() {
		r.rounds[taskID{t.Actor, task.GetId()}] = workflows.State(r.runs[t.Actor]).GetInfo().GetRound()
	}
}

// causesMax limits the search through the causes of a turn.
const causesMax = 32

// predecessor returns the task of this name and actor that has led to a turn. Either its end did, or a
// timer that followed from its start.
func predecessor(t *committed.Turn, name string) (task *messages.Work, ended bool) {
	timed := false
	for cause, n := t, 0; cause != nil && n < causesMax; cause, n = cause.Origin, n+1 {
		if cause.Actor != t.Actor {
			continue
		}
		for _, started := range slices.Backward(cause.Message.GetWorks()) {
			if timed && started.GetName() == name {
				return started, false
			}
		}
		if cause.Message.GetCause().GetWork() != nil && cause.Task().GetName() == name {
			return cause.Task(), true
		}
		timed = timed || cause.Message.GetCause().GetFired() != nil
	}
	return nil, false
}

var digits = regexp.MustCompile("[0-9]+")

// restarted checks a task that an earlier one has led to.
func (r retries) restarted(t *committed.Turn, earlier, task *messages.Work, ended bool) {
	kind := t.Actor.Kind
	name := task.GetName()
	starter, handler, step := kind+"."+t.Method, t.Method, ""
	loop := fmt.Sprintf("%s starts %s again after a success", starter, name)
	if r.log.IsWorkflow(kind) {
		starter, handler = "a run of "+kind, name
		step = fmt.Sprintf("step %q, ", task.GetLabel())
		loop = fmt.Sprintf("step %q of %s starts %s again after a success", digits.ReplaceAllString(task.GetLabel(), "N"), kind, name)
		if r.rounds[taskID{t.Actor, earlier.GetId()}] != r.rounds[taskID{t.Actor, task.GetId()}] {
			loop += " in an earlier round" // a monthly charge says nothing about the retries within a month
		}
	}
	end := r.ends[taskID{t.Actor, earlier.GetId()}]
	if end != nil && end.GetError() == nil {
		r.Note(loop)
		return
	}
	method, ok := r.behaviors[kind].Work(name)
	if !ok || (end != nil && (isRejection(end.GetError()) || r.log.RetriesForever(kind, name))) {
		return // the outcome is known, and a new attempt needs a new key
	}
	change := newValue(method.Request, earlier.GetPayload(), task.GetPayload(), func() *inputs { return r.inputsUntil(t) })
	if change == nil {
		return
	}
	// Keys differ between actors. Constants, such as the names of two regions, don't.
	constant := fmt.Sprintf("%s of %s.%s has the same values for two actors", change.field, kind, name)
	if key := constant + change.String(); r.changes[key] == (actors.ActorID{}) {
		r.changes[key] = t.Actor
	} else if r.changes[key] != t.Actor {
		r.Note(constant)
	}
	w := coverage.Warning{
		Code: codeChangedRetry, Handler: handler, Detail: step + change.String(),
		Text: fmt.Sprintf("%s retries the task %s with a new value for %s, although the earlier task may have had its effect",
			starter, name, change.field),
		Fix: "Store the first request and repeat it, or leave retries to the task's policy.",
	}
	if ended && isKey(change.field) {
		r.suspect(t.Actor, w, 0, constant)
	} else { // it may be periodic work, which continues after a failure as it does after a success
		r.suspect(t.Actor, w, casesMin, constant, loop)
	}
}

func isRejection(failure *messages.Rejection) bool {
	return !slices.Contains([]string{actors.FailureError, actors.FailureTimeout, actors.FailurePanic}, failure.GetCode())
}

// inputsUntil returns the values that an actor has received from others, up to a turn.
func (r retries) inputsUntil(last *committed.Turn) *inputs {
	in := &inputs{texts: map[string]bool{}, numbers: map[uint64]bool{}}
	for _, t := range r.log.Turns()[last.Actor] {
		switch cause := t.Message.GetCause(); {
		case t.Restored():
			in.add(t.Message.GetState().GetWhole(), 0)
			for _, w := range t.Message.GetBuckets() {
				in.add(w.GetValue(), 0)
			}
		case cause.GetFired() != nil, cause.GetWork().GetError() != nil, t.Send() != nil && t.Origin.Actor == t.Actor:
		default:
			in.add(t.Payload(), 0)
			if t.Send() != nil {
				in.texts[t.Origin.Actor.Key] = true
			}
		}
		if t == last {
			break
		}
	}
	return in
}
