package workflow

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// handlers implements the commands of a run. Each checks its input, and then lets a turn store it and
// continue the run.
type handlers struct{ *definition }

func (h handlers) options() []actors.Option {
	k, q := h.methods, queries(h)
	return []actors.Option{
		actors.On(k.cancel(), h.cancel), actors.On(k.retry(), h.retry),
		actors.Read(k.status(), q.status), actors.Read(k.timeline(), q.timeline),
		actors.On(k.launch(), h.launch), actors.On(k.tick(), h.tick), actors.On(k.wake(), h.wake),
		actors.On(k.stepEnded(), h.stepEnded), actors.On(k.childEnded(), h.childEnded), actors.On(k.cancelChild(), h.cancelChild),
	}
}

// reply is the answer of the commands that clients call.
func (h handlers) reply(tx journal.Tx) (*runpb.Info, error) {
	return visibleInfo(tx, queries(h).info(tx.State)), nil
}

func (h handlers) start(tx journal.Tx, in proto.Message) (*runpb.Info, error) {
	input, err := pack(in)
	if err == nil {
		err = h.begin(tx, input, nil)
	}
	if err != nil {
		return nil, err
	}
	return h.reply(tx)
}

// begin starts the run unless it exists, and adds the watcher if there is one.
func (h handlers) begin(tx journal.Tx, input *anypb.Any, watcher *runpb.Watcher) error {
	if size := len(input.GetValue()); size > MessageBytesMax {
		return actors.Reject(CodeTooLarge, "%s", tooLarge("the input", size))
	}
	digest := sha256.Sum256(input.GetValue())
	if tx.State.GetInfo() != nil {
		return h.join(tx, digest[:16], watcher)
	}
	actors.ForLibrary(tx).RequireTaskOptions()
	nonce := newNonce(tx)
	takeTurn(h.definition, tx, func(t *turn) {
		s := t.state
		s.Info = &runpb.Info{Id: tx.Actor().Key, Version: h.version, Round: 1, StartTime: t.now}
		s.Input, s.InputDigest, s.Nonce, s.RoundTime = input, digest[:16], nonce, t.now
		s.Trace = traceOfStart(tx)
		s.ReverseStart = math.MaxInt64 - tx.Now().UnixNano()
		if h.deadline > 0 {
			s.Info.Deadline = stamp(tx.Now().Add(h.deadline))
		}
		if watcher != nil {
			s.Watchers = []*runpb.Watcher{watcher}
		}
		if watcher.GetStepId() != "" {
			s.Info.Parent = tx.From().String()
		}
	})
	return nil
}

// newNonce returns 12 bytes that no other run has. The turn's random numbers have only 64 bits.
func newNonce(tx journal.Tx) []byte {
	seed := binary.BigEndian.AppendUint64([]byte(tx.Actor().String()), tx.Rand().Uint64())
	sum := sha256.Sum256(binary.BigEndian.AppendUint64(seed, uint64(tx.Now().UnixNano())))
	return sum[:12]
}

// join handles the start of a run that exists.
func (h handlers) join(tx journal.Tx, digest []byte, watcher *runpb.Watcher) error {
	switch s := tx.State; {
	case watcher.GetStepId() != "":
		return actors.Reject(CodeAlreadyStarted, "%s exists; give each child its own ID, also in each round", tx.Actor())
	case !bytes.Equal(digest, s.GetInputDigest()):
		return actors.Reject(CodeAlreadyStarted, "%s was started with another input; use another ID", tx.Actor())
	case watcher == nil:
	case s.GetInfo().GetEnded():
		notify(tx, watcher, s.GetInfo())
	case len(s.GetWatchers()) >= watchersMax:
		return actors.Reject(CodeTooLarge, "%d actors already wait for %s", watchersMax, tx.Actor())
	default:
		s.Watchers = append(s.Watchers, watcher)
	}
	return nil
}

// launch starts a run for a parent, a behavior or a schedule.
func (h handlers) launch(tx journal.Tx, m *runpb.Launch) (*emptypb.Empty, error) {
	var watcher *runpb.Watcher
	if from := tx.From(); m.GetNotify() != "" {
		watcher = &runpb.Watcher{Kind: from.Kind, Key: from.Key, Method: m.GetNotify(), StepId: m.GetStepId()}
	}
	err := h.begin(tx, &anypb.Any{TypeUrl: h.inURL, Value: m.GetInput()}, watcher)
	if err == nil || watcher == nil {
		return nil, err
	}
	notify(tx, watcher, &runpb.Info{Id: tx.Actor().Key, Status: StatusFailed, Ended: true, Failure: failureOf(err)})
	return nil, nil
}

