package workflow

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// handlers implements the commands of a run. Each checks its input, and then lets a turn store it and
// continue the run.
type handlers struct{ *definition }

func (h handlers) options() []actors.Option {
	k := h.methods
	q := queries(h)
	w := mapWorker(h)
	return []actors.Option{
		actors.On(k.cancel(), reported(h.cancel)), actors.On(k.retry(), h.retry), actors.On(k.erase(), h.erase),
		actors.Read(k.status(), q.status), actors.Read(k.timeline(), q.timeline), actors.Read(k.readProgress(), readProgress),
		actors.On(k.launch(), reported(h.launch)), actors.On(k.wake(), h.wake),
		actors.On(k.tick(), h.tick), actors.On(k.lastRunChecked(), h.lastRunChecked),
		actors.On(k.stepEnded(), h.stepEnded), actors.On(k.childEnded(), h.childEnded), actors.On(k.cancelChild(), h.cancelChild),
		actors.On(k.startItem(), w.start), actors.On(k.stopItems(), w.stop), actors.On(k.itemReturned(), w.returned),
		actors.On(k.itemEnded(), h.itemEnded),
	}
}

// reported logs the rejections that nobody else would see: those of sends without actors.IfRejected.
func reported[Req, Rep any](handle func(journal.Tx, Req) (Rep, error)) func(journal.Tx, Req) (Rep, error) {
	return func(tx journal.Tx, request Req) (Rep, error) {
		reply, err := handle(tx, request)
		r := actors.RejectionOf(err)
		engine := actors.ForLibrary(tx)
		if r != nil && tx.From().Kind != "" && !engine.SenderHandlesRejection() {
			engine.Warn("a run rejected a send, and its sender has no IfRejected", "from", tx.From().String(),
				"code", r.GetCode(), "reason", r.GetMessage())
		}
		return reply, err
	}
}

// reply is the answer of the commands that clients call.
func (h handlers) reply(tx journal.Tx) (*runpb.Info, error) {
	return visibleInfo(tx, queries(h).info(tx.State)), nil
}

func (h handlers) cancel(tx journal.Tx, m *runpb.CancelRequest) (*runpb.Info, error) {
	if tx.State.GetInfo() == nil {
		return nil, noRun(tx.Actor())
	}
	if m.GetForce() && tx.Caller().EndUser {
		return nil, actors.Reject(CodeOperatorsOnly, "end users cannot force a cancellation; cancel %s without force", tx.Actor())
	}
	h.stopRun(tx, cmp.Or(m.GetReason(), "the run was canceled"), m.GetForce(), false)
	return h.reply(tx)
}

func (h handlers) stopRun(tx journal.Tx, reason string, forced, overdue bool) {
	if tx.State.GetInfo().GetEnded() {
		return
	}
	mark := func(s *runpb.Run) {
		s.Forced = s.GetForced() || forced
		s.Overdue = s.GetOverdue() || overdue
	}
	mark(tx.State) // so that the turn does not begin with the function, which may hang
	takeTurn(h.definition, tx, func(t *turn) {
		mark(t.state)
		t.stop(StatusCanceled, &runpb.Failure{Code: CodeCanceled, Message: storedText(reason)})
	})
}

// cancelChild cancels the run only for the step that started it. Any other step gets an answer at
// once, or it would wait forever for a child that was deleted, or whose end was discarded. Sends keep
// their order, so the step has already ended if an earlier answer was on its way.
func (h handlers) cancelChild(tx journal.Tx, m *runpb.CancelChild) (*emptypb.Empty, error) {
	parent := tx.From()
	info := tx.State.GetInfo()
	if watchers := tx.State.GetWatchers(); len(watchers) > 0 && watchers[0].GetStepId() == tx.CorrelationID() {
		h.stopRun(tx, fmt.Sprintf("canceled by its parent %s", parent), false, m.GetOverdue())
		return nil, nil
	}
	if !info.GetEnded() || info.GetParent() != parent.String() {
		info = &runpb.Info{Id: tx.Actor().Key, Status: StatusCanceled, Ended: true, Failure: failureOf(noRun(tx.Actor()))}
	}
	if ended := h.methods.childEnded().Name(); actors.ForLibrary(tx).CheckSend(parent.Kind, parent.Key, ended) == nil {
		notify(tx, &runpb.Watcher{Kind: parent.Kind, Key: parent.Key, Method: ended, StepId: tx.CorrelationID()}, info)
	}
	return nil, nil
}

