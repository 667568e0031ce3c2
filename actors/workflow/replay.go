package workflow

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// outcome is where the function has got to. One of parked, suspended, failure, next and result is set.
type outcome struct {
	parked    *runpb.Parked
	suspended bool
	failure   *runpb.Failure
	// next is the input of the next round.
	next, result *anypb.Any

	// uses has an element for each step that the function has started. blocked are the positions of the
	// steps at which the function is suspended; they may leave out external steps.
	uses    []use
	blocked []int
	// progress is 1, plus the number of points that the function has passed at which a turn can leave it.
	progress uint64
}

// use is what the function has done with a step.
type use uint8

const (
	// kept: the function has waited for the step, or the step has won a race.
	kept use = 1 << iota
	// dropped: the step was in a race, or the function has canceled it. It is a loser unless it is also kept.
	dropped
)

// cursor matches the steps of the function with the rows of the journal. The function has no
// concurrency, so the same code starts the same steps in the same order. Only after the last row can
// a step be new: a renamed step therefore never runs beside its predecessor.
//
// In a [coroutine], a call that leaves the function returns in a later turn. Its caller must then
// check its condition again, and must not have kept the turn or a row of an open step.
type cursor struct {
	// t is nil while a coroutine is suspended.
	t       *turn
	journal *journal.Journal
	// now is the latest end of a step that the function has waited for.
	now time.Time
	// readID is set once the function has called [Run.ID].
	readID  bool
	changed changedRequests
	// left is set once the function must not continue.
	left bool
	// attributes are those of the run at this point of the function; nil until the function sets one.
	attributes map[string]string
	outcome

	// yield suspends a coroutine. It is nil for a function that runs from the top in each turn.
	yield      func(struct{}) bool
	catchingUp bool
	// budget is how much of the journal a coroutine may still read at a time. readBytes is how much it has read in all.
	budget, readBytes int
}

// target is what must be equal for a step to match a row.
type target struct{ name, typ, kind, key, method string }

func targetOf(s *runpb.Step) target {
	return target{s.GetName(), s.GetType(), s.GetKind(), s.GetKey(), s.GetMethod()}
}

func (t target) String() string {
	what := t.typ
	if t.kind != "" {
		what += fmt.Sprintf(" %s/%.80s", t.kind, t.key)
	}
	if t.method != "" {
		what += " " + t.method
	}
	return fmt.Sprintf("%.120q (%s)", t.name, what)
}

// leaveError is the panic that leaves the function.
type leaveError struct{}

// Error is visible only to a function that recovers from the panic.
func (leaveError) Error() string {
	return "workflow: the function was left to wait; it must not use recover, or keep its Run"
}

var restoreAdvice = errtext.RestoreCode.String() + " that started the run, and make the change in a new workflow.Version"

func newRun(t *turn) *Run {
	return &Run{cursor: cursor{
		journal: t.journal, now: t.state.GetRoundTime().AsTime(),
		outcome: outcome{uses: make([]use, 0, t.journal.Len()+4), progress: 1},
	}}
}

// execute runs the function from the top, and leaves the outcome in the cursor.
func execute(r *Run) {
	c := &r.cursor
	defer func() {
		switch p := recover(); {
		case c.t == nil: // the coroutine was stopped
		case actors.ForLibrary(c.t.tx).Failed():
			c.t.cache.take(c.t.tx)
			panic(leaveError{}) // the turn has the error, also if the function recovered from it
		case p != nil && !c.left:
			c.parked = parkedf(parkedPanic, c.lastName(), "the function panicked: %v", p)
			c.parked.Stack = actors.ErrorText(panicStack(), stackBytesMax)
		}
		c.left = true
	}()
	version := c.t.state.GetInfo().GetVersion()
	f := c.t.def.functions[version]
	if f == nil {
		c.park(parkedVersion, c.firstOpen(),
			"the run has version %d, and this program has %v. %s with workflow.KeepVersion(%d, ...)",
			version, slices.Sorted(maps.Keys(c.t.def.functions)), errtext.DeployVersion, version)
	}
	c.returned(f(r, c.t.state.GetInput()))
}

// firstOpen returns the name of the first open step, or else of the last step.
func (c *cursor) firstOpen() string {
	for position := range c.journal.Len() {
		if c.journal.Summary(position).Any(journal.IsOpen) || position == c.journal.Len()-1 {
			return c.row(position).GetName()
		}
	}
	return ""
}

// returned takes what the function has returned.
func (c *cursor) returned(out proto.Message, err error) {
	c.check()
	c.requireEnd("returns")
	if next, ok := errors.AsType[*continueError](err); ok {
		c.next = next.input
	} else if err != nil {
		c.failure = failureOf(err)
	} else {
		c.result = c.encode("", "the run's result", out)
	}
}

// check keeps a function that has recovered from its exit, and its deferred calls, from going on.
func (c *cursor) check() {
	if c.left || c.t == nil {
		panic(leaveError{})
	}
}

// position is the next step's position in the journal.
func (c *cursor) position() int { return len(c.uses) }

func (c *cursor) row(position int) *runpb.Step { return c.journal.Step(c.t.tx, position) }

func (c *cursor) lastName() string {
	if c.position() == 0 {
		return ""
	}
	return c.row(c.position() - 1).GetName()
}

func (c *cursor) limits() limits { return limitsOf(feature.LongRuns.InRun(c.t.state)) }

func (c *cursor) park(code, step, format string, args ...any) {
	c.parked = parkedf(code, step, format, args...)
	c.left = true
	panic(leaveError{})
}

