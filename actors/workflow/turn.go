package workflow

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// timerName is the name of a run's only timer.
const timerName = "wake"

// turn takes a run as far as it gets with one input.
type turn struct {
	def     *definition
	tx      journal.Tx
	state   *runpb.Run
	now     *timestamppb.Timestamp
	journal *journal.Journal
	steps   *steps
	// blocked are the positions of the steps that the run waits for.
	blocked []int
}

// takeTurn stores an input and continues the run. If the run cannot continue, everything is
// reverted, and the turn only stores the input and parks the run. So no step of code that doesn't fit
// takes effect, and no input is lost. store must be repeatable.
func takeTurn(d *definition, tx journal.Tx, store func(t *turn)) {
	engine := actors.ForLibrary(tx)
	t := newTurn(d, tx)
	var parked *runpb.Parked
	err := engine.Try(func() {
		store(t)
		t.checkDeadline()
		parked = t.advance()
		if parked == nil {
			t.save(nil)
		}
	})
	if err != nil {
		parked = parkedf(parkedInvalid, t.steps.starting, "%v", err)
	}
	if parked == nil {
		return
	}
	tried := len(t.journal.Steps)
	engine.Revert(tx.State)
	t = newTurn(d, tx)
	t.reachedIf(tried > len(t.journal.Steps), "a run was parked after it had started a step")
	if t.state.GetInfo() == nil || !engine.Planted("workflow-parked-input-lost") {
		store(t)
	}
	t.checkDeadline()
	t.save(parked)
}

func (t *turn) faults() library.Faults { return actors.ForLibrary(t.tx) }

func (t *turn) reachedIf(holds bool, state string) {
	if holds {
		t.faults().Reached(state)
	}
}

func newTurn(d *definition, tx journal.Tx) *turn {
	t := &turn{def: d, tx: tx, state: tx.State, now: stamp(tx.Now()), journal: journal.Load(tx)}
	t.steps = &steps{tx: tx, methods: d.methods, behavior: d.behavior, journal: t.journal, now: t.now, late: t.state.GetInfo().GetEnded()}
	return t
}

// lastTime is the end of the range of timers.
var lastTime = time.Date(2262, time.January, 1, 0, 0, 0, 0, time.UTC)

// stamp converts a time, limited to the range of timers.
func stamp(t time.Time) *timestamppb.Timestamp {
	if t.After(lastTime) {
		t = lastTime
	}
	return timestamppb.New(t)
}

// before reports whether a is earlier than b.
func before(a, b *timestamppb.Timestamp) bool {
	return a.GetSeconds() < b.GetSeconds() || a.GetSeconds() == b.GetSeconds() && a.GetNanos() < b.GetNanos()
}

// stop sets how the run ends, unless that is already decided.
func (t *turn) stop(outcome string, failure *runpb.Failure) {
	if !t.stopping() {
		t.state.Outcome, t.state.Info.Failure = outcome, failure
	}
}

func (t *turn) stopping() bool { return t.state.GetOutcome() != "" }

func (t *turn) checkDeadline() {
	info := t.state.GetInfo()
	if deadline := info.GetDeadline(); deadline != nil && !info.GetEnded() && !before(t.now, deadline) {
		limit := deadline.AsTime().Sub(info.GetStartTime().AsTime())
		t.stop(StatusTimedOut, &runpb.Failure{Code: CodeTimedOut, Message: fmt.Sprintf("the run did not complete within %v", limit)})
	}
}

// advance runs the function and then the compensations, until the run waits or ends. It returns why
// the run must be parked, or nil.
//
// After a cancellation or the deadline, the function runs once more, when the open calls and
// children have ended. It starts nothing, but it may register compensations for their results, or
// return a result after all.
func (t *turn) advance() *runpb.Parked {
	for continued := false; !t.state.GetFunctionEnded(); continued = true {
		if t.stopping() && !t.steps.interrupt() {
			return nil
		}
		if t.state.GetForced() {
			t.state.FunctionEnded = true
			break
		}
		r := replay(t)
		switch {
		case r.parked != nil:
			return r.parked
		case r.suspended && !t.stopping():
			t.blocked = r.blocked
			return nil
		case r.failure != nil:
			t.stop(StatusFailed, r.failure)
			t.state.FunctionEnded = true
		case r.suspended, t.steps.lostExternalStep(r.awaited):
			t.state.FunctionEnded = true
		case !t.steps.closeRound(r.awaited):
			return nil
		case r.next == nil:
			t.reachedIf(t.stopping(), "a run completed after its cancellation or deadline")
			t.state.Info.Result, t.state.Info.Failure = r.result, nil
			t.end(StatusCompleted)
			return nil
		default:
			// Rounds that never wait must not make an endless turn, or outlast a cancellation.
			t.nextRound(r.next)
			if continued && t.stopping() {
				t.state.FunctionEnded = true
			} else if continued {
				t.steps.again = true
				return nil
			}
		}
	}
	switch {
	case t.state.GetInfo().GetEnded():
		t.notifyWatchers()
	case t.steps.interrupt() && t.steps.hasRoom():
		t.compensate()
	}
	return nil
}

func (t *turn) nextRound(input *anypb.Any) {
	t.reachedIf(t.state.GetSignalsQueued() > 0, "a run kept signals for its next round")
	t.journal.Clear(t.state)
	t.state.Input, t.state.RoundTime, t.state.Info.Version = input, t.now, t.def.version
	t.state.Info.Round++
}