// tick runs at the actor of a schedule.
func (h handlers) tick(tx journal.Tx, m *runpb.Launch) (*emptypb.Empty, error) {
	h.methods.launch().Send(tx, m.GetSchedule()+"-"+tx.Due().Format("2006-01-02T15:04:05.999Z07:00"), &runpb.Launch{Input: m.GetInput()})
	return nil, nil
}

func (h handlers) signal(tx journal.Tx, name string, m proto.Message) (*runpb.Info, error) {
	message, err := pack(m)
	switch s := tx.State; {
	case err != nil:
		return nil, err
	case s.GetInfo() == nil:
		return nil, noRun(tx.Actor())
	case s.GetInfo().GetEnded() || s.GetOutcome() != "":
		return nil, actors.Reject(CodeEnded, "%s takes no signals any more: its status is %s", tx.Actor(), s.GetInfo().GetStatus())
	case s.GetInfo().GetDeadline() != nil && !tx.Now().Before(s.GetInfo().GetDeadline().AsTime()):
		return nil, actors.Reject(CodeEnded, "%s takes no signals any more: its deadline has passed", tx.Actor())
	case len(message.GetValue()) > MessageBytesMax:
		return nil, actors.Reject(CodeTooLarge, "%s", tooLarge("the signal", len(message.GetValue())))
	case s.GetSignalsQueued() >= SignalsMax && !awaitsSignal(s.GetInfo(), name):
		return nil, actors.Reject(CodeTooManySignals, "%s has %d signals that no step has received; try again when it has caught up",
			tx.Actor(), SignalsMax)
	}
	takeTurn(h.definition, tx, func(t *turn) { journal.Enqueue(tx, &runpb.Signal{Name: name, Message: message, Time: t.now}) })
	return h.reply(tx)
}

// awaitsSignal reports whether a step would receive the signal at once. A full queue must not refuse
// such a signal, or the run could never catch up.
func awaitsSignal(info *runpb.Info, name string) bool {
	return info.GetParked() == nil && slices.ContainsFunc(info.GetWaiting(), func(s *runpb.Step) bool {
		return s.GetType() == journal.Signal && s.GetMethod() == name
	})
}

func (h handlers) cancel(tx journal.Tx, m *runpb.CancelRequest) (*runpb.Info, error) {
	if tx.State.GetInfo() == nil {
		return nil, noRun(tx.Actor())
	}
	if m.GetForce() && tx.Caller().EndUser {
		return nil, actors.Reject(CodeOperatorsOnly, "end users cannot force a cancellation; cancel %s without force", tx.Actor())
	}
	if !tx.State.GetInfo().GetEnded() {
		takeTurn(h.definition, tx, func(t *turn) {
			t.stop(StatusCanceled, &runpb.Failure{Code: CodeCanceled, Message: storedText(cmp.Or(m.GetReason(), "the run was canceled"))})
			t.state.Forced = t.state.GetForced() || m.GetForce()
		})
	}
	return h.reply(tx)
}

// cancelChild cancels the run only for the step that started it. Any other step gets an answer at
// once, or it would wait forever for a child that was deleted, or whose end was discarded. Sends keep
// their order, so the step has already ended if an earlier answer was on its way.
func (h handlers) cancelChild(tx journal.Tx, _ *emptypb.Empty) (*emptypb.Empty, error) {
	parent, info := tx.From(), tx.State.GetInfo()
	if watchers := tx.State.GetWatchers(); len(watchers) > 0 && watchers[0].GetStepId() == tx.CorrelationID() {
		_, err := h.cancel(tx, &runpb.CancelRequest{Reason: fmt.Sprintf("canceled by its parent %s", parent)})
		return nil, err
	}
	if !info.GetEnded() || info.GetParent() != parent.String() {
		info = &runpb.Info{Id: tx.Actor().Key, Status: StatusCanceled, Ended: true, Failure: failureOf(noRun(tx.Actor()))}
	}
	if ended := h.methods.childEnded().Name(); actors.ForLibrary(tx).CheckSend(parent.Kind, parent.Key, ended) == nil {
		notify(tx, &runpb.Watcher{Kind: parent.Kind, Key: parent.Key, Method: ended, StepId: tx.CorrelationID()}, info)
	}
	return nil, nil
}

func (h handlers) retry(tx journal.Tx, m *runpb.RetryRequest) (*runpb.Info, error) {
	if tx.State.GetInfo() == nil {
		return nil, noRun(tx.Actor())
	}
	if m.GetSkip() && tx.Caller().EndUser {
		return nil, actors.Reject(CodeOperatorsOnly, "end users cannot skip a step of %s", tx.Actor())
	}
	position, err := retried(tx, m)
	if err != nil {
		return nil, err
	}
	takeTurn(h.definition, tx, func(t *turn) {
		switch {
		case position < 0:
		case m.GetSkip():
			t.steps.cancel(position, journal.Skipped)
		default:
			t.steps.restart(position)
		}
	})
	return h.reply(tx)
}

