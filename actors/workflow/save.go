package workflow

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// timerName is the name of a run's only timer.
const timerName = "wake"

// save sets the run's status, and writes it with the journal and the timer.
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
		info.Status, t.state.Returned = StatusParked, false
	case info.GetEnded():
	case t.stopping(), t.compensationFails():
		info.Status = StatusCompensating
	default:
		info.Status = StatusRunning
	}
	t.reachedIf(parked == nil && info.GetParked() != nil, "a run continued after it was parked")
	t.reachedIf(parked != nil && t.stopping(), "a run was parked after its cancellation or deadline")
	info.Parked = parked
	t.write()
}

// write is save for a run whose status is set.
func (t *turn) write() {
	info := t.state.GetInfo()
	info.Waiting = t.waiting()
	if t.journal.Save(t.tx) {
		t.steps.again = true
	}
	if t.state.GetFunctionEnded() {
		t.dropFunction()
	}
	if !info.GetEnded() || t.steps.again {
		t.keep(t.tx)
	}
	if info.GetParked() != nil || info.GetEnded() {
		t.state.Wake = 0 // waiting callers see this status only if the timer is set, even to the same time
	}
	t.setTimer(t.wakeTime())
}

// compensationFails reports whether the open compensation has failed. If it is a loser's, the run has not stopped, but
// operators look for such failures among the compensating runs.
func (t *turn) compensationFails() bool {
	if t.journal.Len() == t.journal.FunctionSteps() {
		return false
	}
	last := t.journal.Summary(t.journal.Len() - 1)
	return last.Any(journal.IsOpen) && last.Any(journal.HasFailure)
}

// waiting describes the first steps that the run waits for. Open sleeps and signals count only while the
// function waits for them, or is parked.
func (t *turn) waiting() (list []*runpb.Step) {
	running := t.journal.Running()
	positions := slices.Concat(running[:min(len(running), waitingMax)], t.blocked)
	if t.state.GetInfo().GetParked() != nil {
		for position := range t.journal.Len() {
			if m := t.journal.Summary(position); m.Any(journal.IsOpen) && !m.Any(journal.IsRace) {
				positions = append(positions, position)
			}
		}
	}
	slices.Sort(positions)
	for _, position := range slices.Compact(positions) {
		if !t.journal.Summary(position).Any(journal.IsOpen) {
			continue
		}
		s := t.steps.row(position)
		items := proto.CloneOf(s.GetItems())
		if items != nil {
			items.Digest = nil // callers who may only see the status could test guesses of the items
		}
		list = append(list, &runpb.Step{
			Name: s.GetName(), Type: s.GetType(), Status: s.GetStatus(), Kind: s.GetKind(), Key: s.GetKey(), Method: s.GetMethod(),
			StartTime: s.GetStartTime(), DueTime: s.GetDueTime(), Failure: s.GetFailure(), Attempts: s.GetAttempts(),
			Compensates: s.GetCompensates(), Id: s.GetId(), CancelSent: s.GetCancelSent(), Items: items,
		})
		if len(list) == waitingMax {
			break
		}
	}
	return list
}

// wakeTime returns when the run must take its next turn without an input, or 0.
func (t *turn) wakeTime() (wake int64) {
	consider := func(due int64) {
		if due != 0 && (wake == 0 || due < wake) {
			wake = due
		}
	}
	info := t.state.GetInfo()
	if !t.state.GetOverdue() {
		consider(nanos(info.GetDeadline()))
	}
	switch {
	case info.GetParked() != nil:
		consider(nanos(info.GetParked().GetRetryTime()))
		return wake
	case t.steps.again:
		return nanos(t.now)
	case info.GetEnded() && t.state.GetNext() != nil:
		return nanos(info.GetEndTime()) + int64(nextRunDelay)
	case info.GetEnded():
		return nanos(stamp(info.GetEndTime().AsTime().Add(t.def.retention)))
	}
	for _, positions := range [...][]int{t.blocked, t.journal.Running()} {
		for _, position := range positions {
			if m := t.journal.Summary(position); m.Any(journal.IsOpen) {
				consider(m.Time)
			}
		}
	}
	return wake
}

func (t *turn) setTimer(wake int64) {
	switch wake {
	case t.state.GetWake():
	case 0:
		t.tx.Cancel(timerName)
	default:
		t.def.methods.wake().Schedule(t.tx, nil, actors.At(time.Unix(0, wake)), actors.Named(timerName))
		actors.ForLibrary(t.tx).Tracing().UntraceTimers() // the retention would extend a trace by days
	}
	t.state.Wake = wake
}
