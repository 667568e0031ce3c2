package workflow_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors/workflow"
)

// This file generates workflows. model_driver_test.go runs and stops them, and model_test.go judges the outcome.

// A program is a generated function: blocks that run one after the other.
type program []block

// block waits for something, starts its actions in parallel, waits for them, and then does what then says.
type block struct {
	name string
	// before is what the function waits for first: "sleep", "Ping", "Pong", "either" of these signals, or nothing.
	before string
	// actions are in the order of their start: at most one racer, at most one that is forgotten, and those that are awaited.
	actions []action
	// tolerant is set if the function ignores the errors of the actions.
	tolerant bool
	// then is "compensate", "commit", "continue", "fail" or nothing.
	then string
}

// action is a step with an effect outside the run. Its name is unique among all runs, and the ID of a run that it starts.
type action struct {
	// kind is "task", "call", "query", "child", "start" or "map".
	kind, name string
	// role is "racer" against a timer, "forgotten" or "awaited".
	role string
	// cancels makes the function cancel a racer after the race, and collects gives a map CollectErrors.
	fails, undo, cancels, collects bool
	// large gives the step messages that use up the room and the read budget of a turn.
	large bool
}

func (a action) runsTasks() bool { return a.kind == "task" || a.kind == "map" }

// items are the requests of a map. Only the second can fail.
func (a action) items() []string { return []string{a.name + "/0", a.name + "/1", a.name + "/2"} }

// generator makes the programs of a run and its descendants.
type generator struct {
	rng      *rand.Rand
	large    bool
	programs map[string]program
}

func (g generator) pick(choices ...string) string { return choices[g.rng.IntN(len(choices))] }

func (g generator) generate(id string, depth int) {
	for i := range 1 + g.rng.IntN(5-2*depth) {
		b := block{
			name: fmt.Sprint(id, ".", i), before: g.pick("", "", "", "sleep", "Ping", "Pong", "either"), tolerant: g.rng.IntN(3) == 0,
			then: g.pick("", "", "", "", "", "", "compensate", "compensate", "compensate", "commit", "continue", "continue", "fail"),
		}
		add := func(role string, kinds ...string) {
			b.actions = append(b.actions, g.action(fmt.Sprint(b.name, ".", len(b.actions)), role, g.pick(kinds...), depth))
		}
		if g.rng.IntN(3) == 0 {
			add("racer", "task", "task", "task", "call", "child")
		}
		if g.rng.IntN(6) == 0 {
			add("forgotten", "task", "task", "call", "child")
		}
		for range g.rng.IntN(2) {
			add("awaited", "task", "task", "call", "query", "child")
		}
		add("awaited", "task", "task", "task", "call", "call", "call", "child", "start", "map", "map") // a map waits, so it comes last
		g.programs[id] = append(g.programs[id], b)
	}
}

func (g generator) action(name, role, kind string, depth int) action {
	a := action{kind: kind, name: name, role: role, cancels: g.rng.IntN(2) == 0, collects: g.rng.IntN(2) == 0}
	if startsRun := kind == "child" || kind == "start"; startsRun && depth == 2 {
		a.kind = "task"
	} else if startsRun {
		g.generate(name, depth+1)
	}
	a.fails = (a.runsTasks() || a.kind == "call") && g.rng.IntN(10) == 0
	a.undo = a.kind != "query" && g.rng.IntN(4) > 0
	a.large = g.large && g.rng.IntN(3) == 0
	return a
}

// bulk is a field that no message knows. Two of them are more than a turn writes or reads.
var bulk = protowire.AppendBytes(protowire.AppendTag(nil, 1000, protowire.BytesType), make([]byte, 1100<<10))

func (a action) request(text string) Text {
	m := say(text)
	if a.large {
		m.ProtoReflect().SetUnknown(bulk)
	}
	return m
}

