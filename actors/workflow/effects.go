package workflow

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// steps starts, ends and cancels steps. A step's row and its effect are part of the same turn, so
// neither exists without the other.
type steps struct {
	*cache
	tx      journal.Tx
	methods methods
	// behavior defines the workflow's tasks.
	behavior *actors.Behavior
	now      *timestamppb.Timestamp
	// starting is the name of the step whose effect is being requested.
	starting string
	// messages counts the turn's sends and tasks, rows its changes of steps, and bytes the size of both.
	messages, rows, bytes int
	// again is set if the run can continue at once, in another turn.
	again bool
	// late is set if the run has ended in an earlier turn, so it can no longer be parked.
	late bool
}

// hasRoom reports whether the turn can change another step, and send a message for it. If not, the run continues
// in the next turn.
func (st *steps) hasRoom() bool { return st.hasRoomFor(1) }

func (st *steps) hasRoomFor(messages int) bool {
	room := st.messages+messages <= actors.SendsMax && st.rows < turnRows && st.bytes < turnBytes
	st.again = st.again || !room
	return room
}

// sent counts a send or a task.
func (st *steps) sent(size int) { st.messages, st.bytes = st.messages+1, st.bytes+size }

func (st *steps) row(position int) *runpb.Step { return st.journal.Step(st.tx, position) }

// changed takes the changes of a step's row.
func (st *steps) changed(position int) {
	st.bytes += journal.Size(st.row(position))
	st.rows++
	st.journal.Changed(position)
}

// arrival orders the turn's input among all inputs of the run.
func (st *steps) arrival() uint64 { return st.tx.State.GetRevision() + 1 }

// ending is what a task, call or child reports at its end.
type ending struct {
	result   []byte
	failure  *runpb.Failure
	attempts uint32
	// canceled is set for a child that was canceled.
	canceled bool
	// replyLost is set for a call that has committed, and whose failure says that an erasure has removed the forwarded reply.
	replyLost bool
}

// start adds a step to the journal, and requests its effect.
func (st *steps) start(s *runpb.Step) {
	s.Status, s.StartTime = journal.Open, st.now
	position := st.journal.Add(st.tx.State, s)
	if items := s.GetItems(); items != nil && items.GetMark() == 0 && actors.ForLibrary(st.tx).Allows(feature.ForkedItems) {
		items.Mark = journal.Mark(s.GetId())
	}
	if s.GetType() == journal.Compensate || s.GetType() == journal.Commit || (s.GetType() == journal.Map && s.GetItems().GetTotal() == 0) {
		st.end(position, journal.Done, nanos(st.now), nil)
		return
	}
	st.rows++
	st.bytes += journal.Size(s)
	st.launch(position)
}

// restart starts a task, a child or a failed compensation again, with the same ID.
func (st *steps) restart(position int) {
	st.row(position).DueTime = nil
	if s := st.row(position); st.publishes(s) {
		journal.Restarted(st.tx, s.GetId())
	}
	st.changed(position)
	st.launch(position)
}

