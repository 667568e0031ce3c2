package workflows

import (
	"bytes"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// effect is the task, the send or the items of a step, as the log has it.
type effect struct {
	step *runpb.Step
	// task is the engine's number of the newest task.
	task uint64
	// running: it has started, and the run has no answer. failed: the last answer was a failure.
	running, failed bool
	// stopped: its task was told to stop.
	stopped bool
	items   itemCounts
}

// answer is the end of a task, call or child.
type answer struct {
	stepID string
	failed bool
	result []byte
}

// answerOf returns the answer that a turn takes, or nil.
func answerOf(t *committed.Turn) *answer {
	s := t.Send()
	switch end := t.Message.GetCause().GetWork(); {
	case makesRoom(t):
	case end != nil:
		return &answer{t.Task().GetUid(), end.GetError() != nil, t.Payload()}
	case s.GetMethod() == StepEnded:
		return &answer{s.GetCorrelationId(), s.GetRejection() != nil, s.GetPayload()}
	case s.GetMethod() == ChildEnded:
		info := decode(&runpb.Info{}, s.GetPayload())
		return &answer{s.GetCorrelationId(), info.GetStatus() != Completed, info.GetResult().GetValue()}
	}
	return nil
}

// makesRoom reports whether a turn takes the news that the child of an earlier run has freed the ID of a child.
func makesRoom(t *committed.Turn) bool {
	return t.Send().GetMethod() == ChildEnded && !decode(&runpb.Info{}, t.Send().GetPayload()).GetEnded()
}

func (r *run) step(id string) *runpb.Step {
	if i := slices.IndexFunc(r.steps, func(s *runpb.Step) bool { return s.GetId() == id }); i >= 0 {
		return r.steps[i]
	}
	return nil
}

// checkEffects checks that each task and send of a turn belongs to a step that may start.
func (r *run) checkEffects(c *change) *violation {
	if a := c.answer; a != nil && r.effects[a.stepID] != nil && r.effects[a.stepID].running {
		r.effects[a.stepID].running, r.effects[a.stepID].failed = false, a.failed
	} else {
		c.answer = nil // a late one must change no step
	}
	if v := r.checkCanceledTasks(c); v != nil {
		return v
	}
	for _, w := range c.Message.GetWorks() {
		if v := r.started(c, w.GetUid(), w.GetId(), &runpb.Step{Type: Task, Method: w.GetName()}, w.GetPayload()); v != nil {
			return v
		}
		r.effects[w.GetUid()].stopped = w.GetStopped()
	}
	for _, s := range c.Message.GetSends() {
		if v := r.sent(c, s); v != nil {
			return v
		}
	}
	if !c.continued && !r.state.GetInfo().GetEnded() {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(r.effects)) {
		e := r.effects[id]
		now := r.step(id)
		givenUp := now.GetStatus() == skipped || (e.step.GetType() == Child && r.state.GetForced())
		if e.running && !givenUp && (now == nil || r.state.GetInfo().GetEnded()) {
			return violated(guaranteeStep, "ends its round while the %s of step %q is under way", e.step.GetType(), e.step.GetName())
		}
	}
	return nil
}

// checkCanceledTasks takes the tasks that a turn stops or cancels.
func (r *run) checkCanceledTasks(c *change) *violation {
	stopped := c.Message.GetStoppedTasks()
	dropped := c.Message.GetCanceledTasks()
	if len(stopped)+len(dropped) == 0 {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(r.effects)) {
		e := r.effects[id]
		if e.step.GetType() != Task || !e.running {
			continue
		}
		s := r.step(id)
		restored := e.task == 0 // the number of a restored task is unknown
		e.stopped = e.stopped || slices.Contains(stopped, e.task) || (restored && len(stopped) > 0 && s.GetCancelSent())
		retried := slices.ContainsFunc(c.Message.GetWorks(), func(w *messages.Work) bool { return w.GetUid() == id })
		if slices.Contains(dropped, e.task) || (restored && len(dropped) > 0 && (retried || s.GetStatus() != open)) {
			e.running = false
			if v := r.checkAbandoned(c, s); v != nil {
				return v
			}
		}
	}
	return nil
}

func (r *run) sent(c *change, s *messages.Send) *violation {
	target := &runpb.Step{Kind: s.GetKind(), Key: s.GetKey()}
	switch {
	case r.state.GetInfo() == nil: // the actor of a schedule is not a run
	case s.GetReplyTo() != "":
		target.Type = Call
		target.Method = s.GetMethod()
		return r.started(c, s.GetCorrelationId(), 0, target, s.GetPayload())
	case s.GetMethod() == Launch:
		target.Type = Child
		return r.started(c, s.GetCorrelationId(), 0, target, decode(&runpb.Launch{}, s.GetPayload()).GetInput())
	}
	return nil
}

// started checks the start of a task, call or child. A step starts again only if it is a compensation
// that has failed, a task that a client retries, or a child whose ID was taken. It then keeps its ID.
func (r *run) started(c *change, id string, task uint64, target *runpb.Step, request []byte) *violation {
	s := r.step(id)
	e := r.effects[id]
	switch {
	case s == nil || !sameTarget(s, target) || !bytes.Equal(request, s.GetRequest().GetValue()):
		return violated(guaranteeStep, "starts %s with the ID %q, which has the step %s", schema.Text(target), id, schema.Text(s))
	case e == nil:
	case s.GetType() == Child && makesRoom(c.Turn) && c.Send().GetCorrelationId() == id && !slices.ContainsFunc(c.previous, isStopping(id)):
	case e.running, (s.GetCompensates() == "" || !e.failed) && (s.GetType() != Task || c.Method != Retry):
		return violated(guaranteeStep, "starts the %s of step %q again in %s", s.GetType(), s.GetName(), c.Method)
	}
	r.effects[id] = &effect{step: s, task: task, running: true}
	return nil
}

// launches reports whether a turn starts the child of a step.
func (c *change) launches(s *runpb.Step) bool {
	return slices.ContainsFunc(c.Message.GetSends(), func(send *messages.Send) bool {
		return send.GetMethod() == Launch && send.GetCorrelationId() == s.GetId()
	})
}

// isStopping matches the row with this ID if its step was told to stop.
func isStopping(id string) func(*runpb.Step) bool {
	return func(s *runpb.Step) bool { return s.GetId() == id && s.GetCancelSent() }
}

func sameTarget(a, b *runpb.Step) bool {
	return a.GetType() == b.GetType() && a.GetKind() == b.GetKind() && a.GetKey() == b.GetKey() && a.GetMethod() == b.GetMethod()
}

// checkSteps checks the changes of the journal, and that it agrees with the effects.
func (r *run) checkSteps(c *change) *violation {
	for i, s := range r.steps {
		var before *runpb.Step
		if i < len(c.steps) {
			before = c.steps[i]
		}
		switch {
		case s.GetId() == "":
			return violated(guaranteeStep, "has no step at position %d of its journal", i)
		case before == nil && slices.ContainsFunc(r.steps[:i], func(o *runpb.Step) bool { return isTwin(o, s) }):
			return violated(guaranteeStep, "has two steps with the name %q or its ID", s.GetName())
		case before != nil && before != s && !follows(before, s):
			return violated(guaranteeStep, "changes step %q: %v", before.GetName(), schema.Diff(before, s))
		case !isExternal(s) || s.GetType() == Map || (before != nil && before.GetStatus() != open):
		default:
			if v := r.checkExternal(c, s); v != nil {
				return v
			}
		}
	}
	if n := r.state.GetInfo().GetSteps(); int(n) != len(r.steps) {
		return violated(guaranteeStep, "counts %d steps, and its journal has %d", n, len(r.steps))
	}
	return nil
}

// isTwin reports whether two steps have one name or ID. The name of a compensation is not the function's.
func isTwin(a, b *runpb.Step) bool {
	return a.GetId() == b.GetId() || (a.GetName() == b.GetName() && b.GetCompensates() == "")
}

// follows reports whether a row of the journal may replace another.
func follows(before, after *runpb.Step) bool {
	if before.GetStatus() != open {
		return proto.Equal(before, after)
	}
	return before.GetId() == after.GetId() && before.GetName() == after.GetName() && sameTarget(before, after) &&
		proto.Equal(before.GetRequest(), after.GetRequest()) && proto.Equal(before.GetUndo(), after.GetUndo())
}

// checkExternal checks a task, call or child that is new or was open: it stays open while its effect is
// under way, and ends with the answer.
func (r *run) checkExternal(c *change, s *runpb.Step) *violation {
	e := r.effects[s.GetId()]
	a := c.answer
	answered := a != nil && a.stepID == s.GetId()
	running := e != nil && e.running
	stoppedTask := s.GetType() == Task && s.GetCancelSent()
	switch status := s.GetStatus(); {
	case stoppedTask && status == open && running && (!e.stopped || (!r.wakesBy(s.GetDueTime()) && r.state.GetInfo().GetParked() == nil)):
		return violated(guaranteeProgress, "waits for step %q to stop, but has not stopped its task, or has no timer for it", s.GetName())
	case status == open && !s.GetCancelSent() && makesRoom(c.Turn) && c.Send().GetCorrelationId() == s.GetId() && !c.launches(s):
		return violated(guaranteeInput, "learns that the ID of step %q is free, and does not start that child", s.GetName())
	case status == open && (running || ((e == nil || e.failed) && s.GetCompensates() != "" && s.GetDueTime() != nil)):
	case status == open && answered:
		return violated(guaranteeInput, "gets the end of step %q, and leaves it open", s.GetName())
	case status == open:
		return violated(guaranteeStep, "waits for step %q, whose %s is not under way", s.GetName(), s.GetType())
	case status == done && (!answered || a.failed || (s.GetFailure() == nil && !bytes.Equal(a.result, s.GetResult().GetValue()))),
		status == failed && (!answered || !a.failed):
		return violated(guaranteeStep, "ends step %q as %s%s in %s, which brings no such answer",
			s.GetName(), s.GetStatus(), outcome(s.GetResult(), s.GetFailure()), c.Method)
	case status == done, status == failed:
	case status == skipped && c.Method != Retry, status != skipped && answered && !a.failed && !stoppedTask,
		running && status != skipped && (s.GetType() != Child || !r.state.GetForced()):
		return violated(guaranteeStep, "gives up step %q as %s in %s, although its %s has an effect",
			s.GetName(), status, c.Method, s.GetType())
	}
	return nil
}
