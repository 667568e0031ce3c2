package checkers

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var errBroken = errors.New("broken")

// faultyKind has the public command Start, and the internal command Take.
type faultyKind struct {
	kind string
	// violation is a part of the only violation that names the kind; "" if none may.
	violation string
	// counted reports whether the counts of Start and Take show the outcome.
	counted func(start, take *coverage.Method) bool
	start   func(tx turn, take actors.Command[number, number]) error
	take    func(tx turn, m number) error
}

func (k faultyKind) behavior() *actors.Behavior {
	take := internal(k.kind, "Take")
	options := []actors.Option{
		actors.On(public(k.kind, "Start"), func(tx turn, _ number) (number, error) { return nil, k.start(tx, take) }),
		actors.DoWith(taskOf(k.kind), actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts},
			func(_ context.Context, m number) (number, error) { return m, failsIfOdd(nil, m) }),
	}
	if k.take != nil {
		options = append(options, actors.On(take, func(tx turn, m number) (number, error) { return nil, k.take(tx, m) }))
	}
	return actors.Define(k.kind, options...)
}

func taskOf(kind string) actors.Task[number, number] {
	return actors.NewTask[number, number](kind, "Work")
}

func failsIfOdd(_ turn, m number) error {
	if m.GetValue()%2 != 0 {
		return errBroken
	}
	return nil
}

func succeeds(turn, number) error { return nil }

// once starts work in an actor's first turn only, so that the backlog stays small. It starts work that succeeds, and then
// work with an odd number.
func once(start func(tx turn, take actors.Command[number, number], m number)) func(turn, actors.Command[number, number]) error {
	return func(tx turn, take actors.Command[number, number]) error {
		if tx.State.Value == 0 {
			tx.State.Value = tx.Now().Add(20 * time.Minute).Unix()
			start(tx, take, wrapperspb.Int64(2))
			start(tx, take, wrapperspb.Int64(1))
		}
		return nil
	}
}

func sendToSelf(tx turn, take actors.Command[number, number], m number) {
	take.Send(tx, tx.Actor().Key, m)
}

func atomicSends(n, receivers int) func(turn, actors.Command[number, number]) error {
	return func(tx turn, take actors.Command[number, number]) error {
		prefix := "receiver "
		if strings.HasPrefix(tx.Actor().Key, prefix) {
			prefix = "other "
		}
		for i := range n {
			take.Send(tx, prefix+strconv.Itoa(i%receivers), wrapperspb.Int64(1), actors.Atomic())
		}
		return nil
	}
}

func outcomeKinds() []faultyKind {
	returns := func(err error) func(turn, actors.Command[number, number]) error {
		return func(turn, actors.Command[number, number]) error { return err }
	}
	alwaysFails := func(start, _ *coverage.Method) bool { return start.Failed == start.Ran }
	alwaysPanics := func(start, _ *coverage.Method) bool { return start.Panicked == start.Ran }
	const invalid = "turns have valid effects: "
	return []faultyKind{
		{kind: "success", start: returns(nil), counted: func(start, _ *coverage.Method) bool { return start.Succeeded == start.Ran }},
		{
			kind: "rejection", start: returns(actors.Reject("no", "never")),
			counted: func(start, _ *coverage.Method) bool { return start.Rejected["no"] == start.Ran },
		},
		{kind: "error", start: returns(errBroken), counted: alwaysFails},
		{kind: "own-panic", start: func(turn, actors.Command[number, number]) error { panic("on purpose") }, counted: alwaysPanics},
		{
			kind: "accident", violation: "handlers have no runtime errors", counted: alwaysPanics,
			start: func(tx turn, _ actors.Command[number, number]) error { return []error{}[tx.State.Value] },
		},
		{kind: "twice", violation: invalid, start: atomicSends(2, 1), take: succeeds, counted: alwaysFails},
		{kind: "wide", violation: invalid, start: atomicSends(20, 20), take: succeeds, counted: alwaysFails},
		{
			kind: "timeless", violation: invalid, take: succeeds, counted: alwaysFails,
			start: func(tx turn, take actors.Command[number, number]) error {
				take.Schedule(tx, nil)
				return nil
			},
		},
		{
			kind: "later", start: atomicSends(1, 1), take: failsIfOdd,
			counted: func(start, take *coverage.Method) bool {
				return start.Refused["failed"] == start.Ran && take.Failed >= start.Ran
			},
		},
	}
}

