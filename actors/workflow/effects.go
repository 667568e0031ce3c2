package workflow

import (
	"fmt"

	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// steps starts, ends and cancels steps. A step's row and its effect are part of the same turn, so
// neither exists without the other.
type steps struct {
	tx      journal.Tx
	methods methods
	// behavior defines the workflow's tasks.
	behavior *actors.Behavior
	journal  *journal.Journal
	now      *timestamppb.Timestamp
	// starting is the name of the step whose effect is being requested.
	starting string
	// messages counts the turn's sends and tasks, and bytes their requests and the received signals.
	messages, bytes int
	// again is set if the run can continue at once, in another turn.
	again bool
	// late is set if the run has ended in an earlier turn, so it can no longer be parked.
	late bool
}

// hasRoom reports whether the turn can take another message. If not, the run continues in the next turn.
func (st *steps) hasRoom() bool {
	room := st.messages < actors.SendsMax && st.bytes < JournalBytesMax
	st.again = st.again || !room
	return room
}

// ending is what a task, call or child reports at its end.
type ending struct {
	result   []byte
	failure  *runpb.Failure
	attempts uint32
	// canceled is set for a child that was canceled.
	canceled bool
}

// isExternal reports whether a step does something outside the run, and so ends by itself.
func isExternal(s *runpb.Step) bool {
	return s.GetType() == journal.Task || s.GetType() == journal.Call || s.GetType() == journal.Child
}

// start adds a step to the journal, requests its effect and returns its position.
func (st *steps) start(s *runpb.Step) int {
	s.Status, s.StartTime = journal.Open, st.now
	position := st.journal.Add(st.tx.State, s)
	st.launch(position)
	return position
}

// restart starts a task or a failed compensation again, with the same ID.
func (st *steps) restart(position int) {
	s := st.journal.Steps[position]
	s.DueTime = nil
	st.journal.Changed(position)
	st.launch(position)
}

// launch requests a step's effect. A compensation whose task or command the program has lost fails like
// any other compensation, so that it is retried and an operator can skip it.
func (st *steps) launch(position int) {
	s := st.journal.Steps[position]
	if s.GetCompensates() != "" {
		if err := st.checkCompensation(s); err != nil {
			st.finish(position, ending{failure: &runpb.Failure{Code: actors.FailureError, Message: storedText(err.Error())}, attempts: 1})
			return
		}
	}
	st.starting = s.GetName()
	ended := st.methods.stepEnded()
	switch s.GetType() {
	case journal.Task:
		st.task(s).Go(st.tx, rawOf(s.GetRequest()), ended, actors.Labeled(s.GetName()), actors.IfFailed(ended, nil))
		actors.ForLibrary(st.tx).SetTaskID(s.GetId())
	case journal.Call:
		send := actors.NewCommand[raw, raw](s.GetKind(), s.GetMethod()).Send
		if s.GetQuery() {
			send = actors.NewQuery[raw, raw](s.GetKind(), s.GetMethod()).Send
		}
		send(st.tx, s.GetKey(), rawOf(s.GetRequest()), actors.ReplyTo(ended), ifRejected(ended), actors.CorrelationID(s.GetId()))
	case journal.Child:
		launch := &runpb.Launch{Input: s.GetRequest().GetValue(), Notify: st.methods.childEnded().Name(), StepId: s.GetId()}
		methods(s.GetKind()).launch().Send(st.tx, s.GetKey(), launch, ifRejected(ended), actors.CorrelationID(s.GetId()))
	}
	if isExternal(s) {
		st.messages, st.bytes = st.messages+1, st.bytes+len(s.GetRequest().GetValue())
	}
	traceEffect(st.tx, s)
	st.starting = ""
}

// rejected is the message of a rejection. It sets field 19000, which no result can have. The
// rejection's reason is not enough: a receiver omits the reason until its node has learned of feature
// level 3.
const rejected = "\xc0\xa3\x09\x01"

func ifRejected(ended actors.Command[raw, raw]) actors.SendOption {
	return actors.IfRejected(ended, rawOf(&anypb.Any{Value: []byte(rejected)}))
}

// checkCompensation returns an error if this program cannot start the compensation.
func (st *steps) checkCompensation(s *runpb.Step) error {
	if s.GetType() == journal.Call {
		return actors.ForLibrary(st.tx).CheckSend(s.GetKind(), s.GetKey(), s.GetMethod())
	}
	if _, ok := st.behavior.Work(s.GetMethod()); !ok {
		return fmt.Errorf("%s is not a task of this program; restore it, or skip the compensation", st.task(s))
	}
	return nil
}

func (st *steps) task(s *runpb.Step) actors.Task[raw, raw] {
	return actors.NewTask[raw, raw](string(st.methods), s.GetMethod())
}

// end closes a step.
func (st *steps) end(position int, status string, at *timestamppb.Timestamp, result *anypb.Any) {
	s := st.journal.Steps[position]
	if before(at, s.GetStartTime()) {
		at = s.GetStartTime()
	}
	s.Status, s.EndTime, s.Result, s.ResultType = status, at, result, ""
	st.journal.Bytes += len(result.GetValue())
	st.journal.Changed(position)
	traceEnd(st.tx, s)
}

// finish stores the end of a task, call or child. A compensation that has failed stays open, and
// gets the time of its next attempt.
func (st *steps) finish(position int, e ending) {
	s := st.journal.Steps[position]
	compensation := s.GetCompensates() != ""
	if s.GetType() == journal.Task || compensation {
		s.Attempts += e.attempts
	}
	s.Failure = e.failure
	switch oversized := st.checkResult(len(e.result)); {
	case e.failure != nil && compensation:
		s.DueTime = stamp(st.tx.Now().Add(backoff.Delay(retryMin, undoRetryMax, s.GetAttempts()-1)))
		st.journal.Changed(position)
	case e.canceled && s.GetCancelSent() && st.tx.State.GetOutcome() != "":
		st.end(position, journal.Interrupted, st.now, nil)
	case e.canceled && s.GetCancelSent():
		st.end(position, journal.Canceled, st.now, nil)
	case e.failure != nil:
		st.end(position, journal.Failed, st.now, nil)
	case oversized != nil:
		// The step has had its effect, so it is done as far as compensations are concerned. The
		// function gets the failure.
		s.Failure = oversized
		st.end(position, journal.Done, st.now, nil)
	default:
		st.end(position, journal.Done, st.now, &anypb.Any{TypeUrl: s.GetResultType(), Value: e.result})
	}
}

// checkResult returns the failure for a result of this size, or nil if the journal takes it.
func (st *steps) checkResult(size int) *runpb.Failure {
	switch {
	case size > MessageBytesMax:
		return &runpb.Failure{Code: CodeTooLarge, Message: tooLarge("the result", size)}
	case size > 0 && st.journal.Bytes+size > resultsBytesMax:
		return &runpb.Failure{
			Code: CodeTooLarge, Message: fmt.Sprintf(
				"with this result, the journal would have more than %d bytes; return less, or use child workflows", resultsBytesMax,
			),
		}
	}
	return nil
}

// cancel ends an open step with a status. A call cannot be canceled, and a child only gets the
// request: both stay open until they answer. An operator can still abandon them. If the turn has
// no room for the request, the child is left as it is.
func (st *steps) cancel(position int, status string) {
	s := st.journal.Steps[position]
	switch s.GetType() {
	case journal.Task:
		st.task(s).Cancel(st.tx, s.GetName())
	case journal.Call:
		if status != journal.Skipped {
			return
		}
	case journal.Child:
		if !s.GetCancelSent() && !st.abandons(s.GetKind(), s.GetKey(), st.methods.cancelChild().Name()) {
			if !st.hasRoom() {
				return
			}
			s.CancelSent = true
			st.messages++
			st.journal.Changed(position)
			methods(s.GetKind()).cancelChild().Send(st.tx, s.GetKey(), nil, actors.CorrelationID(s.GetId()))
			traceEffect(st.tx, s)
		}
		if !st.tx.State.GetForced() {
			return
		}
	}
	st.end(position, status, st.now, nil)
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
	for position, s := range st.journal.Steps {
		if s.GetStatus() != journal.Open || s.GetCompensates() != "" || s.GetType() == journal.First && !st.tx.State.GetFunctionEnded() {
			continue
		}
		st.cancel(position, journal.Interrupted)
		ended = ended && s.GetStatus() != journal.Open
	}
	return ended
}

// closeRound cancels the steps that a function leaves open when it returns, and reports whether all
// have ended. A task, call or child that the function never waited for has not lost a race, so it may finish.
func (st *steps) closeRound(awaited []bool) (ended bool) {
	ended = true
	for position, s := range st.journal.Steps {
		if s.GetStatus() == journal.Open && (awaited[position] || !isExternal(s)) {
			st.cancel(position, journal.Canceled)
		}
		ended = ended && s.GetStatus() != journal.Open
	}
	return ended
}

// lostExternalStep reports whether the run has interrupted a task, call or child that closeRound would let
// finish. The function's result is then void.
func (st *steps) lostExternalStep(awaited []bool) bool {
	for position, s := range st.journal.Steps {
		if s.GetStatus() == journal.Interrupted && isExternal(s) && !awaited[position] {
			return true
		}
	}
	return false
}