// launch requests the effect of a task, call or child. A compensation whose task or command the program has lost fails
// like any other compensation, so that it is retried and an operator can skip it.
func (st *steps) launch(position int) {
	s := st.row(position)
	if s.GetCompensates() != "" {
		if err := st.checkCompensation(s); err != nil {
			st.finish(position, ending{failure: &runpb.Failure{Code: actors.FailureError, Message: storedText(err.Error())}, attempts: 1})
			return
		}
	}
	st.starting = s.GetName()
	switch ended := st.methods.stepEnded(); s.GetType() {
	case journal.Task:
		options := st.withProgress(s, actors.Labeled(s.GetName()), actors.IfFailed(ended, nil))
		st.task(s).Go(st.tx, rawOf(s.GetRequest()), ended, options...)
		actors.ForLibrary(st.tx).SetTaskID(s.GetId())
		if s.GetCompensates() == "" && st.awaitsTasks() {
			actors.ForLibrary(st.tx).AwaitReturn()
		}
	case journal.Call:
		send := actors.NewCommand[raw, raw](s.GetKind(), s.GetMethod()).Send
		if s.GetQuery() {
			send = actors.NewQuery[raw, raw](s.GetKind(), s.GetMethod()).Send
		}
		send(st.tx, s.GetKey(), rawOf(s.GetRequest()), actors.ReplyTo(ended), ifRejected(ended), actors.CorrelationID(s.GetId()))
	case journal.Child:
		launch := &runpb.Launch{
			Input: s.GetRequest().GetValue(), Notify: st.methods.childEnded().Name(), StepId: s.GetId(),
			ParentNonce: st.tx.State.GetNonce(), ParentStart: st.tx.State.GetInfo().GetStartTime(), ParentSeed: st.tx.State.GetSeed(),
		}
		methods(s.GetKind()).launch().Send(st.tx, s.GetKey(), launch, ifRejected(ended), actors.CorrelationID(s.GetId()))
		addRelated(st.tx.State, s.GetKind(), s.GetKey())
	default:
		st.starting = ""
		return
	}
	st.sent(len(s.GetRequest().GetValue()))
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

// end closes a step at a time in nanoseconds.
func (st *steps) end(position int, status string, at int64, result *anypb.Any) {
	s := st.row(position)
	s.Status = status
	s.EndTime = st.now
	s.Result = result
	s.ResultType = ""
	if at != nanos(st.now) || at < nanos(s.GetStartTime()) {
		s.EndTime = timestamppb.New(time.Unix(0, max(at, nanos(s.GetStartTime()))))
	}
	if journal.External(s) && s.GetCancelSent() {
		s.DueTime = nil
	}
	if isWait(s) && feature.Forks.InRun(st.tx.State) {
		s.StepsAtEnd = uint32(st.journal.Len()) // for forks
	}
	st.changed(position)
	traceEnd(st.tx, s)
}

// finish stores the end of a task, call or child. A compensation that has failed stays open, and
// gets the time of its next attempt.
func (st *steps) finish(position int, e ending) {
	s := st.row(position)
	now := nanos(st.now)
	compensation := s.GetCompensates() != ""
	if s.GetType() == journal.Task || compensation {
		s.Attempts += e.attempts
	}
	s.Failure = e.failure
	s.Arrival = st.arrival()
	switch limit := limitsOf(feature.LongRuns.InRun(st.tx.State)); {
	case e.replyLost:
		// As with a result that is too large, the function gets the failure, but the step is done.
		st.end(position, journal.Done, now, nil)
	case e.failure != nil && compensation:
		s.DueTime = stamp(st.tx.Now().Add(backoff.Delay(retryMin, undoRetryMax, s.GetAttempts()-1)))
		st.changed(position)
	case s.GetCancelSent() && s.GetType() == journal.Task:
		s.Failure = nil // whatever the task has returned, the function has given it up
		st.end(position, st.stoppedStatus(), now, nil)
	case s.GetCancelSent() && e.canceled:
		st.end(position, st.stoppedStatus(), now, nil)
	case e.failure != nil:
		st.end(position, journal.Failed, now, nil)
	case len(e.result) > limit.messageBytes:
		// The step has had its effect, so it is done as far as compensations are concerned. The
		// function gets the failure.
		s.Failure = &runpb.Failure{Code: CodeTooLarge, Message: limit.tooLarge("the result", len(e.result))}
		st.end(position, journal.Done, now, nil)
	case len(e.result) > max(limit.resultsBytes-st.journal.Bytes, 0):
		s.Failure = &runpb.Failure{Code: CodeTooLarge, Message: limit.journalFull("result")}
		st.end(position, journal.Done, now, nil)
	default:
		st.end(position, journal.Done, now, &anypb.Any{TypeUrl: s.GetResultType(), Value: e.result})
	}
}

// handleDue retries the compensation whose delay is over, and gives up the tasks that have not stopped in time.
func (st *steps) handleDue() {
	var due []int
	for _, position := range st.journal.Running() {
		if at := st.journal.Summary(position).Time; at != 0 && at <= nanos(st.now) {
			due = append(due, position)
		}
	}
	for _, position := range due {
		switch {
		case !st.journal.Summary(position).Any(journal.IsCompensation):
			actors.ForLibrary(st.tx).Reached("a run gave up a task that did not stop")
			st.cancel(position, st.stoppedStatus(), false)
		case st.hasRoom():
			actors.ForLibrary(st.tx).Reached("a compensation of a run was retried")
			st.restart(position)
		}
	}
}
