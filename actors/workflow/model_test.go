package workflow_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// A program is a generated function: blocks that run one after the other.
type program []block

// block starts its actions in parallel, waits for all, and then does what then says.
type block struct {
	// before is what the function waits for first: "sleep", "signal", "race" or nothing. The race is
	// between a timer and a task with a compensation.
	before, name string
	actions      []action
	// tolerant is set if the function ignores the errors of the actions.
	tolerant bool
	// then is "compensate", "commit", "continue", "fail" or nothing.
	then string
}

// action is a task, call or child. Its name is unique among all runs, and a child's ID.
type action struct {
	kind, name  string
	fails, undo bool
}

// programs has the program of each run.
type programs map[string]program

func pick(rng *rand.Rand, choices ...string) string { return choices[rng.IntN(len(choices))] }

// generate adds the program of a run, and those of its descendants.
func (p programs) generate(rng *rand.Rand, id string, depth int) {
	for i := range 1 + rng.IntN(5-2*depth) {
		b := block{
			name: fmt.Sprint(id, ".", i), before: pick(rng, "", "", "sleep", "signal", "race"), tolerant: rng.IntN(3) == 0,
			then: pick(rng, "", "", "", "", "", "compensate", "compensate", "compensate", "commit", "continue", "continue", "fail"),
		}
		for j := range 1 + rng.IntN(3) {
			a := action{
				kind: pick(rng, "task", "task", "call", "call", "child"),
				name: fmt.Sprint(b.name, ".", j), fails: rng.IntN(12) == 0, undo: rng.IntN(4) > 0,
			}
			if a.kind == "child" && (depth == 2 || b.tolerant) {
				a.kind = "task"
			} else if a.kind == "child" {
				p.generate(rng, a.name, depth+1)
			}
			b.actions = append(b.actions, a)
		}
		p[id] = append(p[id], b)
	}
}

// run interprets a run's program. Its input and result list the signals so far, after the number of
// blocks that earlier rounds have done.
func (p programs) run(r *workflow.Run, in Text) (Text, error) {
	done, signals, _ := strings.Cut(in.GetValue(), ":")
	first, _ := strconv.Atoi(done)
	for i, b := range p[r.ID()][first:] {
		switch b.before {
		case "sleep":
			r.Sleep(b.name+" sleep", 20*time.Minute)
		case "signal":
			m, _ := ping.Receive(r, b.name+" signal", time.Hour)
			signals += m.GetValue()
		case "race":
			racer := task(r, b.name+" racer", undoTask(b.name+" racer"))
			workflow.First(r, b.name+" race", racer, r.Timer(b.name+" limit", 20*time.Minute))
			racer.Get()
		}
		var futures []workflow.Pending
		for _, a := range b.actions {
			futures = append(futures, a.start(r))
		}
		if err := workflow.All(r, futures...); err != nil && !b.tolerant {
			return nil, err
		}
		switch b.then {
		case "compensate":
			r.Compensate(b.name, undoCall(b.name))
		case "commit":
			r.Commit(b.name)
		case "continue":
			return flow.Continue(r, say(fmt.Sprint(first+i+1, ":", signals)))
		case "fail":
			return nil, errGiveUp
		}
	}
	return say(signals), nil
}

func (a action) start(r *workflow.Run) *workflow.Future[Text] {
	var options []workflow.StepOption
	if a.undo && a.kind == "call" {
		options = append(options, undoCall(a.name))
	} else if a.undo {
		options = append(options, undoTask(a.name))
	}
	switch a.kind {
	case "task":
		return task(r, a.name, options...)
	case "call":
		return call(r, a.name, options...)
	}
	return workflow.Child(r, a.name, flow, a.name, nil, options...)
}

// driver drives the runs of some programs at random, and keeps what the model needs to know. It
// does not read their journals.
type driver struct {
	*fixture
	rng      *rand.Rand
	programs programs
	// begun are the tasks, calls and children that the runs have started, and answered the tasks that have
	// ended without being canceled.
	begun, answered map[string]bool
	// signals are those that the run top has accepted.
	signals string
	// stopped is set if the test has canceled a run.
	stopped bool
}

// unfit returns code that parks every run: with a mismatch or a panic.
func (w *driver) unfit() function {
	return family(func(r *workflow.Run, in Text) (Text, error) {
		task(r, "inserted")
		return w.programs.run(r, in)
	}, broken)
}

// act does one thing that a cluster, a caller or an operator could do.
func (w *driver) act(mayCancel bool) {
	open := w.Tasks()
	for _, k := range open {
		w.begun[k.Label] = true
	}
	switch n := w.rng.IntN(100); {
	case n < 35:
		w.Deliver()
	case n < 65 && len(open) > 0:
		k := open[w.rng.IntN(len(open))]
		w.answered[k.Label] = true
		w.RunTask(k)
	case n < 68 && len(open) > 0:
		k := open[w.rng.IntN(len(open))]
		left := w.failures[k.Label]
		w.InterruptTask(k, 0)
		w.failures[k.Label] = left
	case n < 78:
		w.Downtime(7 * time.Minute)
	case n < 86:
		w.Restart()
	case n < 88:
		w.deploy(w.unfit())
	case n < 95:
		w.deploy(w.programs.run)
	case n < 98:
		text := fmt.Sprint("<", len(w.signals), ">")
		if _, err := ping.Call(w.t.Context(), w, "top", say(text)); err == nil {
			w.signals += text
		}
	case mayCancel:
		w.stopped = true
		w.cancel()
	}
}