// compensate starts the next compensation once its predecessor has succeeded, and ends the run after
// the last compensation.
func (t *turn) compensate() {
	all := t.journal.Steps
	last := len(all) - 1
	if last >= 0 && all[last].GetCompensates() != "" && all[last].GetStatus() == journal.Open {
		if due := all[last].GetDueTime(); due != nil && !before(t.now, due) {
			t.faults().Reached("a compensation of a run was retried")
			t.steps.restart(last)
		}
		t.blocked = []int{last}
		return
	}
	if t.faults().Planted("workflow-undo-forward") {
		all = slices.Clone(all)
		slices.Reverse(all[:slices.IndexFunc(append(all, nil), func(s *runpb.Step) bool { return s == nil || s.GetCompensates() != "" })])
	}
	if step := nextCompensation(all); step != nil {
		t.blocked = []int{t.steps.start(step)}
		return
	}
	t.end(t.state.GetOutcome())
}

func (t *turn) end(status string) {
	info := t.state.GetInfo()
	info.Status, info.Ended, info.EndTime, info.Waiting, info.Parked = status, true, t.now, nil, nil
	info.Steps = uint32(len(t.journal.Steps))
	if status == StatusCanceled && t.faults().Planted("workflow-child-end-lost") {
		t.state.Watchers = nil
	}
	t.state.FunctionEnded = true
	t.notifyWatchers()
}

// notifyWatchers sends the run's end to as many watchers as the turn has room for.
func (t *turn) notifyWatchers() {
	info := t.state.GetInfo()
	for ; len(t.state.GetWatchers()) > 0 && t.steps.hasRoom(); t.state.Watchers = t.state.GetWatchers()[1:] {
		if w := t.state.GetWatchers()[0]; !t.steps.abandons(w.GetKind(), w.GetKey(), w.GetMethod()) {
			notify(t.tx, w, info)
			traceNotification(t.tx)
			t.steps.messages, t.steps.bytes = t.steps.messages+1, t.steps.bytes+len(info.GetResult().GetValue())
		}
	}
}

// notify sends the final status of a run to an actor that waits for it.
func notify(tx journal.Tx, w *runpb.Watcher, info *runpb.Info) {
	var options []actors.SendOption
	if w.GetStepId() != "" {
		options = append(options, actors.CorrelationID(w.GetStepId()))
	}
	actors.NewCommand[*runpb.Info, raw](w.GetKind(), w.GetMethod()).Send(tx, w.GetKey(), info, options...)
}

// save writes the run's status, journal and timer.
func (t *turn) save(parked *runpb.Parked) {
	info := t.state.GetInfo()
	t.state.Stack = parked.GetStack()
	switch {
	case parked != nil:
		parked.Stack, parked.Since = "", t.now
		if info.GetParked() != nil {
			parked.Since = info.GetParked().GetSince()
		}
		delay := t.tx.Now().Sub(parked.GetSince().AsTime()) / 4
		parked.RetryTime = stamp(t.tx.Now().Add(min(max(delay, retryMin), parkedRetryMax)))
		info.Status = StatusParked
	case info.GetEnded():
	case t.stopping():
		info.Status = StatusCompensating
	default:
		info.Status = StatusRunning
	}
	t.reachedIf(parked == nil && info.GetParked() != nil, "a run continued after it was parked")
	t.reachedIf(parked != nil && t.stopping(), "a run was parked after its cancellation or deadline")
	info.Parked = parked
	info.Waiting = t.waiting()
	t.journal.Save(t.tx)
	if parked != nil || info.GetEnded() {
		t.state.Wake = 0 // waiting callers see this status only if the timer is set, even to the same time
	}
	t.setTimer(t.wakeTime())
}

// waiting describes the steps that the run waits for. Open sleeps and signals count only while the
// function waits for them.
func (t *turn) waiting() (list []*runpb.Step) {
	parked := t.state.GetInfo().GetParked() != nil
	for i, s := range t.journal.Steps {
		if !t.journal.IsOpen(i) || s.GetType() == journal.First || !isExternal(s) && !parked && !slices.Contains(t.blocked, i) {
			continue
		}
		list = append(list, &runpb.Step{
			Name: s.GetName(), Type: s.GetType(), Status: s.GetStatus(), Kind: s.GetKind(), Key: s.GetKey(), Method: s.GetMethod(),
			StartTime: s.GetStartTime(), DueTime: s.GetDueTime(), Failure: s.GetFailure(), Attempts: s.GetAttempts(),
			Compensates: s.GetCompensates(), Id: s.GetId(),
		})
		if len(list) == waitingMax {
			break
		}
	}
	return list
}

// wakeTime returns when the run must take its next turn without an input, or nil.
func (t *turn) wakeTime() (wake *timestamppb.Timestamp) {
	switch info := t.state.GetInfo(); {
	case info.GetParked() != nil:
		return info.GetParked().GetRetryTime()
	case t.steps.again:
		return t.now
	case info.GetEnded():
		return stamp(info.GetEndTime().AsTime().Add(t.def.retention))
	case !t.stopping():
		wake = info.GetDeadline()
	}
	for _, position := range t.blocked {
		s := t.journal.Steps[position]
		if due := s.GetDueTime(); due != nil && s.GetStatus() == journal.Open && (wake == nil || before(due, wake)) {
			wake = due
		}
	}
	return wake
}

func (t *turn) setTimer(wake *timestamppb.Timestamp) {
	switch nanos := wake.AsTime().UnixNano(); {
	case nanos == t.state.GetWake():
	case wake == nil:
		t.state.Wake = 0
		t.tx.Cancel(timerName)
	default:
		t.state.Wake = nanos
		t.def.methods.wake().Schedule(t.tx, nil, actors.At(wake.AsTime()), actors.Named(timerName))
		actors.ForLibrary(t.tx).Tracing().UntraceTimers() // the retention would extend a trace by days
	}
}