// interpret is the function of all runs. Its input and result list the signals so far as STEP=TEXT, after the number
// of blocks that earlier rounds have done.
func (w *driver) interpret(r *workflow.Run, in Text) (Text, error) {
	done, signals, _ := strings.Cut(in.GetValue(), ":")
	first, _ := strconv.Atoi(done)
	for i, b := range w.programs[r.ID()][first:] {
		signals += b.wait(r)
		if err := w.interpretActions(r, b); err != nil {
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

// wait waits for what comes before the block, and returns the signal that it has received, if any.
func (b block) wait(r *workflow.Run) string {
	var m Text
	step := b.name + " " + b.before
	switch b.before {
	case "sleep":
		r.Sleep(step, patience)
	case "Ping":
		m, _ = ping.Receive(r, step, 2*patience)
	case "Pong":
		m, _ = pong.ReceiveUntil(r, step, r.Now().Add(2*patience))
	case "either":
		next := []*workflow.Future[Text]{ping.Next(r, step+" 0"), pong.Next(r, step+" 1")}
		if i := workflow.First(r, step, next[0], next[1], r.Timer(step+" limit", 2*patience)); i < len(next) {
			m, _ = next[i].Get()
			step = fmt.Sprint(step, " ", i)
		}
	}
	if m == nil {
		return ""
	}
	return step + "=" + m.GetValue() + ","
}

// patience is how long a function sleeps, or waits for a racer.
const patience = 2 * time.Minute

func (w *driver) interpretActions(r *workflow.Run, b block) (failure error) {
	var awaited []workflow.Pending
	for _, a := range b.actions {
		switch {
		case a.kind == "map":
		case a.role == "racer":
			racer := a.start(r).(*workflow.Future[Text])
			w.won[a.name] = workflow.First(r, a.name+" race", racer, r.Timer(a.name+" limit", patience)) == 0
			if a.cancels {
				racer.Cancel()
			}
		case a.role == "forgotten":
			a.start(r)
		default:
			awaited = append(awaited, a.start(r))
		}
	}
	if w.isFaulty(b) && w.fault == "panic" {
		panic("a bug")
	} else if w.isFaulty(b) {
		return errGiveUp
	}
	if last := b.actions[len(b.actions)-1]; last.kind == "map" {
		failure = w.interpretMap(r, last)
	}
	if err := workflow.All(r, awaited...); err != nil {
		failure = err
	}
	for _, p := range awaited {
		if future, ok := p.(*workflow.Future[Text]); ok {
			future.Get() // spends the read budget
		}
	}
	if b.tolerant {
		return nil
	}
	return failure
}

func (w *driver) interpretMap(r *workflow.Run, a action) error {
	options := append(a.options(), workflow.Concurrency(2))
	if a.collects {
		options = append(options, workflow.CollectErrors())
	}
	var items []Text
	for _, item := range a.items() {
		items = append(items, a.request(item))
	}
	results, err := workflow.Map(r, a.name, job, items, options...)
	w.mapped[a.name] = []string{}
	for _, result := range results {
		w.mapped[a.name] = append(w.mapped[a.name], result.GetValue())
	}
	return err
}

// isFaulty reports whether the function fails in a block, after it has started the block's steps.
func (w *driver) isFaulty(b block) bool {
	return w.fault != "" && !slices.ContainsFunc(b.actions, func(a action) bool { return a.role != "racer" && w.begunAtFault[a.name] })
}

func (a action) options() []workflow.StepOption {
	switch {
	case !a.undo:
		return nil
	case a.kind == "call" || a.kind == "map":
		return []workflow.StepOption{undoCall(a.name)}
	}
	return []workflow.StepOption{undoTask(a.name)}
}

func (a action) start(r *workflow.Run) workflow.Pending {
	switch a.kind {
	case "task":
		return workflow.Task(r, a.name, job, a.request(a.name), a.options()...)
	case "call":
		return workflow.Call(r, a.name, record, "book", a.request(a.name), a.options()...)
	case "query":
		return workflow.Query(r, a.name, latest, "book", a.request(a.name))
	case "start":
		return workflow.Start(r, a.name, flow, a.name, nil, a.options()...)
	}
	return workflow.Child(r, a.name, flow, a.name, nil, a.options()...)
}