// leave gives control back to the turn. Only in a coroutine does it return.
func (c *cursor) leave() {
	if c.yield == nil || !c.yield(struct{}{}) {
		c.left = true
		panic(leaveError{})
	}
}

// suspend leaves the function until one of the steps ends, or the run takes another turn.
func (c *cursor) suspend(blocked ...int) {
	c.requireEnd("waits")
	c.suspended, c.blocked = true, blocked
	c.leave()
}

// held leaves a function that is catching up, and reports whether it did. It comes before anything that depends
// on the turn's input or time, or has an effect.
func (c *cursor) held() bool {
	if !c.catchingUp {
		return false
	}
	c.leave()
	return true
}

// spend counts a read of the journal. A coroutine that has read a whole slice continues later.
func (c *cursor) spend(size int) {
	c.budget, c.readBytes = c.budget-journal.ReadBytes-size, c.readBytes+size
	if c.yield != nil && c.budget <= 0 {
		if !c.catchingUp {
			c.suspended, c.t.steps.again = true, true
		}
		c.leave()
	}
	c.progress++
}

// requireEnd parks the run unless the function has started all steps of the journal. Whatever it
// does now, the code that wrote the journal started another step here.
func (c *cursor) requireEnd(action string) {
	if c.position() < c.journal.FunctionSteps() {
		s := c.row(c.position())
		c.park(parkedMismatch, s.GetName(), "step %d of the journal is %v, but the function %s before it. %s",
			c.position()+1, targetOf(s), action, restoreAdvice)
	}
}

// step returns the position of the function's next step. If the step is new, fill completes its row,
// and the step starts.
func (c *cursor) step(want target, fill func(s *runpb.Step)) int {
	c.check()
	j := c.journal
	position := c.position()
	for position == j.Len() {
		if !c.held() {
			c.add(want, fill)
		}
	}
	switch {
	case j.Matches(position, want.name, want.typ, want.kind, want.key, want.method):
	case c.t.faults().Planted("workflow-mismatch-ignored"):
		for j.Named(want.name) < 0 {
			if !c.held() {
				c.add(want, fill)
			}
		}
		position = j.Named(want.name)
		c.uses = slices.Grow(c.uses, j.Len())[:position]
	default:
		have := targetOf(c.row(position))
		c.park(parkedMismatch, have.name, "step %d of the journal is %v, but the function has %v there. %s",
			position+1, have, want, restoreAdvice)
	}
	c.uses = append(c.uses, 0)
	c.progress++
	return position
}

// add starts a new step, or leaves the function.
func (c *cursor) add(want target, fill func(s *runpb.Step)) {
	j := c.journal
	limit := c.limits()
	bookkeeping := want.typ == journal.Compensate || want.typ == journal.Commit || want.typ == journal.First
	switch {
	case c.t.stopping() && !bookkeeping:
		c.suspend()
		return
	case len(want.name) > NameBytesMax || actors.ValidateKey(want.name) != nil:
		c.park(parkedInvalid, "", "the name of step %d, %.40q, is not 1 to %d bytes of printable UTF-8",
			c.position()+1, want.name, NameBytesMax)
	case j.Named(want.name) >= 0:
		c.park(parkedDuplicate, want.name, "two steps are named %q. Give each its own name; in a loop, add the index", want.name)
	case (j.Len() >= limit.steps && !bookkeeping) || j.Len() >= 2*limit.steps:
		c.park(CodeTooLarge, want.name, "the journal is full: a round has at most %d steps (workflow.StepsMax). "+
			"Start a new round with Continue, or use workflow.Map or child workflows%s", limit.steps, limit.advice)
	case !c.t.steps.hasRoom():
		c.suspend()
		return
	}
	s := &runpb.Step{Name: want.name, Type: want.typ, Kind: want.kind, Key: want.key, Method: want.method}
	fill(s)
	if !bookkeeping {
		c.requireSpace(want.name, journal.Size(s))
	}
	c.t.steps.start(s)
}

// requireSpace parks the run unless the journal can grow by this much.
func (c *cursor) requireSpace(step string, size int) {
	if limit := c.limits(); c.journal.Bytes+size > limit.journalBytes {
		c.park(CodeTooLarge, step, "the journal would have %d bytes, more than the %d that workflow.JournalBytesMax allows. "+
			"Start a new round with Continue, or use child workflows%s", c.journal.Bytes+size, limit.journalBytes, limit.advice)
	}
}

// encode packs a message of the function, or parks the run. An empty step means the last one.
func (c *cursor) encode(step, what string, m proto.Message) *anypb.Any {
	a, err := pack(m)
	size := len(a.GetValue())
	limit := c.limits()
	if err == nil && size <= limit.messageBytes {
		return a
	}
	if step == "" {
		step = c.lastName()
	}
	if err != nil {
		c.park(parkedInvalid, step, "%s does not encode: %s", what, errtext.WithBytesAdvice(err.Error()))
	}
	c.park(CodeTooLarge, step, "%s", limit.tooLarge(what, size))
	return nil
}

// decode unpacks a stored message for the function, or parks the run.
func decode[M proto.Message](r *Run, step string, a *anypb.Any) M {
	m, err := unpack[M](a.GetValue())
	if err != nil {
		r.cursor.park(parkedMismatch, step, "the stored %s %s %s. %s",
			a.MessageName(), errtext.Undecodable, m.ProtoReflect().Descriptor().FullName(), restoreAdvice)
	}
	return m
}
