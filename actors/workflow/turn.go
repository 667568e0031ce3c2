package workflow

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// turn takes a run as far as it gets with one input.
type turn struct {
	*cache
	def   *definition
	tx    journal.Tx
	state *runpb.Run
	now   *timestamppb.Timestamp
	steps steps
	// blocked are the positions of the sleeps and signals that the function waits for.
	blocked []int
	// copying is set if the run is a fork that lacked some of its steps when the turn began.
	copying bool
}

// takeTurn stores an input and continues the run. If the run cannot continue, everything is
// reverted, and the turn only stores the input and parks the run. So no step of code that doesn't fit
// takes effect, and no input is lost. store must be repeatable, and the handler must have no effects yet.
func takeTurn(d *definition, tx journal.Tx, store func(t *turn)) {
	engine := actors.ForLibrary(tx)
	c := load(tx)
	t := newTurn(d, tx, c)
	stored := c.journal
	t.catchUp()
	c.take(tx)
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
	engine.CountAsFailed()
	tried := c.journal.Len()
	attributes := t.state.GetInfo().GetAttributes()
	c.dropFunction()
	engine.Revert(tx.State)
	c.journal = stored
	if !engine.Planted("workflow-cache-kept") {
		stored.Rollback()
	}
	t = newTurn(d, tx, c)
	t.reachedIf(tried > stored.Len(), "a run was parked after it had started a step")
	if t.state.GetInfo() == nil || !engine.Planted("workflow-parked-input-lost") {
		store(t)
	}
	t.keepFirstAttributes(attributes)
	t.checkDeadline()
	t.save(parked)
}

// takeInput is takeTurn for a step's end or a signal. A parked run with a long journal only stores such an input, and
// tries its code when its timer is due. Otherwise each of many open steps would cost a whole replay.
func takeInput(d *definition, tx journal.Tx, store func(t *turn)) {
	c := load(tx)
	parked := tx.State.GetInfo().GetParked()
	if parked == nil || !c.journal.Long() || !tx.Now().Before(parked.GetRetryTime().AsTime()) || pastDeadline(tx, 0) {
		takeTurn(d, tx, store)
		return
	}
	t := newTurn(d, tx, c)
	c.take(tx)
	store(t)
	t.write()
}

func newTurn(d *definition, tx journal.Tx, c *cache) *turn {
	t := &turn{cache: c, def: d, tx: tx, state: tx.State, now: stamp(tx.Now())}
	t.state.Level4 = allows(tx, feature.LongRuns)
	t.copying = t.state.GetInfo().GetForkedFrom().GetCopying()
	t.steps = steps{tx: tx, methods: d.methods, behavior: d.behavior, cache: c, now: t.now, late: t.state.GetInfo().GetEnded()}
	return t
}

// allows reports whether the run may use a feature: it has seen the feature's level, or the cluster has it.
func allows(tx journal.Tx, f feature.Feature) bool {
	return f.InRun(tx.State) || actors.ForLibrary(tx).Allows(f)
}

func (t *turn) faults() library.Faults { return actors.ForLibrary(t.tx) }