// retried returns the position of the step that a retry is about, or -1 if it is about the code of
// a parked run, or about a timer that an operator has discarded.
func retried(tx journal.Tx, m *runpb.RetryRequest) (position int, err error) {
	info := tx.State.GetInfo()
	if info.GetEnded() {
		return 0, actors.Reject(CodeNothingToRetry, "%s has ended as %s; to run it again, start a run with another ID",
			tx.Actor(), info.GetStatus())
	}
	if info.GetParked() != nil && m.GetStep() == "" && !m.GetSkip() {
		return -1, nil
	}
	for i, s := range journal.Load(tx).Steps {
		compensation := s.GetCompensates() != ""
		switch {
		case s.GetStatus() != journal.Open, m.GetStep() != s.GetName() && (m.GetStep() != "" || !compensation):
		case m.GetSkip() && !compensation && s.GetType() == journal.Call && !tx.State.GetForced():
			return 0, actors.Reject(CodeNothingToRetry, "step %q is a call, so it can be skipped only after a forced cancellation",
				s.GetName())
		case m.GetSkip() && !compensation && s.GetType() != journal.Call:
			return 0, actors.Reject(CodeNothingToRetry, "step %q is not a compensation, so it cannot be skipped", s.GetName())
		case m.GetSkip(), s.GetType() == journal.Task, compensation && s.GetDueTime() != nil:
			return i, nil
		default:
			return 0, actors.Reject(CodeNothingToRetry, "step %q is an open %s; only tasks and failed compensations can be retried",
				s.GetName(), s.GetType())
		}
	}
	switch {
	case m.GetStep() != "":
		return 0, actors.Reject(CodeNothingToRetry, "%s has no open step %.120q", tx.Actor(), m.GetStep())
	case m.GetSkip():
		return 0, actors.Reject(CodeNothingToRetry, "%s has no open compensation", tx.Actor())
	case tx.State.GetWake() != 0 && tx.State.GetWake() <= tx.Now().UnixNano():
		return -1, nil
	}
	return 0, actors.Reject(CodeNothingToRetry, "%s is not parked and has no open compensation; to retry a task, name its step", tx.Actor())
}

// wake handles the run's timer.
func (h handlers) wake(tx journal.Tx, _ *emptypb.Empty) (*emptypb.Empty, error) {
	switch info := tx.State.GetInfo(); {
	case info == nil:
	case info.GetEnded() && len(tx.State.GetWatchers()) == 0 && !tx.Now().Before(info.GetEndTime().AsTime().Add(h.retention)):
		tx.Delete()
	default:
		takeTurn(h.definition, tx, func(t *turn) { t.state.Wake = 0 })
	}
	return nil, nil
}

// stepEnded handles the result or failure of a task or call, and the failure of a child's start.
func (h handlers) stepEnded(tx journal.Tx, result raw) (*emptypb.Empty, error) {
	id, e := tx.CorrelationID(), ending{result: bytesOf(result), attempts: 1}
	if task := tx.Task(); task.ID != "" {
		id, e.attempts = task.ID, uint32(task.Attempt)
	}
	if f := tx.Failure(); f != nil {
		e.failure = &runpb.Failure{Code: f.GetCode(), Message: storedText(f.GetMessage())}
	} else if string(e.result) == rejected {
		e.failure = &runpb.Failure{
			Code: actors.FailureError, Message: "the receiver rejected the request; its reason was lost during an upgrade",
		}
	}
	h.endStep(tx, id, e)
	return nil, nil
}

func (h handlers) childEnded(tx journal.Tx, child *runpb.Info) (*emptypb.Empty, error) {
	e := ending{result: child.GetResult().GetValue(), canceled: child.GetStatus() == StatusCanceled}
	if f := child.GetFailure(); child.GetStatus() != StatusCompleted {
		e.failure = &runpb.Failure{Code: f.GetCode(), Message: f.GetMessage()}
	}
	h.endStep(tx, tx.CorrelationID(), e)
	return nil, nil
}

func (h handlers) endStep(tx journal.Tx, id string, e ending) {
	if info := tx.State.GetInfo(); info == nil || info.GetEnded() {
		return
	}
	takeTurn(h.definition, tx, func(t *turn) {
		position, ok := t.journal.FindOpen(t.state, id)
		t.reachedIf(!ok, "a run got the end of a step that was not open")
		t.reachedIf(ok && t.state.GetInfo().GetParked() != nil, "a run got the end of a step while it was parked")
		if ok {
			t.steps.finish(position, e)
		}
	})
}