// isOver reports whether a run has ended, and has told all its watchers.
func isOver(s *runpb.Run) bool { return s.GetInfo().GetEnded() && len(s.GetWatchers()) == 0 }

// isDisposable reports whether a run is over, and holds no signals for a next run.
func isDisposable(s *runpb.Run) bool { return isOver(s) && s.GetNext() == nil }

// wake handles the run's timer.
func (h handlers) wake(tx journal.Tx, _ *emptypb.Empty) (*emptypb.Empty, error) {
	switch info := tx.State.GetInfo(); {
	case info == nil:
	case isDisposable(tx.State) && !tx.Now().Before(info.GetEndTime().AsTime().Add(h.retention)):
		tx.Delete()
	default:
		takeTurn(h.definition, tx, func(t *turn) {
			t.state.Wake = 0
			t.beginNext()
		})
	}
	return nil, nil
}

// stepEnded handles the result or failure of a task or call, and the failure of a child's start.
func (h handlers) stepEnded(tx journal.Tx, result raw) (*emptypb.Empty, error) {
	id := tx.CorrelationID()
	e := ending{result: bytesOf(result), failure: turnFailure(tx), attempts: 1}
	e.replyLost = e.failure != nil && tx.Failure().GetAbort() != messages.Abort_ABORT_UNSPECIFIED // see protocol.LostReply
	if task := tx.Task(); task.ID != "" {
		id, e.attempts = task.ID, uint32(task.Attempt)
	}
	if e.failure == nil && string(e.result) == rejected {
		e.failure = &runpb.Failure{
			Code: actors.FailureError, Message: "the receiver rejected the request; its reason was lost during an upgrade",
		}
	}
	h.withOpenStep(tx, id, func(t *turn, position int) { t.steps.finish(position, e) })
	return nil, nil
}

// turnFailure returns the failure of the task or send that has caused the turn, or nil.
func turnFailure(tx journal.Tx) *runpb.Failure {
	if f := tx.Failure(); f != nil {
		return &runpb.Failure{Code: f.GetCode(), Message: storedText(f.GetMessage())}
	}
	return nil
}

// childEnded handles the end of a child, or the news that its ID is free now; see handlers.launch.
func (h handlers) childEnded(tx journal.Tx, child *runpb.Info) (*emptypb.Empty, error) {
	e := ending{result: child.GetResult().GetValue(), canceled: child.GetStatus() == StatusCanceled}
	if f := child.GetFailure(); child.GetStatus() != StatusCompleted {
		e.failure = &runpb.Failure{Code: f.GetCode(), Message: f.GetMessage()}
	}
	h.withOpenStep(tx, tx.CorrelationID(), func(t *turn, position int) {
		if child.GetEnded() {
			t.steps.finish(position, e)
		} else if !t.journal.Summary(position).Any(journal.CancelSent) { // or else the cancellation gets an answer
			t.steps.restart(position)
		}
	})
	return nil, nil
}

// withOpenStep takes a turn whose input is about the step with this ID. A late input is dropped.
func (h handlers) withOpenStep(tx journal.Tx, id string, store func(t *turn, position int)) {
	if info := tx.State.GetInfo(); info == nil || info.GetEnded() {
		return
	}
	takeInput(h.definition, tx, func(t *turn) {
		position, ok := t.journal.FindOpen(tx, id)
		t.reachedIf(!ok, "a run got the end of a step that was not open")
		t.reachedIf(ok && t.state.GetInfo().GetParked() != nil, "a run got the end of a step while it was parked")
		if ok {
			store(t, position)
		}
	})
}