func workKinds() []faultyKind {
	const keepsFailing = "no work keeps failing: "
	sometimes := func(_, take *coverage.Method) bool { return take.Succeeded > 0 && take.Failed > 0 }
	ran := func(_, take *coverage.Method) bool { return take.Succeeded > 0 }
	topic := actors.NewTopic[number]("numbers")
	return []faultyKind{
		{kind: "send", violation: keepsFailing, start: once(sendToSelf), take: failsIfOdd, counted: sometimes},
		{
			kind: "timer", violation: keepsFailing, take: failsIfOdd, counted: sometimes,
			start: once(func(tx turn, take actors.Command[number, number], m number) {
				take.Schedule(tx, m, actors.In(time.Millisecond))
			}),
		},
		{
			kind: "result", violation: "the result of the task Work", take: func(turn, number) error { return errBroken },
			start:   once(func(tx turn, take actors.Command[number, number], _ number) { taskOf("result").Go(tx, nil, take) }),
			counted: func(_, take *coverage.Method) bool { return take.Failed > 0 },
		},
		{
			kind: "task", violation: "each attempt of the task", take: succeeds, counted: ran,
			start: once(func(tx turn, take actors.Command[number, number], m number) { taskOf("task").Go(tx, m, take) }),
		},
		{
			kind: "subscriber", violation: "a message of the topic", take: failsIfOdd, counted: sometimes,
			start: func(tx turn, take actors.Command[number, number]) error {
				if tx.State.Value == 0 {
					topic.Subscribe(tx, take)
				} else if tx.State.Value < 3 {
					topic.Publish(tx, wrapperspb.Int64(tx.State.Value+1))
				}
				tx.State.Value = min(3, tx.State.Value+1)
				return nil
			},
		},
		{
			kind: "handled", take: failsIfOdd, counted: sometimes,
			start: once(func(tx turn, take actors.Command[number, number], m number) {
				take.Send(tx, tx.Actor().Key, m, actors.IfRejected(take, nil))
			}),
		},
		{
			kind: "recovers", start: once(sendToSelf), counted: sometimes,
			take: func(tx turn, _ number) error {
				if tx.Now().Unix() < tx.State.Value {
					return errBroken
				}
				return nil
			},
		},
	}
}

// faultyWorkflows are one whose compensation fails, and one that parks its runs. Each has few runs.
func faultyWorkflows() []*actors.Behavior {
	undo := taskOf("undo")
	return []*actors.Behavior{
		workflow.Define(workflow.New[number, number]("undo"), func(r *workflow.Run, _ number) (number, error) {
			r.Compensate("nothing", workflow.UndoTask(undo, nil))
			return nil, actors.Reject("no", "never")
		}, actors.Do(undo, func(context.Context, number) (number, error) { return nil, actors.Permanent(errBroken) })),
		workflow.Define(workflow.New[number, number]("parks"), func(*workflow.Run, number) (number, error) { panic("on purpose") }),
	}
}

func faulty() []*actors.Behavior {
	all := faultyWorkflows()
	for _, k := range slices.Concat(outcomeKinds(), workKinds()) {
		all = append(all, k.behavior())
	}
	return all
}

func TestNoBlindOutcome(t *testing.T) {
	testkit.Slow(t)
	for name, arguments := range map[string]string{
		"sim":   "sim --tasks --seeds 1 --duration 3s --nodes 1 --clients 3 --actors 2 --faults none --simple-requests --shrink 0",
		"chaos": "chaos --tasks --seed 1 --duration 3s --nodes 1 --replicas 1 --actors 2 --thinking 50ms --fault gossip --report -",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := checkOwn(t, "faulty", arguments)
			if r.exitCode != 8 {
				t.Errorf("the exit code is %d, want 8", r.exitCode)
			}
			for _, k := range slices.Concat(outcomeKinds(), workKinds()) {
				r.requireViolation(t, k.kind, k.violation)
				start := r.Coverage.Method(k.kind + ".Start")
				if take := r.Coverage.Method(k.kind + ".Take"); start.Ran == 0 || !k.counted(start, take) {
					t.Errorf("%s has the counts %+v and %+v", k.kind, start, take)
				}
			}
			r.requireViolation(t, "undo", "the compensation of step")
			r.requireViolation(t, "parks", "no run is parked")
		})
	}
}

// requireViolation checks the violations that name an actor of a kind.
func (r report) requireViolation(t *testing.T, kind, want string) {
	t.Helper()
	got := slices.DeleteFunc(slices.Clone(r.Violations), func(v string) bool { return !strings.Contains(v, " "+kind+"/") })
	if (want == "") != (len(got) == 0) || !strings.Contains(strings.Join(got, "\n"), want) {
		t.Errorf("%s has the violations %q, want %q", kind, got, want)
	}
}
