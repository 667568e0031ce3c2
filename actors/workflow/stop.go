package workflow

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// awaitsTasks reports whether a canceled task stays open until its function has returned. A compensation of this run
// or its parent could otherwise overtake the effect that it reverts.
func (st *steps) awaitsTasks() bool {
	state := st.tx.State
	if actors.ForLibrary(st.tx).Planted("workflow-stop-not-awaited") {
		return false
	}
	return feature.StoppedTasks.InRun(state) && !state.GetForced() && (st.journal.Undos > 0 || state.GetInfo().GetParent() != "")
}

// stoppedStatus is the status of a step that was told to stop, and has stopped.
func (st *steps) stoppedStatus() string {
	if st.tx.State.GetOutcome() != "" {
		return journal.Interrupted
	}
	return journal.Canceled
}

// cancel ends an open step with a status. A call cannot be canceled, and a child only gets the request: both
// stay open until they answer, unless an operator abandons them. With await, so does a task or map, for up to
// stopGrace. If the turn has no room, the step is left as it is.
func (st *steps) cancel(position int, status string, await bool) {
	m := st.journal.Summary(position)
	state := st.tx.State
	switch {
	case m.Any(journal.IsCall) && status != journal.Skipped:
		return
	case m.Any(journal.IsChild) && st.childKnows(m) && !state.GetForced():
		return
	case m.Any(journal.RunsTasks) && m.Any(journal.CancelSent) && await:
		return
	case !st.hasRoom():
		return
	}
	ended := true
	switch s := st.row(position); s.GetType() {
	case journal.Task:
		ended = st.stopTask(position, await)
	case journal.Map:
		st.stopMap(position, await)
		return
	case journal.Child:
		if !st.childKnows(m) && !st.abandons(s.GetKind(), s.GetKey(), st.methods.cancelChild().Name()) {
			s.CancelSent = true
			s.OverdueSent = state.GetOverdue()
			st.changed(position)
			request := &runpb.CancelChild{Overdue: state.GetOverdue()}
			methods(s.GetKind()).cancelChild().Send(st.tx, s.GetKey(), request, actors.CorrelationID(s.GetId()))
			st.sent(0)
			traceEffect(st.tx, s)
		}
		ended = state.GetForced()
	}
	if ended {
		st.end(position, status, nanos(st.now), nil)
	}
}

// childKnows reports whether a child has been told all that it needs to stop.
func (st *steps) childKnows(m journal.Summary) bool {
	return m.Any(journal.CancelSent) && (m.Any(journal.OverdueSent) || !st.tx.State.GetOverdue())
}

// stopTask ends the context of a task, and reports whether the step ends at once.
func (st *steps) stopTask(position int, await bool) (ended bool) {
	s := st.row(position)
	if !await {
		st.task(s).Cancel(st.tx, s.GetName())
		return true
	}
	actors.ForLibrary(st.tx).StopTask(s.GetMethod(), s.GetName())
	st.awaitStop(position)
	return false
}

// awaitStop keeps a task or map open until it has stopped, or stopGrace is over.
func (st *steps) awaitStop(position int) {
	s := st.row(position)
	s.DueTime = stamp(st.tx.Now().Add(stopGrace))
	s.CancelSent = true
	st.changed(position)
}

// abandons reports whether the run leaves out a send. A forced run ends even if the program has lost
// the command of a child or watcher.
func (st *steps) abandons(kind, key, method string) bool {
	return (st.tx.State.GetForced() || st.late) && actors.ForLibrary(st.tx).CheckSend(kind, key, method) != nil
}

// interrupt cancels the function's open steps, and reports whether all have ended. A race stays
// open while the function may still learn its winner.
func (st *steps) interrupt() (ended bool) {
	ended = true
	for position := range st.journal.FunctionSteps() {
		if m := st.journal.Summary(position); !m.Any(journal.IsOpen) || (m.Any(journal.IsRace) && !st.tx.State.GetFunctionEnded()) {
			continue
		}
		st.cancel(position, journal.Interrupted, st.awaitsTasks())
		ended = ended && !st.journal.Summary(position).Any(journal.IsOpen)
	}
	return ended
}

// closeRound ends the steps that a function leaves open when it returns, and then compensates the losers. It reports
// whether that is over. A task, call or child that the function never waited for has not lost a race, so it may finish.
func (st *steps) closeRound(uses []use) (over bool) {
	over = true
	for position, u := range uses {
		if m := st.journal.Summary(position); m.Any(journal.IsOpen) && (u != 0 || !m.Any(journal.IsExternal)) {
			st.cancel(position, journal.Canceled, m.Any(journal.HasUndo) && st.awaitsTasks())
		}
		over = over && !st.journal.Summary(position).Any(journal.IsOpen)
	}
	return over && st.compensateLosers(uses)
}

// lostExternalStep reports whether the run has interrupted a task, call or child that closeRound would let
// finish. The function's result is then void.
func (st *steps) lostExternalStep(uses []use) bool {
	for position, u := range uses {
		if m := st.journal.Summary(position); u == 0 && m.Any(journal.IsInterrupted) && m.Any(journal.IsExternal) {
			return true
		}
	}
	return false
}