// expect is the model. From the steps that have begun, it computes whether a run must complete, and
// otherwise its compensations in their order. It checks both, and the same for the run's children.
func (w *driver) expect(id string) (completed bool) {
	var undos []string
	completed = true
	for _, b := range w.programs[id] {
		if racer := b.name + " racer"; w.begun[racer] {
			undos = append(undos, "undo "+racer)
		}
		if began := w.hasBegun(b.actions[0]); !began || !completed {
			if began || completed && !w.stopped {
				w.t.Errorf("%s: begun is %v, and the blocks before it have succeeded is %v", b.name, began, completed)
			}
			completed = false
			continue
		}
		for _, a := range b.actions {
			ended, succeeded := w.expectAction(a)
			completed = completed && ended && (succeeded || b.tolerant)
			if a.undo && (succeeded || a.kind == "task") {
				undos = append(undos, "undo "+a.name)
			}
		}
		switch {
		case !completed:
		case b.then == "compensate":
			undos = append(undos, "undo "+b.name)
		case b.then == "commit", b.then == "continue":
			undos = nil
		case b.then == "fail":
			completed = false
		}
	}
	slices.Reverse(undos)
	if completed {
		undos = nil
	}
	own := func(effect string) bool {
		rest, ok := strings.CutPrefix(effect, "undo "+id+".")
		return ok && strings.Count(rest, ".") <= 1
	}
	got := slices.Compact(slices.DeleteFunc(slices.Clone(w.effects), func(effect string) bool { return !own(effect) }))
	if _, err := flow.Wait(w.t.Context(), w, id); (err == nil) != completed || !slices.Equal(got, undos) {
		w.t.Errorf("%s ended with %v and the compensations %q; want completed to be %v, and %q", id, err, got, completed, undos)
	}
	return completed
}

func (w *driver) hasBegun(a action) bool {
	_, err := flow.Status(w.t.Context(), w, a.name)
	return w.begun[a.name] || err == nil
}

func (w *driver) expectAction(a action) (ended, succeeded bool) {
	switch a.kind {
	case "child":
		return true, w.expect(a.name)
	case "task":
		if len(slices.Compact(w.ids[a.name])) > 1 || !w.answered[a.name] && !w.stopped {
			w.t.Errorf("the task %s had the IDs %v, and answered is %v", a.name, w.ids[a.name], w.answered[a.name])
		}
		return w.answered[a.name], w.answered[a.name] && !a.fails
	}
	effects := slices.DeleteFunc(slices.Clone(w.effects), func(effect string) bool { return effect != a.name })
	if len(effects) > 1 || (len(effects) == 0) != a.fails {
		w.t.Errorf("the call %s took effect %d times", a.name, len(effects))
	}
	return true, !a.fails
}

// Random workflows do what a simple model says, whatever the order of events, and in spite of crashes,
// repeated tasks, failing compensations, unfit code and cancellations.
func TestRandomWorkflowsMatchTheModel(t *testing.T) { runSeeds(t, 0, 100) }

func TestMoreRandomWorkflowsMatchTheModel(t *testing.T) {
	testkit.Slow(t)
	runSeeds(t, 100, 700)
}

func runSeeds(t *testing.T, from, to int) {
	statuses := map[string]int{}
	for seed := from; seed < to; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { statuses[runSeed(t, uint64(seed))]++ })
	}
	if all := statuses["completed"] + statuses["failed"] + statuses["canceled"]; all == to-from && len(statuses) != 3 {
		t.Errorf("the runs ended as %v, want some of each status", statuses)
	}
}

func runSeed(t *testing.T, seed uint64) (status string) {
	w := &driver{rng: rand.New(rand.NewPCG(seed, 0)), programs: programs{}, begun: map[string]bool{}, answered: map[string]bool{}}
	w.programs.generate(w.rng, "top", 0)
	w.fixture = newFixture(t, w.programs.run)
	for _, id := range slices.Sorted(maps.Keys(w.programs)) {
		for _, b := range w.programs[id] {
			for _, a := range b.actions {
				w.failures["undo "+a.name] = w.rng.IntN(5) / 3
				if a.fails {
					w.failures[a.name] = 1
				}
			}
		}
	}
	w.must(flow.Start(t.Context(), w, "top", nil))
	for n := 0; !actorstest.State[*runpb.Run](w.World, top).GetInfo().GetEnded(); n++ {
		for _, send := range w.Sent() {
			if m := say(""); send.Method == record.Name() && send.Decode(m) == nil {
				w.begun[m.GetValue()] = true
			}
		}
		w.act(seed%2 == 1)
		if n == 10_000 {
			t.Fatalf("the run does not end: %v", w.timeline())
		}
	}
	w.expect("top")
	if out, err := flow.Result(w.info()); err == nil && !strings.HasPrefix(w.signals, out.GetValue()) {
		t.Errorf("the run received %q of the signals %q", out.GetValue(), w.signals)
	}
	if len(w.Tasks())+len(w.Sent()) > 0 && !w.stopped || w.begun["inserted"] {
		t.Errorf("the tasks %v and sends %v are left, or unfit code has started a step", w.Tasks(), w.Sent())
	}
	if t.Failed() {
		t.Logf("programs: %+v\neffects: %q", w.programs, w.effects)
	}
	return w.info().GetStatus()
}
