package workflow

import (
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Future is a step that has started. Steps run in parallel until the function waits for them.
//
// When the function returns a result, tasks and children that it has never waited for finish first,
// and their errors are ignored. Tasks and children that lost a race are canceled.
type Future[T proto.Message] struct{ pending }

// Pending is a [Future] of any type.
type Pending interface{ step() pending }

// pending is a step of the journal.
type pending struct {
	r        *Run
	position int
}

func newFuture[T proto.Message](r *Run, position int) *Future[T] {
	return &Future[T]{pending{r, position}}
}

// Get waits for the step, and returns its result or an [*Error].
func (f *Future[T]) Get() (T, error) {
	if result, ok := f.succeeded(); ok {
		if m, err := unpack[T](result); err == nil {
			return m, nil
		}
	}
	s := f.wait()
	if err := errorOf(s); err != nil {
		var none T
		return none, err
	}
	return decode[T](f.r, s.GetName(), s.GetResult()), nil
}

// Cancel cancels the step unless it has ended; Get then returns [CodeCanceled]. A child ends after
// its compensations, and may complete all the same. A call cannot be canceled.
func (f *Future[T]) Cancel() {
	c := &f.r.cursor
	if s := f.row(); s.GetStatus() == journal.Open && s.GetType() != journal.Call && !s.GetCancelSent() {
		c.requireEnd("cancels a step")
		if s.GetType() == journal.Child && !c.t.steps.hasRoom() {
			c.suspend()
		}
		c.t.steps.cancel(f.position, journal.Canceled)
	}
}

// All waits until all steps have ended. It returns the first error in the order of its arguments.
// Get then returns each result without waiting.
func All(r *Run, futures ...Pending) error {
	var blocked []int
	for _, f := range futures {
		if p := f.step(); !p.settle() {
			blocked = append(blocked, p.position)
		}
	}
	if len(blocked) > 0 {
		r.cursor.suspend(blocked...)
	}
	var first error
	for _, f := range futures {
		if _, ok := f.step().succeeded(); ok {
			continue
		}
		if s := f.step().wait(); first == nil {
			first = errorOf(s)
		}
	}
	return first
}

// First waits until one of the steps has ended, with a result or an error, and returns its index.
// The other steps stay open, so the function can wait for them again. The race is a step of its own,
// which stores the winner.
//
//	if workflow.First(r, "race", quote, r.Timer("patience", time.Minute)) == 0 {
//		price, err := quote.Get()
func First(r *Run, name string, futures ...Pending) int {
	c := &r.cursor
	race := pending{r, c.step(target{name: name, typ: journal.First}, func(*runpb.Step) {})}
	if len(futures) == 0 {
		c.park(parkedInvalid, name, "First needs at least one step")
	}
	for _, f := range futures {
		c.awaited[f.step().position] = true
	}
	if race.row().GetStatus() == journal.Open {
		race.decide(futures)
	}
	winner := race.wait().GetWinner()
	for i, f := range futures {
		if f.step().row().GetName() == winner {
			return i
		}
	}
	c.park(parkedMismatch, name, "step %q won the race %q, but the function does not wait for it there. %s", winner, name, restoreAdvice)
	return 0
}

// decide ends a race with the step that ended first, or suspends the function.
func (p pending) decide(futures []Pending) {
	c := &p.r.cursor
	var winner pending
	var at *timestamppb.Timestamp
	blocked := make([]int, len(futures))
	for i, f := range futures {
		blocked[i] = f.step().position
		if end, _, _ := f.step().endTime(); end != nil && (at == nil || before(end, at)) {
			winner, at = f.step(), end
		}
	}
	if at == nil {
		c.suspend(blocked...)
	}
	winner.settle()
	p.row().Winner = winner.row().GetName()
	c.t.steps.end(p.position, journal.Done, at, nil)
}

func (p pending) step() pending { return p }

func (p pending) row() *runpb.Step {
	p.r.cursor.check()
	return p.r.cursor.t.journal.Steps[p.position]
}

// succeeded is the fast form of wait, for a step that succeeded in an earlier turn.
func (p pending) succeeded() (result []byte, ok bool) {
	c := &p.r.cursor
	c.check()
	result, end, ok := c.t.journal.Succeeded(p.position)
	if ok {
		c.awaited[p.position] = true
		c.pass(end)
	}
	return result, ok
}

// pass moves the function's time to the end of a step that it has waited for.
func (c *cursor) pass(end time.Time) {
	if end.After(c.now) {
		c.now = end
	}
}

// wait returns the step once it has ended.
func (p pending) wait() *runpb.Step {
	c := &p.r.cursor
	if _, ok := p.succeeded(); ok {
		return p.row()
	}
	if !p.settle() {
		c.suspend(p.position)
	}
	s := p.row()
	c.pass(s.GetEndTime().AsTime())
	return s
}

// endTime returns when the step has ended, or nil if it has not. Sleeps and signals stay open in the
// journal until the function waits for them; for a signal, it also returns the message and its key.
func (p pending) endTime() (at *timestamppb.Timestamp, key string, signal *runpb.Signal) {
	s, t := p.row(), p.r.cursor.t
	due := s.GetDueTime()
	switch {
	case s.GetStatus() == journal.Interrupted:
		return nil, "", nil
	case s.GetStatus() != journal.Open:
		return s.GetEndTime(), "", nil
	case s.GetType() == journal.Signal:
		key, signal = journal.Oldest(t.tx, s.GetMethod())
		if signal != nil && (due == nil || !before(due, signal.GetTime())) {
			return signal.GetTime(), key, signal
		}
	}
	if due != nil && !before(t.now, due) {
		return due, "", nil
	}
	return nil, "", nil
}

// settle reports whether the step has ended, and stores the end of a sleep or a signal.
func (p pending) settle() bool {
	c := &p.r.cursor
	c.check()
	c.awaited[p.position] = true
	if _, _, ok := c.t.journal.Succeeded(p.position); ok {
		return true
	}
	at, key, signal := p.endTime()
	s := p.row()
	if at == nil || s.GetStatus() != journal.Open {
		return at != nil
	}
	c.requireEnd("waits")
	switch steps := c.t.steps; {
	case signal != nil:
		p.makeRoom(len(signal.GetMessage().GetValue()))
		if !c.t.faults().Planted("workflow-signal-twice") {
			journal.Dequeue(c.t.tx, key)
		}
		steps.end(p.position, journal.Done, at, signal.GetMessage())
	case s.GetType() == journal.Signal:
		s.Failure = &runpb.Failure{Code: actors.FailureTimeout, Message: "no signal arrived in time"}
		steps.end(p.position, journal.Failed, at, nil)
	default:
		steps.end(p.position, journal.Done, at, nil)
	}
	return true
}

// makeRoom counts a signal that the step is about to receive, or leaves the function.
func (p pending) makeRoom(size int) {
	c := &p.r.cursor
	if !c.t.steps.hasRoom() {
		c.suspend(p.position)
	}
	if size > 0 && c.t.journal.Bytes+size > resultsBytesMax {
		c.park(CodeTooLarge, p.row().GetName(),
			"with this signal, the journal would have more than %d bytes. Start a new round with Continue", resultsBytesMax)
	}
	c.t.steps.bytes += size
}

// errorOf returns the error of a step that has ended, or nil.
func errorOf(s *runpb.Step) error {
	switch f := s.GetFailure(); {
	case s.GetStatus() == journal.Canceled:
		return &Error{Step: s.GetName(), Code: CodeCanceled, Message: "the step was canceled"}
	case f != nil:
		return &Error{Step: s.GetName(), Code: f.GetCode(), Message: f.GetMessage()}
	}
	return nil
}
