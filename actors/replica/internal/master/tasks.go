package master

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/tasks"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// TaskStatus takes the status of an attempt that runs on any node.
func (m *Master) TaskStatus(status *messages.AttemptStatus) { m.tasks.Status(status) }

// SelectWaitingTasks offers the open tasks without a running attempt to a selection.
func (m *Master) SelectWaitingTasks(s *tasks.Selection) { m.tasks.Select(s) }

// CountWaitingTasks adds the open tasks without a running attempt to counts.
func (m *Master) CountWaitingTasks(counts call.TaskCounts) { m.tasks.CountWaiting(counts) }

// advanceTasks takes the steps that tasks are ready for.
func (m *Master) advanceTasks() {
	m.runner.startBehindTasks()
	if m.mode.Allows(shared.ActivityBackground) {
		m.tasks.Advance(m.takeStep)
	}
}

// mayCancelUnloaded reports whether the effects of a turn may concern a task that is not loaded yet. Only the effects show that,
// so such a turn runs again after the load. Other turns need not wait, however many tasks are stored.
func (rn *runner) mayCancelUnloaded(a *activation, done *turns.Turn) bool {
	e := &done.Effects
	return (len(e.Canceled)+len(e.Stopped) > 0 || e.Erased) && done.Err == nil && done.Panic == nil && rn.tasks.Loading(a.pt)
}

// awaitsTasks reports whether an actor's turns have to wait, because one of them needs tasks that are not loaded yet.
func (rn *runner) awaitsTasks(a *activation) bool {
	if !rn.tasks.Loading(a.pt) {
		return false
	}
	if !a.behindTasks {
		waits := func(t *turn) bool { return (t.cancelsTasks || a.watchNeedsTasks(t)) && t.subjectTo(guard.TaskLoading) }
		if !slices.ContainsFunc(a.queue, waits) {
			return false
		}
		rn.tasks.Await(a.pt)
		rn.env.Reached("a turn waited until tasks were loaded")
		a.behindTasks = true
		rn.behindTasks = append(rn.behindTasks, a)
		if len(rn.behindTasks) == 1 {
			rn.loadsLeft = rn.tasks.LoadsLeft()
		}
	}
	return true
}

// watchNeedsTasks reports whether a turn begins a watch of an actor that may have open tasks. Such an actor is not gone, even
// without data.
func (a *activation) watchNeedsTasks(t *turn) bool {
	return t.Delivery != nil && protocol.BeginsWatch(t.Name()) && len(a.Behavior.Works()) > 0
}

// startBehindTasks starts the turns that waited until the tasks of their partitions were loaded.
func (rn *runner) startBehindTasks() {
	if rn.loadsLeft == rn.tasks.LoadsLeft() {
		return
	}
	waiting := rn.behindTasks
	rn.behindTasks = nil
	rn.loadsLeft = rn.tasks.LoadsLeft()
	for _, a := range waiting {
		a.behindTasks = false
		rn.start(a)
	}
}

// takeStep queues the command of a task's step at its actor, or records a step without a command.
func (m *Master) takeStep(s *tasks.Step) {
	c := s.Request.Call
	id := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
	m.ledger.started(s.Request)
	t := m.ledger.newTurn(s.Request)
	if c.GetMethod() != "" || c.GetCause().GetReport() != nil {
		if refusal := m.runner.refuseForSpace(id, t); refusal != nil {
			m.ledger.abandon(t, refusal)
			return
		}
	}
	if c.GetMethod() == "" {
		m.recorder.recordEnd(id, t, s.Rejection)
		return
	}
	b := m.env.Cfg.Behaviors[id.Kind]
	method, ok := b.Method(c.GetMethod())
	if !ok || method.Query {
		m.ledger.abandon(t, &messages.Reply{
			Code:    messages.Code_CODE_NOT_FOUND,
			Message: fmt.Sprintf("%s has no command %q, which its task %s calls", id.Kind, c.GetMethod(), s.Task.Name),
		})
		return
	}
	t.Method, t.Task, t.Failure = method, s.Task, s.Failure
	m.runner.enqueue(t, id, b)
}
