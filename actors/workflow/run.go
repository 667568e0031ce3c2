package workflow

import (
	"encoding/binary"
	"math/rand/v2"
	"time"

	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Run is a function's access to its run. It is valid until the function returns or waits, and only
// the function's goroutine may use it.
//
// Each step has a name of 1 to 120 bytes, which is unique within the round.
type Run struct {
	cursor cursor
	// rand is created on first use.
	rand *rand.Rand
}

func (r *Run) state() *runpb.Run {
	r.cursor.check()
	return r.cursor.t.state
}

// ID is the ID that the run was started with. A fork has its own; see [Run.OriginID].
func (r *Run) ID() string {
	r.cursor.readID = true
	return r.state().GetInfo().GetId()
}

// OriginID is [Run.ID], except that a fork keeps that of its source. Use it to name what the run works on, such as an
// order, so that a fork continues with the same one. Use ID as the address for signals.
func (r *Run) OriginID() string { return originID(r.state()) }

// Round starts at 1 and increases with each [Workflow.Continue].
func (r *Run) Round() int { return int(r.state().GetInfo().GetRound()) }

// Now is the latest end time of the steps that the function has waited for, or else the start of the
// round, in UTC. It is the same in every replay.
func (r *Run) Now() time.Time {
	r.cursor.check()
	return r.cursor.now.UTC()
}

// Rand is the round's source of random numbers. They are the same in every replay. Do not use them
// for secrets.
func (r *Run) Rand() *rand.Rand {
	if s := r.state(); r.rand == nil {
		r.rand = rand.New(rand.NewPCG(binary.BigEndian.Uint64(seedOf(s)), s.GetInfo().GetRound()))
	}
	return r.rand
}

// NextStepIs reports whether the journal already records the function's next step under this name. Use
// it to repair a change that was deployed without a new [Version] and has left two kinds of journals:
//
//	name := "charge"
//	if r.NextStepIs("charge card") { // runs that the bad release started
//		name = "charge card"
//	}
//
// Start a step with this name only if the answer is true, or the next replay takes the other branch.
func (r *Run) NextStepIs(name string) bool {
	c := &r.cursor
	c.check()
	return c.journal.Named(name) == c.position()
}

// Timer starts a step that ends after d. It is for [First]; to wait, use [Run.Sleep].
func (r *Run) Timer(name string, d time.Duration) *Future[*emptypb.Empty] {
	c := &r.cursor
	return newFuture[*emptypb.Empty](r, c.step(target{name: name, typ: journal.Sleep}, func(s *runpb.Step) {
		s.DueTime = c.dueAt(c.t.tx.Now().Add(d))
	}))
}

// dueAt returns the due time of a new step, which is not in the past.
func (c *cursor) dueAt(due time.Time) *timestamppb.Timestamp {
	if due.Before(c.t.tx.Now()) {
		return c.t.now
	}
	return stamp(due)
}

// Sleep waits for d. A sleeping run is only rows on disk.
func (r *Run) Sleep(name string, d time.Duration) { r.Timer(name, d).wait() }

// SleepUntil waits until t. With a time in the past, it returns at once.
func (r *Run) SleepUntil(name string, t time.Time) {
	c := &r.cursor
	pending{r, c.step(target{name: name, typ: journal.Sleep}, func(s *runpb.Step) { s.DueTime = c.dueAt(t) })}.wait()
}

// Compensate registers a compensation as a step of its own. Use it for a compensation that needs a
// step's result; pass any other compensation to its step as an option.
func (r *Run) Compensate(name string, undo Compensation) {
	r.cursor.step(target{name: name, typ: journal.Compensate}, func(s *runpb.Step) { undo.apply(&r.cursor, s) })
}

// Commit marks a point of no return, such as a shipment: the compensations of all earlier steps will
// not run.
func (r *Run) Commit(name string) {
	r.cursor.step(target{name: name, typ: journal.Commit}, func(*runpb.Step) {})
}

// Continue ends the round, and starts the function again with a new input and an empty journal, so
// a run can loop forever. The function must return what Continue returns:
//
//	return Subscription.Continue(r, next)
//
// The new round has the program's current [Version]. The run keeps its ID, its deadline and the
// signals that no step has received. The round's compensations will not run, except for those of its
// losers. A run that is canceled or past its deadline starts no new round, and compensates this one.
func (w Workflow[In, Out]) Continue(r *Run, in In) (Out, error) {
	c := &r.cursor
	c.check()
	if w.methods != c.t.def.methods {
		c.park(parkedInvalid, c.lastName(), "a run of %s cannot continue as %s; start that workflow with workflow.Child",
			c.t.def.methods, w)
	}
	var none Out
	return none, &continueError{c.encode("", "the input of the next round", in)}
}

// continueError carries the input of the next round out of the function.
type continueError struct{ input *anypb.Any }

func (*continueError) Error() string { return "workflow: the run continues with a new round" }
