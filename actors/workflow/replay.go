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
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// replayed is how one execution of the function has ended. One of parked, suspended, failure, next
// and result is set.
type replayed struct {
	parked    *runpb.Parked
	suspended bool
	failure   *runpb.Failure
	// next is the input of the next round.
	next, result *anypb.Any

	// awaited records for each step whether the function has waited for it. blocked are the positions
	// of the steps at which the function is suspended.
	awaited []bool
	blocked []int
}

// cursor matches the steps of the function with the rows of the journal. The function has no
// concurrency, so the same code starts the same steps in the same order. Only after the last row can
// a step be new: a renamed step therefore never runs beside its predecessor.
type cursor struct {
	t *turn
	// position is the next step's position in the journal.
	position int
	// now is the latest end of a step that the function has waited for.
	now time.Time
	// left is set once the function must not continue.
	left bool
	replayed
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

const restoreAdvice = "Restore the code that started the run, and make the change in a new workflow.Version"

// replay runs the function from the top.
func replay(t *turn) (result replayed) {
	version := t.state.GetInfo().GetVersion()
	f := t.def.functions[version]
	if f == nil {
		return replayed{parked: parkedf(parkedVersion, firstOpen(t.journal),
			"the run has version %d, and this program has %v. Deploy one with workflow.KeepVersion(%d, ...)",
			version, slices.Sorted(maps.Keys(t.def.functions)), version)}
	}
	r := &Run{cursor: cursor{t: t, now: t.state.GetRoundTime().AsTime()}}
	c := &r.cursor
	c.awaited = make([]bool, len(t.journal.Steps), len(t.journal.Steps)+4)
	defer func() {
		switch p := recover(); {
		case actors.ForLibrary(t.tx).Failed():
			panic(leaveError{}) // the turn has the error, also if the function recovered from it
		case p != nil && !c.left:
			c.parked = parkedf(parkedPanic, c.lastName(), "the function panicked: %v", p)
			c.parked.Stack = actors.ErrorText(panicStack(), stackBytesMax)
		}
		c.left, result = true, c.replayed
	}()
	c.returned(f(r, t.state.GetInput()))
	return c.replayed
}

// firstOpen returns the name of the first open step, or else of the last step.
func firstOpen(j *journal.Journal) (name string) {
	for _, s := range j.Steps {
		name = s.GetName()
		if s.GetStatus() == journal.Open {
			break
		}
	}
	return name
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
		c.result = c.encode(c.lastName(), "the run's result", out)
	}
}

// check keeps a function that has recovered from its exit, and its deferred calls, from going on.
func (c *cursor) check() {
	if c.left {
		panic(leaveError{})
	}
}

func (c *cursor) lastName() string {
	if c.position == 0 {
		return ""
	}
	return c.t.journal.Steps[c.position-1].GetName()
}

func (c *cursor) park(code, step, format string, args ...any) {
	c.parked, c.left = parkedf(code, step, format, args...), true
	panic(leaveError{})
}

// suspend leaves the function until one of the steps ends.
func (c *cursor) suspend(blocked ...int) {
	c.requireEnd("waits")
	c.suspended, c.blocked, c.left = true, blocked, true
	panic(leaveError{})
}

// requireEnd parks the run unless the function has started all steps of the journal. Whatever it
// does now, the code that wrote the journal started another step here.
func (c *cursor) requireEnd(action string) {
	if rows := c.t.journal.Steps; c.position < len(rows) {
		s := rows[c.position]
		c.park(parkedMismatch, s.GetName(), "step %d of the journal is %v, but the function %s before it. %s",
			c.position+1, targetOf(s), action, restoreAdvice)
	}
}

// step returns the position of the function's next step. If the step is new, fill completes its row,
// and the step starts.
func (c *cursor) step(want target, fill func(s *runpb.Step)) int {
	c.check()
	switch j := c.t.journal; {
	case c.position == len(j.Steps):
		c.add(want, fill)
	case j.Matches(c.position, want.name, want.typ, want.kind, want.key, want.method):
	case c.t.faults().Planted("workflow-mismatch-ignored"):
		if j.Named(want.name) < 0 {
			c.add(want, fill)
		}
		c.position = j.Named(want.name)
	default:
		have := targetOf(j.Steps[c.position])
		c.park(parkedMismatch, have.name, "step %d of the journal is %v, but the function has %v there. %s",
			c.position+1, have, want, restoreAdvice)
	}
	c.position++
	return c.position - 1
}

func (c *cursor) add(want target, fill func(s *runpb.Step)) {
	j := c.t.journal
	bookkeeping := want.typ == journal.Compensate || want.typ == journal.Commit || want.typ == journal.First
	switch {
	case c.t.stopping() && !bookkeeping:
		c.suspend()
	case len(want.name) > NameBytesMax || actors.ValidateKey(want.name) != nil:
		c.park(parkedInvalid, "", "the name of step %d, %.40q, is not 1 to %d bytes of printable UTF-8",
			c.position+1, want.name, NameBytesMax)
	case j.Named(want.name) >= 0:
		c.park(parkedDuplicate, want.name, "two steps are named %q. Give each its own name; in a loop, add the index", want.name)
	case len(j.Steps) >= StepsMax:
		c.park(CodeTooLarge, want.name, "the journal is full: a round has at most %d steps (workflow.StepsMax). "+
			"Start a new round with Continue, or use child workflows", StepsMax)
	case !bookkeeping && !c.t.steps.hasRoom():
		c.suspend()
	}
	s := &runpb.Step{Name: want.name, Type: want.typ, Kind: want.kind, Key: want.key, Method: want.method}
	fill(s)
	if size := j.Bytes + journal.Size(s); size > JournalBytesMax && !c.t.stopping() {
		c.park(CodeTooLarge, want.name, "the journal would have %d bytes, more than the %d that workflow.JournalBytesMax allows. "+
			"Start a new round with Continue, or use child workflows", size, JournalBytesMax)
	}
	c.t.steps.start(s)
	c.awaited = append(c.awaited, false)
}

// encode packs a message of the function, or parks the run.
func (c *cursor) encode(step, what string, m proto.Message) *anypb.Any {
	a, err := pack(m)
	if err != nil {
		c.park(parkedInvalid, step, "%s does not encode: %v", what, err)
	}
	if size := len(a.GetValue()); size > MessageBytesMax {
		c.park(CodeTooLarge, step, "%s", tooLarge(what, size))
	}
	return a
}

// decode unpacks a stored message for the function, or parks the run.
func decode[M proto.Message](r *Run, step string, a *anypb.Any) M {
	m, err := unpack[M](a.GetValue())
	if err != nil {
		r.cursor.park(parkedMismatch, step, "the stored %s does not decode as %s. %s",
			a.MessageName(), m.ProtoReflect().Descriptor().FullName(), restoreAdvice)
	}
	return m
}