func (t *turn) reachedIf(holds bool, state string) {
	if holds {
		t.faults().Reached(state)
	}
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

// nanos converts a time from stamp to nanoseconds since 1970, and nil to 0.
func nanos(t *timestamppb.Timestamp) int64 {
	return t.GetSeconds()*int64(time.Second) + int64(t.GetNanos())
}

// stop sets how the run ends, unless that is already decided.
func (t *turn) stop(outcome string, failure *runpb.Failure) {
	if !t.stopping() {
		t.state.Outcome, t.state.Info.Failure = outcome, failure
	}
}

func (t *turn) stopping() bool { return t.state.GetOutcome() != "" }

// pastDeadline reports whether the run's own deadline has passed by at least this much.
func pastDeadline(tx journal.Tx, by time.Duration) bool {
	deadline := tx.State.GetInfo().GetDeadline()
	return deadline != nil && tx.Now().Sub(deadline.AsTime()) >= by
}

func (t *turn) checkDeadline() {
	if info := t.state.GetInfo(); !info.GetEnded() && pastDeadline(t.tx, 0) {
		limit := info.GetDeadline().AsTime().Sub(info.GetStartTime().AsTime())
		t.stop(StatusTimedOut, &runpb.Failure{Code: CodeTimedOut, Message: fmt.Sprintf("the run did not complete within %v", limit)})
		t.state.Overdue = true
	}
}

// mayReplay reports whether the turn may run the function. A function that hangs, or ends its process, fails
// every turn that runs it, so a time limit must do without it at some point. An overdue run tries it for
// lastReplayTime after its deadline. If the run gets there later, as after a downtime, it first commits the start
// of another such period.
func (t *turn) mayReplay() bool {
	switch last := t.state.GetLastReplay(); {
	case t.state.GetFunctionEnded(), t.state.GetForced(), t.copying:
		return false
	case last != nil:
		return t.tx.Now().Sub(last.AsTime()) < lastReplayTime
	case pastDeadline(t.tx, 0):
		return !pastDeadline(t.tx, lastReplayTime)
	}
	return !t.state.GetOverdue()
}

// catchUp brings the function of a long journal to its current step; see coroutine.
func (t *turn) catchUp() {
	if !t.journal.Long() || !t.mayReplay() {
		return
	}
	if t.function == nil {
		t.function = newCoroutine(t)
	}
	for !t.function.catchUp(t) {
		t.faults().Reached("a long replay was divided")
		actors.ForLibrary(t.tx).Yield()
	}
}

// replay runs the function as far as it gets: from where its coroutine waits, or else from the top.
func (t *turn) replay() *cursor {
	if t.function != nil {
		defer t.keepAttributes(&t.function.run.cursor)
		t.function.resume(t, false)
		return &t.function.run.cursor
	}
	r := newRun(t)
	r.cursor.t = t
	defer t.keepAttributes(&r.cursor) // also if an impossible effect ends the function
	execute(r)
	return &r.cursor
}

// advance runs the function and then the compensations, until the run waits or ends. It returns why
// the run must be parked, or nil.
func (t *turn) advance() *runpb.Parked {
	t.steps.handleDue()
	if parked := t.advanceFunction(); parked != nil || !t.state.GetFunctionEnded() {
		return parked
	}
	if !t.state.GetInfo().GetEnded() && t.steps.interrupt() && t.steps.compensate(func(int) bool { return true }) {
		t.end(t.state.GetOutcome())
	}
	if t.state.GetInfo().GetEnded() {
		t.notifyWatchers()
	}
	return nil
}

// advanceFunction runs the function until it waits, parks the run, or will not run again.
//
// After a cancellation or the deadline, the function runs once more, when the open steps have ended. It starts
// nothing, but it may register compensations for their results, or return a result after all.
func (t *turn) advanceFunction() *runpb.Parked {
	for continued := false; !t.state.GetFunctionEnded(); continued = true {
		switch {
		case t.stopping() && !t.steps.interrupt():
			return nil
		case t.mayReplay():
		case t.copying && !t.stopping():
			return nil
		case t.state.GetForced(), t.copying:
			t.state.FunctionEnded = true
			return nil
		case t.state.GetLastReplay() != nil:
			t.giveUpFunction(actors.FailureTimeout, fmt.Sprintf("no replay has ended within %v", lastReplayTime))
			return nil
		default:
			t.state.LastReplay, t.steps.again = t.now, true
			return nil
		}
		c := t.replay()
		t.state.Returned, t.state.Reached = c.result != nil, c.progress
		t.state.IdUnread = t.state.GetIdUnread() && !c.readID
		switch {
		case c.parked != nil && !t.state.GetOverdue():
			return c.parked
		case c.parked != nil:
			t.giveUpFunction(c.parked.GetCode(), c.parked.GetReason())
		case c.suspended && (!t.stopping() || t.steps.again):
			t.blocked = c.blocked
			t.reclaimSignals()
			return nil
		case c.failure != nil:
			t.stop(StatusFailed, c.failure)
			t.state.FunctionEnded = true
		case c.suspended, c.next != nil && t.stopping(), t.steps.lostExternalStep(c.uses):
			t.state.FunctionEnded = true
		case !t.steps.closeRound(c.uses):
			t.state.LastReplay = nil // the function has returned in time, and its remaining steps may take longer
			return nil
		case c.next == nil:
			t.reachedIf(t.stopping(), "a run completed after its cancellation or deadline")
			t.state.Info.Result, t.state.Info.Failure = c.result, nil
			t.end(StatusCompleted)
		default:
			t.nextRound(c.next)
			if continued { // rounds that never wait must not make an endless turn
				t.steps.again = true
				return nil
			}
		}
	}
	return nil
}

// giveUpFunction lets an overdue run compensate what its journal has. End users can read the failure, so only the
// log gets the reason.
func (t *turn) giveUpFunction(code, reason string) {
	t.faults().Reached("a run ended after its deadline without its function")
	actors.ForLibrary(t.tx).Warn("a run is past its deadline, and ends without its function", "code", code, "reason", reason)
	failure := t.state.GetInfo().GetFailure()
	end := fmt.Sprintf("; %s (%s)", errtext.FunctionFailed, code) // errtext.FunctionFailure needs all of it
	failure.Message = actors.ErrorText(failure.GetMessage(), textBytesMax-len(end)) + end
	t.state.FunctionEnded = true
}

func (t *turn) nextRound(input *anypb.Any) {
	t.reachedIf(t.state.GetSignalsQueued() > 0, "a run kept signals for its next round")
	t.dropFunction()
	t.journal = t.journal.NextRound(t.state)
	t.state.Input = input
	t.state.RoundTime = t.now
	t.state.Info.Version = t.def.version
	t.state.Reached = 0
	t.state.Resumed = nil
	t.state.Info.Round++
}

func (t *turn) end(status string) {
	info := t.state.GetInfo()
	info.Status = status
	info.Ended = true
	info.EndTime = t.now
	info.Waiting, info.Parked = nil, nil
	info.Steps = uint32(t.journal.Len())
	info.SignalsUnreceived = t.state.GetSignalsQueued()
	if n := info.GetSignalsUnreceived(); n > 0 {
		actors.ForLibrary(t.tx).Warn("a run ended with signals that no step has received", "signals", n, "status", status)
	}
	if status == StatusCanceled && t.faults().Planted("workflow-child-end-lost") {
		t.state.Watchers = nil
	}
	t.state.FunctionEnded, t.state.Returned, t.state.Reached = true, false, 0
}

// notifyWatchers sends the run's end to as many watchers as the turn has room for.
func (t *turn) notifyWatchers() {
	info := t.state.GetInfo()
	for ; len(t.state.GetWatchers()) > 0 && t.steps.hasRoom(); t.state.Watchers = t.state.GetWatchers()[1:] {
		if w := t.state.GetWatchers()[0]; !t.steps.abandons(w.GetKind(), w.GetKey(), w.GetMethod()) {
			notify(t.tx, w, info)
			traceNotification(t.tx)
			t.steps.sent(len(info.GetResult().GetValue()))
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
